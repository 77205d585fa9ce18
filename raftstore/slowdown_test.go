package raftstore

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

// A follower of an overloaded store starts an election later by the slowdown, but does start one.
func TestSlowdownStretchesElectionTimeout(t *testing.T) {
	const slowdown = 4
	region := testRegion()
	region.Peers = append(region.Peers, &metapb.Peer{Id: 3, StoreId: 3}, &metapb.Peer{Id: 4, StoreId: 4})
	out := &sent{}
	s, st := startStepped(t, Config{StoreID: 1}, Deps{Transport: out, Slowdown: func() int { return slowdown }}, region)
	ticks := 0
	for out.msgs = nil; len(out.msgs) == 0; ticks++ {
		require.Less(t, ticks, 2*slowdown*s.cfg.ElectionTicks)
		st.Tick()
		runAll(t, st)
	}
	require.Equal(t, eraftpb.MessageType_MsgRequestPreVote, out.msgs[0].Message.MsgType)
	require.Greater(t, ticks, slowdown*(s.cfg.ElectionTicks-1))
}
