package overload

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The factor follows a single delay only while that is recent. After repeated delays it falls step by step.
func TestEstimator(t *testing.T) {
	var e estimator
	after := func(n int, delay time.Duration) (factor int) {
		for range n {
			factor = 1 << e.add(delay)
		}
		return factor
	}
	require.Equal(t, 1, after(window, delayUnit))
	require.Equal(t, FactorMax, after(outliers, time.Hour))
	require.Equal(t, FactorMax, after(recentSamples-1, 0))
	require.Equal(t, 1, after(1, 0))
	require.Equal(t, 1, after(window, 0))
	require.Equal(t, 4, after(outliers+1, 3*delayUnit))
	require.Equal(t, FactorMax, after(outliers+1, time.Hour))
	require.Equal(t, FactorMax, after(window, 0))
	for _, want := range []int{4, 2, 1, 1} {
		require.Equal(t, want, after(calmSamples, 0))
	}
}

// A sample counts as soon as it is overdue: it may finish only after a timeout has expired.
func TestOverdueSample(t *testing.T) {
	defer due.Store(0)
	due.Store(int64(time.Since(started) + time.Hour))
	require.Equal(t, time.Second, Stretch(time.Second))
	due.Store(int64(time.Since(started) - time.Hour))
	require.Equal(t, FactorMax*time.Second, Stretch(time.Second))
	require.False(t, Sustained())
}

// The usual delay follows lasting load and bursts, but not repeated pauses.
func TestUsualDelay(t *testing.T) {
	after := func(pattern ...time.Duration) time.Duration {
		var e estimator
		for i := range 3 * window {
			e.add(pattern[i%len(pattern)])
		}
		return e.usual()
	}
	require.Equal(t, 3*delayUnit, after(3*delayUnit))
	require.Greater(t, after(delayUnit/2, 0, 0), delayUnit/10)
	require.Zero(t, after(time.Second, 0, 0))
}
