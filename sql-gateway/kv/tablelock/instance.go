package tablelock

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Instance is one connection's use of the lock of LOCK INSTANCE FOR BACKUP. It is not safe for concurrent use.
type Instance struct {
	Catalog *catalog.Catalog
	Conn    uint64

	unlock func() // nil unless the connection holds the lock
}

// Held reports whether the connection holds the lock.
func (i *Instance) Held() bool { return i.unlock != nil }

// Lock runs LOCK INSTANCE FOR BACKUP, and waits for the lock at most for wait.
func (i *Instance) Lock(ctx context.Context, wait time.Duration) (err error) {
	if !i.Held() {
		i.unlock, err = i.Catalog.LockInstance(catalog.WithLockWait(ctx, i.Conn, wait))
	}
	return err
}

// Unlock releases the lock if the connection holds it.
func (i *Instance) Unlock() {
	if unlock := i.unlock; unlock != nil {
		i.unlock = nil
		unlock()
	}
}

// TryShare reports whether no other connection, at any gateway, holds the lock. If so, LOCK INSTANCE FOR BACKUP waits until release
// is called.
func (i *Instance) TryShare() (release func(), ok bool) {
	if i.Held() {
		return func() {}, true
	}
	locks := i.Catalog.Locks()
	holder := locks.NewHolder(i.Conn)
	return func() { locks.Release(holder) }, locks.TryShare(holder, catalog.InstanceID)
}

// Share is like TryShare, but waits at most for wait until no other connection holds the lock.
func (i *Instance) Share(ctx context.Context, wait time.Duration) (release func(), err error) {
	if i.Held() {
		return func() {}, nil
	}
	locks := i.Catalog.Locks()
	holder := locks.NewHolder(i.Conn)
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return func() { locks.Release(holder) }, locks.Share(ctx, holder, catalog.InstanceID)
}

const (
	codeCannotPurgeLogs = 4085
	// purgeWait is how long PURGE BINARY LOGS waits for the instance lock, whose release at another gateway may be on its way.
	purgeWait = time.Second
)

// ShareForPurge is Share for PURGE BINARY LOGS, which fails if another connection holds the lock.
func (i *Instance) ShareForPurge(ctx context.Context) (release func(), err error) {
	if release, err = i.Share(ctx, purgeWait); err != nil && ctx.Err() == nil {
		err = sqlerr.Errorf(codeCannotPurgeLogs,
			"Could not purge binary logs since another session is executing LOCK INSTANCE FOR BACKUP.")
	}
	return release, err
}
