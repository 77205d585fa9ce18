package kvclient

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// sweptPagesMax pages of locks take less time to resolve than one wait at a store.
const sweptPagesMax = 16

// sweep resolves all expired locks in the region of a request, if the lock that the request has met was one. A request for
// pessimistic locks waits at the first lock in its way, and reports only that, so each lock of a dead client would cost a wait.
// A rollback without keys would not do: it covers one transaction, and also removes its locks that name another primary.
//
// The request waits for sweptPagesMax, and for the locks from met up to end. The others follow in the background.
func (r *resolver) sweep(ctx context.Context, bo *Backoff, region *Region, met *kvrpcpb.LockInfo, end []byte) error {
	now, err := r.c.TS(ctx)
	if err != nil || !r.c.isExpired(met, now) {
		return err
	}
	next, err := r.resolveExpiredPage(ctx, bo, now, region.Range)
	for pages := 1; next != nil && pages < sweptPagesMax; pages++ {
		next, err = r.resolveExpiredPage(ctx, bo, now, KeyRange{Start: next, End: region.Range.End})
	}
	if next == nil && status.Code(err) != codes.PermissionDenied { // the client may have rights to a part of the region only
		return err
	}
	if err := r.resolveExpired(ctx, bo, now, KeyRange{Start: met.Key, End: end}); err != nil {
		return err
	}
	if startTS := met.LockVersion; next != nil && r.beginFinishing(startTS) {
		r.c.cleanUp(startTS, hugeTxn, func(ctx context.Context) error {
			defer r.endFinishing(startTS)
			return r.resolveExpired(ctx, r.c.newBackoff(r.c.opts.WriteBudget), now, KeyRange{Start: next, End: region.Range.End})
		})
	}
	return nil
}

// resolveExpired resolves the expired locks in a range within one region, unless their primaries are alive.
func (r *resolver) resolveExpired(ctx context.Context, bo *Backoff, now uint64, rest KeyRange) (err error) {
	for {
		if rest.Start, err = r.resolveExpiredPage(ctx, bo, now, rest); rest.Start == nil {
			return err
		}
	}
}

// resolveExpiredPage is resolveExpired for gcLocksMax locks. It returns the start of the rest, or nil if there is none.
func (r *resolver) resolveExpiredPage(ctx context.Context, bo *Backoff, now uint64, rest KeyRange) (next []byte, err error) {
	found, _, err := r.c.scanLocks(ctx, bo, now, rest)
	if err != nil {
		return nil, err
	}
	expired := slices.DeleteFunc(slices.Clone(eachHolder(found)), func(l *kvrpcpb.LockInfo) bool { return !r.c.isExpired(l, now) })
	if _, _, err := r.resolve(ctx, bo, 0, expired, true); err != nil || len(found) < gcLocksMax {
		return nil, err
	}
	if next = append(bytes.Clone(found[len(found)-1].Key), 0); !rest.contains(next) {
		return nil, nil
	}
	return next, nil
}
