package kvclient

import (
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// finishFew resolves locks by key if they are few, and all belong to one huge transaction that has ended. It leaves the other locks
// of that transaction to the background, because resolving a whole region can take longer than any lock timeout.
//
// unreported are further keys of the request, which the transaction may have locked too. The result is false if nothing was done.
func (r *resolver) finishFew(ctx context.Context, bo *Backoff, locks []*kvrpcpb.LockInfo, unreported [][]byte) (bool, error) {
	l := locks[0]
	if l.TxnSize < hugeTxn || len(locks)+len(unreported) >= awaitedLocksMin || len(byOwner(locks)) > 1 {
		return false, nil
	}
	st, err := r.status(ctx, bo, 0, l)
	// A key without a lock can be rolled back, but not committed.
	if err != nil || st.alive || st.commitTS != 0 && len(unreported) > 0 {
		return false, err
	}
	keys := slices.Clone(unreported)
	for _, l := range locks {
		keys = append(keys, l.Key)
	}
	defer r.finishLater(l, st.commitTS)
	err = r.c.sendKeys(ctx, bo, sortedSet(keys), resolveKeysRequest(l.LockVersion, st.commitTS))
	return err == nil, err
}

// resolveKeysRequest is the request that commits the locks of keys, or rolls them back if commitTS is 0.
func resolveKeysRequest(startTS, commitTS uint64) sendKeys {
	return func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		req := &kvrpcpb.ResolveLockRequest{Context: r.Context(), StartVersion: startTS, CommitVersion: commitTS, Keys: keys}
		resp, err := st.KvResolveLock(ctx, req)
		return resp.GetRegionError(), resp.GetError(), err
	}
}
