// Package coalesce lets concurrent callers share requests whose result must be newer than each call, such as those for timestamps.
package coalesce

import (
	"context"
	"sync"
)

// InFlightMax is the number of requests that a Group has in flight. With one, a call would take up to two round trips.
const InFlightMax = 8

// Group sends a caller's request at once, unless InFlightMax are in flight. Callers that arrive then share the next one. It is safe
// for concurrent use.
//
// Invariant: a request starts after all of its callers have called Do.
type Group[R any] struct {
	// Request serves a number of callers.
	Request func(ctx context.Context, callers int) (R, error)
	// Lifetime is the context of the shared requests.
	Lifetime context.Context

	mu       sync.Mutex
	inFlight int
	next     *batch[R] // nil if no caller waits
}

type batch[R any] struct {
	callers int
	done    chan struct{} // closed when result and err are set
	result  R
	err     error
}

// Do returns the result of a request, and the caller's position among those that share it, from 0.
func (g *Group[R]) Do(ctx context.Context) (result R, position int, err error) {
	g.mu.Lock()
	if g.inFlight < InFlightMax {
		g.inFlight++
		g.mu.Unlock()
		result, err = g.Request(ctx, 1)
		if b := g.advance(); b != nil {
			go g.serve(b)
		}
		return result, 0, err
	}
	if g.next == nil {
		g.next = &batch[R]{done: make(chan struct{})}
	}
	b := g.next
	position = b.callers
	b.callers++
	g.mu.Unlock()
	select {
	case <-b.done:
		return b.result, position, b.err
	case <-ctx.Done():
		return result, 0, ctx.Err()
	}
}

// advance returns the batch that replaces a finished request, or nil.
func (g *Group[R]) advance() *batch[R] {
	g.mu.Lock()
	defer g.mu.Unlock()
	b := g.next
	if g.next = nil; b == nil {
		g.inFlight--
	}
	return b
}

// serve sends batches for as long as callers wait.
func (g *Group[R]) serve(b *batch[R]) {
	for ; b != nil; b = g.advance() {
		b.result, b.err = g.Request(g.Lifetime, b.callers)
		close(b.done)
	}
}
