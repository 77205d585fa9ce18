package isolation

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/deployment"
)

// TestLostLocks has transactions take a lock and then find no row in a log, without keeping that locked. After a leader
// transfer another transaction adds that row, and takes a lock that it should have waited for. The locked range is unchanged.
func TestLostLocks(t *testing.T) {
	const insert, query, remove = "INSERT INTO t VALUES (#5, #5)", "SELECT * FROM log WHERE n = #", "DELETE FROM t WHERE k = #5"
	cases := []struct{ level, first, read, second string }{ // # is the number of the case
		{"REPEATABLE READ", insert, query, remove},
		{"REPEATABLE READ", insert, query + " FOR UPDATE SKIP LOCKED", remove},
		{"REPEATABLE READ", insert, "CHECKSUM TABLE log", remove},
		{"READ COMMITTED", insert, "DELETE FROM log WHERE n = #", remove},
		{"READ COMMITTED", "UPDATE t SET k = #5 WHERE id = #1", query, remove},
		{"REPEATABLE READ", "SET @k = (SELECT k FROM t WHERE id = #1)", query, "SELECT * FROM t WHERE id = #1 FOR UPDATE"},
	}
	c := deployment.Start(t, deployment.Recommended)
	s := clusterSite(t, c, 1)
	s.resetDatabase(t)
	run := func(conn *sql.Conn, n int, statements ...string) {
		for _, text := range statements {
			_, err := conn.ExecContext(t.Context(), strings.ReplaceAll(text, "#", fmt.Sprint(n+1)))
			require.NoError(t, err, text)
		}
	}
	other := s.connect(t, 0)
	run(other, 0, "CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))", "CREATE TABLE log (n INT)")
	var open []*sql.Conn
	for n, x := range cases {
		open = append(open, s.connect(t, n+1))
		run(open[n], n, "INSERT INTO t VALUES (#1, #1)", "SET TRANSACTION ISOLATION LEVEL "+x.level, "BEGIN", x.first, x.read)
	}
	var leader string
	require.NoError(t, other.QueryRowContext(t.Context(), `SELECT store_id FROM information_schema.tikv_region_peers
		JOIN information_schema.tikv_region_status USING (region_id) WHERE is_leader AND table_name = 't'`).Scan(&leader))
	c.TransferLeaders(t, leader)
	for n, x := range cases {
		run(other, n, "BEGIN", "INSERT INTO log VALUES (#)", x.second, "COMMIT")
		_, err := open[n].ExecContext(t.Context(), "COMMIT")
		require.ErrorIs(t, err, &mysql.MySQLError{Number: 1213}, x)
	}
}
