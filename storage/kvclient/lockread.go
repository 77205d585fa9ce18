package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// lockGrant is the value that a lock request has returned for its key.
type lockGrant struct {
	val []byte // nil if the key does not exist
	ts  uint64 // val is the newest version as of this timestamp
	// cached is false if val is unknown, as after a spill.
	cached bool
	// conflict means that val is newer than the request's for_update_ts; ts is then its commit timestamp. If the lock was granted
	// early, that commit may still be lost.
	conflict bool
}

// grantBytes is the size of a lockGrant.
const grantBytes = 40

// conflictTS returns the for_update_ts that the lock must still have at prewrite, or 0 for any. g may be nil.
func (g *lockGrant) conflictTS() uint64 {
	if g == nil || !g.conflict {
		return 0
	}
	return g.ts
}

// newGrants returns n zero grants. Those of small requests share an allocation.
func (p *pessimism) newGrants(n int) []lockGrant {
	if len(p.spareGrants) < n {
		p.spareGrants = make([]lockGrant, max(n, 4))
	}
	grants := p.spareGrants[:n:n]
	p.spareGrants = p.spareGrants[n:]
	return grants
}

// ErrCommitLost means that the transaction read a commit before it was durable (see Txn.AcceptEarlyLocks), and that commit was then
// lost, for example in a store crash. The caller can retry the transaction.
var ErrCommitLost = errors.New("a commit that the transaction has read was lost before it became durable; try again")

// AcceptEarlyLocks enables early lock release: LockRead may acquire a lock, and read the value, from a transaction whose commit is
// not yet durable. If that commit is lost, Commit fails, even if this transaction has no writes. A caller that has exposed what it
// read and ends the transaction without Commit must call Confirm first.
func (t InternalTxn) AcceptEarlyLocks() { t.early = true }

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
func (t InternalTxn) ReadKnown() {
	t.lazy = false
	if p := t.pess; p != nil && t.snap.ts != p.forUpdateTS {
		t.snap = t.snapshotAt(p.forUpdateTS)
	}
}

// ReadNewestLazily is like ReadNewest, but defers the new timestamp until Get or BatchGet finds a key that is not locked, or
// until a Scan. Because all earlier reads were of locked keys, they still hold at the new timestamp. Meanwhile the caller must
// not read through Snapshot or at ReadTS, and must lock each key whose absence it relies on, as it does when it writes that key.
func (t InternalTxn) ReadNewestLazily() {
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
	return t.lockReadAs(ctx, lockedWith, keys, wait)
}

func (t *Txn) lockReadAs(ctx context.Context, mode lockMode, keys [][]byte, wait time.Duration) error {
	if t.pess == nil {
		return nil
	}
	if t.holdsAll(keys, mode) {
		return t.Internal().Err()
	}
	p, l := t.pess, &t.pess.reading
	*l = lockCall{t: t, p: p, mode: mode, wait: wait, reads: true}
	if t.early {
		ctx = storage.WithEarlyLocks(ctx)
	}
	switch err := t.retryWithSnapshot(ctx, func() error { return t.takeLocks(ctx, sortedSet(keys), l) }); {
	case err != nil || !l.conflict:
		return err
	case l.piggyback.TS < p.releaseTS():
		return t.ReadNewest(ctx)
	}
	return t.readAt(ctx, l.piggyback.TS)
}

// setGrants records the values that a store has returned for keys, which are consecutive in l.keys. Concurrent calls have different
// keys.
func (l *lockCall) setGrants(keys [][]byte, resp *kvrpcpb.PessimisticLockResponse) {
	if !l.reads {
		return
	}
	first, found := slices.BinarySearchFunc(l.keys, keys[0], bytes.Compare)
	if invariants.Enabled && !found {
		invariants.Failf("key %x is not among the ascending keys of its lock call", keys[0])
	}
	switch grants := l.grants[first:]; {
	case len(keys) == 1 && len(resp.Results) == 1:
		grants[0] = l.grantOf(resp.Results[0])
	case len(resp.Values) == len(keys) && len(resp.NotFounds) == len(keys):
		for i := range keys {
			grants[i] = l.grantOf(&kvrpcpb.PessimisticLockKeyResult{Value: resp.Values[i], Existence: !resp.NotFounds[i]})
		}
	}
}

func (l *lockCall) grantOf(r *kvrpcpb.PessimisticLockKeyResult) lockGrant {
	g := lockGrant{ts: max(l.p.forUpdateTS, r.LockedWithConflictTs), cached: true, conflict: r.LockedWithConflictTs > 0}
	if r.Existence {
		g.val = r.Value
	}
	return g
}

// cachedValue returns the value that came with the lock on key, or that was read speculatively. ok is false if there is none, or if
// the transaction reads at an earlier timestamp.
func (t *Txn) cachedValue(key []byte) (val []byte, ok bool) {
	if s := t.speculation; s != nil && bytes.Equal(key, s.key) {
		return s.val, true
	}
	if !t.pess.locks() {
		return nil, false
	}
	if i, found := t.buf.find(key); found {
		if g := t.buf.entries[i].grant; g != nil && g.cached && t.snap.ts >= g.ts {
			return g.val, true
		}
	}
	return nil, false
}

// Confirm waits until all values that the transaction has read with its locks are durable. It returns ErrCommitLost if any of them
// was lost. It also validates a speculative read. It does nothing without AcceptEarlyLocks or ReadSpeculatively.
func (t InternalTxn) Confirm(ctx context.Context) error {
	if t.speculation != nil {
		return t.EnsureSnapshot(ctx)
	}
	if t.pess == nil || len(t.pess.unconfirmed) == 0 {
		return nil
	}
	keys := make([][]byte, len(t.pess.unconfirmed))
	for i, read := range t.pess.unconfirmed {
		keys[i] = read.key
	}
	found, err := t.c.Snapshot(t.pess.forUpdateTS).BatchGet(ctx, keys)
	if err != nil {
		return err
	}
	for _, read := range t.pess.unconfirmed {
		if !bytes.Equal(found[string(read.key)], read.val) {
			return ErrCommitLost
		}
	}
	return nil
}

// earlyRead is a value that may have been read before its commit was durable.
type earlyRead struct{ key, val []byte }
