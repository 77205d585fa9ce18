package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"
)

// Guard takes shared locks on those of keys that exist, and returns the set of these keys. Other transactions cannot change them
// until this transaction ends, but may guard them too. Guard waits for writers and fails like Lock, except that it never returns
// *WriteConflictError: the result reflects the newest versions at the time the locks are acquired.
//
// Optimistic transactions can also guard keys. Commit does not write these locks and does not verify that they were held
// throughout; they are lost if a region's leader fails. Use them only for conditions that Commit checks anyway, such as those of
// KeepReference, so that a conflicting transaction waits instead of failing.
func (t *Txn) Guard(ctx context.Context, keys [][]byte, wait time.Duration) (exist map[string]bool, err error) {
	t.beginGuard()
	exist = make(map[string]bool, len(keys))
	var fresh [][]byte
	for _, k := range sortedSet(keys) {
		if _, held := t.guard.values[string(k)]; held || t.buf.spill.guarded(k) {
			exist[string(k)] = true
		} else if own, held := t.pess.lockedValue(k); held {
			exist[string(k)] = own.val != nil // a second request would raise the for_update_ts that Commit expects; see lockTS
		} else {
			fresh = append(fresh, k)
		}
	}
	l := &lockCall{
		t: t, p: t.guard, mode: t.c.sharedMode(), wait: wait, until: t.c.opts.Now().Add(wait), reads: true, onlyExisting: true,
	}
	for len(fresh) > 0 {
		l.partly = false
		err := l.run(ctx, fresh)
		if err == nil {
			fresh = t.recordGuards(fresh, exist)
			continue
		}
		if l.partly {
			t.dropGuards(fresh)
		}
		var newer *WriteConflictError
		if !errors.As(err, &newer) {
			return nil, err
		}
		if t.guard.forUpdateTS, err = t.c.TS(ctx); err != nil {
			return nil, err
		}
	}
	return exist, t.spillIfFull()
}

// beginGuard chooses the primary key of the guard locks: the primary of the transaction's pessimistic locks if it has any, and
// otherwise the first guarded key.
func (t *Txn) beginGuard() {
	if t.guard == nil {
		t.guard = new(pessimism)
	}
	g := t.guard
	g.forUpdateTS = max(g.forUpdateTS, t.snap.ts)
	if !g.locks() && t.pess.locks() {
		g.primary, g.stop = t.pess.primary, func() {}
	}
}

// recordGuards records which of keys exist and are now locked. If the chosen primary key does not exist, it was not locked;
// recordGuards then releases the other locks and returns their keys, to be locked again.
func (t *Txn) recordGuards(keys [][]byte, exist map[string]bool) (again [][]byte) {
	g := t.guard
	var existing [][]byte
	primaryMissing := false
	for _, k := range keys {
		v := g.values[string(k)]
		g.forUpdateTS = max(g.forUpdateTS, v.ts)
		if v.val != nil {
			existing, exist[string(k)] = append(existing, k), true
			g.values[string(k)] = lockedValue{ts: v.ts} // drop the value to save memory
			continue
		}
		delete(g.values, string(k))
		t.first.reads.addKeys(t.snap.ts, k) // no lock keeps it absent
		primaryMissing = primaryMissing || bytes.Equal(k, g.primary)
	}
	if !primaryMissing {
		return nil
	}
	g.stopHeartbeat()
	t.dropGuards(existing)
	return existing
}

// dropGuards releases the guard locks on keys, except where the transaction already held a lock of its own.
func (t *Txn) dropGuards(keys [][]byte) {
	t.release(t.guard, slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool { return t.buf.lockOf(k) != notLocked }))
}

// releaseGuards releases all locks taken by Guard.
func (t *Txn) releaseGuards() {
	if t.guard == nil {
		return
	}
	keys := make([][]byte, 0, len(t.guard.values))
	for k := range t.guard.values {
		keys = append(keys, []byte(k))
	}
	t.release(t.guard, sortedSet(keys))
	t.guard.stopHeartbeat()
	t.guard = nil
}
