package kvclient

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// oracle is a client's knowledge of the timestamp oracle; see TxnOptions.PiggybackTimestamps. It is safe for concurrent use.
type oracle struct {
	// store is the ID of the remote store that has last returned a timestamp, or 0. It is only a hint.
	store atomic.Uint64
	// latestRead is the greatest timestamp at which transactions may read locally. The placement driver has issued it.
	latestRead atomic.Uint64

	mu     sync.Mutex
	unused []issuedTS // in the order of their arrival; each starts at most one transaction
}

// issuedTS is a timestamp from the placement driver.
type issuedTS struct {
	ts       uint64
	received time.Time
}

const (
	// unusedAgeMax is the age up to which a timestamp may start a transaction. Correctness does not depend on it, but an older one
	// would meet more newer versions, and misstate the transaction's age.
	unusedAgeMax = 500 * time.Millisecond
	unusedMax    = 1024
)

// learn records whether a store has returned the timestamp that it was asked for.
func (o *oracle) learn(store uint64, returned bool) {
	if !returned {
		o.store.CompareAndSwap(store, 0)
	} else if o.store.Load() != store {
		o.store.Store(store)
	}
}

// leads reports whether the leader of r is expected to return timestamps.
func (o *oracle) leads(r *Region) bool {
	store := o.store.Load()
	return store != 0 && store == r.Leader.GetStoreId()
}

func (o *oracle) raiseLatestRead(ts uint64) {
	for old := o.latestRead.Load(); old < ts && !o.latestRead.CompareAndSwap(old, ts); {
		old = o.latestRead.Load()
	}
}

func (o *oracle) pushUnused(ts issuedTS) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.unused) == unusedMax {
		o.unused = slices.Delete(o.unused, 0, unusedMax/2)
	}
	o.unused = append(o.unused, ts)
}

// popUnused removes and returns the newest unused timestamp, unless it is too old.
func (o *oracle) popUnused(now func() time.Time) (ts issuedTS, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := len(o.unused) - 1
	if last < 0 || now().Sub(o.unused[last].received) > unusedAgeMax {
		return ts, false
	}
	ts, o.unused = o.unused[last], o.unused[:last]
	return ts, true
}

// chooseFloor gets the floor of the commit timestamp, or leaves that to the store of one key. One is enough, since a transaction
// commits at the greatest min_commit_ts of its locks.
func (cm *committer) chooseFloor(ctx context.Context, batches []itemBatch) error {
	if cm.floor != 0 || !cm.onePC {
		return nil
	}
	for _, b := range batches {
		if at := cm.firstLock(b.items); at >= 0 && cm.opts.PiggybackTimestamps && cm.c.oracle.leads(b.region) {
			cm.floorKey = cm.buf.entries[b.items[at]].key
			cm.c.metrics.floors.Inc()
			return nil
		}
	}
	ts, err := cm.c.TS(ctx)
	cm.floor = ts
	return err
}

// sendPrewrite makes one attempt of a prewrite, with the timestamps that travel along.
func (cm *committer) sendPrewrite(
	ctx context.Context, st Store, r *Region, req *kvrpcpb.PrewriteRequest,
) (*kvrpcpb.PrewriteResponse, error) {
	if cm.storeValidates {
		return cm.sendValidating(ctx, st, r, req)
	}
	c, chooses := cm.c, req.TryOnePc || req.UseAsyncCommit
	if invariants.Enabled && chooses && cm.floor == 0 && cm.floorKey == nil {
		invariants.Failf("transaction %d lets a store choose its commit timestamp without a floor", cm.startTS)
	}
	needsFloor := chooses && cm.floorKey != nil && hasKey(req.Mutations, cm.floorKey)
	if needsFloor && !c.oracle.leads(r) { // a leader has changed since chooseFloor
		floor, err := c.TS(ctx)
		if err != nil {
			return nil, permanent{err}
		}
		req.MinCommitTs, needsFloor = max(req.MinCommitTs, floor+1), false
	}
	if !needsFloor && (!cm.opts.PiggybackTimestamps && !cm.opts.FollowerAcknowledgement || inProcess(st)) {
		return st.KvPrewrite(ctx, req)
	}
	return cm.sendAcknowledged(ctx, st, r, req, storage.Piggyback{Floor: needsFloor}, req.UseAsyncCommit)
}

// sendAcknowledged sends a prewrite to another process. If it is small, the local follower may complete its quorum.
func (cm *committer) sendAcknowledged(
	ctx context.Context, st Store, r *Region, req *kvrpcpb.PrewriteRequest, base storage.Piggyback, small bool,
) (*kvrpcpb.PrewriteResponse, error) {
	c, p := cm.c, new(base)
	if cm.opts.FollowerAcknowledgement && small && !c.followerAcks.active(c.opts.Now) {
		p.Follower = c.opts.LocalStore.ID
	}
	begin := c.opts.Now()
	resp, err := cm.sendPiggybacked(ctx, st, r, req, p)
	if err != nil || len(p.Synced) == 0 || c.awaitFollower(ctx, p.Synced, c.opts.Now().Sub(begin)) {
		return resp, err
	}
	cm.noteLost(req) // the leader responds to the repetition once it knows the outcome
	return cm.sendPiggybacked(ctx, st, r, req, new(base))
}

// sendPiggybacked sends a prewrite with p, and keeps the timestamp of the response for a later transaction.
func (cm *committer) sendPiggybacked(
	ctx context.Context, st Store, r *Region, req *kvrpcpb.PrewriteRequest, p *storage.Piggyback,
) (*kvrpcpb.PrewriteResponse, error) {
	c, store := cm.c, r.Leader.GetStoreId()
	if cm.wantsBarrier && c.oracle.leads(r) {
		p.Regions = c.barriersOf(store).readRegions()
	}
	resp, err := st.KvPrewrite(storage.WithPiggyback(ctx, p), req)
	returned := err == nil && p.TS != 0
	if c.oracle.learn(store, returned); !returned {
		return resp, err
	}
	if p.Barrier != nil {
		c.barriersOf(store).add(p.Barrier)
	}
	c.oracle.raiseLatestRead(p.TS)
	c.oracle.pushUnused(issuedTS{p.TS, c.opts.Now()})
	return resp, nil
}

const (
	// A commit waits for the local follower as long as it has waited for the leader, plus followerSlack. After a timeout, commits
	// do without the follower for followerPause.
	followerSlack = 10 * time.Millisecond
	followerPause = 5 * time.Second
)

// awaitFollower reports whether the local follower acknowledges entries that their leader has synced, which commits them.
func (c *Client) awaitFollower(ctx context.Context, entries []storage.LogPosition, leaderTook time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, leaderTook+followerSlack)
	defer cancel()
	for _, at := range entries {
		if c.opts.LocalStore.AwaitAcknowledged(ctx, at) != nil {
			c.followerAcks.begin(c.opts.Now().Add(followerPause))
			return false
		}
	}
	c.metrics.followerAcks.Inc()
	return true
}

// sendLock makes one attempt of a lock request. A lock that is granted in spite of a conflict calls for a new read timestamp, so
// the request of a single key asks for one.
func (l *lockCall) sendLock(
	ctx context.Context, st Store, r *Region, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	if len(l.keys) != 1 {
		return st.KvPessimisticLock(ctx, req)
	}
	if l.piggyback.TS = 0; l.t.opts.PiggybackTimestamps && l.t.c.oracle.leads(r) {
		ctx = storage.WithPiggyback(ctx, &l.piggyback)
	}
	return st.KvPessimisticLock(ctx, req)
}
