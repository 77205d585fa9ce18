package kvclient

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// LockFree locks the first n of keys that are free, in the given order, and reports which keys it has locked. A key is free unless
// another transaction holds it, or has changed it since ReadNewest. The stores skip such keys, so the number of requests does not
// grow with the number of consumers of a queue. After an error, the keys that were locked before it stay locked.
func (t InternalTxn) LockFree(ctx context.Context, keys [][]byte, n int) (locked []bool, err error) {
	return t.lockFree(ctx, lockedAlone, keys, n)
}

// LockFreeShared is like LockFree, but takes shared locks.
func (t InternalTxn) LockFreeShared(ctx context.Context, keys [][]byte, n int) (locked []bool, err error) {
	return t.lockFree(ctx, lockedWith, keys, n)
}

// freeValuesMax is the number of locks up to which LockFree also fetches the values, since a job that is taken is changed next.
const freeValuesMax = 16

// lockFreeCall is one call of InternalTxn.LockFree. Keys are named by their positions.
type lockFreeCall struct {
	lockCall
	keys          [][]byte
	tried, locked []bool
	wanted        int          // locks that are still to be taken
	alive         []uint64     // holders of expired or prewritten locks that were found alive
	orphaned      map[int]bool // the keys that were skipped for a holder whose lease has ended
}

func (t *Txn) lockFree(ctx context.Context, mode lockMode, keys [][]byte, n int) ([]bool, error) {
	if err := t.Internal().EnsureSnapshot(ctx); err != nil {
		return nil, err
	}
	f := &lockFreeCall{
		lockCall: lockCall{t: t, p: t.pess, mode: mode, wait: NoWait, reads: n <= freeValuesMax},
		keys:     keys, tried: make([]bool, len(keys)), locked: make([]bool, len(keys)), wanted: n,
	}
	bo := t.c.newBackoff(t.c.opts.WriteBudget)
	for first := 0; first < len(keys) && f.wanted > 0; {
		var err error
		switch {
		case f.tried[first]:
			first++
		case f.needsPlainLock(first):
			err = f.lockPlain(ctx, first)
		default:
			err = f.lockInRegion(ctx, bo, first)
		}
		if err != nil {
			return nil, err
		}
	}
	return f.locked, t.spillIfFull()
}

func (f *lockFreeCall) needsPlainLock(i int) bool {
	return f.p == nil || f.orphaned[i] || f.t.buf.lockOf(f.keys[i]) != notLocked || f.t.buf.mustNotExist(f.keys[i])
}

// lockPlain tries a key with an ordinary lock request, if it needs any.
func (f *lockFreeCall) lockPlain(ctx context.Context, i int) error {
	err := f.t.lockAs(ctx, f.mode, f.keys[i:i+1], NoWait)
	if _, taken := takenKey(err); err != nil && !taken {
		return err
	}
	f.record(i, err == nil)
	return nil
}

func (f *lockFreeCall) record(i int, locked bool) {
	if f.tried[i], f.locked[i] = true, locked; locked {
		f.wanted--
	}
}

// candidates returns the keys for a request to r, and how many of them to lock. The next f.wanted keys can be tried in any order.
// A later one is a spare key, and may be tried only after all those before it.
func (f *lockFreeCall) candidates(r *Region, first int) (positions []int, wanted int) {
	for i, seen := first, 0; i < len(f.keys) && len(positions) < lockKeysMax; i++ {
		if f.tried[i] {
			continue
		}
		if seen >= f.wanted && len(positions) < seen {
			break
		}
		if seen++; r.Range.contains(f.keys[i]) && !f.needsPlainLock(i) {
			positions = append(positions, i)
		}
	}
	return positions, min(len(positions), f.wanted)
}

// lockInRegion sends one request, to the region of the first key that has not been tried.
func (f *lockFreeCall) lockInRegion(ctx context.Context, bo *Backoff, first int) error {
	r, err := f.t.c.regions.locate(ctx, bo, f.keys[first])
	if err != nil {
		return err
	}
	positions, wanted := f.candidates(r, first)
	keys := make([][]byte, len(positions))
	for i, at := range positions {
		keys[i] = f.keys[at]
	}
	req := f.tryLockRequest(keys, wanted)
	var resp *kvrpcpb.PessimisticLockResponse
	done, err := f.t.c.sendTo(ctx, bo, r, func(st Store, r *Region) (_ *errorpb.Error, err error) {
		req.Context = r.Context()
		req.Context.ResolvedLocks, req.Context.TxnSource = f.alive, f.t.source
		resp, err = st.KvPessimisticLock(ctx, req)
		return resp.GetRegionError(), err
	})
	if !done {
		f.t.release(f.p, sortedSet(keys))
		return unavailable(keys[0], err)
	}
	if n := len(resp.Results) + len(resp.Errors); n == 0 || n > len(keys) {
		return errors.New("the results of a lock request do not match its keys")
	}
	for i, result := range resp.Results {
		f.accept(positions[i], result)
	}
	if len(resp.Errors) == 0 {
		return nil
	}
	return f.resolve(ctx, bo, r, positions[len(resp.Results)], resp.Errors)
}

func (f *lockFreeCall) tryLockRequest(keys [][]byte, wanted int) *kvrpcpb.PessimisticLockRequest {
	req, op := &f.message(keys).req, storage.OpTryLock
	if f.mode == lockedWith {
		op = storage.OpTryLockShared
	}
	for i, mu := range req.Mutations {
		if mu.Op = op; i >= wanted {
			mu.Op = storage.OpSpareKey
		}
	}
	req.WakeUpMode = kvrpcpb.PessimisticLockWakeUpMode_WakeUpModeNormal
	if req.IsFirstLock = !f.p.locks(); req.IsFirstLock {
		req.PrimaryLock = keys[0] // for authorization
	}
	return req
}

// accept records the store's result for a key.
func (f *lockFreeCall) accept(i int, result *kvrpcpb.PessimisticLockKeyResult) {
	if f.t.c.hasEnded(storage.SkippedLease(result)) { // an ordinary request removes the lock, if the key is still wanted
		if f.orphaned == nil {
			f.orphaned = make(map[int]bool)
		}
		f.orphaned[i] = true
		return
	}
	if f.record(i, result.Type == kvrpcpb.PessimisticLockKeyResultType_LockResultNormal); !f.locked[i] {
		return
	}
	if !f.p.locks() {
		f.p.primary = f.keys[i]
		f.startHeartbeat()
	}
	var g *lockGrant
	if f.reads {
		g = new(f.grantOf(result))
	}
	f.markLocked(f.keys[i], g)
}

// resolve handles the key at which a store has stopped. The key is skipped if its holder is alive, and tried again otherwise.
func (f *lockFreeCall) resolve(ctx context.Context, bo *Backoff, r *Region, i int, errs []*kvrpcpb.KeyError) error {
	locks, err := splitLocks(errs)
	if err != nil {
		return err
	}
	deadline := resolveDeadline(f.t.c.opts.Now(), f.until)
	if err := f.blocked(ctx, bo, batch{r, f.keys[i : i+1]}, locks, deadline); !errors.As(err, new(*lockHeldError)) {
		return err
	}
	if len(locks) == 1 {
		f.alive = append(f.alive, locks[0].LockVersion)
	}
	f.record(i, false)
	return nil
}
