package kvclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// LeaseID identifies a Lease in the cluster.
type LeaseID = storage.LeaseID

// Lease shows that the process of a transaction is alive. SQL gateways have one, so that the locks of a dead gateway expire
// together, and before their TTLs. The TTLs still apply, for clients that know nothing of leases.
type Lease interface {
	ID() LeaseID
	// Cover waits until the lease lasts at least until ts, and returns its expiry. An error ends the transaction.
	Cover(ctx context.Context, ts uint64) (expiry uint64, err error)
}

// SetLease makes the transaction's locks name a lease, and lets it commit only at a timestamp that the lease covers. It must
// precede the first lock.
func (t InternalTxn) SetLease(l Lease) {
	t.lease, t.source = l, l.ID().Field()
}

// WatchLeases has the client call ended for the lease of each lock that it waits for. ended must not block. Once it has returned
// true, all new timestamps must be above the lease's expiry.
func (c *Client) WatchLeases(ended func(LeaseID) bool) { c.leaseEnded.Store(&ended) }

// isOrphan reports whether the lease of a lock has ended.
func (c *Client) isOrphan(l *kvrpcpb.LockInfo) bool { return c.hasEnded(storage.LeaseOf(l)) }

func (c *Client) hasEnded(id LeaseID) bool {
	ended := c.leaseEnded.Load()
	return id != 0 && ended != nil && (*ended)(id)
}

// isExpired reports whether a lock has outlived its own TTL or its lease.
func (c *Client) isExpired(l *kvrpcpb.LockInfo, now uint64) bool {
	return hasExpired(l, now) || c.isOrphan(l)
}

// anyRange is for a release that concerns only the store that gets it.
var anyRange = []storage.ReadRange{{Start: []byte("t"), End: []byte("u"), Mode: storage.RangeIntent}}

// releaseOrphanRanges removes the range locks of an orphan's transaction from the store that has reported it.
func (c *Client) releaseOrphanRanges(ctx context.Context, bo *Backoff, l *kvrpcpb.LockInfo) error {
	return c.send(ctx, bo, l.Key, func(st Store, r *Region) (*errorpb.Error, error) {
		resp, err := st.KvPessimisticLock(ctx, &kvrpcpb.PessimisticLockRequest{
			Context: r.Context(), Mutations: storage.RangeMutations(storage.OpReleaseRanges, anyRange), StartVersion: l.LockVersion,
		})
		return resp.GetRegionError(), err
	})
}
