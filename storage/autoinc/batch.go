package autoinc

import (
	"context"
	"sync"
)

// batcher merges the requests of one process that differ only in their Count. One of each kind is in flight, and those that arrive
// meanwhile share the next. The zero value is ready. It is safe for concurrent use.
//
// Invariant: a request is sent after all of its callers have arrived, and is for exactly their values.
type batcher struct {
	mu sync.Mutex
	// next has an entry for each kind in flight. It is nil unless callers wait.
	next map[Request]*batch
}

type batch struct {
	count uint64
	done  chan struct{} // closed when first and err are set
	first uint64
	err   error
}

type sender func(context.Context, Request) (uint64, error)

// do has send serve r, alone or with others. lifetime is the context of shared requests.
func (b *batcher) do(ctx, lifetime context.Context, r Request, send sender) (uint64, error) {
	kind := r
	kind.Count = 0
	b.mu.Lock()
	shared, inFlight := b.next[kind]
	if !inFlight {
		if b.next == nil {
			b.next = make(map[Request]*batch)
		}
		b.next[kind] = nil
		b.mu.Unlock()
		first, err := send(ctx, r)
		if waiting := b.advance(kind); waiting != nil {
			go b.sendAll(lifetime, kind, waiting, send)
		}
		return first, err
	}
	if shared == nil {
		shared = &batch{done: make(chan struct{})}
		b.next[kind] = shared
	}
	offset := shared.count
	shared.count += r.Count
	b.mu.Unlock()
	select {
	case <-shared.done:
		return shared.first + offset, shared.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// advance returns the batch that replaces a finished request, or nil.
func (b *batcher) advance(kind Request) *batch {
	b.mu.Lock()
	defer b.mu.Unlock()
	waiting := b.next[kind]
	if b.next[kind] = nil; waiting == nil {
		delete(b.next, kind)
	}
	return waiting
}

// sendAll sends batches for as long as callers wait.
func (b *batcher) sendAll(ctx context.Context, kind Request, waiting *batch, send sender) {
	for ; waiting != nil; waiting = b.advance(kind) {
		r := kind
		r.Count = waiting.count
		waiting.first, waiting.err = send(ctx, r)
		close(waiting.done)
	}
}
