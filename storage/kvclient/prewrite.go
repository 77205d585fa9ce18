package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
)

// itemBatch is the part of a transaction that goes to one region in one request.
type itemBatch struct {
	region *Region
	items  []int32
	bytes  int  // of their keys and values
	whole  bool // the items are of several regions
}

// cut groups items of a buffer by region and by size.
func (c *Client) cut(ctx context.Context, bo *Backoff, buf *buffer, items []int32) ([]itemBatch, error) {
	var out []itemBatch
	for len(items) > 0 {
		span := KeyRange{buf.entries[items[0]].key, buf.entries[items[len(items)-1]].key}
		r, err := c.regions.locateFirst(ctx, bo, span)
		if err != nil {
			return nil, err
		}
		n, size := 0, 0
		for ; n < len(items) && size < PrewriteBytesMax; n++ {
			e := &buf.entries[items[n]]
			if !r.Range.contains(e.key) {
				break
			}
			size += len(e.key) + len(e.val)
		}
		out = append(out, itemBatch{region: r, items: items[:n], bytes: size})
		items = items[n:]
	}
	return out, nil
}

// sendBatches runs do on batches, concurrently if there are several.
func (c *Client) sendBatches(ctx context.Context, bo *Backoff, batches []itemBatch, do func(context.Context, *Backoff, itemBatch) error) error {
	return fanOut(ctx, c.router, bo, batches, do)
}

// lockCarrier sends the request that is to take the locks of a batch.
type lockCarrier func(Store, *Region) (*errorpb.Error, []*kvrpcpb.KeyError, error)

// takeLocks sends a batch whose first key is first until its locks are there. Locks in the way are resolved, or waited for up
// to blockedMax. It returns false if the keys have to be cut by region again.
func (c *Client) takeLocks(
	ctx context.Context, bo *Backoff, own *rangeLocks, r *Region, first []byte, blockedMax time.Duration, send lockCarrier,
) (through bool, err error) {
	var blocked time.Time
	for {
		var refused []*kvrpcpb.KeyError
		through, err := c.sendTo(ctx, bo, r, func(st Store, r *Region) (regionErr *errorpb.Error, err error) {
			regionErr, refused, err = send(st, r)
			return regionErr, err
		})
		if err != nil || !through {
			return false, unavailable(first, err)
		}
		locks, err := splitLocks(refused)
		if err != nil || len(locks) == 0 {
			return err == nil, err
		}
		if blocked.IsZero() {
			blocked = c.opts.Now()
		}
		if keys := keysBehindRanges(locks); keys != nil {
			err = own.awaitKeys(ctx, bo, storage.OpLockRanges, keys, storage.RangeIntent, blockedMax-c.opts.Now().Sub(blocked))
		} else {
			err = c.resolveForWrite(ctx, bo, locks, blocked, blockedMax)
		}
		if err != nil {
			return false, err
		}
	}
}

// prewriteAll prewrites items by region, concurrently, until every lock is there or, in one phase, everything is committed.
func (cm *committer) prewriteAll(ctx context.Context, bo *Backoff, items []int32) error {
	batches, err := cm.c.cut(ctx, bo, cm.buf, items)
	if err != nil {
		return err
	}
	return cm.prewriteBatches(ctx, bo, items, batches)
}

// prewriteBatches is prewriteAll for items that are already cut into batches.
func (cm *committer) prewriteBatches(ctx context.Context, bo *Backoff, items []int32, batches []itemBatch) error {
	switch {
	case len(batches) == 1:
	case cm.mayBeWhole(batches):
		batches = []itemBatch{{region: batches[0].region, items: items, whole: true}}
	default:
		cm.severalRequests()
		// Readers would wait for the locks of one request for as long as a range lock holds up another.
		if err := cm.rangeLocks.lockPending(ctx, cm.rangeLocks.newCall(storage.OpLockRanges, cm.blockedMax)); err != nil {
			return err
		}
	}
	return cm.c.sendBatches(ctx, bo, batches, cm.prewrite)
}

const (
	// wholeBytesMax bounds a transaction that is written to several regions as one.
	wholeBytesMax = 1 << 20
	// wholeRegionsMax bounds its regions if they are replicated, as the stores do.
	wholeRegionsMax = 64
)

// mayBeWhole reports whether one store can commit all batches in one phase. It must lead their regions, and these must have their
// replicas on the same stores.
func (cm *committer) mayBeWhole(batches []itemBatch) bool {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	first := batches[0].region
	if !cm.onePC && !cm.storeValidates || cm.apart || cm.buf.bytes > wholeBytesMax {
		return false
	}
	if len(first.Meta.Peers) > 1 && (!cm.opts.MultiRegionCommit || len(batches) > wholeRegionsMax) {
		return false
	}
	return !slices.ContainsFunc(batches, func(b itemBatch) bool { return !b.region.sharesStores(first) })
}

// sharesStores reports whether two regions have their leaders on one store, and only voters on the same stores.
func (r *Region) sharesStores(other *Region) bool {
	return r.Leader.GetStoreId() == other.Leader.GetStoreId() && len(r.Meta.Peers) == len(other.Meta.Peers) &&
		!slices.ContainsFunc(r.Meta.Peers, func(p *metapb.Peer) bool {
			return p.Role != metapb.PeerRole_Voter || leaderOn(other.Meta, p.StoreId) == nil
		})
}

// severalRequests rules one phase out, and keeps alive the locks that will be there before the last request is through.
func (cm *committer) severalRequests() {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	if cm.onePC = false; cm.storeValidates { // later calls must not write it
		cm.storeValidates = false
	}
	cm.keepLocksAlive()
}

// prewrite sends one batch until its locks are there.
func (cm *committer) prewrite(ctx context.Context, bo *Backoff, b itemBatch) error {
	req := cm.request(b.items)
	var resp *kvrpcpb.PrewriteResponse
	blockedMax, yields := cm.blockedMax, cm.yields && len(b.items) < cm.keys
	if yields {
		blockedMax = min(blockedMax, holdingWaitMax)
	}
	through, err := cm.c.takeLocks(ctx, bo, cm.rangeLocks, b.region, req.Mutations[0].Key, blockedMax,
		func(st Store, r *Region) (_ *errorpb.Error, _ []*kvrpcpb.KeyError, err error) {
			if req.MaxCommitTs, err = cm.maxCommitTS(ctx); err != nil {
				return nil, nil, err
			}
			req.Context, req.LockTtl = cm.requestContext(r, req.Mutations), cm.c.ttlFromNow(cm.began, cm.life)
			cm.mark(req)
			cm.rangeLocks.markReliance(req)
			if resp, err = cm.sendPrewrite(ctx, st, r, req); !isPermanent(err) && maybeApplied(resp.GetRegionError(), err) {
				cm.noteLost(req)
				cm.noteWritten(b.items)
			}
			if b.whole && resp.GetRegionError().GetKeyNotInRegion() != nil {
				cm.apart = true
				return nil, nil, err
			}
			return resp.GetRegionError(), resp.GetErrors(), err
		})
	switch blocked, timedOut := errors.AsType[*LockTimeoutError](err); {
	case timedOut && yields:
		return &WriteConflictError{Conflict: &kvrpcpb.WriteConflict{
			StartTs: cm.startTS, ConflictTs: blocked.Lock.GetLockVersion(), Key: blocked.Lock.GetKey(), Primary: cm.primary,
			Reason: kvrpcpb.WriteConflict_Optimistic,
		}}
	case err != nil:
		return err
	case !through || b.whole && cm.apart:
		return cm.prewriteAll(ctx, bo, b.items)
	case b.whole && len(b.region.Meta.Peers) > 1 && resp.OnePcCommitTs != 0:
		cm.c.metrics.multiRegionCommits.Inc()
	}
	cm.accept(resp, b.region)
	cm.noteWritten(b.items)
	return nil
}

// request makes the request of a batch, but for what changes from one try to the next.
func (cm *committer) request(items []int32) *kvrpcpb.PrewriteRequest {
	req := &kvrpcpb.PrewriteRequest{
		PrimaryLock: cm.primary, StartVersion: cm.startTS,
		TxnSize: uint64(cm.keys), ForUpdateTs: cm.forUpdateTS, Mutations: cm.buf.mutations(items),
	}
	if cm.forUpdateTS != 0 {
		req.PessimisticActions = make([]kvrpcpb.PrewriteRequest_PessimisticAction, len(items))
		for i, at := range items {
			e := &cm.buf.entries[at]
			req.PessimisticActions[i] = pessimisticAction(e)
			if s := cm.rangeLocks; e.locked == notLocked && s.uninterrupted.Load() && !s.granted.hasIntent(e.key) {
				req.PessimisticActions[i] |= storage.NeverLocked
			}
			if ts := e.grant.conflictTS(); ts != 0 {
				req.ForUpdateTsConstraints = append(req.ForUpdateTsConstraints,
					&kvrpcpb.PrewriteRequest_ForUpdateTSConstraint{Index: uint32(i), ExpectedForUpdateTs: ts})
			}
		}
	}
	return req
}

// diskFullOpt says how full the disks may be for a request that writes muts: almost full if it only deletes.
func diskFullOpt(allowed kvrpcpb.DiskFullOpt, muts []*kvrpcpb.Mutation) kvrpcpb.DiskFullOpt {
	for _, m := range muts {
		if m.Op == kvrpcpb.Op_Put || m.Op == kvrpcpb.Op_Insert {
			return allowed
		}
	}
	return max(allowed, kvrpcpb.DiskFullOpt_AllowedOnAlmostFull)
}

// mutations is what a request says of items.
func (b *buffer) mutations(items []int32) []*kvrpcpb.Mutation {
	if len(items) == 1 {
		one := new(struct {
			mutation kvrpcpb.Mutation
			list     [1]*kvrpcpb.Mutation
		})
		one.mutation = b.mutation(items[0])
		one.list[0] = &one.mutation
		return one.list[:]
	}
	all, list := make([]kvrpcpb.Mutation, len(items)), make([]*kvrpcpb.Mutation, len(items))
	for i, at := range items {
		all[i] = b.mutation(at)
		list[i] = &all[i]
	}
	return list
}

func (b *buffer) mutation(item int32) kvrpcpb.Mutation {
	e := &b.entries[item]
	return kvrpcpb.Mutation{Op: e.mutation(), Key: e.key, Value: e.val}
}

// pessimisticAction: keys that are locked must still be; of others, such as entries of indexes that are not unique, only
// those that must not exist are checked.
func pessimisticAction(e *entry) kvrpcpb.PrewriteRequest_PessimisticAction {
	switch {
	case e.locked == lockedAlone, e.op == absent:
		return kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK
	case e.op == kvrpcpb.Op_Insert || e.op == kvrpcpb.Op_CheckNotExists:
		return kvrpcpb.PrewriteRequest_DO_CONSTRAINT_CHECK
	default:
		return kvrpcpb.PrewriteRequest_SKIP_PESSIMISTIC_CHECK
	}
}

// mark says in a request how the transaction is going to commit, as far as that is known by now.
func (cm *committer) mark(req *kvrpcpb.PrewriteRequest) {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	req.Context.IsRetryRequest = cm.lost
	req.TryOnePc, req.UseAsyncCommit, req.Secondaries = cm.onePC, cm.async, nil
	req.MinCommitTs = cm.startTS + 1
	if cm.onePC || cm.async {
		req.MinCommitTs = max(cm.floor, cm.startTS) + 1
	}
	if cm.forUpdateTS != 0 {
		req.MinCommitTs = max(req.MinCommitTs, cm.forUpdateTS+1)
	}
	if len(cm.reads) > 0 {
		req.MinCommitTs = 0 // readers wait for such a lock instead of pushing it
	}
	if cm.opts.isLarge(cm.keys) {
		cm.markLarge(req)
	}
	if cm.async && cm.locks > 1 && hasKey(req.Mutations, cm.primary) {
		req.Secondaries = cm.lockedKeys(cm.items, cm.primary)
	}
}

func hasKey(muts []*kvrpcpb.Mutation, key []byte) bool {
	for _, m := range muts {
		if bytes.Equal(m.Key, key) {
			return true
		}
	}
	return false
}

// noteLost: the request may have been carried out, without an answer that says so.
func (cm *committer) noteLost(req *kvrpcpb.PrewriteRequest) {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	cm.lost = true
	cm.open = cm.open || req.TryOnePc || req.UseAsyncCommit || cm.storeValidates
}

// noteWritten records that a request may have locked items. One that a store has refused has locked none.
func (cm *committer) noteWritten(items []int32) {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	if cm.written == nil {
		cm.written = cm.writtenRoom[:0]
	}
	if cm.spill == nil {
		cm.written = append(cm.written, items)
	}
}

// accept takes over what a store answered: one that does not choose a commit ts makes it two phases.
func (cm *committer) accept(resp *kvrpcpb.PrewriteResponse, from *Region) {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	if resp.OnePcCommitTs != 0 && !cm.lost { // or else another store may have committed
		cm.onePCStore = from.Leader.GetStoreId()
	}
	if cm.onePCTS = resp.OnePcCommitTs; cm.onePCTS != 0 && cm.storeValidates {
		cm.c.metrics.storeValidations.Inc()
	}
	cm.minCommitTS = max(cm.minCommitTS, resp.MinCommitTs)
	if resp.MinCommitTs == 0 && resp.OnePcCommitTs == 0 {
		cm.async = false
	}
}

// splitLocks separates locks, which can be waited for, from errors that end the transaction.
func splitLocks(errs []*kvrpcpb.KeyError) (locks []*kvrpcpb.LockInfo, err error) {
	for _, e := range errs {
		if e.Locked == nil {
			return nil, keyError(e)
		}
		locks = append(locks, e.Locked)
	}
	return eachHolder(locks), nil
}

// eachHolder puts the locks of those who share one in its place.
func eachHolder(locks []*kvrpcpb.LockInfo) []*kvrpcpb.LockInfo {
	if !slices.ContainsFunc(locks, func(l *kvrpcpb.LockInfo) bool { return len(l.SharedLockInfos) > 0 }) {
		return locks
	}
	var out []*kvrpcpb.LockInfo
	for _, l := range locks {
		if len(l.SharedLockInfos) == 0 {
			out = append(out, l)
		}
		for _, h := range l.SharedLockInfos {
			storage.SetSinceLockUpdate(h, storage.SinceLockUpdate(l))
			out = append(out, h)
		}
	}
	return out
}

// resolveForWrite deals with locks in the way of a request that has been blocked since then, and may be so up to most.
func (c *Client) resolveForWrite(ctx context.Context, bo *Backoff, locks []*kvrpcpb.LockInfo, since time.Time, most time.Duration) error {
	deadline := resolveDeadline(since, since.Add(max(most, c.opts.WriteBudget))) // a short bound is for live transactions only
	if len(locks) >= awaitedLocksMin && locks[0].TxnSize >= hugeTxn {
		if waited, err := c.awaitOwnCommitBy(ctx, deadline, locks[0]); waited {
			return err
		}
	}
	var wait bool
	err := c.resolveBy(ctx, deadline, func(ctx context.Context) (err error) {
		if finished, err := c.resolver.finishFew(ctx, bo, locks, nil); finished || err != nil {
			return err
		}
		_, wait, err = c.resolver.resolve(ctx, bo, 0, locks, true)
		return err
	})
	timeout := &LockTimeoutError{Lock: locks[0]}
	if errors.Is(err, errResolveTimeout) {
		return timeout
	}
	if err != nil || !wait {
		return err
	}
	if c.opts.Now().Sub(since) >= most {
		return timeout
	}
	return lockTimeout(bo.wait(ctx, backoffLock, timeout))
}

// lockTimeout strips the budget's wrapping from a lock's timeout.
func lockTimeout(err error) error {
	var timeout *LockTimeoutError
	if errors.As(err, &timeout) {
		return timeout
	}
	return err
}
