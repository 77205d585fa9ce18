package sql

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
)

// testExchangedConcat checks that the stores compute GROUP_CONCAT, and cut it, warn and fail as the gateway does.
func testExchangedConcat(t *testing.T, conn *sql.Conn) {
	const (
		inStores = `HashAgg\S*\t\S+\t[1-9]\d*\tcop\[scree\]\t\t.*stores:\{\d.*group_concat`
		byID     = "SELECT u, GROUP_CONCAT(s, '/', d ORDER BY id DESC SEPARATOR 'ä') FROM l GROUP BY u ORDER BY u"
	)
	compare := func(conn *sql.Conn, query string) {
		for _, limit := range []string{"31", "100000", "DEFAULT"} {
			queries, set := []string{query, "SELECT @@warning_count"}, ", group_concat_max_len = "+limit
			require.Equal(t, answers(t, conn, atGateway+set, queries), answers(t, conn, exchanged+set, queries), "%s, %s", query, limit)
		}
	}
	for _, query := range []string{
		byID,
		"SELECT GROUP_CONCAT(id ORDER BY t, id), COUNT(*) FROM l",
		"SELECT t, GROUP_CONCAT(DISTINCT id % 9), MEDIAN(id), AVG(d) FROM l GROUP BY t ORDER BY t",
		"SELECT u, GROUP_CONCAT(DISTINCT id % 9) FROM l GROUP BY u ORDER BY u",
		"SELECT SUM(LENGTH(x)), COUNT(x) FROM (SELECT GROUP_CONCAT(i) x FROM l GROUP BY u HAVING LENGTH(x) > 30 OR x IS NULL) y",
		"SELECT l.u, GROUP_CONCAT(r.t ORDER BY r.id) FROM l JOIN r ON l.id = r.id GROUP BY l.u ORDER BY l.u",
	} {
		compare(conn, query)
		awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=ROW "+query, inStores)
	}
	compare(conn, "SELECT GROUP_CONCAT(id) FROM l WHERE i + d > 9999")
	compare(conn, "SELECT u, GROUP_CONCAT(id) FROM (SELECT u, id FROM l ORDER BY -id LIMIT 4000) x GROUP BY u ORDER BY u")
	compare(conn, "SELECT u, GROUP_CONCAT(id) FROM (SELECT u, id FROM l ORDER BY id DESC) x GROUP BY u ORDER BY u")

	answers(t, conn, "CREATE TABLE lists (u INT, list TEXT)", nil)
	answers(t, conn, exchanged+", group_concat_max_len = 31", nil)
	_, err := conn.ExecContext(t.Context(), "INSERT INTO lists "+byID)
	require.ErrorContains(t, err, "1260")
	answers(t, conn, "SET group_concat_max_len = DEFAULT", nil)
}
