package overload

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each round begins the turns of the oldest few, and more of them the more wait.
func TestRotationWakesInOrder(t *testing.T) {
	cores.Store(2)
	r := rotation{waiting: []chan struct{}{make(chan struct{})}} // so that join starts no goroutine
	var turns []<-chan struct{}
	for range 4*roundsMax - 1 {
		turns = append(turns, r.join())
	}
	require.True(t, r.wake())
	for i, turn := range turns {
		select {
		case <-turn:
			require.Less(t, i, 2+4-1)
		default:
			require.GreaterOrEqual(t, i, 2+4-1)
		}
	}
}

// Long work waits in the rotation, all of it gets turns, and it ends with its context.
func TestLongWorkTakesTurns(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	setYielding(true)
	defer yielding.Store(false)
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var rotated atomic.Bool
	works := make([]Work, 8)
	for i := range works {
		all.Go(func() {
			for ctx := context.WithValue(ctx, WorkKey{}, &works[i]); Checkpoint(ctx) == nil; {
				if longWork.length() > len(works)/2 {
					rotated.Store(true)
				}
			}
		})
	}
	for i := range works {
		for works[i].turns.Load() < 3*shortTurns {
			runtime.Gosched()
		}
	}
	cancel()
	all.Wait()
	require.True(t, rotated.Load())
	require.Zero(t, longWork.length())
}
