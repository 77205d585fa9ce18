package transaction

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Mode is the concurrency control mode of a transaction.
type Mode uint8

const (
	// ModeDefault is optimistic for an autocommit statement, and otherwise follows tidb_txn_mode.
	ModeDefault Mode = iota
	// Optimistic transactions detect conflicts at COMMIT.
	Optimistic
	// Pessimistic transactions lock rows when they change them.
	Pessimistic
	// Bulk is for a single statement whose writes need not fit in memory. It begins as Optimistic; see kvclient.Txn.SwitchToBulk.
	Bulk
)

// Transaction is an open transaction.
type Transaction struct {
	kvclient.InternalTxn
	// Snapshot is the snapshot of a historical transaction, and nil for other transactions.
	Snapshot    *Snapshot
	Pessimistic bool
	// Arena has the memory for the keys and records that its statements write.
	Arena dml.Arena
	// readCommitted is true if each statement reads the data committed when it starts. It is set only for pessimistic transactions.
	readCommitted bool
	ranges        bool // it uses range locks
	noGapLocks    bool // its isolation level is READ COMMITTED, even if it is an autocommit statement
	snap          txnSnapshot
	overtaken     overtakenRows
	since         time.Time
	// declaredTo is a savepoint before which all writes are locked or declared; see exposeWrites.
	declaredTo int
	searching  *Statement // the innermost running statement with a Search, or nil
	// rows holds the change in row count by table ID. It is added to the table statistics at commit.
	rows map[int64]int64
}

// AddRows records a statement's change in row count, by table ID.
func (t *Transaction) AddRows(delta map[int64]int64) {
	if t.rows == nil && len(delta) > 0 {
		t.rows = make(map[int64]int64, len(delta))
	}
	for id, n := range delta {
		t.rows[id] += n
	}
}

// AddedRows returns the sum of the recorded changes in a table's row count. t may be nil.
func (t *Transaction) AddedRows(table int64) int64 {
	if t == nil {
		return 0
	}
	return t.rows[table]
}

// LockError converts the error of a locking statement to the corresponding MySQL error. After a deadlock or a serialization
// failure, it rolls back a multi-statement transaction so that the other transactions can proceed.
func (s *State) LockError(ctx context.Context, err error) error {
	txn := s.txn
	switch err = txn.lostLock(err); {
	case err == nil:
		return nil
	case errors.As(err, new(*kvclient.LockTimeoutError)):
		return sqlerr.New(mysql.ErrLockWaitTimeout)
	case txn == nil: // a nested statement has rolled it back
		return err
	case Aborts(err) && s.MultiStatement():
		s.Rollback()
	}
	return s.gateway.NameDuplicate(ctx, txn.Txn, err)
}

// lostLock makes the loss of a row lock an error 1213 in a transaction with range locks. Applications of MySQL retry only that one.
func (t *Transaction) lostLock(err error) error {
	if t == nil || !t.DeclaresWrites() || !errors.Is(err, kvclient.ErrRolledBack) && !errors.Is(err, kvclient.ErrCommitLost) {
		return err
	}
	return fmt.Errorf("%w: %w", kvclient.ErrLockLost, &kvclient.SerializationError{})
}

// commitError returns the error of a failed COMMIT. With range locks, a pessimistic transaction reports all conflicts as error
// 1213, because 1205 would tell the client that it is still open. The duplicate key of an optimistic one may follow from an
// outdated read.
func (t *Transaction) commitError(ctx context.Context, err error) error {
	if !t.DeclaresWrites() {
		if t.ranges && errors.As(err, new(*kvclient.KeyExistsError)) {
			return cmp.Or(t.CheckRanges(ctx), err)
		}
		return err
	}
	if conflict, ok := errors.AsType[*kvclient.WriteConflictError](err); ok {
		return &kvclient.SerializationError{Key: conflict.Conflict.GetKey()}
	}
	if blocked, ok := errors.AsType[*kvclient.LockTimeoutError](err); ok {
		return &kvclient.SerializationError{Key: blocked.Lock.GetKey()}
	}
	return t.lostLock(err)
}

// Aborts reports whether err ends a transaction with error 1213, after which it may succeed if it is run again.
func Aborts(err error) bool {
	return errors.As(err, new(*kvclient.DeadlockError)) || errors.As(err, new(*kvclient.SerializationError)) ||
		errors.Is(err, liveness.ErrEnded)
}

// NameDuplicate converts a store's duplicate key error, which has only the encoded key, to an error that names the duplicate value
// and index. It returns other errors unchanged.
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
		val = nil // the message then shows the key's bytes
	}
	return dml.DuplicateError(t, exists.Key, val, func(key []byte) ([]byte, error) { return txn.Get(ctx, key) })
}
