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
