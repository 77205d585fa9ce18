package txn

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"

	"github.com/scree-db/scree/storage/mvcc"
)

// lockOrWait tries until the keys are locked, something other than a lock is in the way, or time is up.
func (m *Manager) lockOrWait(ctx context.Context, r *lockRequest) error {
	var timeout <-chan time.Time
	var woken *lockWait // whose wake-up is ours to pass on
	for {
		r.blocked, r.wait = nil, nil
		queued, err := m.enqueueWithoutLatch(ctx, r)
		if err == nil && !queued {
			r.blocked, r.wait = nil, nil
			err = m.tryLock(ctx, r)
		}
		if woken != nil {
			m.tried(woken, r, err)
		}
		if err != nil || r.blocked == nil {
			return err
		}
		if r.wait == nil {
			return r.blocked
		}
		if timeout == nil {
			timeout = m.opts.After(m.waitLimit(r.req.WaitTimeout))
		}
		if err := m.await(ctx, r, timeout); err != nil {
			return err
		}
		if r.wait.granted {
			return nil
		}
		woken = r.wait
	}
}

// tried deals with the wake-up of a request that has tried again: it passes it on unless it has the lock for itself, or waits for the same key again.
func (m *Manager) tried(woken *lockWait, r *lockRequest, err error) {
	m.waits.tried(woken)
	failed := err != nil || r.blocked != nil
	switch {
	case failed && (r.wait == nil || !bytes.Equal(r.wait.key, woken.key)):
		m.passOn(woken.key, err)
	case !failed && woken.alone == nil: // others may share it
		m.wake([][]byte{woken.key})
	}
}

// passOn lets the next request try for a key that the one woken did not lock.
func (m *Manager) passOn(key []byte, err error) {
	if conflict := (*mvcc.ConflictError)(nil); errors.As(err, &conflict) {
		m.wakeLater(key)
		return
	}
	m.wake([][]byte{key})
}

// waitLimit returns how long a request waits for locks, 0 for not at all. However long the client asks for, it gets the
// lock back now and then: only it can find out that the holder is dead.
func (m *Manager) waitLimit(ms int64) time.Duration {
	switch {
	case ms == 0 || ms > m.opts.LockWait.Milliseconds():
		return m.opts.LockWait
	case ms < 0:
		return 0
	default:
		return time.Duration(ms) * time.Millisecond
	}
}

// newWait returns a wait for the lock of holder. A wait may outlive the call, so r continues with a copy of the caller's request.
func (r *lockRequest) newWait(region uint64, key []byte, holder *mvcc.Lock) *lockWait {
	if !r.waited {
		r.req, r.waited = new(*r.req), true
	}
	return newLockWait(region, r.req.StartVersion, key, holder, bytes.Clone(r.req.Context.GetResourceGroupTag()))
}

// enterWait queues behind another transaction's lock, still under the latch.
func (r *lockRequest) enterWait(c *command, k *lockKey, holder *mvcc.Lock) {
	r.blocked = &mvcc.LockedError{Info: holder.Info(k.user)}
	if r.req.WaitTimeout < 0 {
		return
	}
	c.m.inherited.blocks(holder.Transactions())
	r.wait = r.newWait(c.at.ID, k.user, holder)
	r.wait.first, r.wait.queues, r.wait.upgrade = r.req.IsFirstLock, k.queues, k.upgrades
	if !k.shared {
		r.wait.alone = r.req
	}
	if r.early {
		r.wait.request = r
	}
	c.m.waits.add(r.wait, r.losses)
}

// await returns nil once the request is woken.
func (m *Manager) await(ctx context.Context, r *lockRequest, timeout <-chan time.Time) error {
	waits := m.detect(r)
	begin := m.opts.Now()
	err := m.awaitEvents(ctx, r, timeout, &waits)
	r.queued += m.opts.Now().Sub(begin)
	m.opts.Resume(ctx)
	m.detected(waits)
	if err == nil || !m.waits.remove(r.wait) {
		return err
	}
	m.waits.tried(r.wait)
	if r.wait.granted { // at the last moment
		<-r.wait.woken
		return nil
	}
	m.wake([][]byte{r.wait.key})
	return err
}

// awaitEvents waits. Whenever the lock changes hands, that is another wait to the detector. The old wait is withdrawn at once,
// since its holder may live on. The new one is reported after a delay, during which further holders do not wake the request.
func (m *Manager) awaitEvents(ctx context.Context, r *lockRequest, timeout <-chan time.Time, waits *[]*deadlock.WaitForEntry) error {
	var due <-chan time.Time
	moved := r.wait.moved
	for {
		select {
		case <-r.wait.woken:
			return nil
		case circle := <-r.wait.circle:
			// Else it fell apart when the lock changed hands.
			if slices.ContainsFunc(*waits, func(w *deadlock.WaitForEntry) bool { return w.WaitForTxn == circle.Pb.LockTs }) {
				return circle
			}
		case <-moved:
			m.detected(*waits)
			if delay := m.waits.reportDelay(r.wait.key); delay > 0 {
				*waits, moved, due = nil, nil, m.opts.After(delay)
			} else {
				*waits = m.detect(r)
			}
		case <-due:
			select {
			case <-r.wait.moved:
			default:
			}
			*waits, moved, due = m.detect(r), r.wait.moved, nil
		case <-timeout:
			if m.waitLimit(r.req.WaitTimeout) != time.Duration(r.req.WaitTimeout)*time.Millisecond {
				m.sendBack(r.wait)
			}
			return m.timedOut(r)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// detect reports whom the request waits for, and returns what it reported.
func (m *Manager) detect(r *lockRequest) []*deadlock.WaitForEntry {
	w, waits := r.wait, m.waits.reports(r.wait)
	for _, wait := range waits {
		m.detectInto(w.circle, wait)
	}
	return waits
}

// detectInto reports a wait. If it closes a cycle, its error is sent to cycle, unless that is full.
func (m *Manager) detectInto(cycle chan<- *mvcc.DeadlockError, wait *deadlock.WaitForEntry) {
	m.opts.Detector.Detect(wait, func(chain []*deadlock.WaitForEntry) {
		select {
		case cycle <- deadlockError(wait, chain):
		default: // one is enough
		}
	})
}

// detected reports that the waits are over.
func (m *Manager) detected(waits []*deadlock.WaitForEntry) {
	for _, wait := range waits {
		m.opts.Detector.Done(wait)
	}
}

// timedOut is the lock in the way, and how long its transaction has been the holder if it was not from the beginning: a
// client need not look after one that took the lock a moment ago.
func (m *Manager) timedOut(r *lockRequest) error {
	if info := m.waits.takenOver(r.wait, m.opts.Now()); info != nil {
		return &mvcc.LockedError{Info: info}
	}
	return r.blocked
}
