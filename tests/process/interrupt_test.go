package process

import (
	"context"
	"database/sql"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// blockingStatements need the placement driver or the store. before runs while the cluster is still healthy.
var blockingStatements = []struct{ before, text string }{
	{"DO 0", "SELECT SUM(v) FROM t"},
	{"DO 0", "INSERT INTO t VALUES (NULL, 3)"},
	{"DO 0", "UPDATE t SET v = v + 1"},
	{"BEGIN", "SELECT * FROM t WHERE id = 1 FOR UPDATE"},
	{"BEGIN; UPDATE t SET v = 8 WHERE id = 2", "SELECT * FROM t WHERE id = 1 FOR UPDATE"},
	{"BEGIN; UPDATE t SET v = 8 WHERE id = 3", "COMMIT"},
	{"BEGIN; UPDATE t SET v = 8 WHERE id = 4", "ROLLBACK"},
	{"DO 0", "START TRANSACTION WITH CONSISTENT SNAPSHOT"},
	{"DO 0", "SELECT GET_LOCK('a', 100)"},
	{"SELECT GET_LOCK('b', 100)", "SELECT RELEASE_LOCK('b')"},
	{"DO 0", "SET GLOBAL max_connections = 1000"},
	{"DO 0", "CREATE TABLE t2 (id INT PRIMARY KEY)"},
	{"DO 0", "CREATE TABLE t3 SELECT * FROM t"},
	{"CREATE TEMPORARY TABLE own (id INT)", "ALTER TABLE own ADD COLUMN b INT"},
	{"DO 0", "ALTER TABLE u1 ADD INDEX (v)"},
	{"DO 0", "DROP TABLE u2"},
	{"DO 0", "LOCK TABLES u3 WRITE"},
	{"LOCK TABLES u4 WRITE", "UNLOCK TABLES"},
	{"DO 0", "CREATE USER visitor"},
	{"DO 0", "ANALYZE TABLE t"},
	{"DO 0", "ADMIN CHECK TABLE t"},
	{"DO 0", "ADMIN SHOW DDL JOBS"},
	{"DO 0", "ADMIN CANCEL DDL JOBS 7"},
	{"DO 0", "SPLIT TABLE t BETWEEN (0) AND (1000) REGIONS 4"},
}

// killedWithin is shorter than a statement's own timeouts: 20 s for a read or a lease renewal, and 40 s for a write.
const killedWithin = 15 * time.Second

// TestKillEndsEveryWait suspends the placement driver, and then the store, and checks that KILL QUERY interrupts the statements
// that are blocked on them.
func TestKillEndsEveryWait(t *testing.T) {
	parallel(t, light, 35)
	// Each gets its own cluster, because a gateway may lose its lease while the placement driver is suspended.
	t.Run("placement driver", func(t *testing.T) {
		db, pd, _ := startBlockingCluster(t)
		killBlockedStatements(t, db, pd)
	})
	t.Run("store", func(t *testing.T) {
		db, _, store := startBlockingCluster(t)
		killBlockedStatements(t, db, store)
	})
}

// startBlockingCluster starts a cluster with the tables of blockingStatements.
func startBlockingCluster(t *testing.T) (db *sql.DB, pd, store *process) {
	dir, offset := t.TempDir(), freeOffset(t)
	pd = startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	store = startRole(t, "store", filepath.Join(dir, "store"), "--pd", pd.pd, "--port-offset", offset)
	gateway := startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", pd.pd, "--port-offset", offset)
	db = sqltest.Open(t, "root@tcp("+gateway.mysql+")/test?multiStatements=true")
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v INT)", "INSERT INTO t (v) VALUES (1), (2), (3), (4)",
		"CREATE TABLE u1 (v INT)", "CREATE TABLE u2 (v INT)", "CREATE TABLE u3 (v INT)", "CREATE TABLE u4 (v INT)")
	return db, pd, store
}

// killBlockedStatements suspends a process, then starts and kills each of blockingStatements.
func killBlockedStatements(t *testing.T, db *sql.DB, hanging *process) {
	killer, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer killer.Close()
	ids, conns := make([]int64, len(blockingStatements)), make([]*sql.Conn, len(blockingStatements))
	for i, w := range blockingStatements {
		conns[i], err = db.Conn(t.Context())
		require.NoError(t, err)
		defer conns[i].Close()
		require.NoError(t, conns[i].QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&ids[i]))
		mustExec(t, conns[i], w.before)
	}
	require.NoError(t, hanging.Signal(syscall.SIGSTOP))
	defer func() { require.NoError(t, hanging.Signal(syscall.SIGCONT)) }()
	for i, w := range blockingStatements {
		ended := make(chan error, 1)
		go func() {
			_, err := conns[i].ExecContext(context.Background(), w.text)
			ended <- err
		}()
		require.Eventually(t, func() bool {
			var running int
			const query = "SELECT COUNT(*) FROM information_schema.processlist WHERE id = ? AND command = 'Query'"
			err := killer.QueryRowContext(t.Context(), query, ids[i]).Scan(&running)
			return err == nil && running == 1 || len(ended) > 0
		}, patience, time.Millisecond, w.text)
		mustExec(t, killer, fmt.Sprint("KILL QUERY ", ids[i]))
		select {
		case err := <-ended:
			t.Log(w.text, "=>", err)
		case <-time.After(killedWithin):
			require.Fail(t, "the statement is still blocked after KILL QUERY", w.text)
		}
	}
}
