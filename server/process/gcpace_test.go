package process

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A small heap may grow to the minimum goal; the growth of a large heap is bounded.
func TestGCPercentBoundsHeapGrowth(t *testing.T) {
	const least = 128 << 20
	require.Equal(t, 1180, gcPercent(10<<20, 0, 0, least, 1))
	require.Equal(t, 100, gcPercent(200<<20, 200<<20, 0, least, 1))
	require.Equal(t, 25, gcPercent(1<<30, 1<<30, 1<<30, least, 1))
	require.Equal(t, minGCPercent, gcPercent(100<<30, 100<<30, 0, least, 1))
}

// While the live heap is growing, the heap requests memory from the system in small steps.
func TestGCPercentWithGrowingLiveHeap(t *testing.T) {
	const least, live, last = 128 << 20, 1 << 30, 900 << 20
	require.Equal(t, minGCPercent, gcPercent(live, last, live, least, 1))
	require.Equal(t, 15, gcPercent(live, last, live+200<<20, least, 1))
	require.Equal(t, 50, gcPercent(live, last, live, least, 8))
}

// The heap reuses most of the memory that it has, and grows further on a machine with many cores and enough memory.
func TestGCPercentFollowsMachine(t *testing.T) {
	const least, live = 128 << 20, 1 << 30
	require.Equal(t, 250, gcPercent(live, live, 4<<30, least, 1))
	require.Equal(t, 100, gcPercent(live, live, live, least, 8))
	require.EqualValues(t, 1, growthScale(1, 64<<30))
	require.EqualValues(t, 8, growthScale(16, 64<<30))
	require.EqualValues(t, 2, growthScale(64, 4<<30))
	require.EqualValues(t, 1, growthScale(64, 512<<20))
}

// Caches give up memory until a quarter of the limit is free, and get it back when more is.
func TestNextCacheCut(t *testing.T) {
	require.Zero(t, nextCacheCut(0, 300, 400))
	require.EqualValues(t, 70, nextCacheCut(20, 350, 400))
	require.EqualValues(t, 70, nextCacheCut(70, 300, 400))
	require.EqualValues(t, 30, nextCacheCut(70, 260, 400))
	require.EqualValues(t, 400, nextCacheCut(390, 900, 400))
	require.Zero(t, nextCacheCut(70, 1<<30, math.MaxInt64))
}

// A process is idle when it has allocated little for a while and has memory to release.
func TestIsIdle(t *testing.T) {
	var w idleDetector
	now, allocated := time.Unix(0, 0), uint64(0)
	after := func(d time.Duration, more, surplus uint64) bool {
		now, allocated = now.Add(d), allocated+more
		return w.isIdle(now, allocated, surplus)
	}
	require.False(t, after(0, 0, 1<<30), "first sample")
	require.False(t, after(idleAfter/2, 1<<20, 1<<30), "not idle long enough")
	require.True(t, after(idleAfter/2, 1<<20, 1<<30))
	require.False(t, after(time.Millisecond, 0, 1<<30), "the release's own collection must not cause another")
	require.False(t, after(time.Second, 1<<30, 1<<30), "busy")
	require.False(t, after(idleAfter-time.Second, 0, 1<<30), "busy a moment ago")
	require.False(t, after(time.Hour, 0, 1<<20), "surplus too small")
}
