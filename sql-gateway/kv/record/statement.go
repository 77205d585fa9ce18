package record

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Query is the plan by which a statement finds the rows that it locks.
type Query interface {
	// Records are the keys of all records that the query reads and locks, if it reads nothing else, and Entries those of the entries in a unique
	// index that lead to them. Both are nil for other queries.
	Records() [][]byte
	Entries() (of *schema.Table, keys [][]byte)
	// SetRecords says what Records is to give.
	SetRecords(keys [][]byte)
}

// Statement is one that locks rows in its transaction.
type Statement struct {
	Txn *kvclient.Txn
	// Pessimistic: the transaction locks rows when statements read them. Otherwise COMMIT finds conflicts.
	Pessimistic bool
	Lock        Lock
	Query       Query // nil: there is none
	// Fresh: the transaction began with the statement, and reads what was committed by then.
	Fresh bool
	// UndoTo is the savepoint before the statement.
	UndoTo int
	Session
}

// Session is what a statement that locks rows asks of its session.
type Session interface {
	// TableByID gives a table, nil if there is none.
	TableByID(id int64) *schema.Table
	// InsertsOnly reports whether the statement is an INSERT that reads nothing but keys that it wants to be free.
	InsertsOnly() bool
	// Restart undoes what an attempt to run the statement has left in the session.
	Restart()
	// SetWaiting says that the statement may be waiting for others' locks, or is not any more.
	SetWaiting(waits bool)
}

// conflictsMax bounds how often a statement is run until it finds its rows as it had read them.
const conflictsMax = 256

// Run runs the statement: try reads its rows, does what there is to do to the transaction's buffer, and returns the keys to lock. In a pessimistic
// transaction it reads the newest rows, and if one of them has changed since, it runs again.
func (s *Statement) Run(ctx context.Context, try func() (keys [][]byte, err error)) error {
	for attempt := 1; ; attempt++ {
		if err := s.chooseSnapshot(ctx, attempt); err != nil {
			return err
		}
		err := s.attempt(ctx, try)
		if conflict := (*kvclient.WriteConflictError)(nil); !s.Pessimistic || !errors.As(err, &conflict) || attempt == conflictsMax {
			return err
		}
		s.Txn.RollbackTo(s.UndoTo)
		s.Restart()
	}
}

// chooseSnapshot has the transaction read what is committed by now, where that may make a difference.
func (s *Statement) chooseSnapshot(ctx context.Context, attempt int) error {
	switch {
	case !s.Pessimistic || attempt == 1 && s.Fresh:
		return nil
	case attempt == 1 && s.locksAllItReads():
		s.Txn.ReadKnown() // the locks tell whether there is anything newer
		return nil
	default:
		return s.Txn.ReadNewest(ctx)
	}
}

func (s *Statement) attempt(ctx context.Context, try func() ([][]byte, error)) error {
	if err := s.lockRecords(ctx); err != nil {
		return err
	}
	keys, err := try()
	if err != nil {
		return err
	}
	if len(keys) > 0 {
		s.SetWaiting(true)
		err = s.Lock.Take(ctx, s.Txn, keys)
		s.SetWaiting(false)
	}
	if err != nil {
		return err
	}
	return s.Txn.ConfirmRemovals(ctx)
}

// locksAllItReads reports whether the statement reads nothing but keys that it locks. Changes of tables with foreign keys read others.
func (s *Statement) locksAllItReads() bool {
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

// lockRecords locks and reads the records that the query of a pessimistic transaction reads, if their keys are known before.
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
		err = s.Lock.read(ctx, s.Txn, records)
		s.SetWaiting(false)
	}
	if entries != nil && s.Txn.ReadTS() != now {
		s.Query.SetRecords(nil) // a record has changed since its entry was read, which may lead to another one by now
	}
	return err
}

// recordsOfEntries are the keys of the records that entries of a unique index lead to, in their order.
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
			return nil, nil // operators tell what is wrong
		}
		records = append(records, key)
	}
	slices.SortFunc(records, bytes.Compare)
	return records, nil
}
