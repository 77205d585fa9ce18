package record

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Lock is how a statement locks rows.
type Lock struct {
	Wait   time.Duration // for others' locks
	Shared bool          // others may lock the rows, too, but not change them
}

// LockOf is what a locking clause asks for. FOR SHARE locks like FOR UPDATE if tidb_enable_shared_lock_promotion says so.
func LockOf(clause *ast.SelectLockInfo, vars sysvar.Values) Lock {
	if clause == nil { // the transaction is SERIALIZABLE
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

// ExclusiveLock is that of changes, which wait for others as long as innodb_lock_wait_timeout says.
func ExclusiveLock(vars sysvar.Values) Lock {
	return Lock{Wait: vars.At(sysvar.InnodbLockWaitTimeout).Seconds()}
}

// Take locks keys.
func (l Lock) Take(ctx context.Context, txn *kvclient.Txn, keys [][]byte) error {
	if l.Shared {
		return txn.LockShared(ctx, keys, l.Wait)
	}
	return txn.Lock(ctx, keys, l.Wait)
}

// read locks keys and reads them at once: the transaction has their values from then on.
func (l Lock) read(ctx context.Context, txn *kvclient.Txn, keys [][]byte) error {
	if l.Shared {
		return txn.LockReadShared(ctx, keys, l.Wait)
	}
	return txn.LockRead(ctx, keys, l.Wait)
}
