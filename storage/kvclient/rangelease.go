package kvclient

import (
	"cmp"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// rangeLease tracks whether a store may have dropped a range lock of a transaction. That store knows, but the next leader of the
// region learns it only from the client; see storage.Lapsed. It is safe for concurrent use.
//
// A store counts the life of a lock from the arrival of a request, and the lease from its departure, so the lease ends first.
type rangeLease struct {
	mu     sync.Mutex
	since  time.Time     // every lock has been taken or renewed since then
	ttl    time.Duration // the shortest one requested; 0 before the first request
	lapsed bool
}

// request records a request that is about to be sent.
func (l *rangeLease) request(now time.Time, req *kvrpcpb.PessimisticLockRequest) {
	if op := req.Mutations[0].Op; op != storage.OpLockRanges && op != storage.OpRenewRanges {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ttl == 0 {
		l.since = now
	}
	ttl := time.Duration(req.LockTtl) * time.Millisecond
	l.ttl = min(cmp.Or(l.ttl, ttl), ttl)
}

// renew records that all stores have acknowledged a renewal. One that comes too late does not restore the lease.
func (l *rangeLease) renew(sent, acknowledged time.Time) {
	if !l.hasLapsed(acknowledged) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.since = sent
	}
}

// revoke records that a store has not kept a lock.
func (l *rangeLease) revoke() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lapsed = true
}

func (l *rangeLease) hasLapsed(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lapsed = l.lapsed || l.ttl > 0 && now.Sub(l.since) >= l.ttl
	return l.lapsed
}

// markReliance sets the flags of InternalTxn.RelyOnLocks in an attempt of a prewrite.
func (s *rangeLocks) markReliance(req *kvrpcpb.PrewriteRequest) {
	if !s.uninterrupted.Load() {
		return
	}
	flags := storage.Uninterrupted
	if s.lease.hasLapsed(s.t.c.opts.Now()) {
		flags |= storage.Lapsed
	}
	for i := range req.PessimisticActions {
		req.PessimisticActions[i] |= flags
	}
}
