package isolation

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// testEffectsOfRetries has statements wait for a row that then changes. Each of their side effects must happen once.
func testEffectsOfRetries(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	holder, waiter := s.conn(t, "holder"), s.conn(t, "waiter")
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)",
		"CREATE TABLE calls (v INT)",
		"CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN INSERT INTO calls VALUES (1); RETURN 1; END",
		"CREATE FUNCTION taken() RETURNS INT DETERMINISTIC RETURN GET_LOCK('retried', 0)", "CREATE PROCEDURE p(a INT, b INT) BEGIN END")
	const effects = "SELECT CONCAT_WS(' ', COUNT(*), @n, LAST_INSERT_ID(), RELEASE_ALL_LOCKS()) FROM calls"
	for statement, want := range map[string]string{
		"SET @x = f(), @y = (SELECT v FROM t WHERE id = 3)":                                        "1 0 0 1",
		"DO (SELECT v FROM t WHERE id = 1), f(), (SELECT f() FROM t WHERE id = 3), f()":            "3 0 0 1",
		"CALL p(f(), (SELECT v FROM t WHERE id = 3 FOR UPDATE))":                                   "1 0 0 1",
		"DO @n := @n + 1, LAST_INSERT_ID(7), (SELECT @n := @n + 1 FROM t WHERE id = 3)":            "0 2 7 1",
		"DO GET_LOCK('retried', 0), (SELECT GET_LOCK('retried', 0) FROM t WHERE id > 2)":           "0 0 0 3",
		"UPDATE t SET v = v + GET_LOCK('retried', 0)":                                              "0 0 0 4",
		"UPDATE t SET v = v + taken() + GET_LOCK('brief', 0) + RELEASE_LOCK('brief') WHERE id > 1": "0 0 0 3",
	} {
		for _, begin := range []string{"DO 0", "BEGIN"} {
			do(t, waiter, "DELETE FROM calls", "SET @n = 0", "DO LAST_INSERT_ID(0), taken()", begin)
			do(t, holder, "BEGIN", "UPDATE t SET v = v + 1 WHERE id = 3")
			require.Equal(t, "waits", s.start(t, "waiter", waiter, statement), statement)
			do(t, holder, "COMMIT")
			assert.NotContains(t, <-s.started["waiter"], "ERROR", statement)
			do(t, waiter, "COMMIT")
			assert.Equal(t, want, ask(t, waiter, effects), "%s; %s", begin, statement)
		}
	}
}

// testSessionChangesOfRetries is testEffectsOfRetries for a function that sets a system variable and creates a temporary table.
func testSessionChangesOfRetries(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	holder, waiter := s.conn(t, "holder"), s.conn(t, "waiter")
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)",
		`CREATE FUNCTION f() RETURNS INT READS SQL DATA BEGIN
			SET group_concat_max_len = @@group_concat_max_len + 1, sql_mode = '';
			CREATE TEMPORARY TABLE scratch (n INT); INSERT INTO scratch VALUES (1); RETURN 1; END`)
	for _, statement := range []string{"UPDATE t SET v = v + f()", "SELECT f(), (SELECT SUM(v) FROM t FOR UPDATE)"} {
		for _, begin := range []string{"DO 0", "BEGIN"} {
			do(t, waiter, "SET group_concat_max_len = 100, sql_mode = 'ANSI_QUOTES'", begin)
			do(t, holder, "BEGIN", "UPDATE t SET v = v + 1")
			require.Equal(t, "waits", s.start(t, "waiter", waiter, statement), statement)
			do(t, holder, "COMMIT")
			assert.NotContains(t, <-s.started["waiter"], "ERROR", statement)
			do(t, waiter, "COMMIT")
			const effects = "SELECT CONCAT_WS(' ', COUNT(*), @@group_concat_max_len, @@sql_mode) FROM scratch"
			assert.Equal(t, "1 101 ANSI_QUOTES", ask(t, waiter, effects), "%s; %s", begin, statement)
			do(t, waiter, "DROP TEMPORARY TABLE scratch")
		}
	}
}

// testReleaseIsNotRepeated has a statement release a user-level lock and wait for a row that then changes. It must either succeed
// with one release, or fail with an error that applications retry.
func testReleaseIsNotRepeated(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	holder, waiter := s.conn(t, "holder"), s.conn(t, "waiter")
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, v INT)")
	for _, begin := range []string{"DO 0", "BEGIN"} {
		do(t, holder, "REPLACE INTO t VALUES (1, 0)", "BEGIN", "UPDATE t SET v = v + 1")
		do(t, waiter, "DO GET_LOCK('released', 0)", begin)
		s.start(t, "waiter", waiter, "UPDATE t SET v = v + 1 WHERE id = 1 AND RELEASE_LOCK('released')")
		do(t, holder, "COMMIT")
		outcome := <-s.started["waiter"]
		do(t, waiter, "COMMIT")
		if ask(t, holder, "SELECT v FROM t") != "2" {
			assert.Contains(t, outcome, "1213", begin)
		}
	}
}

// testCachedLockClauses shows that a cached plan locks by the clause of the block that has it, like the first execution.
func testCachedLockClauses(t *testing.T, at *site) {
	at.resetDatabase(t)
	holder, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE)", "INSERT INTO t VALUES (1, 1)")
	for query, want := range map[string]int{
		"SELECT * FROM (SELECT id FROM t WHERE id = ? FOR UPDATE) d":         3572,
		"WITH d AS (SELECT * FROM t WHERE u = ? FOR UPDATE) SELECT * FROM d": 3572,
		"SELECT * FROM (SELECT id FROM t WHERE id = ? FOR SHARE) d":          0,
		"(SELECT id FROM t WHERE id = ? FOR SHARE)":                          0,
	} {
		do(t, holder, "PREPARE q FROM '"+query+"'", "SET @id = 1")
		for run := range 3 {
			do(t, holder, "BEGIN", "EXECUTE q USING @id")
			_, err := rival.ExecContext(t.Context(), "SELECT * FROM t WHERE id = 1 FOR SHARE NOWAIT")
			assert.EqualValues(t, want, sqltest.Code(err), "run %d of %s", run, query)
			do(t, holder, "COMMIT")
		}
	}
}

// testWaitersBehindRange has two requests for a row wait for a range. The one that gets the row then locks that range, which the
// other must not hinder.
func testWaitersBehindRange(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	const search = "SELECT * FROM t WHERE v < 0 FOR UPDATE"
	holder := s.conn(t, "holder")
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)", "BEGIN", search)
	winner, loser := "first", "second"
	for _, name := range []string{winner, loser} {
		do(t, s.conn(t, name), "BEGIN")
		require.Equal(t, "waits", s.start(t, name, s.conn(t, name), "SELECT v FROM t WHERE id = 1 FOR UPDATE"))
	}
	do(t, holder, "COMMIT")
	select {
	case <-s.started[winner]:
	case <-s.started[loser]:
		winner, loser = loser, winner
	}
	do(t, s.conn(t, winner), search, "COMMIT")
	assert.NotContains(t, <-s.started[loser], "ERROR")
	do(t, s.conn(t, loser), "COMMIT")
}
