package txn

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// The changes of a command. Keys are encoded and must not change until the write is done. Other bytes are collected in one arena that grows: slices handed out before stay
// where they are.

func (c *command) reserve(changes, size int) {
	c.mods = slices.Grow(c.modRoom[:0], changes)
	c.arena = make([]byte, 0, size)
}

// since returns what was appended to the arena from position start on.
func (c *command) since(start int) []byte { return c.arena[start:len(c.arena):len(c.arena)] }

func (c *command) versionKey(key []byte, ts uint64) []byte {
	start := len(c.arena)
	c.arena = mvcc.AppendVersion(c.arena, key, ts)
	return c.since(start)
}

func (c *command) put(cf storage.CF, key, val []byte) {
	c.mods = append(c.mods, storage.Modify{Op: storage.OpPut, CF: cf, Key: key, Value: val})
}

func (c *command) delete(cf storage.CF, key []byte) {
	c.mods = append(c.mods, storage.Modify{Op: storage.OpDelete, CF: cf, Key: key})
}

// lock returns the lock of an encoded key, in memory or stored, nil if there is none. It is the caller's.
func (c *command) lock(key []byte) (*mvcc.Lock, error) {
	if l, known := c.shared[string(key)]; known {
		return l, nil
	}
	l, err := c.findLock(key)
	if l != nil && l.Type == mvcc.LockShared {
		c.noteShared(key, l)
	}
	return l, err
}

func (c *command) findLock(key []byte) (*mvcc.Lock, error) {
	switch l, stale := c.m.memory.get(c.leads, key); {
	case stale:
		return nil, staleCommand(c.at.ID)
	case l != nil:
		return l, nil
	case c.snap.Absent(storage.CFLock, key):
		return nil, nil
	}
	return c.reader.Lock(key)
}

// lockOf returns the lock that a transaction has on an encoded key, alone or with others, or else the one that others have; nil if there is none.
func (c *command) lockOf(key []byte, startTS uint64) (*mvcc.Lock, error) {
	l, err := c.lock(key)
	if l == nil || err != nil {
		return nil, err
	}
	if own := l.Holder(startTS); own != nil {
		found := *own
		return &found, nil
	}
	return l, nil
}

// noteShared has the command see a shared lock as it makes it: it may change the locks of several holders, one after the other.
func (c *command) noteShared(key []byte, l *mvcc.Lock) {
	if c.shared == nil {
		c.shared = make(map[string]*mvcc.Lock)
	}
	c.shared[string(key)] = l
}

// unwritten tells that no write record at or above ts is under an encoded key: nobody has written there since. False
// says nothing.
func (c *command) unwritten(key []byte, ts uint64) bool {
	return c.synced && c.m.unwritten(key, ts, c.syncedTS)
}

// unwritten is command.unwritten under a leadership whose predecessors have written nothing above syncedTS.
func (m *Manager) unwritten(key []byte, ts, syncedTS uint64) bool {
	return ts > syncedTS && m.recent.unwritten(key, ts)
}

// outcome looks for the trace of the transaction that began at startTS. What it left is at or above that.
func (c *command) outcome(key []byte, startTS uint64) (mvcc.Outcome, error) {
	if c.unwritten(key, startTS) {
		return mvcc.Outcome{}, nil
	}
	return c.reader.Outcome(key, startTS)
}

// takeLock locks a free key for a pessimistic transaction.
func (c *command) takeLock(key []byte, l *mvcc.Lock) {
	if c.m.memory.hasRoom(c.leads, l.StartTS, c.keeping) {
		c.keeping += memoryLockBytes(key, l)
		c.keepLock(key, l)
		return
	}
	c.storeLock(key, l)
}

// keepLock keeps a lock in memory. It shares nothing with the request.
func (c *command) keepLock(key []byte, l *mvcc.Lock) {
	c.changeMemory(memoryChange{key, l.Clone()})
}

func (c *command) changeMemory(change memoryChange) {
	if c.changes == nil {
		c.changes = c.changeRoom[:0]
	}
	c.changes = append(c.changes, change)
}

// putLock writes a lock, in place of the transaction's own that may be there: among those of others if it is shared.
func (c *command) putLock(key []byte, l *mvcc.Lock) {
	if l.Prepared {
		c.dropPrepared(key, l)
		l = new(*l)
		l.Prepared = false
	}
	if !l.Shared {
		c.replaceLock(key, l)
		return
	}
	others := c.shared[string(key)]
	all := others.Join(*l)
	c.noteShared(key, all)
	if others == nil && !l.Prewritten() {
		c.takeLock(key, all)
		return
	}
	c.replaceLock(key, all)
}

// replaceLock writes a lock in place of the one that may be there. A pessimistic one stays where it is.
func (c *command) replaceLock(key []byte, l *mvcc.Lock) {
	inMemory := c.m.memory.holds(c.leads, key)
	switch {
	case inMemory && !l.Prewritten():
		c.keepLock(key, l)
		return
	case inMemory:
		c.changeMemory(memoryChange{key: key})
	}
	c.storeLock(key, l)
}

func (c *command) storeLock(key []byte, l *mvcc.Lock) {
	start := len(c.arena)
	c.arena = l.Append(c.arena)
	c.put(storage.CFLock, key, c.since(start))
}

// deleteLock removes the lock of a transaction. Those that others have with it stay.
func (c *command) deleteLock(key []byte, l *mvcc.Lock) {
	c.dropPrepared(key, l) // the observers of the write still need the deletion in CFLock
	if l.Shared {
		rest := c.shared[string(key)].Without(l.StartTS)
		c.noteShared(key, rest)
		if rest != nil {
			c.replaceLock(key, rest)
			return
		}
	}
	if c.m.memory.holds(c.leads, key) {
		c.changeMemory(memoryChange{key: key})
		return
	}
	c.delete(storage.CFLock, key)
}

func (c *command) putWrite(key []byte, commitTS uint64, w *mvcc.Write) {
	if invariants.Enabled {
		assertWriteRecord(key, commitTS, new(*w)) // a copy, so that w stays on the stack
	}
	c.m.recent.note(key, commitTS)
	c.storeWrite(key, commitTS, w)
}

func (c *command) storeWrite(key []byte, ts uint64, w *mvcc.Write) {
	start := len(c.arena)
	c.arena = w.Append(c.arena)
	record := c.since(start)
	c.put(storage.CFWrite, c.versionKey(key, ts), record)
}

func (c *command) deleteWrite(key []byte, commitTS uint64) {
	c.delete(storage.CFWrite, c.versionKey(key, commitTS))
}

func (c *command) putValue(key []byte, startTS uint64, val []byte) {
	c.put(storage.CFDefault, c.versionKey(key, startTS), val)
}

// dropValue deletes the long value that a lock stands for.
func (c *command) dropValue(key []byte, l *mvcc.Lock) {
	if l.Type == mvcc.LockPut && l.ShortValue == nil && l.Delta == nil {
		c.delete(storage.CFDefault, c.versionKey(key, l.StartTS))
	}
}

// commitLock turns a lock of the transaction into its write record.
func (c *command) commitLock(key []byte, l *mvcc.Lock, commitTS uint64) (err error) {
	c.deleteLock(key, l)
	t, ok := l.Type.WriteType()
	if !ok {
		return nil
	}
	w := mvcc.Write{
		Type: t, StartTS: l.StartTS, ShortValue: l.ShortValue, Delta: l.Delta, TxnSource: storage.WithoutLease(l.TxnSource),
		Overlapped: slices.Contains(l.RollbackTS, commitTS),
	}
	if t == mvcc.WriteLock {
		if w.LastChangeTS, w.LastChangeVersions, err = c.lastChange(key, commitTS); err != nil {
			return err
		}
	}
	if err := c.makeRoom(key, commitTS, nil); err != nil {
		return err
	}
	c.putWrite(key, commitTS, &w)
	return nil
}

// lastChange is mvcc.Reader.LastChange. It is unknown after an early lock release, when the last change may not be applied yet.
func (c *command) lastChange(key []byte, ts uint64) (changeTS, versions uint64, err error) {
	if len(c.claim.joined) > 0 {
		return 0, 0, nil
	}
	return c.reader.LastChange(key, ts)
}

// rollbackLock removes a lock of the transaction and leaves a rollback record. A pessimistic lock may be what a late
// request took after the transaction had ended: then it goes without a trace, and committed is the timestamp of a commit.
//
// The record of a flushed lock is protected: another flush may come, and what it finds must not depend on who has written
// since.
func (c *command) rollbackLock(key []byte, l *mvcc.Lock, protected bool) (committed uint64, err error) {
	o, err := c.outcome(key, l.StartTS)
	if err != nil {
		return 0, err
	}
	if l.ForUpdateTS != 0 { // no client has acted on the prewrite of an optimistic transaction
		if err := c.noteReleased(key, l); err != nil {
			return 0, err
		}
	}
	c.dropValue(key, l)
	c.deleteLock(key, l)
	switch o.Fate {
	case mvcc.FateCommitted:
		return o.Record.CommitTS, nil
	case mvcc.FateRolledBack:
		return 0, nil
	default:
		return 0, c.markRolledBack(key, l.StartTS, protected || l.Generation > 0, o, nil)
	}
}

// markRolledBack leaves the trace of a rollback, which keeps a late prewrite from succeeding. holder is the lock of
// another transaction on the key, if any.
//
// The record has the place of a commit with commit_ts = start_ts. If another transaction has committed there, its
// record is marked instead. Commit timestamps of the oracle are nobody's start_ts; one that is chosen here lies above
// max_ts, which is raised now; but an async-commit lock may have chosen it already, and takes note. Of a row of rollbacks
// only the last is kept, unless protected: prewrite refuses to write below any record.
func (c *command) markRolledBack(key []byte, startTS uint64, protected bool, o mvcc.Outcome, holder *mvcc.Lock) error {
	c.m.conc.UpdateMaxTS(startTS)
	if err := c.makeRoom(key, startTS, holder); err != nil {
		return err
	}
	if holder != nil && holder.AsyncCommit && holder.MinCommitTS <= startTS && !slices.Contains(holder.RollbackTS, startTS) {
		noted := *holder
		noted.RollbackTS = append(slices.Clone(holder.RollbackTS), startTS)
		c.putLock(key, &noted)
	}
	if o.InTheWay {
		w := o.Record.Write
		w.Overlapped = true
		c.putWrite(key, startTS, &w)
		return nil
	}
	if !protected {
		if err := c.collapseRollback(key, startTS); err != nil {
			return err
		}
	}
	w := mvcc.NewRollback(startTS, protected)
	c.putWrite(key, startTS, &w)
	c.marked = rollbackMark{key, startTS, protected}
	return nil
}

// rollbackMark is a record that the command has written, and does not see.
type rollbackMark struct {
	key       []byte // encoded
	ts        uint64
	protected bool
}

// collapseRollback deletes the record below startTS if it is an unprotected rollback.
func (c *command) collapseRollback(key []byte, startTS uint64) error {
	v, ok, err := c.reader.Newest(key, startTS)
	if last := c.marked; bytes.Equal(last.key, key) && last.ts < startTS && (!ok || last.ts > v.CommitTS) {
		if !last.protected { // of another holder of a shared lock
			c.deleteWrite(key, last.ts)
		}
		return err
	}
	if ok && v.Type == mvcc.WriteRollback && !v.Protected() {
		c.deleteWrite(key, v.CommitTS)
	}
	return err
}
