package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"
)

// guards are the locks of InternalTxn.Guard. They have no entries in the buffer, because Commit does not write them.
type guards struct {
	pessimism
	keys map[string]struct{}
}

// Guard takes shared locks on those of keys that exist, and returns the set of these keys. Other transactions cannot change them
// until this transaction ends, but may guard them too. Guard waits for writers and fails like Lock, except that it never returns
// *WriteConflictError: the result reflects the newest versions at the time the locks are acquired.
//
// Optimistic transactions can also guard keys. Commit does not write these locks and does not verify that they were held
// throughout; they are lost if a region's leader fails. Use them only for conditions that Commit checks anyway, such as those of
// KeepReference, so that a conflicting transaction waits instead of failing.
func (t InternalTxn) Guard(ctx context.Context, keys [][]byte, wait time.Duration) (exist map[string]bool, err error) {
	if err := t.EnsureSnapshot(ctx); err != nil {
		return nil, err
	}
	t.beginGuard()
	exist = make(map[string]bool, len(keys))
	var fresh [][]byte
	for _, k := range sortedSet(keys) {
		if _, held := t.guard.keys[string(k)]; held || t.buf.spill.guarded(k) {
			exist[string(k)] = true
		} else if own := t.buf.peek(k).grant; own != nil { // a second request would raise the for_update_ts that Commit expects
			if exist[string(k)], err = t.existsUnder(ctx, k, own); err != nil {
				return nil, err
			}
		} else {
			fresh = append(fresh, k)
		}
	}
	l := &lockCall{
		t: t.Txn, p: &t.guard.pessimism, mode: lockedWith, wait: wait, until: t.c.opts.Now().Add(wait),
		reads: true, onlyExisting: true,
	}
	for len(fresh) > 0 {
		l.partly = false
		err := l.run(ctx, fresh)
		if err == nil {
			fresh = t.recordGuards(fresh, l.grants, exist)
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

// existsUnder reports whether a key existed when its lock was granted.
func (t *Txn) existsUnder(ctx context.Context, key []byte, g *lockGrant) (bool, error) {
	if g.cached {
		return g.val != nil, nil
	}
	val, err := t.c.Snapshot(max(t.pess.forUpdateTS, t.pess.newestTS)).Get(ctx, key)
	return val != nil, err
}

// beginGuard chooses the primary key of the guard locks: the primary of the transaction's pessimistic locks if it has any, and
// otherwise the first guarded key.
func (t *Txn) beginGuard() {
	if t.guard == nil {
		t.guard = &guards{keys: map[string]struct{}{}}
	}
	g := t.guard
	g.forUpdateTS = max(g.forUpdateTS, t.snap.ts)
	if !g.locks() && t.pess.locks() {
		g.primary, g.stop = t.pess.primary, func() {}
	}
}

// recordGuards records which of keys exist and are now locked. If the chosen primary key does not exist, it was not locked;
// recordGuards then releases the other locks and returns their keys, to be locked again.
func (t *Txn) recordGuards(keys [][]byte, grants []lockGrant, exist map[string]bool) (again [][]byte) {
	g := t.guard
	var existing [][]byte
	primaryMissing := false
	for i, k := range keys {
		v := grants[i]
		g.forUpdateTS = max(g.forUpdateTS, v.ts)
		if v.val != nil {
			existing, exist[string(k)] = append(existing, k), true
			g.keys[string(k)] = struct{}{}
			t.buf.held += len(k) + mapEntryBytes
			continue
		}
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
	keys = slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool { return t.buf.lockOf(k) != notLocked })
	for _, k := range keys {
		delete(t.guard.keys, string(k))
	}
	t.release(&t.guard.pessimism, keys)
}

// releaseGuards releases all locks taken by Guard.
func (t *Txn) releaseGuards() {
	if t.guard == nil {
		return
	}
	keys := make([][]byte, 0, len(t.guard.keys))
	for k := range t.guard.keys {
		keys = append(keys, []byte(k))
	}
	t.release(&t.guard.pessimism, sortedSet(keys))
	t.guard.stopHeartbeat()
	t.guard = nil
}
