// Package importer bulk-loads sorted key-value pairs into a store as SSTables, which raft replicates unchanged
// (raftstore.Store.Ingest). This bypasses locks and the memtable, and needs almost no compaction. Use it only for keys that no one
// else reads or writes until the caller publishes them, such as those of a new index or table.
//
// Callers in the same process use Service.ImportPairs. Others use Client.ImportPairs, which speaks TiKV's import_sstpb.ImportSST
// protocol: Write makes the store build and stage SSTables, and Ingest or MultiIngest replicates them. The raft log carries the
// contents of the SSTables rather than their names, so only the leader's store needs them, and it stages them in memory.
package importer

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/txn"
)

// Replicator is the part of raftstore.Store that the importer uses.
type Replicator interface {
	NewTableWriter() *raftstore.TableWriter
	Ingest(ctx context.Context, at storage.Region, t *raftstore.Tables, o storage.WriteOptions) error
}

// Service imports pairs into one store. It is safe for concurrent use. The ImportSST methods that it does not define return
// Unimplemented.
type Service struct {
	import_sstpb.UnimplementedImportSSTServer
	raft    Replicator
	history historytoken.Revoker
	staged  staging
	log     *slog.Logger
}

var _ import_sstpb.ImportSSTServer = (*Service)(nil)

// New returns a service. now is the clock by which staged SSTables expire.
func New(raft Replicator, history historytoken.Revoker, now func() time.Time, log *slog.Logger) *Service {
	return &Service{raft: raft, history: history, staged: staging{now: now, tables: map[string]stagedTables{}}, log: log}
}

// ImportPairs implements kvclient.Importer.
func (s *Service) ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs) (*errorpb.Error, error) {
	b := s.newBuilder(ts)
	for i := range pairs.Len() {
		if err := b.add(pairs.Keys.At(i), pairs.Values.At(i)); err != nil {
			b.w.Abort()
			return nil, err
		}
	}
	tables, err := b.finish()
	if err != nil {
		return nil, err
	}
	defer tables.Recycle()
	return s.ingest(ctx, at, tables)
}

// builder builds SSTables of committed values.
type builder struct {
	mvcc.Importer
	w    *raftstore.TableWriter
	rows tablekey.Range // see tables
}

func (b *builder) add(key, value []byte) error {
	if len(key) >= tablekey.RecordPrefixLen && key[tablekey.RecordPrefixLen-1] == 'r' && bytes.Compare(key, b.rows.End) >= 0 {
		if id := tablekey.TableID(key); id != 0 {
			if b.rows.End = tablekey.RecordRange(id).End; b.rows.Start == nil {
				b.rows.Start = tablekey.RecordPrefix(id)
			}
		}
	}
	return b.Add(key, value)
}

func (b *builder) finish() (*tables, error) {
	t, err := b.w.Finish()
	return &tables{t, b.rows}, err
}

func (s *Service) newBuilder(ts uint64) *builder {
	w := s.raft.NewTableWriter()
	return &builder{Importer: mvcc.Importer{TS: ts, Put: w.Put}, w: w}
}

// ingest replicates SSTables. It returns a region error if the client can safely retry, for example on another store.
func (s *Service) ingest(ctx context.Context, at *kvrpcpb.Context, t *tables) (_ *errorpb.Error, err error) {
	replicate := func() error {
		return s.raft.Ingest(ctx, txn.RegionOf(at), t.Tables, storage.WriteOptions{DiskFullOpt: at.GetDiskFullOpt()})
	}
	if t.rows.Start == nil {
		err = replicate()
	} else {
		err = s.history.Around(ctx, t.rows, replicate)
	}
	var region *storage.RegionError
	if errors.As(err, &region) && !errors.Is(err, storage.ErrUndetermined) {
		return region.Pb, nil
	}
	if err != nil && ctx.Err() == nil {
		s.log.Warn("cannot ingest tables", "region", at.GetRegionId(), "err", err)
	}
	return nil, err
}
