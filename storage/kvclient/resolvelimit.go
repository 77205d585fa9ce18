package kvclient

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// resolveTimeMin is the least time that a write has to resolve the locks of finished transactions, however short its lock timeout.
// A request with NOWAIT must not fail for the lock of a transaction that has ended.
const resolveTimeMin = 5 * time.Second

// errResolveTimeout is the cause of a context that resolveBy has ended.
var errResolveTimeout = errors.New("resolving locks takes longer than the lock timeout")

// resolveDeadline returns when a write gives up resolving locks, if it was blocked at since and its lock timeout ends at until.
func resolveDeadline(since, until time.Time) time.Time {
	if least := since.Add(resolveTimeMin); least.After(until) {
		return least
	}
	return until
}

// resolveBy runs resolve with a context that ends at the deadline, and returns errResolveTimeout if it did. A store resolves all
// locks that a large transaction has in a region, which can take minutes.
func (c *Client) resolveBy(ctx context.Context, deadline time.Time, resolve func(context.Context) error) error {
	left := deadline.Sub(c.opts.Now())
	limited, cancel := context.WithTimeoutCause(ctx, left, errResolveTimeout)
	defer cancel()
	end, _ := limited.Deadline()
	err := resolve(limited)
	if err != nil && ctx.Err() == nil && !time.Now().Before(end) { // a store can notice the deadline first
		return errResolveTimeout
	}
	return err
}

// awaitOwnCommitBy is resolver.awaitOwnCommit for half of the time until the deadline. The other half is left for resolving the
// locks in the way, which may be few of a long commit.
func (c *Client) awaitOwnCommitBy(ctx context.Context, deadline time.Time, l *kvrpcpb.LockInfo) (waited bool, err error) {
	now := c.opts.Now()
	err = c.resolveBy(ctx, now.Add(deadline.Sub(now)/2), func(ctx context.Context) (err error) {
		waited, err = c.resolver.awaitOwnCommit(ctx, l)
		return err
	})
	if errors.Is(err, errResolveTimeout) {
		return false, nil
	}
	return waited, err
}
