package kvclient

import (
	"context"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/storage"
)

// lockWaiter is a Store that tells which of its requests wait for locks.
type lockWaiter interface {
	GetLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error)
}

// LockWaits lists the lock requests that wait, with whom they wait for, of all stores that this client has had to do with: those
// of its own transactions are among them. It leaves out a store that is unavailable, whose requests go to the new leaders.
func (c *Client) LockWaits(ctx context.Context) ([]*deadlock.WaitForEntry, error) {
	var out []*deadlock.WaitForEntry
	for _, st := range c.stores.all() {
		w, ok := st.(lockWaiter)
		if !ok {
			continue
		}
		resp, err := w.GetLockWaitInfo(ctx, &kvrpcpb.GetLockWaitInfoRequest{})
		if status.Code(err) == codes.Unavailable {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read lock waits from a store: %w", err)
		}
		out = append(out, resp.Entries...)
	}
	return out, nil
}

// LockRequest describes a request for pessimistic locks.
type LockRequest struct {
	Since  time.Time // when the request was first sent, by the clock of its client
	Shared bool
	// Range is the mode of a request for range locks, and 0 for one on keys.
	Range storage.RangeMode
}

// LockRequestOf describes the request of an entry of LockWaits. ok is false if another client library sent it.
func LockRequestOf(w *deadlock.WaitForEntry) (r LockRequest, ok bool) {
	tag, ok := storage.DecodeWaitTag(w.ResourceGroupTag)
	return LockRequest{Since: tag.Since, Shared: tag.Shared, Range: tag.Range}, ok
}
