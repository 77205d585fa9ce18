package transaction

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Mode is how a transaction meets others.
type Mode uint8

const (
	// ModeDefault is optimistic for a statement by itself, and otherwise what tidb_txn_mode says.
	ModeDefault Mode = iota
	// Optimistic transactions learn of conflicts at COMMIT.
	Optimistic
	// Pessimistic ones lock rows when they change them.
	Pessimistic
	// Bulk is that of one statement whose rows do not have to fit in memory, see kvclient.Client.BeginBulk.
	Bulk
)

// Transaction is an open one.
type Transaction struct {
	*kvclient.Txn
	// Snapshot is what a historical transaction reads; nil: the present.
	Snapshot    *Snapshot
	Pessimistic bool
	// readCommitted: each statement sees what is committed when it begins. Pessimistic transactions only.
	readCommitted bool
	since         time.Time
	savepoints    []savepoint
	// rows are the changes of row counts by table id so far. They count when the transaction commits.
	rows map[int64]int64
}

// BeginStatement shows a statement what has been committed by now, if the transaction's level is READ COMMITTED. Statements that change or
// lock rows read so in any case.
func (t *Transaction) BeginStatement(ctx context.Context) error {
	if t == nil || !t.readCommitted {
		return nil
	}
	return t.ReadNewest(ctx)
}

// EndStatement shows the transaction's snapshot again after a statement that has read the newest rows.
func (t *Transaction) EndStatement() {
	if t != nil && t.Pessimistic {
		t.ReadSnapshot()
	}
}

// AddRows counts rows that a statement has inserted and deleted, by table id.
func (t *Transaction) AddRows(delta map[int64]int64) {
	if t.rows == nil {
		t.rows = make(map[int64]int64, len(delta))
	}
	for id, n := range delta {
		t.rows[id] += n
	}
}

// LockError gives the errors of a statement that locks rows MySQL's meaning. A deadlock ends a transaction of several statements, so that
// the others can go on.
func (s *State) LockError(ctx context.Context, err error) error {
	var (
		timeout  *kvclient.LockTimeoutError
		deadlock *kvclient.DeadlockError
	)
	txn := s.txn
	switch {
	case err == nil:
		return nil
	case errors.As(err, &timeout):
		return sqlerr.New(mysql.ErrLockWaitTimeout)
	case errors.As(err, &deadlock) && s.MultiStatement():
		s.Rollback()
	}
	return s.gateway.NameDuplicate(ctx, txn.Txn, err)
}

// NameDuplicate names the row in a store's error about a duplicate key. Stores know the row by its bytes alone.
func (g *Gateway) NameDuplicate(ctx context.Context, txn *kvclient.Txn, err error) error {
	var exists *kvclient.KeyExistsError
	if !errors.As(err, &exists) {
		return err
	}
	key, derr := tablekey.Decode(exists.Key)
	if derr != nil {
		return err
	}
	t := g.Catalog.ByID(key.TableID)
	if t == nil {
		return err
	}
	val, gerr := txn.Get(ctx, exists.Key)
	if gerr != nil {
		val = nil // the message shows the key's bytes then
	}
	return dml.DuplicateError(t, exists.Key, val)
}
