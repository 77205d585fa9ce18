package mux

import (
	"context"
	"sync/atomic"
)

type batchKey struct{}

// WithBatch returns a context for n concurrent unary calls to one server, which are then sent as one message: the last call writes
// the requests of all. The server runs them side by side and answers each by itself, so one that waits does not delay the others.
// If fewer calls come, the requests leave after corkTime. Further calls, such as retries, are sent at once.
func WithBatch(ctx context.Context, n int) context.Context {
	missing := new(atomic.Int64)
	missing.Store(int64(n))
	return context.WithValue(ctx, batchKey{}, missing)
}

// joinBatch counts a call whose request has been buffered, and reports whether its batch still waits for others.
func joinBatch(ctx context.Context) (incomplete bool) {
	missing, ok := ctx.Value(batchKey{}).(*atomic.Int64)
	return ok && missing.Add(-1) > 0
}
