package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// lockedValue is the value that a lock request returned for its key. val is nil if the key does not exist.
type lockedValue struct {
	val []byte
	ts  uint64 // val is the newest version as of this timestamp
	// conflict means that val is newer than the request's for_update_ts; ts is then its commit timestamp. If the lock was granted
	// early, that commit may still be lost.
	conflict bool
}

// ErrCommitLost means that the transaction read a commit before it was durable (see Txn.AcceptEarlyLocks), and that commit was then
// lost, for example in a store crash. The caller can retry the transaction.
var ErrCommitLost = errors.New("a commit that the transaction has read was lost before it became durable; try again")

// AcceptEarlyLocks enables early lock release: LockRead may acquire a lock, and read the value, from a transaction whose commit is
// not yet durable. If that commit is lost, Commit fails, even if this transaction has no writes. A caller that has exposed what it
// read and ends the transaction without Commit must call Confirm first.
func (t *Txn) AcceptEarlyLocks() { t.early = true }

// LockRead is like Lock, for keys that are about to be read. The stores return the values with the locks, so reads of the newest
// version need no further request while the transaction holds the locks.
//
// A single key is locked even if it has a version newer than the last ReadNewest. Reads then see the newest versions, as after
// another ReadNewest. In an optimistic transaction, which locks at Commit, LockRead does nothing.
func (t *Txn) LockRead(ctx context.Context, keys [][]byte, wait time.Duration) error {
	return t.lockReadAs(ctx, lockedAlone, keys, wait)
}

// ReadKnown makes reads use the timestamp of the last ReadNewest, or the transaction's snapshot if there was none. It needs no new
// timestamp, and the caller relies on locks or on validation to detect newer versions.
func (t *Txn) ReadKnown() {
	t.lazy = false
	if p := t.pess; p != nil && t.snap.ts != p.forUpdateTS {
		t.snap = t.snapshotAt(p.forUpdateTS)
	}
}

// ReadNewestLazily is like ReadNewest, but defers the new timestamp until Get or BatchGet finds a key that is not locked, or
// until a Scan. Because all earlier reads were of locked keys, they still hold at the new timestamp. Meanwhile the caller must
// not read through Snapshot or at ReadTS, and must lock each key whose absence it relies on, as it does when it writes that key.
func (t *Txn) ReadNewestLazily() {
	t.ReadKnown()
	t.lazy = t.pess != nil
}

// batchGetLazily reads keys from the snapshot after ReadNewestLazily, and fetches the deferred timestamp if that is due.
func (t *Txn) batchGetLazily(ctx context.Context, keys [][]byte) (found map[string][]byte, err error) {
	// A serializable transaction cannot try the old timestamp first, because ReadNewest would fail on an outdated read.
	tried := !t.Serializable()
	if tried {
		if found, err = t.snap.BatchGet(ctx, keys); err != nil {
			return nil, err
		}
	}
	due := slices.ContainsFunc(keys, func(k []byte) bool {
		return t.buf.lockOf(k) == notLocked && (!tried || found[string(k)] != nil)
	})
	if due {
		err = t.ReadNewest(ctx)
	}
	if err != nil || tried && !due {
		return found, err
	}
	return t.snap.BatchGet(ctx, keys)
}

// LockReadShared is like LockRead, but takes shared locks.
func (t *Txn) LockReadShared(ctx context.Context, keys [][]byte, wait time.Duration) error {
	return t.lockReadAs(ctx, t.c.sharedMode(), keys, wait)
}

func (t *Txn) lockReadAs(ctx context.Context, mode lockMode, keys [][]byte, wait time.Duration) error {
	if t.pess == nil {
		return nil
	}
	if t.holdsAll(keys, mode) {
		return t.Err()
	}
	p, l := t.pess, &t.pess.reading
	*l = lockCall{t: t, p: p, mode: mode, wait: wait, reads: true}
	if t.early {
		ctx = storage.WithEarlyLocks(ctx)
	}
	err := t.takeLocks(ctx, sortedSet(keys), l)
	if err == nil && l.conflict {
		err = t.ReadNewest(ctx)
	}
	return err
}

// cacheValues caches the values that a store has returned with the locks on keys.
func (l *lockCall) cacheValues(keys [][]byte, resp *kvrpcpb.PessimisticLockResponse) {
	if !l.reads {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.p
	if p.values == nil {
		p.values = make(map[string]lockedValue, len(keys))
	}
	switch {
	case len(keys) == 1 && len(resp.Results) == 1:
		r := resp.Results[0]
		v := lockedValue{ts: max(p.forUpdateTS, r.LockedWithConflictTs), conflict: r.LockedWithConflictTs > 0}
		if r.Existence {
			v.val = r.Value
		}
		p.values[string(keys[0])] = v
		l.t.buf.held += len(keys[0]) + len(v.val) + mapEntryBytes
		l.conflict = l.conflict || v.conflict
	case len(resp.Values) == len(keys) && len(resp.NotFounds) == len(keys):
		for i, k := range keys {
			v := lockedValue{ts: p.forUpdateTS}
			if !resp.NotFounds[i] {
				v.val = resp.Values[i]
			}
			p.values[string(k)] = v
			l.t.buf.held += len(k) + len(v.val) + mapEntryBytes
		}
	}
}

// cachedLockValue returns the value that was cached when key was locked. ok is false if there is none, or if the transaction reads
// at an earlier timestamp.
func (t *Txn) cachedLockValue(key []byte) (val []byte, ok bool) {
	v, ok := t.pess.lockedValue(key)
	return v.val, ok && t.snap.ts >= v.ts
}

// lockedValue returns the value that came with the lock on key, if the transaction holds such a lock. p may be nil.
func (p *pessimism) lockedValue(key []byte) (v lockedValue, ok bool) {
	if p != nil {
		v, ok = p.values[string(key)]
	}
	return v, ok
}

// lockTS returns the for_update_ts that the lock on a key must still have at prewrite, or 0 for any.
func (p *pessimism) lockTS(key []byte) uint64 {
	if v := p.values[string(key)]; v.conflict {
		return v.ts
	}
	return 0
}

// Confirm waits until all values that the transaction has read with its locks are durable. It returns ErrCommitLost if any of them
// was lost. It does nothing without AcceptEarlyLocks.
func (t *Txn) Confirm(ctx context.Context) error {
	if t.pess == nil || !t.early {
		return nil
	}
	var keys [][]byte
	for k, v := range t.pess.values {
		if v.conflict {
			keys = append(keys, []byte(k))
		}
	}
	if len(keys) == 0 {
		return nil
	}
	found, err := t.c.Snapshot(t.pess.forUpdateTS).BatchGet(ctx, keys)
	if err != nil {
		return err
	}
	for _, k := range keys {
		if !bytes.Equal(found[string(k)], t.pess.values[string(k)].val) {
			return ErrCommitLost
		}
	}
	return nil
}
