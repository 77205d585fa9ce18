package sql

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestFirstRows checks that ORDER BY ... LIMIT, MIN/MAX and OR queries return the same rows with and without indexes, also on
// partitioned tables and with uncommitted writes.
func TestFirstRows(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec(`CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c VARCHAR(10) COLLATE utf8mb4_general_ci, s TIMESTAMP NULL,
		n VARCHAR(10),
			KEY (a), KEY (b, a), KEY (c), KEY (s), KEY (n(2)))`,
		`CREATE TABLE p (id INT, a INT, b INT, c VARCHAR(10) COLLATE utf8mb4_general_ci, s TIMESTAMP NULL, n VARCHAR(10),
			PRIMARY KEY (id), KEY (a), KEY (b, a), KEY (c), KEY (s))
			PARTITION BY HASH (id) PARTITIONS 3`,
		"CREATE TABLE u (id INT PRIMARY KEY, t INT, x INT, KEY (t))")
	random := rand.New(rand.NewPCG(1, 1))
	row := func(i int) string { // no DST transition of systemZone skips minute 45
		return fmt.Sprintf("(%d, NULLIF(%d, 3), %d, '%c%d', '2024-01-01 00:45' + INTERVAL %d HOUR, NULLIF('n%d', 'n5'))",
			i, random.IntN(500), random.IntN(5), "aAbBcC"[random.IntN(6)], random.IntN(50), random.IntN(9000), random.IntN(20))
	}
	insertMany(c, "t", 3000, row)
	insertMany(c, "p", 3000, row)
	insertMany(c, "u", 3000, func(i int) string { return fmt.Sprintf("(%d, %d, %d)", i, random.IntN(4000), random.IntN(30)) })
	c.Exec("ANALYZE TABLE t, p, u")
	ctx := context.Background()
	conn, err := c.DB.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()

	check := func(query string) {
		t.Helper()
		got, err := tpch.Rows(ctx, conn, strings.ReplaceAll(query, "/*ix*/", ""))
		require.NoError(t, err, query)
		want, err := tpch.Rows(ctx, conn, strings.ReplaceAll(query, "/*ix*/", "USE INDEX ()"))
		require.NoError(t, err, query)
		require.Equal(t, want, got, query)
	}
	compare := func(n int) {
		t.Helper()
		for range n {
			check(randomFirstRows(random))
		}
	}
	compare(150)
	sqltest.Exec(t, conn, "BEGIN", "DELETE FROM t WHERE id % 7 = 0", "UPDATE t SET a = a + 100 WHERE b = 2",
		"INSERT INTO t VALUES (9000, -1, 1, 'a', NULL, 'x')",
		"DELETE FROM p WHERE id % 5 = 0", "UPDATE u SET t = 9000 WHERE x = 7")
	compare(100)
}

func randomFirstRows(random *rand.Rand) string {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	table := pick("t", "t", "p")
	where := pick("1 = 1", "b = 2", "a > 400", "a IS NOT NULL", "c > 'b3'", "b = 1 AND a < 100", "n LIKE 'n1%'",
		"a = 7 OR c = 'b7'", "a = 7 OR b = 3 AND a > 450",
		"(b, a) > (2, 250)", "s >= '2024-06-01'", "id > 1500", "n = 'n7' AND b = 0")
	if random.IntN(5) == 0 {
		return fmt.Sprintf("SELECT MIN(a), MAX(a), MAX(s), MIN(id) FROM %s /*ix*/ WHERE %s", table, where)
	}
	direction := pick("", " DESC")
	var order []string
	for _, column := range strings.Split(pick("a", "b,a", "a,b", "c", "s", "id", "n,a"), ",") {
		order = append(order, table+"."+column+direction)
	}
	if order[0] != table+".id"+direction { // a total order makes the result deterministic
		order = append(order, table+".id"+pick(direction, direction, " DESC"))
	}
	limit := pick("1", "5", "3, 4", "40", "100, 20")
	where = strings.NewReplacer("id >", table+".id >").Replace(where)
	switch random.IntN(4) {
	case 0:
		return fmt.Sprintf("SELECT %[1]s.id, a, x, u.id FROM %[1]s /*ix*/ JOIN u /*ix*/ ON u.t = %[1]s.id WHERE %[2]s "+
			"ORDER BY %[3]s, u.id LIMIT %[4]s", table, where, strings.Join(order, ", "), limit)
	case 1:
		return fmt.Sprintf("SELECT %[1]s.id, a, u.x FROM %[1]s /*ix*/ LEFT JOIN u /*ix*/ ON u.id = %[1]s.a AND u.x > 10 "+
			"WHERE %[2]s ORDER BY %[3]s LIMIT %[4]s", table, where, strings.Join(order, ", "), limit)
	case 2:
		return fmt.Sprintf("SELECT %[1]s.id, a, u.x FROM %[1]s /*ix*/ JOIN u /*ix*/ ON u.id = %[1]s.a WHERE %[2]s "+
			"ORDER BY %[3]s LIMIT %[4]s", table, where, strings.Join(order, ", "), limit)
	}
	return fmt.Sprintf("SELECT id, a, b, c, s, n FROM %s /*ix*/ WHERE %s ORDER BY %s LIMIT %s", table, where,
		strings.Join(order, ", "), limit)
}

// A batched join whose outer table ends in the last part before its fallback returns its rows. Django's get() makes such queries.
func TestFirstRowsOfSmallJoin(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE author (id BIGINT PRIMARY KEY, name VARCHAR(10))",
		"CREATE TABLE ranking (id BIGINT PRIMARY KEY, author BIGINT NOT NULL, KEY (author))")
	ctx := t.Context()
	conn, err := c.DB.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	sqltest.Exec(t, conn, // uncommitted, so that the tables have no statistics
		"BEGIN", "INSERT INTO author VALUES (1, 'a1'), (2, 'a2')", "INSERT INTO ranking VALUES (7, 1), (8, 2)")
	const query = "SELECT r.id FROM ranking r JOIN author a ON r.author = a.id WHERE a.name = 'a1' LIMIT 21"
	plan, err := tpch.Rows(ctx, conn, "EXPLAIN FORMAT=ROW "+query)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(plan), "FirstRows")
	rows, err := tpch.Rows(ctx, conn, query)
	require.NoError(t, err)
	require.Equal(t, []string{"7"}, rows)
}
