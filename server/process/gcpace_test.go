package process

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A small heap may grow to a useful size, a large one by a bounded part of it.
func TestGrowthAfter(t *testing.T) {
	const least = 128 << 20
	require.Equal(t, 1180, growthAfter(10<<20, 0, 0, least))
	require.Equal(t, 100, growthAfter(200<<20, 200<<20, 0, least))
	require.Equal(t, 25, growthAfter(1<<30, 1<<30, 1<<30, least))
	require.Equal(t, percentLeast, growthAfter(100<<30, 100<<30, 0, least))
}

// While more and more is alive, a heap takes little from the system at a time.
func TestGrowthWhileMoreLives(t *testing.T) {
	const least, live, last = 128 << 20, 1 << 30, 900 << 20
	require.Equal(t, percentLeast, growthAfter(live, last, live, least))
	require.Equal(t, 15, growthAfter(live, last, live+200<<20, least))
	require.Equal(t, 25, growthAfter(live, last, 4<<30, least))
}

// A process is idle when it has allocated little for a while, and has something to give back.
func TestIsIdle(t *testing.T) {
	var w idleWatch
	now, allocated := time.Unix(0, 0), uint64(0)
	after := func(d time.Duration, more, surplus uint64) bool {
		now, allocated = now.Add(d), allocated+more
		return w.isIdle(now, allocated, surplus)
	}
	require.False(t, after(0, 0, 1<<30), "the first look")
	require.False(t, after(idleAfter/2, 1<<20, 1<<30), "not for long")
	require.True(t, after(idleAfter/2, 1<<20, 1<<30))
	require.False(t, after(time.Second, 1<<30, 1<<30), "busy")
	require.False(t, after(idleAfter-time.Second, 0, 1<<30), "busy a moment ago")
	require.False(t, after(time.Hour, 0, 1<<20), "not worth it")
}
