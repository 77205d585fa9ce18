package kvclient

import (
	"context"
	"iter"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// Txn is a transaction: reads see its snapshot and its own writes, which stay in memory or Options.Spill until Commit. One
// goroutine, except that its Snapshot may be read concurrently. A pessimistic transaction (BeginPessimistic) can lock keys
// before; that of a bulk write (BeginBulk) sends what it writes on the way.
type Txn struct {
	c       *Client
	opts    TxnOptions
	startTS uint64
	// renewedTS is the timestamp to which the snapshot has been moved, or 0.
	renewedTS uint64
	began     time.Time
	snap      *Snapshot // what reads see
	first     Snapshot  // what they see first
	buf       buffer
	counted   int        // the part of Client.buffered that is buf
	pess      *pessimism // nil: optimistic
	bulk      *bulk      // nil: all writes are in buf
	guard     *guards    // has the locks of Guard; nil: there are none
	ranges    rangeLocks
	observer  LockObserver // may be nil
	// commitWait is how long Commit waits for locks; 0 means Options.WriteBudget.
	commitWait time.Duration

	references        map[string]Reference // those that Commit checks
	removals          map[string]Reference // those that ConfirmRemovals checks
	waived            *KeySet              // see WaiveReferences; nil: none
	fence             Fence
	lease             Lease  // may be nil
	source            uint64 // the txn_source of its requests, which names the lease
	diskFull          kvrpcpb.DiskFullOpt
	priority          kvrpcpb.CommandPri
	single, impatient bool
	yields            bool         // see Yield
	early             bool         // see AcceptEarlyLocks
	lazy              bool         // see ReadNewestLazily
	speculates        bool         // see ReadSpeculatively
	speculation       *speculation // nil once it is validated
	ended             bool         // Commit or Rollback was called; the former may be going on in the background

	intactTo int // see IntactWrites

	abandoned abandonedLocks
}

// StartTS identifies the transaction.
func (t *Txn) StartTS() uint64 { return t.startTS }

// ReadTS is the timestamp that reads see: SnapshotTS, or a later one between ReadNewest and ReadSnapshot.
func (t *Txn) ReadTS() uint64 { return t.snap.ts }

// ReadNewest makes reads see what has been committed by now, and Lock accept it. Statements that change or lock rows read
// so in a pessimistic transaction. In a serializable one it validates the reads so far, and also moves the snapshot.
func (t *Txn) ReadNewest(ctx context.Context) error {
	ts, err := t.newReadTS(ctx)
	if err != nil {
		return err
	}
	return t.readAt(ctx, ts)
}

// readAt is ReadNewest with a timestamp that the caller has just got.
func (t *Txn) readAt(ctx context.Context, ts uint64) error {
	if t.first.deferred {
		if err := t.validateSpeculation(ctx, ts); err != nil {
			return err
		}
		t.setDeferredSnapshot(ts)
	}
	if err := t.refreshReads(ctx, ts); err != nil {
		return err
	}
	t.snap, t.lazy = t.snapshotAt(ts), false
	if t.pess != nil {
		t.pess.forUpdateTS = ts
	}
	return nil
}

// ReadSnapshot makes reads see the transaction's snapshot again.
func (t *Txn) ReadSnapshot() {
	t.lazy = false
	if t.pess != nil {
		t.pess.forUpdateTS = max(t.pess.forUpdateTS, t.pess.newestTS)
	}
	if ts := t.Internal().SnapshotTS(); t.snap.ts != ts {
		t.snap = t.snapshotAt(ts)
	}
}

func (t *Txn) snapshotAt(ts uint64) *Snapshot {
	return &Snapshot{c: t.c, ts: ts, from: t.replicasAt(ts), control: t.first.control, reads: t.first.reads}
}

// Single says that the transaction began with the one statement that it runs. Its start ts then exceeds the commit ts of
// whatever was finished before the statement came, and Commit needs no other.
func (t InternalTxn) Single() {
	if t.single = true; t.first.from == fromLocal {
		t.first.from = fromLocalIfCovered
	}
}

// CommitAfterNow makes the commit timestamp exceed every timestamp issued so far. It cancels Single, for a transaction that depends
// on an event after its start.
func (t InternalTxn) CommitAfterNow() { t.single = false }

// Impatient makes Commit wait for other transactions' locks but for a moment, and then fail with *LockTimeoutError: for
// transactions that can be run again, with Lock. Two that commit may wait for each other, and would not find out.
func (t InternalTxn) Impatient() { t.impatient = true }

// Yield makes the Commit of an optimistic transaction fail with *WriteConflictError instead of waiting longer than holdingWaitMax
// for a lock while it may hold others. That ends any deadlock that it is part of. It would conflict anyway if the lock's holder
// commits.
func (t InternalTxn) Yield() { t.yields = true }

// SetCommitWait bounds how long the Commit of a transaction that is not impatient waits for the locks of other transactions.
func (t *Txn) SetCommitWait(d time.Duration) { t.commitWait = d }

// holdingWaitMax bounds a wait of a commit that holds locks. The deadlock detector sees only its waits for range locks.
const holdingWaitMax = time.Second

// Fence says, when a transaction is about to commit, up to which timestamp it may. An error ends the transaction. ctx is that of Commit: a fence
// that waits does so no longer.
type Fence func(ctx context.Context) (max uint64, err error)

// SetFence has Commit ask f before each request that may commit the transaction.
func (t InternalTxn) SetFence(f Fence) { t.fence = f }

// SetDiskFullOpt says how full the disks of stores may be for the transaction to write new data. Deletions are accepted while
// they are almost full in any case.
func (t *Txn) SetDiskFullOpt(opt kvrpcpb.DiskFullOpt) { t.diskFull = opt }

// SetPriority says how urgent the writes of the transaction are. Those of high priority are not held up by stores that are behind with their work:
// for the few small ones that others wait for.
func (t *Txn) SetPriority(p kvrpcpb.CommandPri) { t.priority = p }

// SetResourceControl has the transaction's requests belong to a resource group. It is called before the first.
func (t InternalTxn) SetResourceControl(c ResourceControl) { t.first.control = c }

// ImpatientWait is how long an impatient transaction waits for a lock.
const ImpatientWait = 50 * time.Millisecond

// Snapshot reads without the transaction's own writes.
func (t *Txn) Snapshot() *Snapshot { return t.snap }

// Get returns nil if the key does not exist.
func (t *Txn) Get(ctx context.Context, key []byte) ([]byte, error) {
	e := t.buf.get(key)
	if err := t.Internal().Err(); err != nil {
		return nil, err
	}
	if e != nil {
		if e.exists() {
			return e.val, nil
		}
		return nil, nil
	}
	if val, ok := t.cachedValue(key); ok {
		return val, nil
	}
	if t.bulk == nil && !t.lazy && !t.first.deferred {
		return t.snap.Get(ctx, key)
	}
	found, err := t.BatchGet(ctx, [][]byte{key})
	return found[string(key)], err
}

// BatchGet returns the existing ones of keys.
func (t *Txn) BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error) {
	own := map[string][]byte{}
	var under [][]byte
	for _, k := range keys {
		switch e := t.buf.get(k); {
		case e == nil:
			if val, ok := t.cachedValue(k); !ok {
				under = append(under, k)
			} else if val != nil {
				own[string(k)] = val
			}
		case e.exists():
			own[string(k)] = e.val
		}
	}
	if err := t.Internal().Err(); err != nil {
		return nil, err
	}
	if t.bulk != nil {
		var err error
		if under, err = t.bulk.batchGet(ctx, under, own); err != nil {
			return nil, err
		}
	}
	if len(under) == 0 {
		return own, nil
	}
	if err := t.Internal().EnsureSnapshot(ctx); err != nil {
		return nil, err
	}
	get := t.snap.BatchGet
	if t.lazy {
		get = t.batchGetLazily
	}
	out, err := get(ctx, under)
	if err != nil {
		return nil, err
	}
	for k, v := range own {
		out[k] = v
	}
	return out, nil
}

// Scan iterates r forward, or backward from its end. The transaction must not write while the iterator is in use. In a bulk
// write it shows the snapshot.
func (t *Txn) Scan(ctx context.Context, r KeyRange, reverse bool) Iterator {
	if t.lazy || t.first.deferred {
		if err := t.ReadNewest(ctx); err != nil {
			return failedScan{err}
		}
	}
	if t.bulk != nil {
		return t.snap.Scan(ctx, r, reverse)
	}
	if s := t.buf.spill; s != nil {
		return s.scan(ctx, t.snap, r, reverse)
	}
	return t.buf.overlay(ctx, t.snap, r, reverse)
}

// Set writes key. Neither slice is copied; the caller leaves them alone.
func (t *Txn) Set(key, val []byte) error {
	if len(val) == 0 {
		return ErrEmptyValue
	}
	op := kvrpcpb.Op_Put
	if t.buf.mustNotExist(key) {
		op = kvrpcpb.Op_Insert // the store still has to see that it was free before
	}
	return t.write(key, val, op)
}

// Insert is Set of a key that must not exist: *KeyExistsError at once if this transaction set it, at Commit if the
// store has it.
func (t *Txn) Insert(key, val []byte) error {
	if len(val) == 0 {
		return ErrEmptyValue
	}
	op := kvrpcpb.Op_Insert
	e := t.buf.get(key)
	if e == nil && t.bulk != nil {
		e = t.bulk.underWay(key)
	}
	if e != nil {
		if e.exists() {
			return &KeyExistsError{Key: key}
		}
		if e.op == kvrpcpb.Op_Del {
			op = kvrpcpb.Op_Put // deleted here: nothing left to check
		}
	}
	return t.write(key, val, op)
}

// Delete removes key.
func (t *Txn) Delete(key []byte) error {
	op := kvrpcpb.Op_Del
	if t.buf.mustNotExist(key) {
		op = kvrpcpb.Op_CheckNotExists
	}
	return t.write(key, nil, op)
}

func (t *Txn) write(key, val []byte, op kvrpcpb.Op) error {
	if size := t.buf.bytes + len(key) + len(val); size > t.c.opts.TxnBytesMax && !t.canSpill() {
		return &TxnTooLargeError{Bytes: size, Max: t.c.opts.TxnBytesMax}
	}
	if err := t.Internal().Err(); err != nil {
		return err
	}
	t.buf.set(key, val, op)
	return t.spillIfFull()
}

// Written returns what the buffer has for key: nil if it is to be deleted. ok is false for a key that the transaction has not written, or that a
// bulk write has flushed.
func (t InternalTxn) Written(key []byte) (val []byte, ok bool) {
	e := t.buf.get(key)
	if e == nil || !e.exists() {
		return nil, e != nil
	}
	return e.val, true
}

// HasWrites reports whether the buffer has a write in r: then a scan has to go through Scan, not through a pushed DAG. Never
// in a bulk write, whose scans show the snapshot, and always if Err is not nil.
func (t InternalTxn) HasWrites(r KeyRange) bool {
	for range t.Writes(r) {
		return true
	}
	return t.Err() != nil
}

// Writes iterates over the buffered writes in r in key order. A nil value is a deletion. The caller may retain keys and values
// but must not modify them, and the transaction must not write during the iteration. Like HasWrites, it finds none in a bulk write.
func (t InternalTxn) Writes(r KeyRange) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, val []byte) bool) { t.eachWrite(r, false, yield) }
}

// WritesBackward is Writes in descending key order.
func (t InternalTxn) WritesBackward(r KeyRange) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, val []byte) bool) { t.eachWrite(r, true, yield) }
}

// CountWrites estimates the number of buffered writes in r without visiting them. It may include writes that were rolled back.
func (t InternalTxn) CountWrites(r KeyRange) (n int) {
	if t.bulk != nil {
		return 0
	}
	c := t.buf.seek(r, false)
	for _, run := range c.runs[:c.n] {
		n += len(run)
	}
	return n + t.buf.spill.count(r)
}

func (t *Txn) eachWrite(r KeyRange, reverse bool, yield func(key, val []byte) bool) {
	if s := t.buf.spill; s != nil {
		s.eachWrite(r, reverse, yield)
		return
	}
	if len(t.buf.entries) == 0 || t.bulk != nil {
		return
	}
	for c := t.buf.seek(r, reverse); !c.done(); c.advance(t.buf.entries) {
		if e := &t.buf.entries[c.entry()]; e.op != absent && !yield(e.key, e.val) {
			return
		}
	}
}

// Savepoint marks the present state of the buffer for RollbackTo.
func (t *Txn) Savepoint() int {
	if s := t.buf.spill; s != nil {
		return s.logged + len(t.buf.undo)
	}
	return len(t.buf.undo)
}

// RollbackTo undoes all writes since the savepoint. Not for a bulk write.
func (t *Txn) RollbackTo(savepoint int) {
	if savepoint < t.Savepoint() {
		defer t.ranges.rolledBack()
		t.intactTo = min(t.intactTo, savepoint)
	}
	if s := t.buf.spill; s != nil {
		s.rollbackTo(savepoint)
		return
	}
	t.buf.rollbackTo(savepoint)
}

// IntactWrites returns the savepoint of its previous call, or a lower one to which the transaction has rolled back since. What the
// caller has derived from the writes before the result is still valid.
func (t InternalTxn) IntactWrites() (savepoint int) {
	savepoint, t.intactTo = t.intactTo, t.Savepoint()
	return savepoint
}

// Len is the number of keys written, some perhaps counted twice in a bulk write; Bytes the size of the buffer's, with values.
func (t *Txn) Len() int {
	if t.bulk != nil {
		return len(t.buf.entries) + t.bulk.keys
	}
	if s := t.buf.spill; s != nil {
		return len(t.buf.entries) + s.keys
	}
	return len(t.buf.entries)
}
func (t *Txn) Bytes() int { return t.buf.bytes }

// WrittenSince lists the keys that were written since the savepoint, some perhaps twice. See also EachWrittenSince.
func (t InternalTxn) WrittenSince(savepoint int) (keys [][]byte) {
	if !t.Spilled() {
		return t.buf.writtenSince(savepoint)
	}
	_ = t.EachWrittenSince(savepoint, func(batch [][]byte) error { // Err has the error
		keys = append(keys, batch...)
		return nil
	})
	return keys
}

// Rollback drops the buffer and releases the locks. After Commit it does nothing.
func (t *Txn) Rollback() {
	if t.ended {
		return
	}
	t.ended = true
	defer t.releaseAbandoned()
	t.countMemory(0)
	t.ranges.release()
	if s := t.buf.spill; s != nil {
		s.rollback()
		t.buf = buffer{}
		return
	}
	if t.bulk != nil {
		t.bulk.rollback()
	}
	t.release(t.pess, t.locked())
	t.pess.stopHeartbeat()
	t.releaseGuards()
	t.buf = buffer{}
}
