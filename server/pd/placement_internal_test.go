package pd

import (
	"context"
	"math/rand/v2"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Placement rules survive a restart. Rules of an older schema version and overlapping rules have no effect.
func TestPlacementRulesSurviveRestart(t *testing.T) {
	ctx, state := context.Background(), NewMemoryState()
	open := func() *Core {
		core, err := NewCore(ctx, Config{}, state, ClockOf(time.Now), rand.New(rand.NewPCG(1, 2)))
		require.NoError(t, err)
		return core
	}
	core := open()
	require.NoError(t, core.Bootstrap(ctx, &metapb.Store{Id: 1, Address: "a:1", Version: "8.5.9"},
		&metapb.Region{Id: 1, Peers: []*metapb.Peer{{Id: 2, StoreId: 1}}}))
	group := func(id, start, end string) *pdhttp.GroupBundle {
		return &pdhttp.GroupBundle{
			ID: id, Rules: []*pdhttp.Rule{{Role: pdhttp.Voter, Count: 3, StartKey: []byte(start), EndKey: []byte(end)}},
		}
	}
	requireGroups := func(want ...string) {
		t.Helper()
		got, err := placementRules(core, nil)
		require.NoError(t, err)
		var ids []string
		for _, g := range got.([]*pdhttp.GroupBundle) {
			ids = append(ids, g.ID)
		}
		require.Equal(t, want, ids)
		require.Len(t, core.placement.places, len(want))
	}
	require.NoError(t, core.SetPlacement(ctx, 5, []*pdhttp.GroupBundle{group("x", "a", "c"), group("y", "c", "d")}))
	require.Error(t, core.SetPlacement(ctx, 6, []*pdhttp.GroupBundle{group("x", "a", "c"), group("y", "b", "d")}))
	require.NoError(t, core.SetPlacement(ctx, 4, nil))
	requireGroups("x", "y")
	core = open()
	requireGroups("x", "y")
	require.NoError(t, core.SetPlacement(ctx, 4, nil))
	requireGroups("x", "y")
	require.NoError(t, core.SetPlacement(ctx, 6, []*pdhttp.GroupBundle{group("y", "c", "d")}))
	core = open()
	requireGroups("y")
}

// A range is REPLICATED once it has all its voters and learners, each in the right role. It is PENDING while there are too few
// stores.
func TestReplicatedStateCountsLearners(t *testing.T) {
	ctx := context.Background()
	core, err := NewCore(ctx, Config{}, NewMemoryState(), ClockOf(time.Now), rand.New(rand.NewPCG(1, 2)))
	require.NoError(t, err)
	region := &metapb.Region{Id: 1, Peers: []*metapb.Peer{{Id: 11, StoreId: 1}}}
	require.NoError(t, core.Bootstrap(ctx, &metapb.Store{Id: 1, Address: "a:1", Version: "8.5.9"}, region))
	rule := func(role pdhttp.PeerRoleType, count int) *pdhttp.Rule { return &pdhttp.Rule{Role: role, Count: count} }
	require.Error(t, core.SetPlacement(ctx, 1, []*pdhttp.GroupBundle{{ID: "x", Rules: []*pdhttp.Rule{rule(pdhttp.Learner, 1)}}}))
	require.NoError(t, core.SetPlacement(ctx, 1, []*pdhttp.GroupBundle{
		{ID: "x", Rules: []*pdhttp.Rule{rule(pdhttp.Voter, 2), rule(pdhttp.Learner, 1)}},
	}))
	requireState := func(want string) {
		t.Helper()
		got, err := replicatedState(core, httptest.NewRequest("GET", "/", nil))
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	requireState("PENDING")
	for id := uint64(2); id <= 3; id++ {
		core.stores[id] = &cluster.Store{Meta: &metapb.Store{Id: id}}
	}
	requireState("INPROGRESS")
	report := func(third metapb.PeerRole) {
		peers := []*metapb.Peer{{Id: 11, StoreId: 1}, {Id: 12, StoreId: 2}, {Id: 13, StoreId: 3, Role: third}}
		core.regions.Put(&cluster.Region{Meta: &metapb.Region{Id: 1, Peers: peers}, Leader: peers[0]})
	}
	report(metapb.PeerRole_Voter)
	requireState("INPROGRESS")
	report(metapb.PeerRole_Learner)
	requireState("REPLICATED")
}
