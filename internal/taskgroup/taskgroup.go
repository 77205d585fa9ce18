// Package taskgroup tracks the goroutines of a server, so that it can stop them and wait for them.
package taskgroup

import (
	"context"
	"sync"
)

// Group is a set of goroutines and the context that ends them. It is safe for concurrent use.
type Group struct {
	sync.WaitGroup
	mu     sync.Mutex // orders Start and Stop
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// New returns an empty group.
func New() *Group {
	t := new(Group)
	t.ctx, t.cancel = context.WithCancelCause(context.Background())
	return t
}

// Context returns the context that Stop cancels.
func (t *Group) Context() context.Context { return t.ctx }

// Start runs each loop in its own goroutine. A loop must return when its context ends. After Stop it does nothing, because what
// the loops use may be closed by then.
func (t *Group) Start(loops ...func(context.Context)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	for _, loop := range loops {
		t.Go(func() { loop(t.ctx) })
	}
}

// Stop cancels all tasks with a cause, and waits for them.
func (t *Group) Stop(cause error) {
	t.mu.Lock()
	t.cancel(cause)
	t.mu.Unlock()
	t.Wait()
}
