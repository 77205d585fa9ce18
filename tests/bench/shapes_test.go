package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A shape misses the goal by its cost beside the peer, by its growth, or by both.
func TestShapeVerdict(t *testing.T) {
	const unit = 100 * time.Microsecond
	for _, c := range []struct {
		linear             bool
		small, large, peer time.Duration
		want               string
	}{
		{false, 8, 9, 1, goalMet},
		{false, 20, 30, 10, goalMet},
		{false, 20, 31, 10, "MISSED: cost"},
		{false, 20, 200, 100, "MISSED: growth"},
		{true, 20, 200, 100, goalMet},
		{true, 20, 2000, 100, "MISSED: cost, growth"},
	} {
		require.Equal(t, c.want, shape{linear: c.linear}.verdict(c.small*unit, c.large*unit, c.peer*unit), "%v", c)
	}
}

// The soak notices jobs that are lost, taken twice or invented.
func TestJobQueueAccountsForEachJob(t *testing.T) {
	q := newJobQueues(2)[0]
	for id := range queueBacklog - 1 {
		require.NoError(t, q.record(id+1))
	}
	require.ErrorContains(t, q.checkComplete(), "job 0 of oltp.jobs_by_id is lost")
	require.ErrorContains(t, q.record(1), "again")
	require.ErrorContains(t, q.record(queueBacklog), "never produced")
	require.NoError(t, q.record(0))
	require.NoError(t, q.checkComplete())
}
