package kvclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// confirmLocks is the commit of a transaction without writes. What it has read under its locks is consistent only if it has held
// them all the time. toLockedKeys sends a request for all keys that it has locked.
func (t *Txn) confirmLocks(ctx context.Context, toLockedKeys func(sendKeys) error) error {
	if s := t.speculation; s != nil && s.failure == nil && t.Internal().HasRanges() { // one request checks both
		t.Internal().ProtectRanges([]RangeLock{{KeyRange: pointRange(s.key)}}, t.startTS)
		t.speculation = nil
	}
	if err := t.Internal().Confirm(ctx); err != nil {
		return err
	}
	if t.pess == nil || !t.single { // the locks of a single query were held when it ended
		if err := t.Internal().CheckRanges(ctx); err != nil {
			return err
		}
	}
	if err := t.confirmReads(ctx); err != nil || !t.pess.locks() {
		return err
	}
	if t.ranges.uninterrupted.Load() { // a leader that fails loses the locks in its memory
		return toLockedKeys(confirmKeysRequest(t.startTS, t.sharedKeys()))
	}
	// A reader that finds the transaction dead removes the primary lock first.
	alive, err := t.c.beat(ctx, t.startTS, t.pess.primary, func() uint64 { return 0 })
	if err == nil && !alive {
		return ErrRolledBack
	}
	return err
}

// sharedKeys returns the keys that the transaction shares. If it has spilled, all count as exclusive, which is the stricter check.
func (t *Txn) sharedKeys() (shared map[string]bool) {
	if t.buf.spill == nil && t.pess.hasShared {
		shared = make(map[string]bool)
		for _, key := range t.locked() {
			shared[string(key)] = t.buf.lockOf(key) == lockedWith
		}
	}
	return shared
}

// confirmKeysRequest is the request that fails unless a transaction can rely on its locks on keys.
func confirmKeysRequest(startTS uint64, shared map[string]bool) sendKeys {
	return func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		points := pointLocks(keys, storage.RangeIntent)
		for i, key := range keys {
			if shared[string(key)] {
				points[i].Mode = storage.RangeShared
			}
		}
		resp, err := st.KvPessimisticLock(ctx, &kvrpcpb.PessimisticLockRequest{
			Context: r.Context(), StartVersion: startTS,
			Mutations: storage.RangeMutations(storage.OpConfirmKeys, points),
		})
		if errs := resp.GetErrors(); len(errs) > 0 {
			return nil, errs[0], err
		}
		return resp.GetRegionError(), nil, err
	}
}
