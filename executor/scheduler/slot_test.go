package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// After a long yield a request runs for as long as it has waited, up to a time slice.
func TestNextYieldBase(t *testing.T) {
	begin := time.Unix(1000, 0)
	for waited, want := range map[time.Duration]time.Duration{
		0: 0, timeSlice/2 - 1: 0, timeSlice / 2: timeSlice, timeSlice: 2 * timeSlice, time.Second: time.Second + timeSlice,
	} {
		require.Equal(t, want, nextYieldBase(begin, begin.Add(waited)).Sub(begin), "after %v", waited)
	}
}

// Computations that cannot yield add slots up to a limit, and these vanish again.
func TestAddedSlotsAreBounded(t *testing.T) {
	s := New(Options{Slots: 1})
	var removals []func()
	for range addedSlotsMax + 1 {
		removals = append(removals, s.AddSlot())
	}
	require.False(t, s.sem.TryAcquire(addedSlotsMax+2))
	require.True(t, s.sem.TryAcquire(addedSlotsMax+1))
	s.sem.Release(addedSlotsMax + 1)
	for _, remove := range removals {
		remove()
	}
	require.Eventually(t, func() bool { return s.added.Load() == 0 }, time.Minute, time.Millisecond)
	require.False(t, s.sem.TryAcquire(2))
	require.True(t, s.sem.TryAcquire(1))
}
