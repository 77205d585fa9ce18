package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// How long the locks of a transaction are kept alive: a usual one, and one that flushes.
const (
	txnLifeMax  = time.Hour
	bulkLifeMax = 24 * time.Hour
)

// lockTTLStretched bounds the life of a lock under overload. The locks of a dead client then still expire within MySQL's default
// lock timeout.
const lockTTLStretched = 2 * lockTTLMax

// heartbeats extend the lives of the locks of all transactions under way. Most transactions end before their first heartbeat is due, so one
// goroutine looks after all of them, as long as there are any.
type heartbeats struct {
	mu      sync.Mutex
	of      map[*heartbeat]struct{}
	running bool
}

// heartbeat is that of one transaction.
type heartbeat struct {
	startTS uint64
	primary []byte
	// renew, if not nil, extends the life of range locks instead.
	renew       func(context.Context)
	began, last time.Time          // the transaction, and what may be its last heartbeat
	due         time.Time          // the next one; under heartbeats.mu
	awaitsLock  bool               // the lock may be missing because its prewrite is still under way
	cancel      context.CancelFunc // ends the one that is being sent; nil: none is. Under heartbeats.mu
}

// heartbeatEvery is how often is looked which heartbeats are due.
const heartbeatEvery = lockTTLMin / 8

// keepAlive extends the life of the primary lock of a transaction that began age ago, and whose lock lives for life from now
// on, again and again until the returned function is called, the lock is gone, or the transaction is ageMax old: then others may
// resolve it.
func (c *Client) keepAlive(startTS uint64, primary []byte, age, life, ageMax time.Duration) (stop func()) {
	return c.startHeartbeat(&heartbeat{startTS: startTS, primary: primary}, age, life, ageMax)
}

// keepAliveOnceLocked is keepAlive for a primary lock that is yet to be written.
func (c *Client) keepAliveOnceLocked(startTS uint64, primary []byte, age, life time.Duration) (stop func()) {
	return c.startHeartbeat(&heartbeat{startTS: startTS, primary: primary, awaitsLock: true}, age, life, txnLifeMax)
}

// ttlFromNow returns the TTL, in milliseconds, of a lock that lives for life from now on. A TTL counts from the start of its
// transaction, so each attempt of a request needs a new one: after a long wait, the lock would otherwise be expired from the start.
func (c *Client) ttlFromNow(began time.Time, life time.Duration) uint64 {
	return uint64((c.opts.Now().Sub(began) + min(c.stretch(life), lockTTLStretched)) / time.Millisecond)
}

// stretch lengthens a time by Options.Slowdown.
func (c *router) stretch(d time.Duration) time.Duration { return d * time.Duration(c.opts.Slowdown()) }

func (c *Client) startHeartbeat(h *heartbeat, age, life, ageMax time.Duration) (stop func()) {
	now, b := c.opts.Now(), &c.heartbeats
	h.began, h.last, h.due = now.Add(-age), now.Add(ageMax-age), now.Add(life/2)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of == nil {
		b.of = make(map[*heartbeat]struct{})
	}
	b.of[h] = struct{}{}
	if !b.running {
		b.running = true
		c.beats.Add(1)
		go func() {
			defer c.beats.Done()
			for c.opts.Sleep(c.beating, heartbeatEvery) == nil && c.sendDue() {
			}
		}()
	}
	return func() { b.end(h) }
}

func (b *heartbeats) end(h *heartbeat) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.of, h)
	if h.cancel != nil {
		h.cancel()
	}
}

// sendDue sends the heartbeats that are due, each in the background: it may have to wait for its region. It returns false if there are no
// transactions any more.
func (c *Client) sendDue() bool {
	b, now := &c.heartbeats, c.opts.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running = len(b.of) > 0
	var due []*heartbeat
	for h := range b.of {
		if h.cancel == nil && !now.Before(h.due) {
			due = append(due, h)
		}
	}
	slices.SortFunc(due, func(x, y *heartbeat) int {
		return cmp.Or(cmp.Compare(x.startTS, y.startTS), bytes.Compare(x.primary, y.primary))
	})
	for _, h := range due {
		var ctx context.Context
		ctx, h.cancel = context.WithCancel(c.beating)
		c.beats.Add(1)
		go c.sendHeartbeat(ctx, h)
	}
	return b.running
}

func (c *Client) sendHeartbeat(ctx context.Context, h *heartbeat) {
	defer c.beats.Done()
	alive, err := true, error(nil)
	if h.renew != nil {
		h.renew(ctx)
	} else {
		alive, err = c.beat(ctx, h.startTS, h.primary, func() uint64 { return c.ttlFromNow(h.began, lockTTLMax) })
	}
	if err != nil && ctx.Err() == nil { // the next one may get through
		c.opts.Logger.Warn("transaction heartbeat failed", "start_ts", h.startTS, "err", err)
	}
	b, now := &c.heartbeats, c.opts.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	h.cancel()
	h.cancel, h.due = nil, now.Add(lockTTLMax/2)
	h.awaitsLock = h.awaitsLock && !alive
	if !alive { // the lock has not been extended, and may not last until the next regular heartbeat
		h.due = now.Add(heartbeatEvery)
	}
	if err == nil && !alive && !h.awaitsLock || h.due.After(h.last) {
		delete(b.of, h)
	}
}

// beat makes a primary lock live until at least ttl() milliseconds after startTS, and reports whether it is there.
func (c *Client) beat(ctx context.Context, startTS uint64, primary []byte, ttl func() uint64) (alive bool, err error) {
	var resp *kvrpcpb.TxnHeartBeatResponse
	err = c.send(ctx, c.newBackoff(lockTTLMin), primary, func(st Store, r *Region) (*errorpb.Error, error) {
		var err error
		resp, err = st.KvTxnHeartBeat(ctx, &kvrpcpb.TxnHeartBeatRequest{Context: r.Context(), PrimaryLock: primary,
			StartVersion: startTS, AdviseLockTtl: ttl()})
		return resp.GetRegionError(), err
	})
	return err == nil && resp.Error == nil, err
}
