package coprocessor

import (
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A request that does not want to wait for long is refused when others wait already, and told how long it would take.
func TestBusyThreshold(t *testing.T) {
	now := time.Unix(0, 0)
	s := newSlots(1, func() time.Time { return now }, nil)
	impatient := &kvrpcpb.Context{BusyThresholdMs: 5}
	ctx, cancel := context.WithCancel(context.Background())
	first, err := s.queue(impatient)
	require.NoError(t, err)
	require.NoError(t, first.take(ctx))
	took := make(chan error, 3)
	slots := make([]*slot, 3)
	for i := range slots {
		slots[i], err = s.queue(impatient)
		require.NoError(t, err, "nobody has held a slot for long")
		go func() { took <- slots[i].take(ctx) }()
	}
	require.Eventually(t, func() bool { return s.waiting.Load() == 3 }, time.Minute, time.Millisecond)
	now = now.Add(160 * time.Millisecond)
	first.give()
	require.NoError(t, <-took)
	_, err = s.queue(impatient)
	var busy *storage.RegionError
	require.ErrorAs(t, err, &busy)
	require.Equal(t, &errorpb.ServerIsBusy{Reason: "estimated wait time exceeds threshold", EstimatedWaitMs: 40}, busy.Pb.ServerIsBusy,
		"two wait, for an eighth of the last turn")
	_, err = s.queue(&kvrpcpb.Context{})
	require.NoError(t, err)
	_, err = s.queue(&kvrpcpb.Context{BusyThresholdMs: 100})
	require.NoError(t, err)
	cancel()
	require.Error(t, <-took)
	require.Error(t, <-took)
}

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
	s := newSlots(1, time.Now, nil)
	var removals []func()
	for range addedSlotsMax + 1 {
		removals = append(removals, s.addSlot())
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
