package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
)

const (
	// shortLockWait bounds the wait for a lock, because writers queue behind a request that is waiting.
	shortLockWait = "SET SESSION lock_wait_timeout = 1"
	// lockPause lets the source's writers run between two attempts.
	lockPause    = 2 * time.Second
	lockAttempts = 15
)

// errLongStatement means that the global read lock was not requested, because it would have waited for a running statement.
var errLongStatement = errors.New("a long statement is running")

// blockWrites blocks writes to the snapshot's tables: to the transactional ones until lock releases them, to the others until
// s.holder does.
//
// Table locks come first, because they do not wait for queries. They do wait for open write transactions, and on MySQL a steady
// stream of writes can starve them. The global read lock has neither problem, but waits for all running statements.
func (s *snapshot) blockWrites(ctx context.Context, lock *sql.Conn) error {
	denied := func(err error) bool {
		return sqlclient.IsCode(err, codeDatabaseAccessDenied, codeAccessDenied, codeSpecificAccessDenied)
	}
	busy := func(err error) bool {
		return sqlclient.IsCode(err, codeLockWaitTimeout, codeDeadlock) || errors.Is(err, errLongStatement)
	}
	release := func() error {
		return errors.Join(sqlclient.Exec(ctx, lock, "UNLOCK TABLES"), sqlclient.Exec(ctx, s.holder, "UNLOCK TABLES"))
	}
	for attempt := 1; ; attempt++ {
		tablesErr := lockTables(ctx, s.holder, s.held)
		if denied(tablesErr) {
			return fmt.Errorf("%s uses the engine %s, which has no snapshots, so the user needs the LOCK TABLES privilege: %w",
				s.held[0], s.held[0].engine, tablesErr)
		}
		if tablesErr == nil {
			tablesErr = lockTables(ctx, lock, s.transactional)
		}
		if !sqlclient.IsRefusal(tablesErr) {
			return tablesErr
		}
		if err := release(); err != nil {
			return err
		}
		globalErr := lockGlobally(ctx, lock)
		if globalErr == nil {
			if globalErr = lockTables(ctx, s.holder, s.held); globalErr == nil {
				return nil
			}
		}
		both := fmt.Errorf("table locks: %w; global read lock: %w", tablesErr, globalErr)
		switch {
		case denied(tablesErr) && denied(globalErr):
			return fmt.Errorf("a consistent snapshot requires the LOCK TABLES or RELOAD privilege: %w", both)
		case !busy(tablesErr) && !busy(globalErr) || attempt == lockAttempts:
			return fmt.Errorf("cannot pause writes for a consistent snapshot: %w", both)
		}
		if err := errors.Join(release(), clock.Sleep(ctx, lockPause)); err != nil {
			return err
		}
	}
}

func lockTables(ctx context.Context, c *sql.Conn, tables []*table) error {
	if len(tables) == 0 {
		return nil
	}
	names := make([]string, len(tables))
	for i, t := range tables {
		names[i] = t.quoted() + " READ"
	}
	return sqlclient.Exec(ctx, c, "LOCK TABLES "+strings.Join(names, ", "))
}

// lockGlobally takes the global read lock unless a long statement is running. A timeout alone is not enough: even after the request
// has failed, the tables of that statement stay blocked until it ends.
func lockGlobally(ctx context.Context, c *sql.Conn) error {
	long, err := queryRows(ctx, c, "SELECT id, time FROM information_schema.processlist"+
		" WHERE info IS NOT NULL AND time >= 1 AND id <> CONNECTION_ID() ORDER BY time DESC LIMIT 1")
	if err != nil {
		return err
	}
	if len(long) > 0 {
		return fmt.Errorf("%w in connection %s, for %s s so far", errLongStatement, long[0][0], long[0][1])
	}
	return sqlclient.Exec(ctx, c, "FLUSH TABLES WITH READ LOCK")
}
