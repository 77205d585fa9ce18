package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

// stoppedCluster returns a restarted placement driver whose three stores are down and were last seen in run 10, and its state.
func stoppedCluster(t *testing.T) (*members, pd.State) {
	state, c, ctx := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}, t.Context()
	m := &members{t, openCore(t, state, c), c}
	require.NoError(t, m.Bootstrap(ctx, storeN(1), regionOnFirst()))
	for id := uint64(1); id <= 3; id++ {
		require.NoError(t, m.Admit(ctx, storeN(id), starting(0, 0)))
		require.NoError(t, m.ReportClaim(ctx, id, running(10, 0)))
	}
	m.heartbeat(regionAt(1, 1))
	require.NoError(t, m.Close(ctx))
	m.Core = openCore(t, state, c)
	c.advance(time.Minute)
	return m, state
}

func regionOnFirst() *metapb.Region {
	return changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers, r.RegionEpoch.ConfVer = r.Peers[:1], 1 })
}

// witness returns the claim of a starting store that was last in run, and has seen the given runs of others.
func witness(run uint64, seen map[uint64]uint64) *claim.Claim {
	c := starting(run, 0)
	c.CanWait, c.Inventory = true, &claim.Inventory{MaxID: 13, Stores: []uint64{1, 2, 3}}
	c.Peers.Stamps = map[uint64]claim.Stamp{}
	for id, run := range seen {
		c.Peers.Stamps[id] = claim.Stamp{Run: run}
	}
	return c
}

func acceptedCopy(made uint64) *claim.Claim {
	c := witness(5, nil)
	c.AcceptOld, c.Stamp.Time = true, made
	return c
}

func (m *members) admit(id uint64, c *claim.Claim) error { return m.Admit(m.Context(), storeN(id), c) }

// start admits a store and connects it as run 100.
func (m *members) start(id uint64, c *claim.Claim) {
	m.Helper()
	require.NoError(m, m.admit(id, c))
	first := running(100, 0)
	if !c.AcceptOld {
		first.From = &c.Stamp
	}
	require.NoError(m, m.ReportClaim(m.Context(), id, first))
	_, err := m.RegionHeartbeat(m.Context(), &pdpb.RegionHeartbeatRequest{Leader: &metapb.Peer{StoreId: id}})
	require.NoError(m, err)
}

func TestRestartDoesNotWaitForMissingStore(t *testing.T) {
	m, _ := stoppedCluster(t)
	for id := uint64(1); id <= 3; id++ {
		m.start(id, witness(10, map[uint64]uint64{1: 10, 2: 10, 3: 10}))
	}
}

// Once a store has shown the state to be older, also to a later leader, none starts before all have testified. The last one exposes
// an older copy.
func TestIncompleteStateWaitsForWitnesses(t *testing.T) {
	m, state := stoppedCluster(t)
	require.ErrorContains(t, m.admit(1, witness(20, map[uint64]uint64{3: 20})), "stores [2 3], because")
	m.Core = openCore(t, state, m.clock)
	require.ErrorContains(t, m.admit(1, witness(20, nil)), "stores [2 3], because")
	require.ErrorContains(t, m.admit(3, witness(20, nil)), "stores [2], because")
	m.start(2, witness(30, map[uint64]uint64{1: 30}))
	require.ErrorContains(t, m.admit(1, witness(20, nil)), "was in a later state")
	m.start(3, witness(20, nil))

	m.heartbeat(regionAt(1, 1))
	m.report(time.Second, 2, 3)
	m.Core = openCore(t, state, m.clock)
	require.NoError(t, m.admit(2, witness(100, nil)), "the state is complete again")
}

func TestRemovalsAreLearnedFromStores(t *testing.T) {
	m, _ := stoppedCluster(t)
	m.start(1, witness(10, nil))
	survivor := witness(10, nil)
	survivor.Peers.Removed = []uint64{1, 2}
	m.start(3, survivor)
	require.ErrorContains(t, m.ReportClaim(t.Context(), 1, running(100, 1)), "tombstone")
	require.ErrorContains(t, m.admit(2, witness(10, nil)), "tombstone")
	require.Equal(t, claim.Peers{Stamps: map[uint64]claim.Stamp{3: {Run: 100}}, Removed: []uint64{1, 2}}, m.Peers())
}

// The two oldest copies never get to elect a leader.
func TestAcceptedCopiesStartNewestFirst(t *testing.T) {
	m, _ := stoppedCluster(t)
	require.ErrorContains(t, m.admit(1, acceptedCopy(1)), "stores [2 3], which may have later data")
	require.ErrorContains(t, m.admit(2, acceptedCopy(2)), "stores [3], which may have later data")
	m.start(3, acceptedCopy(3))
	require.ErrorContains(t, m.admit(1, acceptedCopy(1)), "newer copies to start")
	m.start(2, acceptedCopy(2))
	require.ErrorContains(t, m.admit(1, acceptedCopy(1)), "to elect leaders")
	m.heartbeat(changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers[0], r.Peers[2] = r.Peers[2], r.Peers[0] }))
	m.start(1, acceptedCopy(1))
}

func TestAcceptedCopyStartsWithoutStoresThatWereGivenUp(t *testing.T) {
	m, _ := stoppedCluster(t)
	require.ErrorContains(t, m.admit(1, acceptedCopy(1)), "recover stores")
	_, err := m.GiveUpStores(t.Context(), []uint64{2, 3})
	require.NoError(t, err)
	m.start(1, acceptedCopy(1))
}

// The state and some stores are copies from before run 20, of which store 3 knows.
func TestTwoHistoriesStayApart(t *testing.T) {
	later := witness(20, map[uint64]uint64{1: 20, 2: 20})
	m, state := stoppedCluster(t)
	m.start(1, witness(10, nil))
	m.start(2, witness(10, nil))
	m.Core = openCore(t, state, m.clock)
	require.ErrorContains(t, m.admit(3, later), "stores [1 2] have gone on from older copies")

	m, _ = stoppedCluster(t)
	m.start(1, witness(10, nil))
	require.ErrorContains(t, m.admit(3, later), "stores [2], because", "one copy alone cannot have served")
	require.ErrorContains(t, m.ReportClaim(t.Context(), 1, running(100, 1)), "another store knows a later state")
}
