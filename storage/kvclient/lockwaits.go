package kvclient

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// lockWaiter is a Store that tells which of its requests wait for locks.
type lockWaiter interface {
	GetLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error)
}

// LockWaits lists the lock requests that wait, with whom they wait for, of all stores that this client has had to do with: those
// of its own transactions are among them.
func (c *Client) LockWaits(ctx context.Context) ([]*deadlock.WaitForEntry, error) {
	var out []*deadlock.WaitForEntry
	for _, st := range c.stores.all() {
		w, ok := st.(lockWaiter)
		if !ok {
			continue
		}
		resp, err := w.GetLockWaitInfo(ctx, &kvrpcpb.GetLockWaitInfoRequest{})
		if err != nil {
			return nil, fmt.Errorf("read lock waits from a store: %w", err)
		}
		out = append(out, resp.Entries...)
	}
	return out, nil
}

// LockRequest describes a request for pessimistic locks. Stores return a request's resource group tag with its waits, so the
// description travels in that tag, as TiDB's statement digest does.
type LockRequest struct {
	Since  time.Time // when the request was first sent, by the clock of its client
	Shared bool
	// Range is the mode of a request for range locks, and 0 for one on keys.
	Range storage.RangeMode
}

// A tag is a zero byte, with which no protobuf message of another client begins, a byte with Shared in its lowest bit and Range
// above that, and Since in microseconds.
const lockTagLen = 10

func (r LockRequest) tag() (tag [lockTagLen]byte) {
	if tag[1] = byte(r.Range) << 1; r.Shared {
		tag[1] |= 1
	}
	binary.BigEndian.PutUint64(tag[2:], uint64(r.Since.UnixMicro()))
	return tag
}

// LockRequestOf describes the request of an entry of LockWaits. ok is false if another client library or release 0.4.0 sent it.
func LockRequestOf(w *deadlock.WaitForEntry) (r LockRequest, ok bool) {
	tag := w.ResourceGroupTag
	if len(tag) != lockTagLen || tag[0] != 0 {
		return r, false
	}
	since := time.UnixMicro(int64(binary.BigEndian.Uint64(tag[2:])))
	return LockRequest{Since: since, Shared: tag[1]&1 == 1, Range: storage.RangeMode(tag[1] >> 1)}, true
}
