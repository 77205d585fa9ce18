package raftstore

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/stretchr/testify/require"
)

// A barrier is removed only while no merge needs it, and no merge begins during its removal.
func TestBarrierRelease(t *testing.T) {
	for name, c := range map[string]struct {
		before   func(*mergeState)
		releases bool
	}{
		"unused":        {func(*mergeState) {}, true},
		"removed":       {func(m *mergeState) { m.publish(nil, 0) }, false},
		"of a source":   {func(m *mergeState) { m.publish(&raft_serverpb.MergeState{}, 7) }, false},
		"being merged":  {func(m *mergeState) { m.beginDriving() }, false},
		"held":          {func(m *mergeState) { m.holdBarrier() }, false},
		"held formerly": {func(m *mergeState) { release, _ := m.holdBarrier(); m.beginRelease(); release() }, true},
	} {
		var m mergeState
		m.publish(nil, 7)
		c.before(&m)
		require.Equal(t, c.releases, m.beginRelease(), name)
		_, held := m.holdBarrier()
		require.Equal(t, !c.releases && name != "being merged", held, name)
	}
}

// One size check runs at a time, when enough has been written or a range has been deleted.
func TestSizeChecks(t *testing.T) {
	var s regionSize
	cfg := &Config{SplitBytes: 80, MaxBytes: 100}
	s.onWrite(9)
	require.False(t, s.beginCheck(cfg))
	s.onWrite(1)
	require.True(t, s.beginCheck(cfg))
	s.onDeleteRange()
	for range shrinkChecks {
		require.True(t, s.recheck(cfg))
		require.False(t, s.beginCheck(cfg))
		s.endCheck()
		require.True(t, s.beginCheck(cfg))
	}
	require.False(t, s.recheck(cfg))
}

// The housekeeper leaves a merge to the goroutine that drives it.
func TestMergeHasOneDriver(t *testing.T) {
	p := newSteppedGroup(t).peer(1)
	p.merge.publish(&raft_serverpb.MergeState{Target: &metapb.Region{Id: 2}}, 0)
	require.True(t, p.merge.beginDriving())
	p.store.merger.resumeMerges([]*peer{p})
	require.False(t, p.merge.beginDriving())
}

// A target that waits for its source does not depose the source's leader over an index that is known to be committed.
func TestKnownCommitKeepsSourceLeader(t *testing.T) {
	g := newSteppedGroup(t)
	p := g.peer(1)
	p.loop.post(func(l *writeLoop) { l.commitTo(p, p.committed.Load()) })
	g.run()
	require.True(t, p.role.Load().isLeader)
}
