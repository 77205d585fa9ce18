package ratelimit

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBucketRefillsUpToBurstAndCapsDebt(t *testing.T) {
	var b Bucket
	limit, now := Limit{Rate: 10, Burst: 20, MaxWait: time.Minute}, time.Unix(1000, 0)
	require.Zero(t, b.Consume(now, limit, 20))
	require.Equal(t, 3*time.Second, b.Consume(now, limit, 30))
	require.Equal(t, 2*time.Second, b.Consume(now.Add(time.Second), limit, 0))
	require.Equal(t, 2*time.Second, b.Consume(now, limit, 0), "an earlier time takes no tokens back")
	now = now.Add(time.Hour)
	require.Equal(t, time.Second, b.Consume(now, limit, 30))
	require.Equal(t, time.Minute, b.Consume(now, limit, 1e9))
}

func TestConcurrentWaitersShareTheRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Bucket
		var waiters sync.WaitGroup
		start := time.Now()
		for range 4 {
			waiters.Go(func() { assert.NoError(t, b.Wait(t.Context(), Limit{Rate: 10}, 50)) })
		}
		waiters.Wait()
		require.Equal(t, 20*time.Second, time.Since(start))
	})
}
