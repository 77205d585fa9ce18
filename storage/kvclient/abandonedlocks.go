package kvclient

import (
	"bytes"
	"context"
	"math"
	"sync"
	"time"
)

// A lock request that got no answer may still be waiting at its store: one that was cancelled with its statement, or because a
// request to another region had failed. It may then be granted after its keys have been released, and that lock would block others
// until it expires. So those keys are released again after the transaction has ended.

// abandonedReleases are the pauses before each release. The last one comes after a store's longest wait.
var abandonedReleases = [...]time.Duration{20 * time.Millisecond, 200 * time.Millisecond, 1200 * time.Millisecond}

// abandonedLocks has the keys of the lock requests without an answer. It is safe for concurrent use.
type abandonedLocks struct {
	mu   sync.Mutex
	keys [][]byte
}

func (a *abandonedLocks) add(keys [][]byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, key := range keys {
		a.keys = append(a.keys, bytes.Clone(key))
	}
}

// releaseAbandoned follows the end of the transaction. It removes only pessimistic locks, so it cannot affect a commit.
func (t *Txn) releaseAbandoned() {
	a := &t.abandoned
	a.mu.Lock()
	keys := a.keys
	a.keys = nil
	a.mu.Unlock()
	if len(keys) == 0 {
		return
	}
	c, startTS, sorted := t.c, t.startTS, sortedSet(keys)
	c.addToBacklog(len(sorted), func(ctx context.Context) {
		for _, pause := range abandonedReleases {
			if c.opts.Sleep(ctx, pause) != nil {
				return
			}
			if err := c.sendKeys(ctx, c.newBackoff(releaseMax), sorted, pessimisticRollback(startTS, math.MaxUint64)); err != nil {
				c.opts.Logger.Debug("cannot release abandoned locks; they will expire", "start_ts", startTS, "err", err)
			}
		}
	})
}
