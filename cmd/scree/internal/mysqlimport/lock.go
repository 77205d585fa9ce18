package mysqlimport

import (
	"errors"
	"fmt"
	"strings"
	"time"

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
func (s *snapshot) blockWrites(lock *session) {
	denied := func(err error) bool {
		return sqlclient.IsCode(err, codeDatabaseAccessDenied, codeAccessDenied, codeSpecificAccessDenied)
	}
	busy := func(err error) bool {
		return sqlclient.IsCode(err, codeLockWaitTimeout, codeDeadlock) || errors.Is(err, errLongStatement)
	}
	release := func() {
		lock.exec("UNLOCK TABLES")
		s.holder.exec("UNLOCK TABLES")
	}
	for attempt := 1; ; attempt++ {
		tablesErr := lockTables(s.holder, s.held)
		if denied(tablesErr) {
			s.failf("%s uses the engine %s, which has no snapshots, so the user needs the LOCK TABLES privilege: %w",
				s.held[0], s.held[0].engine, tablesErr)
		}
		if tablesErr == nil {
			tablesErr = lockTables(lock, s.transactional)
		}
		if tablesErr == nil {
			return
		}
		release()
		globalErr := lockGlobally(lock)
		if globalErr == nil {
			globalErr = lockTables(s.holder, s.held)
		}
		switch both := fmt.Errorf("table locks: %w; global read lock: %w", tablesErr, globalErr); {
		case globalErr == nil:
			return
		case denied(tablesErr) && denied(globalErr):
			s.failf("a consistent snapshot requires the LOCK TABLES or RELOAD privilege: %w", both)
		case !busy(tablesErr) && !busy(globalErr) || attempt == lockAttempts:
			s.failf("cannot pause writes for a consistent snapshot: %w", both)
		}
		release()
		s.sleep(lockPause)
	}
}

// lockTables locks tables for reading, or returns the server's refusal.
func lockTables(s *session, tables []*table) error {
	if len(tables) == 0 {
		return nil
	}
	names := make([]string, len(tables))
	for i, t := range tables {
		names[i] = t.quoted() + " READ"
	}
	return s.try(func() { s.exec("LOCK TABLES " + strings.Join(names, ", ")) })
}

// lockGlobally takes the global read lock unless a long statement is running. A timeout alone is not enough: even after the request
// has failed, the tables of that statement stay blocked until it ends.
func lockGlobally(s *session) error {
	long := s.rows("SELECT id, time FROM information_schema.processlist" +
		" WHERE info IS NOT NULL AND time >= 1 AND id <> CONNECTION_ID() ORDER BY time DESC LIMIT 1")
	if len(long) > 0 {
		return fmt.Errorf("%w in connection %s, for %s s so far", errLongStatement, long[0][0], long[0][1])
	}
	return s.try(func() { s.exec("FLUSH TABLES WITH READ LOCK") })
}
