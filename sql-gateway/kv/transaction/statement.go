package transaction

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Plan is the query with which a statement finds the rows that it locks.
type Plan interface {
	// Records returns the keys of all records that the query reads and locks, if it reads nothing else. Entries returns the keys of
	// the unique index entries that point to those records. Both return nil for other queries.
	Records() [][]byte
	Entries() (of *schema.Table, keys [][]byte)
	// Role returns the role of their table. It requires Records or Entries.
	Role() logical.Role
	// SetRecords sets the keys that Records returns.
	SetRecords(keys [][]byte)
}

// Statement is a statement that locks rows in its transaction.
type Statement struct {
	Txn *Transaction
	// Access has a purpose that locks.
	Access
	Lock  record.Lock
	Query Plan // may be nil
	// IntentWait limits the wait for the intents of earlier writes, to which NOWAIT and SKIP LOCKED do not apply.
	IntentWait time.Duration
	// UndoTo is the savepoint taken before the statement.
	UndoTo int
	// Inner is true in a trigger or function. The enclosing statement may be reading meanwhile.
	Inner bool
	// Rerunnable is true if the session runs the statement again after a conflict of its optimistic transaction.
	Rerunnable bool
	Sources    Sources
	// SemiConsistent is set for an UPDATE that InnoDB lets pass locked rows under READ COMMITTED; see TableSearch.PassesLocked.
	SemiConsistent bool
	// Provisional is set by the attempt of a locking read if InnoDB might not have taken the snapshot; see snapshotProvisional.
	Provisional bool
	// Contended is set if others probably hold or change the statement's ranges. Run sets Restarted if it repeats an attempt.
	Contended, Restarted bool
	Session

	// Search is set while Run runs a statement with range locks.
	Search     *Search
	searchRoom Search
	enclosing  *Statement // the next outer one with a Search, or nil
}

// Session provides the operations that a locking statement needs from its session.
type Session interface {
	// TableByID returns the table with the given ID, or nil.
	TableByID(id int64) *schema.Table
	// LockOf returns the lock of a locking clause.
	LockOf(clause *ast.SelectLockInfo) record.Lock
	// InsertsOnly reports whether the statement is an INSERT whose only reads are checks for duplicate keys.
	InsertsOnly() bool
	// InsertsValues reports whether the statement is any INSERT or REPLACE without a query or subquery.
	InsertsValues() bool
	// Restart resets the session state that a failed attempt has changed. With keepUserLocks, no other connection gets the
	// attempt's user-level locks before the statement ends.
	Restart(keepUserLocks bool) error
	// SetWaiting records whether the statement may currently be waiting for locks.
	SetWaiting(waits bool)
}

// errOutdatedRead ends an attempt that needs a table whose definition is newer than the read timestamp. Run retries it.
var errOutdatedRead = sqlerr.New(mysql.ErrTableDefChanged)

// maxAttempts limits how often a statement runs when it meets write conflicts.
const maxAttempts = 256

// Run executes the statement. try reads the rows, writes its changes to the transaction's buffer, and returns the keys to lock. In
// a pessimistic transaction, try reads the latest committed rows. If one of them changes before it is locked, Run undoes the
// attempt and retries; see also contention.go.
func (s *Statement) Run(ctx context.Context, try func() (record.Keys, error)) error {
	if how := s.Txn.situation(s.Purpose).rangeLock(); how != noRanges {
		s.Search = &s.searchRoom
		s.Search.st, s.Search.how, s.Search.locker = s, how, s.Txn.RangeLocker()
		s.enclosing, s.Txn.searching = s.Txn.searching, s
		defer s.endSearch()
	}
	before, early := s.Txn.snap.current(), false
	for attempt := 1; ; attempt++ {
		if err := s.exposeWrites(ctx); err != nil {
			return err
		}
		p := s.policy(attempt)
		if err := s.Txn.readAt(ctx, p.timestamp); err != nil {
			return err
		}
		if s.Search != nil {
			if err := s.beginConsistentReads(ctx, early); err != nil {
				return err
			}
		}
		reads := s.Txn.ReadSavepoint()
		err := s.attempt(ctx, p.lock, try)
		if s.Search != nil {
			s.endConsistentReads(err)
		}
		early = errors.Is(err, errEarlySnapshot)
		outdated := err != nil && (errors.As(err, new(*kvclient.WriteConflictError)) || errors.Is(err, errOutdatedRead))
		if !early && (p.lock == LockAtCommit || !outdated || attempt >= maxAttempts) {
			return err
		}
		s.Restarted = true
		s.Txn.RollbackTo(s.UndoTo)
		s.ForgetReads(reads)
		if err := s.Restart(early); err != nil { // the next snapshot must follow all locks
			return err
		}
		if s.Search != nil {
			s.Txn.snap.revert(before) // a nested query of the attempt may have taken the snapshot too early
		}
		if err := s.lockContended(ctx, attempt, err); err != nil {
			return err
		}
	}
}

func (s *Statement) endSearch() {
	s.Txn.declaredTo = min(s.Txn.declaredTo, s.UndoTo) // the statement may be undone
	s.Txn.Weigh()
	s.Search.clear()
	s.Search.locker.Close()
	s.Search, s.Txn.searching = nil, s.enclosing
}

// ForgetReads exempts the statement's reads since a savepoint from the validation of a serializable transaction. Those of an inner
// statement stay, because they cannot be told from those of the enclosing one.
func (s *Statement) ForgetReads(savepoint int) {
	if !s.Inner {
		s.Txn.ForgetReads(savepoint)
	}
}

// policy returns the read timestamp and the lock of an attempt. The first attempt has the number 1.
func (s *Statement) policy(attempt int) policy {
	in := s.Txn.situation(s.Purpose)
	in.nested = s.Inner
	if attempt > 1 {
		in.attempt = laterAttempt
	} else if s.opens {
		in.attempt = openingAttempt
	}
	// These facts are determined only if they matter: the first searches the reads so far, and the second may resolve a table.
	in.unlockedReads = in.policy().timestamp == lazilyNewest && s.Txn.HasUnlockedReads()
	in.readsFirst = in.policy().timestamp == lazilyNewest && !s.beginsWithLocks()
	return in.policy()
}

func (s *Statement) attempt(ctx context.Context, lock LockKind, try func() (record.Keys, error)) error {
	if s.Search != nil {
		s.Search.begin()
		s.Txn.Weigh()
	}
	if lock != LockAtCommit || s.Search != nil {
		if err := s.lockRecords(ctx, lock); err != nil {
			return err
		}
	}
	keys, err := try()
	if err == nil && s.Search != nil {
		s.Txn.Weigh()
		err = s.Search.LockRanges(ctx)
	}
	if err != nil {
		keys.Clear()
	} else {
		err = s.lockWritten(ctx, keys)
	}
	if err != nil {
		return s.confirmFailure(ctx, err)
	}
	if err := s.ProtectReads(ctx); err != nil {
		return err
	}
	if err := s.Txn.ConfirmRemovals(ctx); err != nil {
		return err
	}
	return s.Search.confirmConsistentReads(ctx)
}

// ProtectReads protects what the attempt has searched so far. Run does not retry the statement for those reads afterwards.
func (s *Statement) ProtectReads(ctx context.Context) error { return s.Search.finish(ctx, false) }

// confirmFailure returns the error of an attempt once the reads that may have caused it are protected, as InnoDB's locks outlast a
// failed statement. A duplicate key is such a read. If one of them is outdated, it returns the conflict instead.
func (s *Statement) confirmFailure(ctx context.Context, err error) error {
	if s.Search == nil || ctx.Err() != nil || isLockFailure(err) {
		return err
	}
	if exists, ok := errors.AsType[*kvclient.KeyExistsError](err); ok {
		if err := s.collectDuplicate(ctx, exists.Key); err != nil {
			return err
		}
	}
	failed := s.Search.finish(ctx, true)
	if failed == nil && s.Search.how == checkRanges && !s.Inner {
		failed = s.Txn.CheckRanges(ctx)
	}
	return cmp.Or(failed, err)
}

// collectDuplicate collects a key that a store has reported to exist, and its record if it is an index entry.
func (s *Statement) collectDuplicate(ctx context.Context, key []byte) error {
	s.Search.Constraints().AddRow(key)
	decoded, err := tablekey.Decode(key)
	table := s.TableByID(decoded.TableID)
	if err != nil || !decoded.Index || table == nil {
		return err
	}
	snapshot, err := SnapshotOf(ctx, s.Txn.Txn)
	if err != nil {
		return err
	}
	val, err := snapshot.Get(ctx, key)
	if handle, ok := record.HandleOfEntry(table, val); ok { // a newer entry has the statement retried
		s.Search.Constraints().AddRow(tablekey.AppendRecordKey(nil, decoded.TableID, handle))
	}
	return err
}

// isLockFailure reports whether an attempt has failed to get a lock. A nested statement has converted its error already.
func isLockFailure(err error) bool {
	if e, ok := errors.AsType[*sqlerr.Error](err); ok {
		return slices.Contains([]uint16{mysql.ErrLockWaitTimeout, mysql.ErrLockDeadlock, mysql.ErrTableDefChanged}, e.Code)
	}
	return kvutil.IsRace(err) || Aborts(err) || errors.Is(err, kvclient.ErrLockNoWait)
}

// beginsWithLocks reports whether the statement locks its rows before it reads them, and is unlikely to read other keys. DML on a
// table with foreign keys does read others.
func (s *Statement) beginsWithLocks() bool {
	if s.Query != nil {
		if records := s.Query.Records(); len(records) > 0 {
			t := s.tableOf(records[0])
			return t != nil && !t.InForeignKey()
		}
	}
	return s.InsertsOnly()
}

// lockRecords locks and reads the query's records before execution. It does so only if their keys are known in advance. With
// LockAtCommit it only collects them.
func (s *Statement) lockRecords(ctx context.Context, lock LockKind) (err error) {
	if s.Query == nil {
		return nil
	}
	of, entries := s.Query.Entries()
	if entries != nil {
		records, err := s.recordsOfEntries(ctx, of, entries)
		if err != nil {
			return err
		}
		s.Query.SetRecords(records)
	}
	records, now := s.Query.Records(), s.Txn.ReadTS()
	if len(records) > 0 && lock != LockAtCommit {
		s.SetWaiting(true)
		err = s.lockOf(s.Query.Role()).AcquireAndRead(ctx, s.Txn.Txn, records)
		s.SetWaiting(false)
	}
	if entries != nil && s.Txn.ReadTS() != now {
		s.Query.SetRecords(nil) // a record changed after its index entry was read, so the entry may now point elsewhere
	} else if records != nil && s.Search != nil {
		s.collectRecords(of, records, lock)
	}
	return err
}

// collectRecords takes the place of the reads of a query that has only these records. An index entry that leads to one of them
// cannot change without it, and whoever shares that entry shares the record too.
func (s *Statement) collectRecords(of *schema.Table, records [][]byte, lock LockKind) {
	if of == nil && len(records) > 0 {
		of = s.tableOf(records[0])
	}
	if of == nil {
		return
	}
	for i := 0; lock == LockAtCommit && i < len(records); i++ {
		s.Search.Reference(of, s.Query.Role()).AddRow(records[i])
	}
	s.Search.ignorePlan(of.ID, s.Query.Role())
}

// lockOf returns the lock for the rows of a table in a role. Only those that are changed or named in FOR UPDATE are exclusive.
func (s *Statement) lockOf(role logical.Role) record.Lock {
	lock := record.Lock{Wait: s.Lock.Wait, Shared: true}
	if role.Clause != nil {
		lock = s.LockOf(role.Clause)
	}
	lock.Shared = lock.Shared && !role.Target
	return lock
}

// tableOf returns the table of a record key, or nil.
func (s *Statement) tableOf(record []byte) *schema.Table {
	key, err := tablekey.Decode(record)
	if err != nil {
		return nil
	}
	return s.TableByID(key.TableID)
}

// recordsOfEntries reads unique index entries and returns the sorted keys of the records that they point to. It returns nil if an
// entry is malformed.
func (s *Statement) recordsOfEntries(ctx context.Context, t *schema.Table, entries [][]byte) ([][]byte, error) {
	records := make([][]byte, 0, len(entries))
	for it := record.Read(ctx, s.Txn.Txn, entries, false); ; {
		entry, val, ok, err := it.Next()
		if err != nil {
			return nil, err
		}
		// No record stands for an absent entry.
		for ; len(entries) > 0 && (!ok || !bytes.Equal(entries[0], entry)); entries = entries[1:] {
			s.Search.Reference(t, s.Query.Role()).AddRow(entries[0])
		}
		if !ok {
			break
		}
		key, ok := record.KeyOfEntry(t, val)
		if !ok {
			return nil, nil // the plan's operators report the malformed entry
		}
		records, entries = append(records, key), entries[1:]
	}
	slices.SortFunc(records, bytes.Compare)
	return records, nil
}
