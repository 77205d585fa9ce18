package kvclient

import (
	"context"
	"sync"
	"time"
)

// intentQueue delays the intents of Txn.LockIntentsLater, because a transaction that ends first needs no request for them. The
// delay grows with the length of the queue: on a busy client transactions take longer, and requests cost throughput.
//
// Invariant: one goroutine serves the queue as long as it has entries.
type intentQueue struct {
	mu      sync.Mutex
	entries []queuedIntents // in the order of arrival, also of transactions that have ended
}

type queuedIntents struct {
	of  *rangeLocks
	due time.Time
}

const (
	intentDelayMin = 2 * time.Millisecond
	intentDelayMax = 20 * time.Millisecond
)

// delay returns the delay of a new entry. The caller holds mu.
func (q *intentQueue) delay() time.Duration {
	return min(intentDelayMin*time.Duration(1+len(q.entries)), intentDelayMax)
}

func (c *Client) queueIntents(s *rangeLocks) {
	q := &c.intentQueue
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.entries = append(q.entries, queuedIntents{s, c.opts.Now().Add(q.delay())}); len(q.entries) > 1 {
		return
	}
	c.spawn(func(context.Context) {
		for pause := intentDelayMin; pause > 0 && c.opts.Sleep(c.beating, pause) == nil; {
			var due []queuedIntents
			due, pause = q.popDue(c.opts.Now())
			for _, e := range due {
				e.of.startFlush()
			}
		}
	})
}

// popDue removes the entries that are due. It also returns the time until the next call, or 0 if the queue is now empty. That time
// is long enough for a busy queue to be served in batches.
func (q *intentQueue) popDue(now time.Time) (due []queuedIntents, pause time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, e := range q.entries {
		if e.due.After(now) {
			due, q.entries = q.entries[:i], q.entries[i:]
			return due, max(e.due.Sub(now), q.delay()/4)
		}
	}
	due, q.entries = q.entries, nil
	return due, 0
}
