package kvclient

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/scree-db/scree/storage"
)

// A range lock waits for the uncommitted writes in its range, but stores know only of those whose keys are locked. A transaction
// therefore takes an intent (storage.RangeIntent) on each key that it writes without a lock, such as an entry of a non-unique
// index. Intents serve only to make others wait. The prewrite checks each key against range locks anyway.

// intents are those of a transaction. rangeLocks.mu guards them.
type intents struct {
	pending     []storage.ReadRange // declared, and not yet in a request
	intentBytes int
	escalated   map[string]bool // the indexes that are pending or locked as a whole
	queued      bool            // the client's intentQueue is to start a flush
	// cancelFlush ends the goroutine of the flush, and is nil if there is none. sending is not nil while that has a request in
	// progress, and is closed afterwards.
	cancelFlush context.CancelFunc
	sending     chan struct{}
}

// DeclareWrite notes that a pessimistic transaction has written a key that it does not lock. LockIntents takes an intent on it. The
// key must not change.
func (t InternalTxn) DeclareWrite(key []byte) {
	t.observeKey(key, false)
	s := &t.ranges
	s.mu.Lock()
	defer s.mu.Unlock()
	r := pointRange(key)
	if s.intentBytes += rangeBytes(r); s.intentBytes > rangeBytesMax {
		if r.Start, r.End = storage.EscalateRange(r.Start, r.End); s.escalated[string(r.Start)] {
			return
		}
		if s.escalated == nil {
			s.escalated = make(map[string]bool)
		}
		s.escalated[string(r.Start)], s.unreplaced, s.stray = true, true, true
	}
	s.pending = append(s.pending, storage.ReadRange{Start: r.Start, End: r.End, Mode: storage.RangeIntent})
}

// HasPendingIntents reports whether LockIntents may have to make a request.
func (t InternalTxn) HasPendingIntents() bool {
	t.ranges.mu.Lock()
	defer t.ranges.mu.Unlock()
	return len(t.ranges.pending) > 0 || t.ranges.sending != nil
}

// LockIntents takes the intents on all declared keys. It waits for the range locks of other transactions, and fails like Lock. If
// beside is not nil, it runs meanwhile, so that its requests share the round trip.
func (t InternalTxn) LockIntents(ctx context.Context, wait time.Duration, beside func() error) error {
	s := &t.ranges
	s.stopFlush()
	s.dropUnwritten()
	switch {
	case beside == nil:
		return s.lockPending(ctx, s.newCall(storage.OpLockRanges, wait))
	case !t.HasPendingIntents():
		return beside()
	}
	s.requested.Store(true) // the start timestamp is final now
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- s.lockPending(ctx, s.newCall(storage.OpLockRanges, wait)) }()
	err := beside()
	if err != nil {
		cancel()
	}
	return cmp.Or(err, <-done)
}

// lockPending takes the pending intents. They are pending again after an error.
func (s *rangeLocks) lockPending(ctx context.Context, call rangeCall) error {
	s.mu.Lock()
	ranges := s.pending
	s.pending = nil
	s.mu.Unlock()
	if len(ranges) == 0 {
		return nil
	}
	err := call.all(ctx, s.t.c.newBackoff(s.t.c.opts.WriteBudget), normalize(slices.Clone(ranges)))
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.pending, s.stray = append(s.pending, ranges...), s.stray || ctx.Err() != nil
	}
	return err
}

// dropUnwritten forgets the pending intents whose writes have been rolled back.
func (s *rangeLocks) dropUnwritten() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending = slices.DeleteFunc(s.pending, func(r storage.ReadRange) bool {
		if !r.IsPoint() {
			s.escalated[string(r.Start)] = s.t.Internal().HasWrites(KeyRange{r.Start, r.End})
			return !s.escalated[string(r.Start)]
		}
		return s.t.buf.get(r.Start) == nil
	})
}

// rolledBack accounts for writes that have been undone.
func (s *rangeLocks) rolledBack() {
	s.noteUnreplaced()
	s.dropUnwritten()
}

// LockIntentsLater is LockIntents in the background, after a delay; see intentQueue. It goes on waiting until the transaction needs
// the intents itself. The transaction does not wait for it, so it cannot be part of a deadlock.
func (t InternalTxn) LockIntentsLater() {
	s := &t.ranges
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == 0 || s.queued || s.cancelFlush != nil {
		return
	}
	s.requested.Store(true)
	s.queued = true
	t.c.queueIntents(s)
}

// startFlush takes the pending intents in the background, unless stopFlush has been called since LockIntentsLater.
func (s *rangeLocks) startFlush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.queued {
		return
	}
	c := s.t.c
	ctx, cancel := context.WithCancel(c.beating)
	s.queued, s.cancelFlush = false, cancel
	c.spawn(func(context.Context) {
		for sending := s.beginSending(ctx); sending != nil; sending = s.beginSending(ctx) {
			call := s.newCall(storage.OpLockRanges, txnLifeMax)
			call.hidden = true
			err := s.lockPending(ctx, call)
			s.mu.Lock()
			s.sending = nil
			s.mu.Unlock()
			close(sending)
			if err != nil && c.opts.Sleep(ctx, heartbeatEvery) != nil { // Commit reports a lasting failure
				return
			}
		}
	})
}

// beginSending returns nil if the flush is to end.
func (s *rangeLocks) beginSending(ctx context.Context) chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return nil
	case len(s.pending) == 0:
		s.cancelFlush()
		s.cancelFlush = nil
		return nil
	}
	s.sending = make(chan struct{})
	return s.sending
}

// stopFlush ends the work of LockIntentsLater. What it has not locked is pending when stopFlush returns.
func (s *rangeLocks) stopFlush() {
	s.mu.Lock()
	sending := s.sending
	s.queued = false
	if s.cancelFlush != nil {
		s.cancelFlush()
		s.cancelFlush = nil
	}
	s.mu.Unlock()
	if sending != nil {
		<-sending
	}
}
