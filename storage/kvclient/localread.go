package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/coalesce"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/txnrpc"
)

// Local reads (TxnOptions.LocalReads). A follower in the client's process serves a read if it is given a storage.ReadBarrier from
// its leader's store, at or above the read's timestamp. One barrier covers all regions of that store that the client has read
// lately, and all transactions with a timestamp up to its own. The barrier of the oracle's store comes with the timestamp itself.
//
// The store checks that the barrier covers the read, so nothing here affects correctness. A read that it refuses, or that meets a
// lock, goes to the leader.

const (
	// barrierRegionsMax bounds the regions of a barrier.
	barrierRegionsMax = 256
	// barrierRegionAge is how long after its last read a region stays in barriers, which keep it from hibernating.
	barrierRegionAge = 5 * time.Second
	// barriersKept is the number of barriers of a store that are kept. Followers have usually applied the older ones.
	barriersKept = 32
	// barrierTimeout bounds a request, so that a failed store does not delay the fallback for long.
	barrierTimeout = 500 * time.Millisecond
)

// leaderBarriers holds the barriers of one remote store. It is safe for concurrent use.
type leaderBarriers struct {
	c        *Client
	store    uint64
	requests coalesce.Group[[]uint64]

	mu       sync.Mutex
	regions  []readRegion           // ascending by ID
	recent   []*storage.ReadBarrier // in the order of their arrival
	lastSent time.Time
}

type readRegion struct {
	id       uint64
	lastRead time.Time
}

func (c *Client) barriersOf(store uint64) *leaderBarriers {
	found, ok := c.barriers.Load(store)
	if !ok {
		l := &leaderBarriers{c: c, store: store}
		l.requests.Request, l.requests.Lifetime = l.request, c.ctx
		found, _ = c.barriers.LoadOrStore(store, l)
	}
	return found.(*leaderBarriers)
}

// Replicas returns the replicas for a small read at ReadTS through another Snapshot than the transaction's.
func (t InternalTxn) Replicas() ReadFrom { return t.replicasAt(t.snap.ts) }

func (t *Txn) replicasAt(ts uint64) ReadFrom {
	switch {
	case !t.opts.LocalReads:
		return FromLeader
	case t.single || ts != t.Internal().SnapshotTS():
		return fromLocalIfCovered
	}
	return fromLocal
}

// newReadTS returns a new timestamp for reads, with a barrier if that costs no further request.
func (t *Txn) newReadTS(ctx context.Context) (ts uint64, err error) {
	c := t.c
	if !t.opts.LocalReads {
		return c.TS(ctx)
	}
	if store := c.oracle.store.Load(); store != 0 && t.opts.PiggybackTimestamps {
		span, begin := waits.Enter(ctx, waits.Timestamp), c.opts.Now()
		ts = c.barriersOf(store).fetch(ctx)
		c.took(c.metrics.timestamps, begin)
		span.Leave()
	}
	if ts == 0 {
		ts, err = c.TS(ctx)
	}
	c.oracle.raiseLatestRead(ts)
	return ts, err
}

// fetch adds a barrier, and returns a new timestamp that it covers or 0. After a failure, the caller's plain request finds and
// reports the cause.
func (l *leaderBarriers) fetch(ctx context.Context) uint64 {
	if l.c.stores.shuns(l.store, l.c.opts.Now()) {
		return 0
	}
	timestamps, position, err := l.requests.Do(ctx)
	if err != nil && ctx.Err() == nil {
		l.c.opts.Logger.Debug("cannot get a read barrier", "store", l.store, "err", err)
		l.c.stores.shun(l.store, l.c.opts.Now().Add(shunFor))
	}
	returned := position < len(timestamps)
	if l.c.oracle.learn(l.store, returned); !returned {
		return 0
	}
	return timestamps[position]
}

func (l *leaderBarriers) request(ctx context.Context, callers int) (timestamps []uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.c.stretch(barrierTimeout))
	defer cancel()
	st, err := l.c.stores.get(ctx, l.store)
	if err != nil {
		return nil, err
	}
	leader, ok := st.(txnrpc.Barriers)
	if !ok {
		return nil, fmt.Errorf("%T has no read barriers", st)
	}
	req := &storage.BarrierRequest{TS: l.c.oracle.latestRead.Load(), Regions: l.readRegions(), Timestamps: callers}
	resp, err := leader.ReadBarrier(ctx, req)
	if err != nil {
		return nil, err
	}
	l.add(&resp.Barrier)
	return resp.Timestamps, nil
}

func (l *leaderBarriers) add(b *storage.ReadBarrier) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) == barriersKept {
		l.recent = slices.Delete(l.recent, 0, 1)
	}
	l.recent = append(l.recent, b)
}

// readRegions returns the regions of a new barrier.
func (l *leaderBarriers) readRegions() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastSent = l.c.opts.Now()
	l.regions = slices.DeleteFunc(l.regions, func(r readRegion) bool { return l.lastSent.Sub(r.lastRead) > barrierRegionAge })
	ids := make([]uint64, len(l.regions))
	for i, r := range l.regions {
		ids[i] = r.id
	}
	return ids
}

// find records a read of a region, and returns the oldest barrier that covers it. Without one, it reports whether to request one.
// A snapshot does so at most once, and a short-lived one only at times, to find the oracle's store.
func (l *leaderBarriers) find(s *Snapshot, region uint64) (_ *storage.ReadBarrier, request bool) {
	now := l.c.opts.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	i, listed := slices.BinarySearchFunc(l.regions, region, func(r readRegion, id uint64) int { return cmp.Compare(r.id, id) })
	if !listed && len(l.regions) < barrierRegionsMax {
		l.regions, listed = slices.Insert(l.regions, i, readRegion{id: region}), true
	}
	if listed {
		l.regions[i].lastRead = now
	}
	request = listed && s.from == fromLocal || now.Sub(l.lastSent) > barrierRegionAge
	for _, b := range l.recent {
		if b.TS >= s.ts && b.Position(region) != nil {
			return b, false
		}
		request = request && b.TS < s.ts
	}
	return nil, request
}

// sendLocally tries a read at the local follower of r. Its only error is a permanent one of do.
func (s *Snapshot) sendLocally(
	ctx context.Context, r *Region, do func(Store, *Region) (*errorpb.Error, error),
) (served bool, err error) {
	c, leader := s.c, r.Leader.GetStoreId()
	peer := leaderOn(r.Meta, c.opts.LocalStore.ID)
	if peer == nil || leader == peer.StoreId || s.ts > c.oracle.latestRead.Load() {
		return false, nil
	}
	barriers := c.barriersOf(leader)
	barrier, request := barriers.find(s, r.Meta.Id)
	if request {
		span := waits.EnterStore(ctx, leader)
		barriers.fetch(ctx)
		span.Leave()
		barrier, _ = barriers.find(s, r.Meta.Id)
	}
	if barrier == nil {
		c.metrics.localUncovered.Inc()
		return false, nil
	}
	served, err = s.tryReplica(ctx, &Region{Meta: r.Meta, Leader: peer, Range: r.Range, barrier: barrier}, do)
	switch {
	case isPermanent(err):
		return false, errors.Unwrap(err)
	case served:
		c.metrics.localServed.Inc()
	default:
		c.metrics.localRefused.Inc()
	}
	return served, nil
}

// readContext returns the context of a read from r.
func (r *Region) readContext(ctx context.Context) context.Context {
	if r.barrier == nil {
		return ctx
	}
	return storage.WithReadBarrier(ctx, r.barrier)
}

// refusal returns the region error of a read from r. A lock counts as one at a local follower, as the leader may have removed it.
func (r *Region) refusal(regionErr *errorpb.Error, locked bool) *errorpb.Error {
	if r.barrier != nil && locked {
		return &errorpb.Error{DataIsNotReady: &errorpb.DataIsNotReady{RegionId: r.Meta.Id}}
	}
	return regionErr
}

func hasLock(pairs []*kvrpcpb.KvPair) bool {
	return slices.ContainsFunc(pairs, func(p *kvrpcpb.KvPair) bool { return p.Error.GetLocked() != nil })
}

// IsLocalRead reports whether ctx is that of a Call to a local follower. If the response has a region error or a lock and no rows
// were delivered, Snapshot.Query repeats the call at the leader.
func IsLocalRead(ctx context.Context) bool { return storage.ReadBarrierOf(ctx) != nil }
