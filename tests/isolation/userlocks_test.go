package isolation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testSnapshotFollowsUserLock shows that a statement which waits in GET_LOCK sees the commits of the lock's former holder.
func testSnapshotFollowsUserLock(t *testing.T, at *site) {
	at.resetDatabase(t)
	holder, waiter := at.connect(t, 0), at.connect(t, 1)
	const lock = "GET_LOCK('arrived', 0) AND GET_LOCK('mutex', 600)"
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "CREATE TABLE copy (id INT PRIMARY KEY, v INT)",
		"CREATE FUNCTION acquired() RETURNS INT NO SQL RETURN "+lock)
	for statement, isChange := range map[string]bool{
		"SELECT v INTO @v FROM t WHERE id = 1 AND " + lock:                              false,
		"SELECT COUNT(*) INTO @v FROM t WHERE IS_FREE_LOCK('arrived') AND " + lock:      false,
		"SELECT " + lock + ", (SELECT v FROM t) INTO @got, @v":                          false,
		"SELECT acquired(), (SELECT v FROM t) INTO @got, @v":                            false,
		"SET @got = (" + lock + "), @v = (SELECT v FROM t)":                             false,
		"REPLACE INTO copy SELECT * FROM t WHERE " + lock:                               true,
		"UPDATE copy SET v = (SELECT SUM(v) FROM t WHERE t.id = copy.id) WHERE " + lock: true,
	} {
		for _, level := range []string{"READ COMMITTED", "REPEATABLE READ"} {
			for _, begin := range []string{"DO 0", "BEGIN"} {
				do(t, holder, "DELETE FROM t", "REPLACE INTO copy VALUES (1, 0)", "DO GET_LOCK('mutex', 600)")
				do(t, waiter, "SET SESSION TRANSACTION ISOLATION LEVEL "+level, "SET @v = 0", begin)
				done := make(chan error, 1)
				go func() {
					_, err := waiter.ExecContext(t.Context(), statement)
					done <- err
				}()
				for len(done) == 0 && ask(t, holder, "SELECT IS_FREE_LOCK('arrived')") == "1" {
					<-time.After(pollInterval)
				}
				do(t, holder, "INSERT INTO t VALUES (1, 1)", "DO RELEASE_LOCK('mutex')")
				require.NoError(t, <-done, statement)
				if do(t, waiter, "COMMIT"); isChange {
					do(t, waiter, "SELECT v INTO @v FROM copy")
				}
				assert.Equal(t, "1 2", ask(t, waiter, "SELECT CONCAT_WS(' ', @v, RELEASE_ALL_LOCKS())"),
					"%s; %s; %s", level, begin, statement)
			}
		}
	}
}

// testUserLockInCondition counts the rows and the acquisitions of queries with a lock function in a condition.
func testUserLockInCondition(t *testing.T, at *site) {
	at.resetDatabase(t)
	conn := at.connect(t, 0)
	do(t, conn, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)")
	for from, want := range map[string]string{
		"t WHERE GET_LOCK('once', 0)":                          "3 1",
		"t WHERE id = 9 AND GET_LOCK('once', 0) = 1":           "0 1",
		"t WHERE GET_LOCK('once', 0) AND RELEASE_LOCK('once')": "3 0",
		"t WHERE IS_USED_LOCK('no') AND GET_LOCK('once', 0)":   "0 0",
		"t JOIN t u ON t.id = u.id AND GET_LOCK('once', 0)":    "3 1",
		"t WHERE GET_LOCK(CONCAT('each', id), 0)":              "3 3",
	} {
		for _, begin := range []string{"DO 0", "START TRANSACTION READ ONLY"} {
			do(t, conn, begin)
			rows := ask(t, conn, "SELECT COUNT(*) FROM "+from)
			assert.Equal(t, want, rows+" "+ask(t, conn, "SELECT RELEASE_ALL_LOCKS()"), "%s; %s", begin, from)
			do(t, conn, "COMMIT")
		}
	}
}
