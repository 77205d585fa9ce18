package record

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Query is the plan with which a statement finds the rows that it locks.
type Query interface {
	// Records returns the keys of all records that the query reads and locks, if it reads nothing else. Entries returns the keys of
	// the unique index entries that point to those records. Both return nil for other queries.
	Records() [][]byte
	Entries() (of *schema.Table, keys [][]byte)
	// SetRecords sets the keys that Records returns.
	SetRecords(keys [][]byte)
}

// Statement is a statement that locks rows in its transaction.
type Statement struct {
	Txn *kvclient.Txn
	// Pessimistic is true if the transaction locks rows when a statement reads them. Otherwise conflicts are detected at COMMIT.
	Pessimistic bool
	Lock        Lock
	Query       Query // may be nil
	// SkipsLocked is true if the query skips rows that are locked. It also skips those that have changed since it read them.
	SkipsLocked bool
	// Fresh is true if the transaction began with this statement, so that its snapshot is already current.
	Fresh bool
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

// ErrOutdatedRead ends an attempt that needs a table whose definition is newer than the read timestamp. Run retries it.
var ErrOutdatedRead = sqlerr.New(mysql.ErrTableDefChanged)

// maxAttempts limits how often a statement runs when it meets write conflicts.
const maxAttempts = 256

// Run executes the statement. try reads the rows, writes its changes to the transaction's buffer, and returns the keys to lock. In
// a pessimistic transaction, try reads the latest committed rows. If one of them changes before it is locked, Run undoes the
// attempt and retries; see also contention.go.
func (s *Statement) Run(ctx context.Context, try func() (Keys, error)) error {
	for attempt := 1; ; attempt++ {
		if err := s.chooseSnapshot(ctx, attempt); err != nil {
			return err
		}
		reads := s.Txn.ReadSavepoint()
		err := s.attempt(ctx, try)
		outdated := err != nil && (errors.As(err, new(*kvclient.WriteConflictError)) || errors.Is(err, ErrOutdatedRead))
		if !s.Pessimistic || !outdated || attempt == maxAttempts {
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

// chooseSnapshot advances the read timestamp of a pessimistic transaction to the current time, unless that cannot affect the
// result. A serializable transaction that could fail by advancing waits for a conflict that forces it to. SKIP LOCKED meets no
// such conflict, so it always advances.
func (s *Statement) chooseSnapshot(ctx context.Context, attempt int) error {
	switch {
	case !s.Pessimistic || attempt == 1 && s.Fresh:
		return nil
	case attempt > 1 || s.SkipsLocked:
	case s.Txn.HasUnlockedReads():
		s.Txn.ReadKnown() // locking the keys detects newer versions
		return nil
	case s.beginsWithLocks():
		s.Txn.ReadNewestLazily()
		return nil
	}
	return s.Txn.ReadNewest(ctx)
}

func (s *Statement) attempt(ctx context.Context, try func() (Keys, error)) error {
	if err := s.lockRecords(ctx); err != nil {
		return err
	}
	keys, err := try()
	if err != nil {
		keys.Clear()
		return err
	}
	if !keys.Empty() {
		s.SetWaiting(true)
		err = s.Lock.AcquireAll(ctx, s.Txn, keys)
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

// lockRecords locks and reads the query's records before execution. It does so only in a pessimistic transaction, and only if their
// keys are known in advance.
func (s *Statement) lockRecords(ctx context.Context) (err error) {
	if s.Query == nil || !s.Pessimistic {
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
		err = s.Lock.lockAndRead(ctx, s.Txn, records)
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
	for it := Read(ctx, s.Txn, entries, false); ; {
		_, val, ok, err := it.Next()
		if err != nil {
			return nil, err
		}
		if !ok {
			break
		}
		key, ok := KeyOfEntry(t, val)
		if !ok {
			return nil, nil // the plan's operators report the malformed entry
		}
		records = append(records, key)
	}
	slices.SortFunc(records, bytes.Compare)
	return records, nil
}
