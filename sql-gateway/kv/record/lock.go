package record

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Lock describes how a statement locks rows.
type Lock struct {
	Wait   time.Duration // maximum wait for conflicting locks
	Shared bool          // other transactions may also take shared locks on the rows, but not change them
}

// LockOf returns the Lock for a locking clause. FOR SHARE locks like FOR UPDATE if tidb_enable_shared_lock_promotion is on.
func LockOf(clause *ast.SelectLockInfo, vars sysvar.Values) Lock {
	if clause == nil { // a plain SELECT in a SERIALIZABLE transaction
		clause = &ast.SelectLockInfo{LockType: ast.SelectLockForShare}
	}
	l := ExclusiveLock(vars)
	switch clause.LockType {
	case ast.SelectLockForShare, ast.SelectLockForShareNoWait, ast.SelectLockForShareSkipLocked:
		l.Shared = !vars.On("tidb_enable_shared_lock_promotion")
	}
	switch clause.LockType {
	case ast.SelectLockForUpdateNoWait, ast.SelectLockForShareNoWait:
		l.Wait = kvclient.NoWait
	case ast.SelectLockForUpdateWaitN:
		l.Wait = time.Duration(min(clause.WaitSec, sysvar.YearSeconds)) * time.Second
	}
	return l
}

// ExclusiveLock returns the Lock for DML, which waits up to innodb_lock_wait_timeout.
func ExclusiveLock(vars sysvar.Values) Lock {
	return Lock{Wait: vars.At(sysvar.InnodbLockWaitTimeout).Seconds()}
}

// ConflictError is the write conflict of a request for locks. Its receiver owns Keys.
type ConflictError struct {
	error
	Lock Lock
	Keys Keys
}

func (e *ConflictError) Unwrap() error { return e.error }

// noteConflict adds the request to its error, if that is a write conflict.
func (l Lock) noteConflict(keys [][]byte, err error) error {
	if err != nil && errors.As(err, new(*kvclient.WriteConflictError)) {
		return &ConflictError{err, l, Keys{list: keys}}
	}
	return err
}

// Acquire locks keys.
func (l Lock) Acquire(ctx context.Context, txn *kvclient.Txn, keys [][]byte) error {
	if l.Shared {
		return l.noteConflict(keys, txn.LockShared(ctx, keys, l.Wait))
	}
	return l.noteConflict(keys, txn.Lock(ctx, keys, l.Wait))
}

// AcquireAll locks keys in batches, and takes them over. After an error the earlier batches stay locked.
func (l Lock) AcquireAll(ctx context.Context, txn *kvclient.Txn, keys Keys) error {
	err := keys.Each(func(batch [][]byte) error { return l.Acquire(ctx, txn, batch) })
	if failed, ok := errors.AsType[*ConflictError](err); ok {
		failed.Keys = keys // not only those of the batch
	} else {
		keys.Clear()
	}
	return err
}

// AcquireAndRead locks keys and reads them in the same request. The transaction caches their values.
func (l Lock) AcquireAndRead(ctx context.Context, txn *kvclient.Txn, keys [][]byte) error {
	if l.Shared {
		return l.noteConflict(keys, txn.LockReadShared(ctx, keys, l.Wait))
	}
	return l.noteConflict(keys, txn.LockRead(ctx, keys, l.Wait))
}
