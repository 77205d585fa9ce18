// Package tablelock tracks the locks that connections hold beyond their transactions: those of LOCK TABLES and FLUSH TABLES WITH
// READ LOCK (Holders), and that of LOCK INSTANCE FOR BACKUP (Instance). The locks themselves are in the catalog.
package tablelock

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Holders tracks the connections of this gateway that hold table locks. All sessions share it, and it is safe for concurrent
// use. n is the number of entries in conns; it lets statements skip the lookup when no connection holds locks.
type Holders struct {
	catalog *catalog.Catalog
	tasks   *taskgroup.Group
	log     *slog.Logger

	n     atomic.Int64
	conns sync.Map // connection id to bool, which is true for FLUSH TABLES WITH READ LOCK
}

// NewHolders returns an empty set of holders. tasks runs the retries of UnlockClosed.
func NewHolders(c *catalog.Catalog, tasks *taskgroup.Group, log *slog.Logger) *Holders {
	return &Holders{catalog: c, tasks: tasks, log: log}
}

// Lock takes table locks for a connection that has none, and waits for them at most for wait. global marks the locks as those of
// FLUSH TABLES WITH READ LOCK.
func (l *Holders) Lock(ctx context.Context, conn uint64, wanted []catalog.WantedLock, global bool, wait time.Duration) error {
	if _, again := l.conns.Swap(conn, global); !again {
		l.n.Add(1)
	}
	if err := l.catalog.LockTables(catalog.WithLockWait(ctx, conn, wait), conn, wanted); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
		defer cancel()
		return errors.Join(err, l.Unlock(ctx, conn)) // the tables may be locked despite the error
	}
	return nil
}

// HasGlobalReadLock reports whether a connection holds the locks of FLUSH TABLES WITH READ LOCK. BEGIN does not release these
// locks, and UNLOCK TABLES releases them without a commit.
func (l *Holders) HasGlobalReadLock(conn uint64) bool {
	if l.n.Load() == 0 {
		return false
	}
	global, _ := l.conns.Load(conn)
	return global == true
}

// Has reports whether a connection holds table locks.
func (l *Holders) Has(conn uint64) bool {
	if l.n.Load() == 0 {
		return false
	}
	_, ok := l.conns.Load(conn)
	return ok
}

// Unlock releases the table locks of a connection.
func (l *Holders) Unlock(ctx context.Context, conn uint64) error {
	if !l.Has(conn) {
		return nil
	}
	err := l.catalog.UnlockTables(ctx, func(lock schema.TableLock) bool { return lock.Conn == conn })
	if err == nil {
		l.remove(conn)
	}
	return err
}

func (l *Holders) remove(conn uint64) {
	if _, was := l.conns.LoadAndDelete(conn); was {
		l.n.Add(-1)
	}
}

const (
	// unlockTimeout limits an attempt to release table locks after a failure or a disconnect.
	unlockTimeout = 5 * time.Second
	unlockRetry   = time.Second
)

// UnlockClosed releases the table locks of a closed connection. Nothing else would release them, so after a failure it retries in
// the background until the server stops.
func (l *Holders) UnlockClosed(conn uint64) {
	if !l.Has(conn) {
		return
	}
	unlock := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, unlockTimeout)
		defer cancel()
		return l.Unlock(ctx, conn)
	}
	err := unlock(context.Background())
	if err == nil {
		return
	}
	l.log.Warn("cannot release the table locks of a connection; retrying", "connection", conn, "err", err)
	l.tasks.Go(func() {
		for ctx := l.tasks.Context(); err != nil && clock.Sleep(ctx, unlockRetry) == nil; {
			err = unlock(ctx)
		}
	})
}
