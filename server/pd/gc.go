package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// gcState says which versions may be dropped and which may still be read.
//
//	gc safe point   <=  txn safe point  <=  every barrier
//
// Versions below the gc safe point may be gone; transactions that start below the txn safe point are refused by their
// clients; a barrier of a backup or a change feed keeps the txn safe point from passing it. The older calls know one
// safe point and barriers named after services; they work on the same state. There is one state for all keyspaces.
//
// Who raises the gc safe point has resolved all locks below it. Clients do not raise it themselves; see gcproposal.go.
type gcState struct {
	safePoint    uint64
	txnSafePoint uint64
	barriers     map[string]gcBarrier
}

type gcBarrier struct {
	TS      uint64 `json:"ts"`
	Expires int64  `json:"expires"` // unix seconds; 0 = never
	// Service marks barriers set with UpdateServiceGCSafePoint.
	Service bool `json:"service,omitempty"`
	// Own marks the barriers of the cluster's own processes. Clients can neither move nor remove them.
	Own bool `json:"own,omitempty"`
}

const (
	keyGCSafePoint    = keyGC + "safe_point"
	keyGCTxnSafePoint = keyGC + "txn_safe_point"
	keyGCBarriers     = keyGC + "barrier/" // + id: JSON
	// keyClientSafePoint is where clients that know no txn safe point look for it, in decimal: TiDB keeps it there.
	keyClientSafePoint = "/tidb/store/gcworker/saved_safe_point"
	// gcWorker is the service whose safe point is the txn safe point. It is no barrier.
	gcWorker = "gc_worker"
	// endlessTTL is the time to live, in seconds, from which a caller means that a safe point never expires.
	endlessTTL = math.MaxInt32
	// barriersMax bounds what clients can make the placement driver remember.
	barriersMax = 10_000
)

func (c *Core) loadGC(ctx context.Context) error {
	var err error
	c.gc.barriers = make(map[string]gcBarrier)
	if c.gc.safePoint, err = loadInt(ctx, c.state, keyGCSafePoint); err != nil {
		return err
	}
	if c.gc.txnSafePoint, err = loadInt(ctx, c.state, keyGCTxnSafePoint); err != nil {
		return err
	}
	pairs, err := c.state.Load(ctx, keyGCBarriers)
	if err != nil {
		return err
	}
	for _, p := range pairs {
		var b gcBarrier
		if err := json.Unmarshal(p.Value, &b); err != nil {
			return fmt.Errorf("stored %s: %w", p.Key, err)
		}
		c.gc.barriers[strings.TrimPrefix(p.Key, keyGCBarriers)] = b
	}
	delete(c.gc.barriers, gcWorker) // release 0.5.0 and earlier stored it as a barrier that never expires
	return nil
}

// GCSafePoint is the timestamp below which versions may be dropped.
func (c *Core) GCSafePoint() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.gc.safePoint
}

// UpdateGCSafePoint raises both safe points as far as the barriers allow, and returns the effective gc safe point.
func (c *Core) UpdateGCSafePoint(ctx context.Context, ts uint64) (old, effective uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old = c.gc.safePoint
	_, least := c.leastBarrier()
	err = c.saveSafePoints(ctx, min(ts, least), 0)
	return old, c.gc.safePoint, err
}

// recoverGCSafePoint continues from a safe point that a store has collected up to. Barriers cannot protect what is gone.
func (c *Core) recoverGCSafePoint(ctx context.Context, ts uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.saveSafePoints(ctx, ts, 0)
}

// saveSafePoints raises the safe points to at least gc and txn. The caller holds the lock.
func (c *Core) saveSafePoints(ctx context.Context, gc, txn uint64) error {
	gc, txn = max(gc, c.gc.safePoint), max(gc, txn, c.gc.txnSafePoint)
	if gc == c.gc.safePoint && txn == c.gc.txnSafePoint {
		return nil
	}
	decimal := func(key string, ts uint64) Pair { return Pair{key, strconv.AppendUint(nil, ts, 10)} }
	err := c.state.Save(ctx, decimal(keyGCSafePoint, gc), decimal(keyGCTxnSafePoint, txn), decimal(keyClientSafePoint, txn))
	if err == nil {
		c.gc.safePoint, c.gc.txnSafePoint = gc, txn
	}
	return err
}

func errPastTxnSafePoint(ts, limit uint64) error {
	return refuse(pdpb.ErrorType_INVALID_VALUE, "gc safe point %d exceeds the txn safe point %d", ts, limit)
}

// AdvanceGCSafePoint is UpdateGCSafePoint of the newer interface, which refuses to pass the txn safe point.
func (c *Core) AdvanceGCSafePoint(ctx context.Context, ts uint64) (old, effective uint64, err error) {
	c.mu.Lock()
	limit := c.gc.txnSafePoint
	c.mu.Unlock()
	if ts > limit {
		return 0, 0, errPastTxnSafePoint(ts, limit)
	}
	return c.UpdateGCSafePoint(ctx, ts)
}

// AdvanceTxnSafePoint raises the txn safe point as far as the barriers allow; blocker says what held it.
func (c *Core) AdvanceTxnSafePoint(ctx context.Context, target uint64) (old, effective uint64, blocker string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old = c.gc.txnSafePoint
	if target < old {
		return old, old, "", refuse(pdpb.ErrorType_INVALID_VALUE, "txn safe point %d cannot decrease to %d", old, target)
	}
	blocker, err = c.advanceTxn(ctx, target)
	return old, c.gc.txnSafePoint, blocker, err
}

// raiseTxnSafePoint is AdvanceTxnSafePoint for a target that may have been passed already.
func (c *Core) raiseTxnSafePoint(ctx context.Context, target uint64) (effective uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, err = c.advanceTxn(ctx, target)
	return c.gc.txnSafePoint, err
}

// advanceTxn raises the txn safe point as far as the barriers allow. The caller holds the lock.
func (c *Core) advanceTxn(ctx context.Context, target uint64) (blocker string, err error) {
	if name, least := c.leastBarrier(); least < target {
		target, blocker = least, fmt.Sprintf("barrier %q at %d", name, least)
	}
	return blocker, c.saveSafePoints(ctx, 0, target)
}

// leastBarrier is the lowest barrier that has not expired; MaxUint64 if there is none.
func (c *Core) leastBarrier() (name string, ts uint64) {
	ts = math.MaxUint64
	now := c.clock.reached()
	for id, b := range c.gc.barriers {
		if !b.expired(now) && (b.TS < ts || b.TS == ts && id < name) {
			name, ts = id, b.TS
		}
	}
	return name, ts
}

func (b gcBarrier) expired(now time.Time) bool { return b.Expires != 0 && now.Unix() >= b.Expires }

func (b gcBarrier) info(id string, now time.Time) *pdpb.GCBarrierInfo {
	ttl := int64(math.MaxInt64)
	if b.Expires != 0 {
		ttl = max(b.Expires-now.Unix(), 0)
	}
	return &pdpb.GCBarrierInfo{BarrierId: id, BarrierTs: b.TS, TtlSeconds: ttl}
}

// expiry converts a time to live in seconds; a very long one means never. The end of the second that has begun counts as
// now: a barrier may live longer than was asked, never shorter.
func (c *Core) expiry(ttl int64) int64 {
	now := c.clock.agreed().Add(time.Second - 1).Unix()
	if ttl > math.MaxInt64-now {
		return 0
	}
	return now + ttl
}

// checkClientBarrier returns an error if a client may not change the barrier with an ID. The caller holds the lock.
func (c *Core) checkClientBarrier(id string) error {
	if b := c.gc.barriers[id]; b.Own && !b.expired(c.clock.reached()) {
		return refuse(pdpb.ErrorType_INVALID_VALUE, "the barrier ID %q is reserved: the cluster itself uses it", id)
	}
	return nil
}

// SetGCBarrier sets or moves a barrier, which must not lie below the txn safe point. own is true for the cluster's own processes,
// whose barriers no client may change.
func (c *Core) SetGCBarrier(ctx context.Context, id string, ts uint64, ttl int64, own bool) (*pdpb.GCBarrierInfo, error) {
	if id == "" || ttl <= 0 {
		return nil, refuse(pdpb.ErrorType_INVALID_VALUE, "barrier without id or positive TTL")
	}
	if id == gcWorker {
		return nil, refuse(pdpb.ErrorType_INVALID_VALUE, "the barrier ID %q is reserved for the garbage collector", id)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.checkClientBarrier(id); err != nil && !own {
		return nil, err
	}
	if ts < c.gc.txnSafePoint {
		return nil, refuse(pdpb.ErrorType_INVALID_VALUE, "barrier %d is below the txn safe point %d", ts, c.gc.txnSafePoint)
	}
	b := gcBarrier{TS: ts, Expires: c.expiry(ttl), Own: own}
	if err := c.saveBarrier(ctx, id, b); err != nil {
		return nil, err
	}
	return b.info(id, c.clock.agreed()), nil
}

// DeleteGCBarrier removes a barrier and returns what it was, nil if there was none. own is as for SetGCBarrier.
func (c *Core) DeleteGCBarrier(ctx context.Context, id string, own bool) (*pdpb.GCBarrierInfo, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.checkClientBarrier(id); err != nil && !own {
		return nil, err
	}
	b, ok := c.gc.barriers[id]
	if !ok {
		return nil, nil
	}
	if err := c.dropBarrier(ctx, id); err != nil {
		return nil, err
	}
	return b.info(id, c.clock.agreed()), nil
}

// UpdateServiceGCSafePoint keeps versions from ts on for a service; ttl <= 0 releases them. It returns the service with the least
// safe point, its time to live, and that safe point. A ts below the txn safe point is not kept: as the protocol has it, the caller
// learns that from a result above ts. The service gcWorker advances the txn safe point instead.
func (c *Core) UpdateServiceGCSafePoint(ctx context.Context, service string, ts uint64, ttl int64) (string, int64, uint64, error) {
	if service == "" {
		return "", 0, 0, refuse(pdpb.ErrorType_INVALID_VALUE, "service id is empty")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.checkClientBarrier(service)
	switch {
	case err != nil:
	case service == gcWorker && ttl < endlessTTL:
		err = refuse(pdpb.ErrorType_INVALID_VALUE, "the service ID %q is reserved for garbage collection; its TTL is infinite", service)
	case service == gcWorker:
		_, err = c.advanceTxn(ctx, ts)
	case ttl <= 0:
		err = c.dropBarrier(ctx, service)
	case ts >= c.gc.txnSafePoint:
		err = c.saveBarrier(ctx, service, gcBarrier{TS: ts, Expires: c.expiry(ttl), Service: true})
	}
	if err != nil {
		return "", 0, 0, err
	}
	name, least := c.leastBarrier()
	if name == "" || least < c.gc.txnSafePoint || service == gcWorker && least > c.gc.txnSafePoint {
		return gcWorker, math.MaxInt64, c.gc.txnSafePoint, nil
	}
	return name, c.gc.barriers[name].info(name, c.clock.agreed()).TtlSeconds, least, nil
}

func (c *Core) saveBarrier(ctx context.Context, id string, b gcBarrier) error {
	if err := c.dropExpired(ctx); err != nil {
		return err
	}
	if _, known := c.gc.barriers[id]; !known && len(c.gc.barriers) >= barriersMax {
		return refuse(pdpb.ErrorType_INVALID_VALUE, "too many barriers")
	}
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, Pair{keyGCBarriers + id, text}); err != nil {
		return err
	}
	c.gc.barriers[id] = b
	return nil
}

func (c *Core) dropExpired(ctx context.Context) error {
	now := c.clock.reached()
	for id, b := range c.gc.barriers {
		if b.expired(now) {
			if err := c.dropBarrier(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Core) dropBarrier(ctx context.Context, id string) error {
	if _, ok := c.gc.barriers[id]; !ok {
		return nil
	}
	if err := c.state.Save(ctx, Pair{Key: keyGCBarriers + id}); err != nil {
		return err
	}
	delete(c.gc.barriers, id)
	return nil
}

// GCState describes safe points and barriers.
func (c *Core) GCState(withBarriers bool) *pdpb.GCState {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := &pdpb.GCState{TxnSafePoint: c.gc.txnSafePoint, GcSafePoint: c.gc.safePoint}
	now := c.clock.reached()
	for id, b := range c.gc.barriers {
		if withBarriers && !b.expired(now) {
			out.GcBarriers = append(out.GcBarriers, b.info(id, c.clock.agreed()))
		}
	}
	sort.Slice(out.GcBarriers, func(i, j int) bool { return out.GcBarriers[i].BarrierId < out.GcBarriers[j].BarrierId })
	return out
}
