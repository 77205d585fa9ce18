package kvclient

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage"
)

// rangeCall sends the requests of one operation on range locks; see storage.OpLockRanges. It may run in the background, so it uses
// only the client and the start timestamp of its transaction.
type rangeCall struct {
	s     *rangeLocks
	op    kvrpcpb.Op
	ts    uint64 // later commits in the ranges have to be above it
	wait  time.Duration
	since time.Time
	until time.Time
	// hidden keeps the waits from the deadlock detector. brief also leaves the locks in the way unresolved.
	hidden, brief bool
	// first is like hidden, for the only request of a transaction that has no locks.
	first         bool
	uninterrupted bool // see storage.Uninterrupted
}

func (s *rangeLocks) newCall(op kvrpcpb.Op, wait time.Duration) rangeCall {
	now := s.t.c.opts.Now()
	return rangeCall{s: s, op: op, wait: wait, since: now, until: now.Add(wait)}
}

// rangeBatch is the ranges of one request.
type rangeBatch struct {
	region *Region
	ranges []storage.ReadRange
}

func (b rangeBatch) target() *Region { return b.region }
func (b rangeBatch) size() int       { return len(b.ranges) }

// cutRanges divides normalized ranges by region and by number.
func (c *Client) cutRanges(ctx context.Context, bo *Backoff, ranges []storage.ReadRange) (batches []rangeBatch, err error) {
	for _, r := range ranges {
		for bytes.Compare(r.Start, r.End) < 0 {
			if n := len(batches); n == 0 || !batches[n-1].region.Range.contains(r.Start) || batches[n-1].size() == lockKeysMax {
				region, err := c.regions.locateFirst(ctx, bo, KeyRange{r.Start, ranges[len(ranges)-1].End})
				if err != nil {
					return nil, err
				}
				batches = append(batches, rangeBatch{region: region})
			}
			b, part := &batches[len(batches)-1], r
			part.End = KeyRange{r.Start, r.End}.intersect(b.region.Range).End
			b.ranges, r.Start = append(b.ranges, part), part.End
		}
	}
	return batches, nil
}

// all sends normalized ranges to their regions concurrently.
func (call rangeCall) all(ctx context.Context, bo *Backoff, ranges []storage.ReadRange) error {
	c := call.s.t.c
	batches, err := c.cutRanges(ctx, bo, ranges)
	if err != nil {
		return err
	}
	call.first = call.first && len(batches) == 1 // after a split, one part may be granted while another waits
	return fanOut(ctx, c.router, bo, batches, call.batch)
}

// batch repeats a request until it is granted, or a live transaction has been in its way for too long.
func (call rangeCall) batch(ctx context.Context, bo *Backoff, b rangeBatch) error {
	c := call.s.t.c
	var deadline time.Time // for resolving locks; zero until one is met
	for mayWait := call.wait >= 0; ; {
		resp, err := call.send(ctx, bo, b, mayWait)
		if err != nil {
			return err
		}
		if resp == nil {
			return call.all(ctx, bo, b.ranges)
		}
		locks, err := splitLocks(resp.Errors)
		if err != nil || len(locks) == 0 {
			return err
		}
		if deadline.IsZero() {
			deadline = resolveDeadline(c.opts.Now(), call.until)
		}
		alive, err := call.resolve(ctx, bo, b, locks, deadline)
		switch {
		case err != nil:
			return err
		case alive && call.wait < 0:
			return &lockHeldError{locks[0].Key}
		case alive && !c.opts.Now().Before(call.until):
			return &LockTimeoutError{Lock: locks[0]}
		}
		mayWait = alive // a dead client may have left more locks than a response has
	}
}

// send makes one attempt. It returns nil if the ranges have to be cut by region again.
func (call rangeCall) send(ctx context.Context, bo *Backoff, b rangeBatch, mayWait bool) (*kvrpcpb.PessimisticLockResponse, error) {
	c, first := call.s.t.c, b.ranges[0]
	req := call.s.request(call.op, b.ranges)
	req.ForUpdateTs, req.IsFirstLock, req.WaitTimeout = call.ts, call.hidden || call.first, -1
	storage.SetUninterruptedCheck(req, call.uninterrupted)
	relies := call.s.uninterrupted.Load()
	if relies && call.op == storage.OpLockRanges {
		req.Mutations = append(req.Mutations, storage.RangeMutations(storage.OpGrantedRanges, call.s.granted.within(b.ranges))...)
	}
	if mayWait {
		req.WaitTimeout = max(1, call.until.Sub(c.opts.Now()).Milliseconds()+1)
	}
	tag := storage.WaitTag{
		Since: call.since, Shared: first.Mode == storage.RangeShared, Range: first.Mode, Weight: call.s.weight(len(b.ranges)),
	}.Encode()
	var resp *kvrpcpb.PessimisticLockResponse
	done, err := c.sendTo(ctx, bo, b.region, func(st Store, r *Region) (_ *errorpb.Error, err error) {
		call.s.lease.request(c.opts.Now(), req)
		storage.SetLapsedCheck(req, relies && call.s.lease.hasLapsed(c.opts.Now()))
		if call.op == storage.OpLockRanges {
			call.s.noteRequest(r, b.ranges)
		}
		req.Context = r.Context()
		req.Context.ResourceGroupTag, req.Context.TxnSource = tag[:], call.s.t.source
		if resp, err = st.KvPessimisticLock(ctx, req); err != nil {
			call.s.noteUnreplaced() // the request may still arrive
		}
		return resp.GetRegionError(), err
	})
	if !done {
		return nil, unavailable(first.Start, err)
	}
	if call.op == storage.OpLockRanges && len(resp.Errors) == 0 {
		call.s.granted.add(b.ranges)
	}
	if storage.IsNotKept(resp) {
		call.s.lease.revoke()
	}
	waits.QueuedFor(ctx, time.Duration(resp.ExecDetailsV2.GetWriteDetail().GetPessimisticLockWaitNanos()))
	return resp, nil
}

// resolve removes the locks of transactions that have ended, and reports whether another one is in the way.
func (call rangeCall) resolve(
	ctx context.Context, bo *Backoff, b rangeBatch, locks []*kvrpcpb.LockInfo, deadline time.Time,
) (alive bool, err error) {
	if call.brief {
		return true, nil
	}
	defer enterLockWait(ctx, locks[0]).Leave()
	c := call.s.t.c
	if len(locks) >= awaitedLocksMin && locks[0].TxnSize >= hugeTxn {
		if waited, err := c.awaitOwnCommitBy(ctx, deadline, locks[0]); waited {
			return false, err
		}
	}
	err = c.resolveBy(ctx, deadline, func(ctx context.Context) (err error) {
		if finished, err := c.resolver.finishFew(ctx, bo, locks, nil); finished || err != nil {
			return err
		}
		if _, alive, err = c.resolver.resolve(ctx, bo, 0, locks, true); err != nil || alive || len(locks) < awaitedLocksMin {
			return err
		}
		// Each further attempt would scan the ranges from their start.
		return c.resolver.sweep(ctx, bo, b.region, locks[0], b.ranges[len(b.ranges)-1].End)
	})
	if errors.Is(err, errResolveTimeout) {
		return true, nil
	}
	return alive, err
}

func (s *rangeLocks) request(op kvrpcpb.Op, ranges []storage.ReadRange) *kvrpcpb.PessimisticLockRequest {
	req := &kvrpcpb.PessimisticLockRequest{
		Mutations: storage.RangeMutations(op, ranges), StartVersion: s.t.startTS,
		LockTtl: uint64(min(s.t.c.stretch(lockTTLMax), lockTTLStretched).Milliseconds()),
	}
	if op == storage.OpUnlockRanges || op == storage.OpRenewRanges || op == storage.OpReleaseRanges {
		storage.SetLeaderCheck(req)
	}
	return req
}

// awaitKeys waits until no range lock is in the way of locking ascending keys in a mode. With OpLockRanges, it takes that mode on
// them, so that none comes in between. With OpCheckRanges it keeps nothing.
func (s *rangeLocks) awaitKeys(
	ctx context.Context, bo *Backoff, op kvrpcpb.Op, keys [][]byte, mode storage.RangeMode, wait time.Duration,
) error {
	s.requested.Store(true)
	if op == storage.OpLockRanges {
		s.noteUnreplaced() // the keys may not get their locks
	}
	err := s.newCall(op, max(wait, 0)).all(ctx, bo, normalize(pointLocks(keys, mode)))
	if cycle, ok := errors.AsType[*DeadlockError](err); ok && s.t.pess == nil { // its callers know only conflicts
		return &WriteConflictError{&kvrpcpb.WriteConflict{
			StartTs: s.t.startTS, ConflictTs: cycle.Deadlock.GetLockTs(), Key: cycle.Deadlock.GetLockKey(),
		}}
	}
	return err
}

// pointLocks returns a range for each key.
func pointLocks(keys [][]byte, mode storage.RangeMode) []storage.ReadRange {
	ranges := make([]storage.ReadRange, len(keys))
	for i, key := range keys {
		r := pointRange(key)
		ranges[i] = storage.ReadRange{Start: r.Start, End: r.End, Mode: mode}
	}
	return ranges
}

// keysBehindRanges returns the keys of those locks that are range locks.
func keysBehindRanges(locks []*kvrpcpb.LockInfo) (keys [][]byte) {
	for _, l := range locks {
		if l.LockType == storage.OpLockRanges {
			keys = append(keys, l.Key)
		}
	}
	return keys
}
