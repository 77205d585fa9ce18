package kvclient

import (
	"context"
	"sync/atomic"
)

// cleanUp runs the removal of a transaction's locks in the background. Readers resolve the locks that it leaves.
func (c *Client) cleanUp(startTS uint64, remove func(context.Context) error) {
	var done chan struct{}
	if watched, ok := c.cleanups.Load(startTS); ok {
		done = make(chan struct{})
		watched.(*Cleanup).done.CompareAndSwap(nil, &done)
	}
	c.spawn(func(ctx context.Context) {
		if done != nil {
			defer close(done)
		}
		if err := remove(ctx); err != nil {
			c.opts.Logger.Warn("cannot remove all locks of a transaction; readers will", "start_ts", startTS, "err", err)
		}
	})
}

// Cleanup is the removal of a transaction's locks that follows its commit or rollback. For a large transaction it may take longer
// than another writer waits for those locks.
type Cleanup struct {
	c       *Client
	startTS uint64
	done    atomic.Pointer[chan struct{}] // nil until the removal begins
}

// WatchCleanup returns the Cleanup of t, whose start timestamp must be final. The caller must call Await after t has ended.
func (t *Txn) WatchCleanup() *Cleanup {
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
