package session

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// lockInstance runs LOCK INSTANCE FOR BACKUP. It does not end the open transaction.
func (e command) lockInstance() (err error) {
	s := e.s
	if s.instanceUnlock == nil {
		s.instanceUnlock, err = s.srv.catalog.LockInstance(catalog.WithLockWait(e.ctx, s.id, s.vars.At(sysvar.LockWaitTimeout).Seconds()))
	}
	return err
}

// unlockInstance releases the lock of LOCK INSTANCE FOR BACKUP, if the session has it.
func (s *Session) unlockInstance() {
	if unlock := s.instanceUnlock; unlock != nil {
		s.instanceUnlock = nil
		unlock()
	}
}

// shareInstance waits until no other connection holds the lock of LOCK INSTANCE FOR BACKUP, and makes that statement wait until
// release is called. DDL, account management and table rebuilds call it before they take any other lock.
func (e *execution) shareInstance() (release func(), err error) {
	s := e.s
	if s.instanceUnlock != nil {
		return func() {}, nil
	}
	locks := s.srv.catalog.Locks()
	holder := locks.NewHolder(s.id)
	release = func() { locks.Release(holder) }
	if locks.TryShare(holder, catalog.InstanceID) {
		return release, nil
	}
	if err := s.txn.Commit(e.ctx); err != nil { // DDL commits anyway, and must not wait with the transaction's locks
		return nil, err
	}
	ctx, cancel := context.WithTimeout(e.ctx, s.vars.At(sysvar.LockWaitTimeout).Seconds())
	defer cancel()
	return release, locks.Share(ctx, holder, catalog.InstanceID)
}

const (
	codeCannotPurgeLogs = 4085
	// purgeWait is how long PURGE BINARY LOGS waits for the instance lock, whose release at another gateway may be on its way.
	purgeWait = time.Second
)

// shareInstanceForPurge is shareInstance for PURGE BINARY LOGS, which fails if another connection holds the lock.
func (e *execution) shareInstanceForPurge() (release func(), err error) {
	if e.s.instanceUnlock != nil {
		return func() {}, nil
	}
	locks := e.s.srv.catalog.Locks()
	holder := locks.NewHolder(e.s.id)
	ctx, cancel := context.WithTimeout(e.ctx, purgeWait)
	defer cancel()
	if err = locks.Share(ctx, holder, catalog.InstanceID); err != nil && e.ctx.Err() == nil {
		err = sqlError(codeCannotPurgeLogs, "Could not purge binary logs since another session is executing LOCK INSTANCE FOR BACKUP.")
	}
	return func() { locks.Release(holder) }, err
}
