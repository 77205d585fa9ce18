package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A read index confirms its own round and the unguarded ones before it. Their reads go on once it is applied.
func TestReadQueueConfirms(t *testing.T) {
	for name, c := range map[string]struct {
		id, applied uint64
		payload     string
		released    []int // 1 for each round that is; the second one is guarded
	}{
		"first round":       {1, 7, "", []int{1, 0, 0}},
		"not applied":       {3, 6, "", []int{0, 0, 0}},
		"past guarded":      {3, 7, "a", []int{1, 0, 1}},
		"guarded":           {2, 7, "a", []int{1, 1, 0}},
		"without verdicts":  {2, 7, "q", []int{1, 0, 0}},
		"malformed verdict": {2, 7, "a\x80", []int{1, 0, 0}},
	} {
		var q readQueue
		var reads []*read
		for _, check := range [][]byte{nil, {1}, nil} {
			reads = append(reads, newRead(storage.ReadOptions{ReadIndexContext: check}, true))
			q.enqueue(reads[len(reads)-1])
			q.startRound(time.Time{}).nextRequest(requester(1, time.Time{}), false, nil)
		}
		own, _ := q.confirm(c.id, 7, []byte(c.payload), nil)
		q.release(c.applied)
		require.Equal(t, c.released, []int{len(reads[0].done), len(reads[1].done), len(reads[2].done)}, name)
		require.Equal(t, c.id != 2 || c.payload == "a", own != nil, name)
	}
}

// A lease only grows within its term, and a leader transfer ends it for that term.
func TestLeaderLease(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	var l leaderLease
	require.True(t, l.extend(1, at(10)))
	require.False(t, l.extend(1, at(9)))
	require.Zero(t, l.expiryIn(2))
	l.expire(1, at(5))
	require.True(t, l.extend(1, at(9)))
	l.revoke(1, at(6))
	require.False(t, l.extend(1, at(20)))
	require.Equal(t, at(6), l.expiryIn(1))
	require.True(t, l.extend(2, at(20)))
}
