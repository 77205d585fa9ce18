package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore/slowstore"
)

// A leaderless peer asks the placement driver ever less often, and ignores a slow leader only for a part of each attempt.
func TestElectionStateIsBounded(t *testing.T) {
	var e electionState
	var asked, evicted []int
	for tick := 1; tick <= 100; tick++ {
		if ask, _ := e.tick(true, 2); ask {
			asked = append(asked, tick)
		}
		if e.evicts(time.Unix(int64(tick), 0), time.Second) {
			evicted = append(evicted, tick)
		}
	}
	require.Equal(t, []int{2, 4, 8, 16, 32, 64, 96}, asked)
	require.Equal(t, []int{2, 3, 4, 5, 6, 62, 63, 64, 65, 66}, evicted)
}

// An eviction ends with its verdict, so that the next one begins with a grace period again.
func TestEvictionEndsWithVerdict(t *testing.T) {
	g := newSteppedGroup(t)
	p := g.peer(2)
	p.store.setSlowStores([]slowstore.Verdict{{Store: 1}}, true)
	g.write()
	g.endDelay()
	require.NotZero(t, p.election.evictingSince)
	p.store.setSlowStores(nil, true)
	g.run()
	require.Zero(t, p.election.evictingSince)
}
