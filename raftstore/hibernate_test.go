package raftstore

import (
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/stretchr/testify/require"
)

// A follower that has agreed to hibernate and then wakes would hold an election if its leader went on to hibernate.
func TestWakingFollowerEndsRoundOfHibernation(t *testing.T) {
	l, leader := new(writeLoop), &peer{id: 1}
	leader.isLeader, leader.hibernation.agreed = true, map[uint64]bool{}
	leader.region.Store(&metapb.Region{Peers: []*metapb.Peer{{Id: 1}, {Id: 2}, {Id: 3}, {Id: 4}}})
	receive := func(from uint64, kind raft_serverpb.ExtraMessageType) {
		l.onExtra(leader, &raft_serverpb.RaftMessage{FromPeer: &metapb.Peer{Id: from}, ExtraMsg: &raft_serverpb.ExtraMessage{Type: kind}})
	}
	receive(2, raft_serverpb.ExtraMessageType_MsgHibernateResponse)
	require.Len(t, leader.hibernation.agreed, 1)
	receive(2, raft_serverpb.ExtraMessageType_MsgRegionWakeUp)
	receive(3, raft_serverpb.ExtraMessageType_MsgHibernateResponse)
	require.Empty(t, leader.hibernation.agreed)
}

// Each letter is a leader's tick: idle, after activity, busy in the background, or with a follower that lags. The leader then ticks
// raft, requests hibernation, or waits for responses.
func TestHibernationTicks(t *testing.T) {
	for ticks, want := range map[string]string{
		"iiiiiiiii": "..rww...r",
		"iiaiii":    ".....r",
		"iibbi":     "....r",
		"iiiai":     "..r..",
		"iiibi":     "..r.r",
		"iiliii":    ".....r",
	} {
		var h hibernation
		got := ""
		for i, c := range ticks {
			request, wait := h.tick(3, uint64(strings.Count(ticks[:i+1], "a")), c != 'b', func() bool { return c != 'l' })
			got += map[[2]bool]string{{false, false}: ".", {true, true}: "r", {false, true}: "w"}[[2]bool{request, wait}]
			require.Equal(t, wait, h.agree(2, 1), ticks)
		}
		require.Equal(t, want, got, ticks)
	}
}
