package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A peer is busy with a snapshot until it is discarded or installed, and accepts only the one that it has received.
func TestSnapshotState(t *testing.T) {
	var s snapshotState
	in := &receivedSnapshot{at: applied{index: 7}, region: testRegion()}
	s.receive(in)
	require.Nil(t, s.accept(8))
	require.Same(t, in, s.discard())
	require.True(t, s.idle())
	s.receive(in)
	require.Same(t, in, s.accept(7))
	require.Nil(t, s.discard())
	require.Panics(t, func() { s.receive(in) })
	s.onInstalled()
	require.True(t, s.idle())

	s.onSplit(9)
	require.Equal(t, []bool{false, true, true}, []bool{s.onDurable(8), s.onDurable(9), s.onDurable(8)})
}
