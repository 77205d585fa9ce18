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

// TestLostLocks has transactions take a lock and then find no row in a log, without keeping that locked. After a leader
// transfer another transaction adds that row, and takes a lock that it should have waited for. The locked range is unchanged.
// Some transactions lock it again before they commit. Two read no log, as their clients could have passed on what they had written.
// Transactions that take all their locks after two transfers have lost none, and must commit.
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
	transfer := func() {
		var leader string
		require.NoError(t, other.QueryRowContext(t.Context(), `SELECT store_id FROM information_schema.tikv_region_peers
			JOIN information_schema.tikv_region_status USING (region_id) WHERE is_leader AND table_name = 't'`).Scan(&leader))
		c.TransferLeaders(t, leader)
	}
	transfer()
	for n, x := range cases {
		run(other, n, "BEGIN", "INSERT INTO log VALUES (#)", x.second, "COMMIT")
		assert.ErrorIs(t, try(open[n], n, strings.Split(x.last, "; ")...), &mysql.MySQLError{Number: 1213}, x)
	}
	transfer() // the grant history no longer reaches back to their start
	for i, script := range unharmed {
		n := len(cases) + i
		assert.NoError(t, try(open[n], n, strings.Split(script, "; ")...), script)
	}
}
