package kvclient

import (
	"context"
	"sync/atomic"
)

// cleanUp runs the removal of the locks on so many keys in the background. Readers resolve the locks that it leaves.
func (c *Client) cleanUp(startTS uint64, keys int, remove func(context.Context) error) {
	var done chan struct{}
	if watched, ok := c.cleanups.Load(startTS); ok {
		done = make(chan struct{})
		watched.(*Cleanup).done.CompareAndSwap(nil, &done)
	}
	c.addToBacklog(keys, func(ctx context.Context) {
		if done != nil {
			defer close(done)
		}
		if err := remove(ctx); err != nil {
			c.opts.Logger.Warn("cannot remove all locks of a transaction; readers will", "start_ts", startTS, "err", err)
		}
	})
}

const (
	// backlogMax bounds the weight of the backlog, for each unit of Options.Concurrency. If all its work has the same keys, a store
	// needs about a second for it.
	backlogMax = 4096
	// requestWeight is the weight of a task apart from its keys.
	requestWeight = 16
)

// addToBacklog runs a task that removes the locks on so many keys in the background. If the backlog is full, the caller runs it
// instead, for at most releaseMax.
//
// Huge transactions have a backlog of their own, so that they do not delay the others. Their tasks have no time limit, because
// their locks must not be left to readers.
func (c *Client) addToBacklog(keys int, task func(context.Context)) {
	huge := keys >= hugeTxn
	backlog, weight := &c.backlog, int64(keys+requestWeight)
	if huge {
		backlog, weight = &c.hugeBacklog, backlogMax
	}
	if before := backlog.Add(weight) - weight; before < int64(backlogMax*c.opts.Concurrency) {
		c.background.Go(func() {
			defer backlog.Add(-weight)
			task(c.ctx)
		})
		return
	}
	backlog.Add(-weight)
	if huge {
		task(c.ctx)
		return
	}
	ctx, cancel := context.WithTimeout(c.ctx, c.stretch(releaseMax))
	defer cancel()
	task(ctx)
}

// Cleanup is the removal of a transaction's locks that follows its commit or rollback. For a large transaction it may take longer
// than another writer waits for those locks.
type Cleanup struct {
	c       *Client
	startTS uint64
	done    atomic.Pointer[chan struct{}] // nil until the removal begins
}

// WatchCleanup returns the Cleanup of t, whose start timestamp must be final. The caller must call Await after t has ended.
func (t InternalTxn) WatchCleanup() *Cleanup {
	w := &Cleanup{c: t.c, startTS: t.startTS}
	t.c.cleanups.Store(t.startTS, w)
	return w
}

// Await returns when the locks have been removed, or when ctx ends. The removal continues in any case.
func (w *Cleanup) Await(ctx context.Context) {
	w.c.cleanups.Delete(w.startTS)
	if done := w.done.Load(); done != nil {
		select {
		case <-*done:
		case <-ctx.Done():
		}
	}
}
