package raftstore

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
)

// An operator leads to the next change that the region lacks. A voter is first added as a learner, and promoted later.
func TestMembershipPlans(t *testing.T) {
	const voter, learner, unknown = 1, 2, 3
	region := &metapb.Region{Peers: []*metapb.Peer{{Id: voter}, {Id: learner, Role: metapb.PeerRole_Learner}}}
	for _, c := range []struct {
		operator           eraftpb.ConfChangeType
		peer               uint64
		proposes, promotes bool
	}{
		{eraftpb.ConfChangeType_AddNode, voter, false, false},
		{eraftpb.ConfChangeType_AddNode, learner, false, true},
		{eraftpb.ConfChangeType_AddNode, unknown, true, true},
		{eraftpb.ConfChangeType_AddNode, 0, false, false},
		{eraftpb.ConfChangeType_AddLearnerNode, voter, false, false},
		{eraftpb.ConfChangeType_AddLearnerNode, unknown, true, false},
		{eraftpb.ConfChangeType_RemoveNode, learner, true, false},
		{eraftpb.ConfChangeType_RemoveNode, unknown, false, false},
	} {
		var m membership
		m.onElected(region, time.Time{})
		_, ok := m.plan(region, &pdpb.ChangePeer{ChangeType: c.operator, Peer: &metapb.Peer{Id: c.peer, StoreId: 1}})
		require.Equal(t, c.proposes, ok, c)
		require.Equal(t, c.promotes, !m.stable(), c)
		m.onChanged(&changeOutcome{left: []*metapb.Peer{{Id: c.peer}}}, time.Time{})
		require.True(t, m.stable(), c)
	}
}

// A term has one change at a time. One that an earlier term has left unfinished does not count.
func TestMembershipChangesOneAtATime(t *testing.T) {
	var m membership
	require.Equal(t, []bool{true, false, true}, []bool{m.beginChange(5), m.beginChange(5), m.beginChange(6)})
	m.endChange()
	require.True(t, m.beginChange(6))
}
