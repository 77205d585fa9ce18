package scheduler

import (
	"context"
	"testing"
	"testing/synctest"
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
	require.EqualValues(t, addedSlotsMax+1, s.queue.free)
	for _, remove := range removals {
		remove()
	}
	require.EqualValues(t, 1, s.queue.free)
}

// The request that has computed least gets the next slot, unless another has waited for postponementMax. A cancelled one gets none.
func TestShortRequestsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Slots: 1})
		holder := s.NewSlot(0)
		require.NoError(t, holder.Acquire(t.Context()))
		var order []string
		queue := func(ctx context.Context, name string, used time.Duration) {
			slot := s.NewSlot(0)
			slot.used = used
			go func() {
				if slot.Acquire(ctx) == nil {
					order = append(order, name)
					slot.Release()
				}
			}()
			synctest.Wait()
		}
		cancelled, cancel := context.WithCancel(t.Context())
		queue(t.Context(), "old", time.Hour)
		time.Sleep(postponementMax)
		queue(t.Context(), "long", time.Hour)
		queue(cancelled, "cancelled", 0)
		queue(t.Context(), "medium", time.Millisecond)
		queue(t.Context(), "short", 0)
		queue(t.Context(), "also short", 0)
		cancel()
		synctest.Wait()
		holder.Release()
		synctest.Wait()
		require.Equal(t, []string{"old", "short", "also short", "medium", "long"}, order)
		require.EqualValues(t, 1, s.queue.free)
		require.Zero(t, s.queue.waiting.Load())
	})
}
