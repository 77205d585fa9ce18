package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage/engine"
)

// Changes shows what Bytes does not: entries that were appended and truncated again, and votes.
func TestChanges(t *testing.T) {
	eng, err := engine.Open("log", engine.Options{FS: vfs.NewMem()})
	require.NoError(t, err)
	defer func() { require.NoError(t, eng.Close()) }()
	l := New(eng)
	s, err := l.Open(1)
	require.NoError(t, err)
	b := l.NewBatch()
	defer func() { require.NoError(t, b.Close()) }()

	bytes, changes := l.Bytes(), l.Changes()
	require.NoError(t, s.Append(b, []raftpb.Entry{{Index: 1, Term: 1, Data: []byte("x")}}))
	require.NoError(t, s.Compact(b, 1))
	require.Equal(t, bytes, l.Bytes())
	require.Greater(t, l.Changes(), changes)

	changes = l.Changes()
	s.SetHardState(b, raftpb.HardState{Term: 2, Vote: 3})
	require.Greater(t, l.Changes(), changes)

	changes = l.Changes()
	s.SetHardState(b, raftpb.HardState{Term: 2, Vote: 3, Commit: 1})
	require.Equal(t, changes, l.Changes(), "a commit index can be learned again")
}
