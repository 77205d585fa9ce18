package txn

import (
	"bytes"
	"context"
	"math"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// rangeRequest is the state of one request for range locks; see storage.OpLockRanges. Each attempt
//
//	looks for range locks -> takes the range latch -> looks for locks on keys -> enters the locks -> looks for changes
//
// A command on keys consults the table while it is registered with the range latches. So either it finds the new locks, or its own
// are visible before they are entered.
type rangeRequest struct {
	m      *Manager
	req    *kvrpcpb.PessimisticLockRequest
	ranges []storage.ReadRange
	keeps  bool // OpLockRanges, as opposed to OpCheckRanges
	unkept bool // the table has granted the locks without keeping them

	granted []storage.ReadRange // see storage.OpGrantedRanges

	waiter   *rangeWaiter // in the queue if queued is set
	queued   bool
	since    time.Time // when it entered the queue
	blockers []blocker
	// yield is not 0 if the blocker is an earlier request. yielded is how long nothing else has been in the way.
	yield, yielded time.Duration

	reported []*deadlock.WaitForEntry
	cycle    chan *mvcc.DeadlockError
}

// neverYield is a time after which a request yields to no other.
const neverYield = time.Duration(math.MaxInt64)

// rangeTTLMax bounds the life of a range lock without a renewal.
const rangeTTLMax = time.Minute

func rangeTTL(req *kvrpcpb.PessimisticLockRequest) time.Duration {
	return time.Duration(min(req.LockTtl, uint64(rangeTTLMax.Milliseconds()))) * time.Millisecond
}

// serveRanges is PessimisticLock for the operations on range locks.
func (m *Manager) serveRanges(ctx context.Context, req *kvrpcpb.PessimisticLockRequest) (*kvrpcpb.PessimisticLockResponse, error) {
	ranges, granted, err := storage.ParseRangeRequest(req.Mutations)
	if err != nil {
		return &kvrpcpb.PessimisticLockResponse{Errors: []*kvrpcpb.KeyError{{Abort: err.Error()}}}, nil
	}
	switch op := req.Mutations[0].Op; op {
	case storage.OpListRanges:
		return m.listRanges(ctx, req, ranges)
	case storage.OpConfirmKeys:
		return m.confirmKeys(ctx, req, ranges)
	case storage.OpUnlockRanges, storage.OpRenewRanges, storage.OpReleaseRanges:
		if err := m.maintainRanges(ctx, req, ranges); err != nil {
			return nil, err
		}
	default:
		m.conc.UpdateMaxTS(max(req.ForUpdateTs, req.StartVersion))
		r := &rangeRequest{m: m, req: req, ranges: ranges, granted: granted, keeps: op == storage.OpLockRanges}
		return r.response(r.run(ctx))
	}
	return &kvrpcpb.PessimisticLockResponse{}, nil
}

// maintainRanges unlocks, renews or releases the range locks that a transaction has in the store; see storage.SetLeaderCheck.
func (m *Manager) maintainRanges(ctx context.Context, req *kvrpcpb.PessimisticLockRequest, ranges []storage.ReadRange) (err error) {
	var named []leadership
	if storage.HasLeaderCheck(req) {
		named, err = m.leadershipsOver(ctx, RegionOf(req.Context), ranges)
	}
	complete := true
	switch txn := req.StartVersion; req.Mutations[0].Op {
	case storage.OpUnlockRanges:
		complete = m.rangeLocks.unlock(txn, ranges)
	case storage.OpRenewRanges:
		m.rangeLocks.renew(txn, rangeTTL(req), named)
	default:
		m.rangeLocks.release(txn)
	}
	switch {
	case err != nil || named == nil:
		return err
	case !complete:
		return staleCommand(named[0].region)
	}
	return m.rangeLocks.checkOpen(named) // a leadership that is open now has not handed over the earlier state
}

func (r *rangeRequest) response(err error) (*kvrpcpb.PessimisticLockResponse, error) {
	failed, err := keyError(err)
	if err != nil {
		return nil, err
	}
	resp := &kvrpcpb.PessimisticLockResponse{}
	if r.unkept {
		storage.SetNotKept(resp)
	}
	if r.queued {
		resp.ExecDetailsV2 = lockWaitDetails(r.m.opts.Now().Sub(r.since))
	}
	if failed != nil {
		resp.Errors = []*kvrpcpb.KeyError{failed}
		return resp, nil
	}
	for _, b := range r.blockers {
		resp.Errors = append(resp.Errors, &kvrpcpb.KeyError{Locked: b.info()})
	}
	return resp, nil
}

// run tries until the request is granted or its time is up. In that case r.blockers is not empty.
func (r *rangeRequest) run(ctx context.Context) error {
	m, limit := r.m, r.m.waitLimit(r.req.WaitTimeout)
	r.waiter = &rangeWaiter{region: r.req.Context.GetRegionId(), txn: r.req.StartVersion, ranges: r.ranges}
	if limit == 0 {
		r.yielded = neverYield
	}
	if err := r.attempt(ctx); err != nil || len(r.blockers) == 0 || limit == 0 {
		return err
	}
	tag := bytes.Clone(r.req.Context.GetResourceGroupTag())
	r.waiter = m.rangeLocks.enqueue(r.waiter.region, r.waiter.txn, cloneRanges(r.ranges), tag)
	r.queued, r.since, r.cycle = true, m.opts.Now(), make(chan *mvcc.DeadlockError, 1)
	returns := limit != time.Duration(r.req.WaitTimeout)*time.Millisecond // the client wants to wait longer
	err := r.attemptUntil(ctx, m.opts.After(limit), returns)
	m.detected(r.reported)
	if ctx.Err() != nil {
		m.rangeLocks.noteCancelled(r.waiter)
	}
	m.rangeLocks.dequeue(r.waiter, returns && err == nil && len(r.blockers) > 0)
	return err
}

func cloneRanges(ranges []storage.ReadRange) []storage.ReadRange {
	ranges = slices.Clone(ranges)
	for i := range ranges {
		ranges[i].Start, ranges[i].End = bytes.Clone(ranges[i].Start), bytes.Clone(ranges[i].End)
	}
	return ranges
}

// attemptUntil makes an attempt after each wake-up. At the timeout it makes a last one, in which it yields to no other request.
func (r *rangeRequest) attemptUntil(ctx context.Context, timeout <-chan time.Time, returns bool) error {
	for last := false; ; {
		r.m.rangeLocks.noteBlockers(r.waiter, nil, false)
		if err := r.attempt(ctx); err != nil || len(r.blockers) == 0 || last {
			return err
		}
		begin := r.m.opts.Now()
		timedOut, err := r.await(ctx, timeout)
		r.m.opts.Resume(ctx)
		switch {
		case err != nil || timedOut && r.yield == 0:
			return err
		case timedOut && returns && r.yielded < r.m.opts.LockWait/2: // it has only just begun to yield
			return nil
		case timedOut:
			r.yielded, last = neverYield, true
		case r.yield > 0:
			r.yielded += r.m.opts.Now().Sub(begin)
		default:
			r.yielded = 0
		}
	}
}

// await waits until another attempt is due. It reports the blockers to the deadlock detector after a delay; see
// reportDelayPerWaiter.
func (r *rangeRequest) await(ctx context.Context, timeout <-chan time.Time) (timedOut bool, err error) {
	m := r.m
	queue := m.rangeLocks.noteBlockers(r.waiter, r.blockers, r.yield == 0)
	r.withdrawReports()
	var retry, report <-chan time.Time
	switch delay := min(time.Duration(queue-1)*reportDelayPerWaiter, reportDelayMax); {
	case r.yield > 0:
		retry = m.opts.After(min(r.yield, comeBackDelay))
	case delay > 0 && m.opts.Now().Sub(r.since) < delay:
		report = m.opts.After(delay)
	default:
		r.report()
	}
	for {
		if len(r.cycle) > 0 { // Events that are due already count in a fixed order, so that a simulation is repeatable.
			if err := r.confirm(<-r.cycle); err != nil {
				return false, err
			}
		}
		select {
		case <-timeout:
			return true, nil
		default:
		}
		select {
		case <-r.waiter.woken:
			return false, nil
		case <-retry:
			return false, nil
		case <-report:
			r.report()
		case cycle := <-r.cycle:
			if err := r.confirm(cycle); err != nil {
				return false, err
			}
		case <-timeout:
			return true, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

// confirm returns a deadlock unless the request's wait in it is over.
func (r *rangeRequest) confirm(cycle *mvcc.DeadlockError) error {
	if hasBlocker(r.blockers, cycle.Pb.LockTs) && r.yield == 0 {
		return cycle
	}
	return nil
}

// withdrawReports ends the reported waits that are over.
func (r *rangeRequest) withdrawReports() {
	r.reported = slices.DeleteFunc(r.reported, func(w *deadlock.WaitForEntry) bool {
		over := r.yield > 0 || !hasBlocker(r.blockers, w.WaitForTxn)
		if over {
			r.m.opts.Detector.Done(w)
		}
		return over
	})
}

// report sends new waits to the deadlock detector, unless the request is marked as one that is in no cycle.
func (r *rangeRequest) report() {
	r.m.inherited.blocks(transactionsOf(r.blockers))
	if r.req.IsFirstLock {
		return
	}
	for _, wait := range r.waiter.waitsFor(r.blockers) {
		if !slices.ContainsFunc(r.reported, func(w *deadlock.WaitForEntry) bool { return w.WaitForTxn == wait.WaitForTxn }) {
			r.reported = append(r.reported, wait)
			r.m.detectInto(r.cycle, wait)
		}
	}
}

func transactionsOf(blockers []blocker) []uint64 {
	list := make([]uint64, len(blockers))
	for i, b := range blockers {
		list[i] = b.txn
	}
	return list
}

// attempt tries once, and sets r.blockers and r.yield. It returns *mvcc.ConflictError if a range has changed.
func (r *rangeRequest) attempt(ctx context.Context) (err error) {
	m, txn := r.m, r.req.StartVersion
	r.blockers, r.yield = nil, 0
	at, err := m.leadershipOver(ctx, RegionOf(r.req.Context), r.ranges)
	if err != nil {
		return err
	}
	ranges := m.rangeLocks.unprotected(at, txn, r.ranges)
	if len(ranges) == 0 {
		return nil
	}
	reliedOn := r.granted
	if storage.IsUninterruptedCheck(r.req) {
		reliedOn = ranges
	}
	if len(reliedOn) > 0 {
		if err := m.checkUninterrupted(at, txn, storage.IsLapsedCheck(r.req), reliedOn); err != nil {
			return err
		}
	}
	if r.blockers, r.yield, err = m.rangeLocks.obstacles(at, r.waiter, r.yielded); err != nil || len(r.blockers) > 0 {
		return err
	}
	if !slices.ContainsFunc(ranges, func(r storage.ReadRange) bool { return r.Mode != storage.RangeIntent }) {
		_, err = r.grant(at, ranges)
		return err
	}
	snap, holder, err := r.grantUnderLatch(ctx, at, ranges)
	if snap == nil {
		return err
	}
	defer func() { err = join(err, snap.Close()) }()
	if err != nil || len(r.blockers) > 0 {
		return err
	}
	if err = m.checkUnchanged(ctx, snap, txn, ranges); err == nil && holder != nil {
		m.rangeLocks.markClean(holder, ranges)
	}
	return err
}

// grantUnderLatch grants ranges in which no key is locked. The snapshot, if not nil, has all changes from before the grant.
func (r *rangeRequest) grantUnderLatch(
	ctx context.Context, at leadership, ranges []storage.ReadRange,
) (snap storage.Snapshot, holder *rangeHolder, err error) {
	release, err := r.m.ranges.acquireAll(ctx, ranges)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	snap, r.blockers, err = r.m.findKeyLocks(ctx, at, RegionOf(r.req.Context), r.req.StartVersion, ranges)
	if err == nil && r.blockers == nil {
		holder, err = r.grant(at, ranges)
	}
	return snap, holder, err
}

func (r *rangeRequest) grant(at leadership, ranges []storage.ReadRange) (holder *rangeHolder, err error) {
	if r.keeps {
		lease := storage.LeaseIn(r.req.Context.GetTxnSource())
		holder, r.blockers, err = r.m.rangeLocks.grant(at, r.req.StartVersion, ranges, rangeTTL(r.req), lease)
		r.unkept = holder == nil && len(r.blockers) == 0 && err == nil
	}
	return holder, err
}
