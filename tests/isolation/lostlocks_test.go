package isolation

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// TestLostLocks has transactions take a lock and then find no row in a log, without keeping that locked. After a leader transfer
// and a crash, another transaction adds that row, and takes a lock that it should have waited for. The locked range is unchanged.
// Some transactions lock it again before they commit. Two read no log, as their clients could have passed on what they had written.
// Transactions whose lost locks no other one has wanted must commit, and so must those that take all their locks later.
func TestLostLocks(t *testing.T) {
	const insert, query, remove = "INSERT INTO t VALUES (#5, #5)", "SELECT * FROM log WHERE n = #", "DELETE FROM t WHERE k = #5"
	const share, lock = "SELECT k FROM t WHERE k = #5 FOR SHARE", "SELECT k FROM t WHERE k = #5 FOR UPDATE"
	const rewrite = "DELETE FROM t WHERE id = #5; " + insert
	cases := []struct{ level, first, read, second, last string }{ // # is the number of the case
		{"REPEATABLE READ", insert, query, remove, "COMMIT"},
		{"REPEATABLE READ", insert, query + " FOR UPDATE SKIP LOCKED", remove, "COMMIT"},
		{"REPEATABLE READ", insert, "CHECKSUM TABLE log", remove, "COMMIT"},
		{"READ COMMITTED", insert, "DELETE FROM log WHERE n = #", remove, "COMMIT"},
		{"READ COMMITTED", "UPDATE t SET k = #5 WHERE id = #1", query, remove, "COMMIT"},
		{"REPEATABLE READ", "SET @k = (SELECT k FROM t WHERE id = #1)", query, "SELECT * FROM t WHERE id = #1 FOR UPDATE", "COMMIT"},
		{"REPEATABLE READ", share, query, remove, lock + "; " + insert + "; COMMIT"},
		{"REPEATABLE READ", insert, query, remove, lock + "; COMMIT"},
		{"REPEATABLE READ", insert, query, remove, rewrite + "; COMMIT"},
		{"REPEATABLE READ", insert, "SELECT 1", share, "COMMIT"},
		{"READ COMMITTED", "UPDATE t SET k = #5 WHERE id = #1", "SELECT 1", remove, "COMMIT"},
	}
	c := deployment.Start(t, deployment.Recommended)
	s := clusterSite(t, c, 1)
	s.resetDatabase(t)
	s.servers = s.servers[:1] // the others may crash
	try := func(conn *sql.Conn, n int, statements ...string) error {
		for _, text := range statements {
			if _, err := conn.ExecContext(t.Context(), strings.ReplaceAll(text, "#", fmt.Sprint(n+1))); err != nil {
				return fmt.Errorf("%s: %w", text, err)
			}
		}
		return nil
	}
	run := func(conn *sql.Conn, n int, statements ...string) { require.NoError(t, try(conn, n, statements...)) }
	other := s.connect(t, 0)
	run(other, 0, "CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))", "CREATE TABLE log (n INT)",
		"CREATE TABLE sales (id INT PRIMARY KEY, n INT)", "CREATE MATERIALIZED VIEW totals AS SELECT n, COUNT(*) c FROM sales GROUP BY n")
	var open []*sql.Conn
	for n, x := range cases {
		open = append(open, s.connect(t, n+1))
		run(open[n], n, "INSERT INTO t VALUES (#1, #1)", "SET TRANSACTION ISOLATION LEVEL "+x.level, "BEGIN", x.first, x.read)
	}
	unharmed := []string{
		"UPDATE t SET k = #5 WHERE id = #1; COMMIT", // often commits before it takes its intents
		"INSERT INTO sales VALUES (#, 1); COMMIT",
		share + "; " + lock + "; COMMIT",
		"INSERT INTO log VALUES (#); COMMIT",
		insert + "; " + query + "; " + lock + "; COMMIT",
	}
	for range unharmed {
		n := len(open)
		open = append(open, s.connect(t, n+1))
		run(open[n], n, "INSERT INTO t VALUES (#1, #1)", "BEGIN", query)
	}
	const bystander = 500
	bystanders := []string{
		lock, share, remove, insert, "SELECT * FROM t WHERE id = #1 FOR UPDATE", "UPDATE t SET k = #5 WHERE k = #1",
		"SELECT * FROM t WHERE id = #1 FOR SHARE",
	}
	var untouched []*sql.Conn
	for i, statement := range bystanders {
		untouched = append(untouched, s.connect(t, len(open)+i+1))
		run(untouched[i], bystander+i, "INSERT INTO t VALUES (#1, #1)", "BEGIN", statement, query)
	}
	transfer := func() { c.TransferLeaders(t, leaderOf(t, other, "t")) }
	for transfer(); c.ServerOf(t, leaderOf(t, other, "t")) == c.Servers[0]; {
		transfer()
	}
	victim := c.ServerOf(t, leaderOf(t, other, "t"))
	require.NoError(t, victim.Kill())
	for n, x := range cases {
		run(other, n, "BEGIN", "INSERT INTO log VALUES (#)", x.second, "COMMIT")
		err := try(open[n], n, strings.Split(x.last, "; ")...)
		assert.ErrorIs(t, err, &mysql.MySQLError{Number: 1213}, x)
		assert.ErrorContains(t, err, "a lock was lost", x)
	}
	for n := range 200 {
		run(other, 1000+n, "BEGIN", lock, "COMMIT")
	}
	victim.Restart(t)
	transfer()
	for i, statement := range bystanders {
		assert.NoError(t, try(untouched[i], bystander+i, "UPDATE t SET k = k WHERE id = #1", "COMMIT"), statement)
	}
	for i, script := range unharmed {
		n := len(cases) + i
		assert.NoError(t, try(open[n], n, strings.Split(script, "; ")...), script)
	}
}

// leaderOf returns the ID of the store that leads the first region of a table.
func leaderOf(t *testing.T, conn *sql.Conn, table string) (store string) {
	require.NoError(t, conn.QueryRowContext(t.Context(), `SELECT store_id FROM information_schema.tikv_region_peers
		JOIN information_schema.tikv_region_status USING (region_id) WHERE is_leader AND table_name = ?`, table).Scan(&store))
	return store
}

// TestLocksMoveWithTheirLeader checks that locks of each kind keep others waiting through transfers, splits and restarts, and that
// they are released where they are then.
func TestLocksMoveWithTheirLeader(t *testing.T) {
	c := deployment.Start(t, deployment.Recommended)
	s := clusterSite(t, c, 1)
	s.resetDatabase(t)
	s.servers = s.servers[:1] // the others are restarted
	exec := func(conn *sql.Conn, text string) error {
		_, err := conn.ExecContext(t.Context(), text)
		return err
	}
	other := s.connect(t, 0)
	require.NoError(t, exec(other, "CREATE TABLE t (id INT PRIMARY KEY, k INT, n INT, KEY (k))"))
	require.NoError(t, exec(other, "INSERT INTO t VALUES (10, 10, 0), (20, 20, 0), (30, 30, 0), (70, 70, 0), (90, 90, 0)"))
	cases := []struct{ statement, probe, end string }{
		{"UPDATE t SET n = 1 WHERE k = 10", "t FORCE INDEX (k) WHERE k = 10", "COMMIT"},
		{"UPDATE t SET n = 1 WHERE id = 20", "t WHERE id = 20", "COMMIT"},
		{"SELECT * FROM t WHERE id = 30 FOR SHARE", "t WHERE id = 30", "COMMIT"},
		{"SELECT * FROM t WHERE id BETWEEN 40 AND 60 FOR SHARE", "t WHERE id BETWEEN 55 AND 56", "COMMIT"},
		{"INSERT INTO t VALUES (80, 80, 0)", "t FORCE INDEX (k) WHERE k = 80", "COMMIT"},
		{"DELETE FROM t WHERE id > 85", "t WHERE id > 95", "ROLLBACK"},
	}
	var holders []*sql.Conn
	for i, x := range cases {
		holders = append(holders, s.connect(t, i+1))
		for _, text := range []string{"BEGIN", x.statement, "SELECT COUNT(*) FROM t"} {
			require.NoError(t, exec(holders[i], text))
		}
	}
	probe := func(from string) error { return exec(other, "SELECT * FROM "+from+" FOR UPDATE NOWAIT") }
	changes := []func(){
		func() { c.TransferLeaders(t, leaderOf(t, other, "t")) },
		func() { require.NoError(t, exec(other, "SPLIT TABLE t BY (15), (50), (92)")) },
	}
	for _, server := range c.Servers[1:c.Nodes] {
		changes = append(changes, func() {
			require.NoError(t, server.Stop())
			server.Restart(t)
		})
	}
	for i, change := range changes {
		change()
		for _, x := range cases {
			assert.ErrorIs(t, probe(x.probe), &mysql.MySQLError{Number: 3572}, "%s, after change %d", x.statement, i)
		}
	}
	for i, x := range cases {
		assert.NoError(t, exec(holders[i], x.end), x.statement)
		assert.NoError(t, probe(x.probe), x.statement)
	}
}
