package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/storage"
)

// HeldRange is a granted range lock.
type HeldRange = storage.HeldRange

// RangeMode is the mode of a HeldRange or a LockRequest.
type RangeMode = storage.RangeMode

// The modes of range locks.
const (
	RangeIntent    = storage.RangeIntent
	RangeShared    = storage.RangeShared
	RangeExclusive = storage.RangeExclusive
)

// RangeLocks lists up to limit granted range locks within a bounded range, ordered by transaction, mode and key. Each has one mode.
// The list is no snapshot, because it is read region by region. It needs the right to write all keys.
func (c *Client) RangeLocks(ctx context.Context, r KeyRange, limit int) ([]HeldRange, error) {
	var all []HeldRange
	var last HeldRange // of the current region
	for bo := c.newBackoff(c.opts.ReadBudget); len(all) < limit && bytes.Compare(r.Start, r.End) < 0; {
		page, part, err := c.listRanges(ctx, bo, r, last)
		switch {
		case err != nil:
			return nil, err
		case len(page) == 0:
			r.Start, last = part.End, HeldRange{}
		default:
			all, last = append(all, page...), page[len(page)-1]
		}
	}
	all = joinHeld(all)
	return all[:min(len(all), limit)], nil
}

// listRanges asks the first region of rest for the locks that follow last. part is the intersection of rest and that region.
func (c *Client) listRanges(
	ctx context.Context, bo *Backoff, rest KeyRange, last HeldRange,
) (page []HeldRange, part KeyRange, err error) {
	var resp *kvrpcpb.PessimisticLockResponse
	err = c.send(ctx, bo, rest.Start, func(st Store, r *Region) (_ *errorpb.Error, err error) {
		part = rest.intersect(r.Range)
		wanted := []storage.ReadRange{{Start: part.Start, End: part.End, Mode: storage.RangeShared}}
		resp, err = st.KvPessimisticLock(ctx, &kvrpcpb.PessimisticLockRequest{
			Context: r.Context(), Mutations: storage.RangeMutations(storage.OpListRanges, wanted),
			StartVersion: last.Txn, PrimaryLock: last.End,
		})
		if status.Code(err) == codes.PermissionDenied {
			return nil, permanent{err}
		}
		return resp.GetRegionError(), err
	})
	if err != nil {
		return nil, part, err
	}
	locks, err := splitLocks(resp.Errors)
	for _, l := range locks {
		page = append(page, storage.HeldRangeOf(l))
	}
	return page, part, err
}

// joinHeld separates intents from the other modes, and joins the parts of each lock. A store divides a lock at the bounds of
// regions, and at those of the transaction's other locks.
func joinHeld(parts []HeldRange) (joined []HeldRange) {
	var single []HeldRange
	for _, h := range parts {
		modes := h.Mode
		if modes&storage.RangeExclusive != 0 {
			modes &^= storage.RangeShared
		}
		for h.Mode = storage.RangeIntent; h.Mode <= storage.RangeExclusive; h.Mode <<= 1 {
			if modes&h.Mode != 0 {
				single = append(single, h)
			}
		}
	}
	slices.SortFunc(single, func(a, b HeldRange) int {
		return cmp.Or(cmp.Compare(a.Txn, b.Txn), cmp.Compare(a.Mode, b.Mode), bytes.Compare(a.Start, b.Start))
	})
	for _, h := range single {
		if n := len(joined) - 1; n >= 0 && joined[n].Txn == h.Txn && joined[n].Mode == h.Mode &&
			bytes.Compare(h.Start, joined[n].End) <= 0 {
			joined[n].End = storage.MaxKey(joined[n].End, h.End)
		} else {
			joined = append(joined, h)
		}
	}
	return joined
}
