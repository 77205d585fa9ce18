package admission

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// bootstrap makes the first region of a new cluster: durable here first, then known to the placement driver. A crash in
// between leaves a store with one region in a cluster without any, and the next start goes on from there. If another store has
// made the first region, this one drops its own, which was never visible.
func (m *Member) bootstrap(ctx context.Context, meta *metapb.Store) error {
	region, err := m.firstRegion(ctx)
	if err != nil {
		return err
	}
	err = m.d.Driver.Bootstrap(ctx, meta, region)
	if !pdclient.IsAlreadyBootstrapped(err) {
		return err
	}
	known, _, err := m.d.Driver.Region(ctx, nil)
	switch {
	case err != nil:
		return err
	case known == nil:
		return errors.New("the placement driver does not know the first region")
	case known.Id == region.Id:
		return nil
	}
	m.log.Info("cluster already bootstrapped by another store")
	return m.replicas.Unbootstrap()
}

// hasServed reports whether the store has been a member of a bootstrapped cluster. It must then not create a first region, even
// for a placement driver that knows of none.
func (m *Member) hasServed() bool {
	c := m.directory.FullClaim()
	return m.replicas.Bootstrapped() == nil && (c.Stamp.Run != 0 || c.Inventory.MaxID != 0)
}

// firstRegion is the one that an interrupted bootstrap has left, or a new one.
func (m *Member) firstRegion(ctx context.Context) (*metapb.Region, error) {
	if left := m.replicas.Bootstrapped(); left != nil {
		return left, nil
	}
	id, err := m.d.Driver.AllocID(ctx, 2)
	if err != nil {
		return nil, err
	}
	region := &metapb.Region{
		Id: id, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1},
		Peers: []*metapb.Peer{{Id: id + 1, StoreId: m.ident.StoreID}},
	}
	return region, m.replicas.Bootstrap(region)
}
