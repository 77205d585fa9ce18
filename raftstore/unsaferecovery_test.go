package raftstore_test

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
)

// After two of three replicas are lost, the survivor serves its data alone and accepts new replicas. Recovery can be repeated after
// a crash that interrupts it.
func TestUnsafeRecoveryWithOneSurvivor(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"))
	c.peersAgree(1, "a", "1")
	c.halt(1)
	c.halt(2)
	lost := []uint64{1, 2}
	forsake := func() {
		c.eventually("the last store leads", func() bool {
			for _, region := range c.live[3].store.Orphans(lost) {
				c.live[3].store.Forsake(region.Id, lost)
			}
			return c.leader(1) != nil
		})
	}
	forsake()
	c.crash(3)
	forsake()
	require.Equal(t, "1", c.read(1, "a"))
	c.write(1, put("a", "2"))
	c.eventually("the lost peers are removed", func() bool {
		r, _ := c.live[3].store.Region(1)
		return len(r.Region.Peers) == 1
	})
	require.Empty(t, c.live[3].store.Orphans(lost))
	c.crash(3)
	require.Equal(t, "2", c.read(1, "a"))
	c.fs[4], c.guards[4] = newSlowDisk(), &guard{}
	c.start(4)
	c.addVoter(1, 4)
	c.peersAgree(1, "a", "2")
}

// Create succeeds only for a key range that no region on the store covers.
func TestCreateRejectsOverlappingRange(t *testing.T) {
	c := newCluster(t, 2, raftstore.Config{})
	c.awaitLeader(1)
	region := &metapb.Region{
		Id: 7, EndKey: []byte("m"), RegionEpoch: &metapb.RegionEpoch{Version: 5, ConfVer: 1}, Peers: []*metapb.Peer{{Id: 8, StoreId: 2}},
	}
	require.NoError(t, c.live[2].store.Create(region))
	require.Error(t, c.live[2].store.Create(region))
	c.awaitLeader(7)
	c.write(7, put("a", "1"))
	c.crash(2)
	require.Equal(t, "1", c.read(7, "a"))
	elsewhere := *region
	elsewhere.Id, elsewhere.Peers = 9, []*metapb.Peer{{Id: 10, StoreId: 1}}
	require.Error(t, c.live[1].store.Create(&elsewhere))
}

// The last replica of a region is replaced by regions for parts of its range. They keep their data across a crash, and the keys
// between them are deleted and free for another region.
func TestSalvageKeepsParts(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"), put("m", "2"), put("z", "3"))
	c.peersAgree(1, "z", "3")
	lost := []uint64{1, 2}
	require.Empty(t, c.live[3].store.SoleSurvivors(lost[:1]))
	c.halt(1)
	c.halt(2)
	newRegion := func(id uint64, r *metapb.Region) *metapb.Region {
		r.Id, r.RegionEpoch, r.Peers = id, &metapb.RegionEpoch{Version: 1, ConfVer: 1}, []*metapb.Peer{{Id: id + 1, StoreId: 3}}
		return r
	}
	middle := newRegion(70, &metapb.Region{StartKey: []byte("g"), EndKey: []byte("t")})
	parts := raftstore.Uncovered(&metapb.Region{}, []*metapb.Region{middle})
	require.Len(t, parts, 2)
	parts = []*metapb.Region{newRegion(80, parts[0]), newRegion(90, parts[1])}
	c.eventually("the parts have leaders", func() bool {
		for _, region := range c.live[3].store.SoleSurvivors(lost) {
			if region.Id == 1 {
				c.live[3].store.Salvage(region, parts, lost)
			}
		}
		return c.leader(80) != nil && c.leader(90) != nil
	})
	c.write(80, put("b", "4"))
	c.crash(3)
	require.Equal(t, []string{"1", "4", "3"}, []string{c.read(80, "a"), c.read(80, "b"), c.read(90, "z")})
	_, present := c.live[3].store.Region(1)
	require.False(t, present)
	require.NoError(t, c.live[3].store.Create(middle))
	require.Empty(t, c.read(70, "m"))
}
