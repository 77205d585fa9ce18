package node

import (
	"cmp"
	"context"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/tikvpb"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// coprocessorOptions connects the coprocessor to the store's columnar segments, its regions and the other stores.
func (s *Store) coprocessorOptions() coprocessor.Options {
	o := s.opts.Coprocessor
	o.Scans, o.Raw, o.Logger = s.scans, s.raw, s.log
	if s.opts.NoColumns {
		return o
	}
	o.Columnar.Store, o.Columnar.TS, o.Columnar.Regions, o.Columnar.StoreID = s.columns, s.opts.PD.TS, s.replicas, s.id
	o.Columnar.Workers = cmp.Or(o.Columnar.Workers, s.sizes.ColumnarWorkers)
	if !s.opts.NoFollowerColumns {
		o.Columnar.Announce = s.announceColumns
	}
	return o
}

func (s *Store) replicas(start, end []byte) (list []replicas.Region) {
	for _, r := range s.raft.RegionsBetween(start, end) {
		list = append(list, replicas.Region{Region: r.Region, IsLeader: r.IsLeader})
	}
	return list
}

// announceColumns sends an announcement to another store. A store of an earlier release refuses it in its response, which needs no
// retry.
func (s *Store) announceColumns(ctx context.Context, storeID uint64, req *copb.Request) error {
	conn, err := s.transport.Conn(ctx, storeID)
	if err != nil {
		return err
	}
	resp, err := tikvpb.NewTikvClient(conn).Coprocessor(ctx, req)
	if refusal := resp.GetOtherError(); refusal != "" {
		s.log.Debug("a store refused an announcement of columns", "to", storeID, "err", refusal)
	}
	return err
}
