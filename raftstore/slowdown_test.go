package raftstore

import (
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

// A follower of an overloaded store starts an election later by the slowdown, but does start one.
func TestSlowdownStretchesElectionTimeout(t *testing.T) {
	const slowdown = 4
	d, out := openDisk(t, vfs.NewMem()), &sent{}
	defer d.close(t)
	s, err := Open(Config{StoreID: 1}, Deps{
		Data: d.data, Log: d.log, Transport: out, Tasks: atOnce{}, Logger: slog.New(slog.DiscardHandler),
		Slowdown: func() int { return slowdown },
	})
	require.NoError(t, err)
	region := testRegion()
	region.Peers = append(region.Peers, &metapb.Peer{Id: 3, StoreId: 3}, &metapb.Peer{Id: 4, StoreId: 4})
	require.NoError(t, s.Bootstrap(region))
	st, err := s.StartStepped()
	require.NoError(t, err)
	runAll(t, st)
	ticks := 0
	for out.msgs = nil; len(out.msgs) == 0; ticks++ {
		require.Less(t, ticks, 2*slowdown*s.cfg.ElectionTicks)
		st.Tick()
		runAll(t, st)
	}
	require.Equal(t, eraftpb.MessageType_MsgRequestPreVote, out.msgs[0].Message.MsgType)
	require.Greater(t, ticks, slowdown*(s.cfg.ElectionTicks-1))
	require.NoError(t, st.Stop())
}
