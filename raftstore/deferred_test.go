package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A deferrable write is replicated only with another write, in the same entry, or after a flush or a tick.
func TestDeferredWrite(t *testing.T) {
	g := newSteppedGroup(t)
	s, leader := g.steppers[0].s, g.peer(1)
	for name, trigger := range map[string]func(){
		"write": func() { require.True(t, g.write()) },
		"flush": s.FlushDeferred,
		"tick":  g.tick,
	} {
		mods := []storage.Modify{{Op: storage.OpPut, CF: storage.CFDefault, Key: []byte("d"), Value: []byte(name)}}
		outcome, err := s.Submit(storage.Region{ID: 1}, mods, storage.WriteOptions{Deferrable: true})
		require.NoError(t, err)
		before := leader.applied.Load()
		g.run()
		require.Empty(t, outcome, name)
		trigger()
		g.run()
		require.Len(t, outcome, 1, name)
		require.NoError(t, <-outcome, name)
		require.Equal(t, before+1, leader.applied.Load(), name)
	}
}
