package transaction

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Plan is the query with which a statement finds the rows that it locks.
type Plan interface {
	// Records returns the keys of all records that the query reads and locks, if it reads nothing else. Entries returns the keys of
	// the unique index entries that point to those records. Both return nil for other queries.
	Records() [][]byte
	Entries() (of *schema.Table, keys [][]byte)
	// SetRecords sets the keys that Records returns.
	SetRecords(keys [][]byte)
}

// Statement is a statement that locks rows in its transaction.
type Statement struct {
	Txn *Transaction
	// Access has an intent that locks.
	Access
	Lock  record.Lock
	Query Plan // may be nil
	// UndoTo is the savepoint taken before the statement.
	UndoTo int
	// Inner is true in a trigger or function. The enclosing statement may be reading meanwhile.
	Inner bool
	Session
}

// Session provides the operations that a locking statement needs from its session.
type Session interface {
	// TableByID returns the table with the given ID, or nil.
	TableByID(id int64) *schema.Table
	// InsertsOnly reports whether the statement is an INSERT whose only reads are checks for duplicate keys.
	InsertsOnly() bool
	// Restart resets the session state that a failed attempt has changed.
	Restart()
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
	for attempt := 1; ; attempt++ {
		p := s.policy(attempt)
		if err := s.Txn.readAt(ctx, p.timestamp); err != nil {
			return err
		}
		reads := s.Txn.ReadSavepoint()
		err := s.attempt(ctx, p.lock, try)
		outdated := err != nil && (errors.As(err, new(*kvclient.WriteConflictError)) || errors.Is(err, errOutdatedRead))
		if p.lock == LockAtCommit || !outdated || attempt == maxAttempts {
			return err
		}
		s.Txn.RollbackTo(s.UndoTo)
		s.ForgetReads(reads)
		s.Restart()
		if err := s.lockContended(ctx, attempt, err); err != nil {
			return err
		}
	}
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
	in := s.Txn.situation(s.Intent)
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
	if lock != LockAtCommit {
		if err := s.lockRecords(ctx); err != nil {
			return err
		}
	}
	keys, err := try()
	if err != nil {
		keys.Clear()
		return err
	}
	if !keys.Empty() {
		s.SetWaiting(true)
		err = s.Lock.AcquireAll(ctx, s.Txn.Txn, keys)
		s.SetWaiting(false)
	}
	if err != nil {
		return err
	}
	return s.Txn.ConfirmRemovals(ctx)
}

// beginsWithLocks reports whether the statement locks its rows before it reads them, and is unlikely to read other keys. DML on a
// table with foreign keys does read others.
func (s *Statement) beginsWithLocks() bool {
	if s.Query != nil {
		if records := s.Query.Records(); len(records) > 0 {
			key, err := tablekey.Decode(records[0])
			if err != nil {
				return false
			}
			t := s.TableByID(key.TableID)
			return t != nil && !t.InForeignKey()
		}
	}
	return s.InsertsOnly()
}

// lockRecords locks and reads the query's records before execution. It does so only if their keys are known in advance.
func (s *Statement) lockRecords(ctx context.Context) (err error) {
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
	if len(records) > 0 {
		s.SetWaiting(true)
		err = s.Lock.AcquireAndRead(ctx, s.Txn.Txn, records)
		s.SetWaiting(false)
	}
	if entries != nil && s.Txn.ReadTS() != now {
		s.Query.SetRecords(nil) // a record changed after its index entry was read, so the entry may now point elsewhere
	}
	return err
}

// recordsOfEntries reads unique index entries and returns the sorted keys of the records that they point to. It returns nil if an
// entry is malformed.
func (s *Statement) recordsOfEntries(ctx context.Context, t *schema.Table, entries [][]byte) ([][]byte, error) {
	records := make([][]byte, 0, len(entries))
	for it := record.Read(ctx, s.Txn.Txn, entries, false); ; {
		_, val, ok, err := it.Next()
		if err != nil {
			return nil, err
		}
		if !ok {
			break
		}
		key, ok := record.KeyOfEntry(t, val)
		if !ok {
			return nil, nil // the plan's operators report the malformed entry
		}
		records = append(records, key)
	}
	slices.SortFunc(records, bytes.Compare)
	return records, nil
}
