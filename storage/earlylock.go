package storage

import "context"

// EarlyLocksHeader is the gRPC metadata key that carries the mark of WithEarlyLocks.
const EarlyLocksHeader = "scree-early-locks"

type earlyLocksKey struct{}

// WithEarlyLocks marks the context of a pessimistic lock request to allow early lock release: the store may grant the lock, and
// return the key's value, as soon as the previous holder's commit has been submitted to the raft log.
//
// That commit can still fail. The client detects this by passing the lock's for_update_ts when it prewrites the key, or by reading
// the key again. It must not report its transaction as finished before it has done so.
func WithEarlyLocks(ctx context.Context) context.Context {
	return context.WithValue(ctx, earlyLocksKey{}, true)
}

// EarlyLocks reports whether ctx is marked by WithEarlyLocks.
func EarlyLocks(ctx context.Context) bool {
	marked, _ := ctx.Value(earlyLocksKey{}).(bool)
	return marked
}
