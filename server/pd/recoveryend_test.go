package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd"
)

// A recovery ends once regions have a quorum, and names the rules that keep a lost replica from being replaced. That replica does
// not count towards a quorum in the next recovery.
func TestRecoveryEndsDespiteUnmetPlacement(t *testing.T) {
	m, ctx := newMembers(t, 3), t.Context()
	require.NoError(t, m.SetPlacement(ctx, 1, []*pdhttp.GroupBundle{{ID: "g", Rules: []*pdhttp.Rule{{Role: pdhttp.Voter, Count: 3}}}}))
	m.heartbeat(regionAt(1, 1))
	m.report(time.Minute, 1, 2)
	_, err := m.GiveUpStores(ctx, []uint64{3})
	require.NoError(t, err)
	m.report(time.Second, 1, 2)
	require.Equal(t, pd.Rescue{Done: true, UnmetGroups: []string{"g"}}, m.RescueStatus())

	m.report(time.Minute, 1)
	affected, err := m.GiveUpStores(ctx, []uint64{2})
	require.NoError(t, err)
	require.Len(t, affected, 1)
	m.heartbeat(changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers = r.Peers[:2] }))
	require.False(t, m.RescueStatus().Done, "one of two voters is no quorum")
}

// A recovery does not end during a membership change that may have given a lost store a vote.
func TestRecoveryAwaitsMembershipChange(t *testing.T) {
	for _, role := range []metapb.PeerRole{metapb.PeerRole_Learner, metapb.PeerRole_IncomingVoter} {
		m := newMembers(t, 4)
		joining := &metapb.Peer{Id: 99, StoreId: 4, Role: role}
		m.heartbeat(changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers = append(r.Peers, joining) }))
		m.report(time.Minute, 1, 2, 3)
		_, err := m.GiveUpStores(t.Context(), []uint64{4})
		require.NoError(t, err)
		require.False(t, m.RescueStatus().Done, role)
	}
}
