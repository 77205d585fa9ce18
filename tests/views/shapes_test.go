package views

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// expectView checks the stored rows of a view, before and after a refresh. The view must not have been built again.
func (s *session) expectView(view string, want ...string) {
	s.t.Helper()
	s.expectStored(view, "SELECT * FROM "+view, want...)
	s.exec("REFRESH MATERIALIZED VIEW " + view)
	s.expectStored(view, "SELECT * FROM "+view, want...)
	require.Equal(s.t, "1", s.status(view, "builds"))
}

// dimensions: rows gain and lose their matches, and a query uses the view only if it has the same join.
func dimensions(_ *testing.T, f *fixture) {
	s := f.remote
	const totals = " name, COUNT(*) n, COUNT(one) matched, MAX(x) most FROM "
	const named = "(SELECT id, name, 1 AS one FROM d) d"
	s.exec("CREATE TABLE d (id INT PRIMARY KEY, name VARCHAR(9) NOT NULL)", "INSERT INTO d VALUES (1, 'a')",
		"CREATE MATERIALIZED VIEW w AS SELECT"+totals+"t LEFT JOIN "+named+" ON d.id = g GROUP BY name",
		"CREATE MATERIALIZED VIEW orphans AS SELECT t.id FROM d RIGHT JOIN t ON d.id = g WHERE d.id IS NULL")
	s.expectView("w", "NULL|1|0|5", "a|2|2|20")
	s.exec("UPDATE d SET id = 2")
	s.expectView("w", "NULL|2|0|20", "a|1|1|5")
	s.expectView("orphans", "1", "2")
	s.exec("INSERT INTO d VALUES (1, 'b')", "UPDATE t SET g = NULL WHERE id = 2", "UPDATE d SET name = 'c' WHERE id = 2")
	s.expectView("w", "NULL|1|0|20", "b|1|1|10", "c|1|1|5")
	s.expectView("orphans", "2")
	s.fails("UPDATE orphans SET id = 9", "not updatable")

	const query = "SELECT /*+ MV_REWRITE(w) */ COUNT(*), COUNT(DISTINCT name) FROM t "
	s.expectStored("w", query+"LEFT JOIN d ON g = d.id", "3|2")
	s.expectStored("w", query+"LEFT JOIN d ON g = d.id WHERE name = 'b'", "1|1")
	s.expectQuery("w", query+"LEFT JOIN d ON g = d.id AND name = 'b'", "3|1")
	s.expectQuery("w", query+"LEFT JOIN d ON t.id = d.id", "3|2")
	s.expectQuery("w", query+"JOIN d ON g = d.id", "2|2")
	s.expectQuery("w", query+"RIGHT JOIN d ON g = d.id", "2|2")
}

// dimensionKeys: a LEFT JOIN needs a key that is unique under the comparison of its ON clause, for as long as the view exists.
func dimensionKeys(_ *testing.T, f *fixture) {
	s := f.remote
	s.exec("CREATE TABLE d (a INT, b INT, c INT, code VARCHAR(9) COLLATE utf8mb4_bin, at TIMESTAMP NULL, "+
		"UNIQUE KEY pair (a, b), KEY (c), UNIQUE KEY (code), UNIQUE KEY (at))",
		"INSERT INTO d (a, b, c) VALUES (1, 10, 7), (1, NULL, 8)")
	const create = "CREATE MATERIALIZED VIEW w AS SELECT id, c FROM t LEFT JOIN d ON "
	for _, on := range []string{"a = g", "c = g", "a = g AND b <=> x", "a = g AND b > x", "a = g AND b = c",
		"a = g AND b = x OR c = 1", "code = g", "code = note COLLATE utf8mb4_general_ci", "at = FROM_UNIXTIME(x)"} {
		s.fails(create+on, "LEFT JOIN without equalities on a unique key of d")
	}
	s.exec(create + "a = g AND b = x")
	s.expectView("w", "1|7", "2|NULL", "3|NULL")
	s.fails("ALTER TABLE d DROP KEY pair", "would break materialized view 'test.w'")
	s.fails("DROP INDEX pair ON d", "would break materialized view 'test.w'")

	// The view cannot object while the table has another name. It then has no stored rows to offer, and its query runs.
	s.exec("RENAME TABLE d TO away", "ALTER TABLE away DROP KEY pair", "INSERT INTO away (a, b, c) VALUES (1, 10, 9)",
		"RENAME TABLE away TO d")
	s.expectQuery("w", "SELECT * FROM w", "1|7", "1|9", "2|NULL", "3|NULL")
	s.exec("DELETE FROM d WHERE c = 7", "ALTER TABLE d ADD UNIQUE KEY (b, a)", "REFRESH MATERIALIZED VIEW w")
	s.expectStored("w", "SELECT * FROM w", "1|9", "2|NULL", "3|NULL")
}

// unions: equal rows of different operands stay apart, and a query uses the view only if it has the same operands.
func unions(t *testing.T, f *fixture) {
	s := f.remote
	const both = "SELECT 'new' age, g, x FROM t UNION ALL SELECT 'old', g, x FROM old"
	s.exec("CREATE TABLE old (g BIGINT, x DECIMAL(5,1))", "INSERT INTO old VALUES (1, 10), (1, 10)",
		"CREATE MATERIALIZED VIEW listed AS SELECT g FROM t UNION ALL SELECT g FROM old UNION ALL SELECT g FROM t WHERE x > 10",
		"CREATE MATERIALIZED VIEW summed AS SELECT g, age, SUM(x) s FROM ("+both+") u GROUP BY g, age",
		"CREATE MATERIALIZED VIEW counted AS SELECT COUNT(*) n FROM ("+both+") u",
		"CREATE MATERIALIZED VIEW levels AS SELECT g, MAX(x) m FROM t GROUP BY g UNION ALL SELECT NULL, SUM(x) FROM old")
	s.exec("DELETE FROM t WHERE id = 2", "DELETE FROM old LIMIT 1", "INSERT INTO old VALUES (3, 0.5)")
	s.expectView("listed", "1", "1", "2", "3")
	s.expectView("summed", "1|new|10.0", "1|old|10.0", "2|new|5.0", "3|old|0.5")
	s.expectView("counted", "4")
	s.fails("DELETE FROM listed", "not updatable")
	s.expectView("levels", "1|10.0", "2|5.0", "NULL|10.5")

	const query = "SELECT /*+ MV_REWRITE(summed) */ SUM(x) FROM (%s) u WHERE g = 1"
	s.expectStored("summed", fmt.Sprintf(query, both), "20.0")
	s.expectQuery("summed", fmt.Sprintf(query, both+" WHERE x < 1"), "10.0")
	s.expectQuery("summed", fmt.Sprintf(query, strings.Replace(both, "x FROM t", "id x FROM t", 1)), "11.0")
	s.expectStored("levels", "SELECT /*+ MV_REWRITE(levels) */ SUM(x) FROM old", "10.5")
	s.exec("DELETE FROM old")
	s.expectView("levels", "1|10.0", "2|5.0", "NULL|NULL")

	// The number of queries for the changes grows with the sum of the operands, not with their product.
	operands := "SELECT x FROM t" + strings.Repeat(" UNION ALL SELECT x FROM t", 19)
	s.exec("CREATE MATERIALIZED VIEW many AS SELECT SUM(x) s FROM ("+operands+") u", "UPDATE t SET x = 1")
	s.expectView("many", "40")
	require.Equal(t, []string{"levels"}, s.scannedTables("SELECT * FROM levels"))
}

// distinctCounts: a value counts until its last row is gone, and equal spellings count once.
func distinctCounts(_ *testing.T, f *fixture) {
	s := f.remote
	s.exec("CREATE TABLE m (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_general_ci, r DOUBLE)",
		"CREATE MATERIALIZED VIEW w AS SELECT COUNT(DISTINCT name) a, COUNT(DISTINCT r) b, COUNT(DISTINCT name, r) c, MAX(r) m FROM m")
	s.expectView("w", "0|0|0|NULL")
	s.exec("INSERT INTO m VALUES (1, 'a', 0), (2, 'A ', -0e0), (3, 'b', 2), (4, 'b', NULL), (5, NULL, 3)")
	s.expectView("w", "2|3|2|3")
	s.exec("DELETE FROM m WHERE id IN (2, 3, 5)")
	s.expectView("w", "2|1|1|0")
}

// exactVariance returns the population variance of some values, rounded once.
func exactVariance(values []float64) float64 {
	n, mean, squares := big.NewRat(int64(len(values)), 1), new(big.Rat), new(big.Rat)
	for _, x := range values {
		mean.Add(mean, new(big.Rat).SetFloat64(x))
	}
	mean.Quo(mean, n)
	for _, x := range values {
		d := new(big.Rat).SetFloat64(x)
		squares.Add(squares, d.Mul(d.Sub(d, mean), d))
	}
	rounded, _ := squares.Quo(squares, n).Float64()
	return rounded
}

// variances keep their digits if the mean is far larger than the spread, and after far larger values have come and gone. That holds
// for a stored group, and for a group that is combined from many.
func variances(t *testing.T, f *fixture) {
	s, random := f.remote, rand.New(rand.NewPCG(1, 1))
	s.exec("CREATE TABLE m (id INT PRIMARY KEY, k INT, one INT, r DOUBLE)",
		"CREATE MATERIALIZED VIEW whole AS SELECT one, VAR_POP(r) v FROM m GROUP BY one",
		"CREATE MATERIALIZED VIEW pieces AS SELECT VAR_POP(r) v, COUNT(DISTINCT k) n FROM m")
	for _, c := range []struct{ mean, spread float64 }{
		{0, 1}, {1e9, 1e-3}, {-1e15, 1}, {1 << 48, 0.1}, {0.1, 1e-17}, {1e150, 1e135}, {1e-140, 1e-150},
		{0.1, 0}, {1e153, 0}, {5e-324, 0},
	} {
		values, rows := make([]float64, 200), make([]string, 200)
		for i := range values {
			values[i] = c.mean + c.spread*random.NormFloat64()
			rows[i] = fmt.Sprintf("(%d, %d, 1, %.17e)", i, int(math.Sqrt(float64(i))), values[i])
		}
		s.exec("DELETE FROM m", "INSERT INTO m VALUES (-1, 0, 1, 1e152), (-2, 5, 1, -3.3), (-3, 99, 1, NULL), "+strings.Join(rows, ", "))
		for _, view := range []string{"whole", "pieces"} {
			s.exec("REFRESH MATERIALIZED VIEW " + view)
		}
		s.exec("DELETE FROM m WHERE id IN (-1, -2)")
		for _, view := range []string{"whole", "pieces"} {
			got, err := strconv.ParseFloat(s.rows("SELECT v FROM " + view)[0], 64)
			require.NoError(t, err)
			want := exactVariance(values)
			assert.InDelta(t, want, got, 1e-14*want, "%s with %v", view, c)
			require.Equal(t, "1|0", s.status(view, "builds, gateway_fallbacks"))
		}
	}

	s.exec("DELETE FROM m",
		"CREATE MATERIALIZED VIEW w AS SELECT VAR_POP(r) a, VAR_SAMP(r) b, STDDEV_POP(r) c, STDDEV_SAMP(r) d FROM m")
	s.expectView("w", "NULL|NULL|NULL|NULL")
	s.exec("INSERT INTO m (id, r) VALUES (1, 1.7e308), (2, NULL)")
	s.expectView("w", "0|NULL|0|NULL")
	s.exec("UPDATE m SET r = 1.7e308")
	s.expectView("w", "0|0|0|0")
	s.exec("UPDATE m SET r = 4 * id")
	s.expectView("w", "4|8|2|2.8284271247461903")
	s.expect("SHOW WARNINGS")
	s.exec("UPDATE m SET r = 1e200 * id")
	s.fails("SELECT * FROM w", "out of range")
}

// joinLookups: a join with few rows reads only their groups, with the changes that are not stored yet.
func joinLookups(t *testing.T, f *fixture) {
	s := f.remote
	s.exec("CREATE TABLE sale (id INT PRIMARY KEY, g INT, code CHAR(6), name VARCHAR(9) COLLATE utf8mb4_general_ci, x INT)",
		"INSERT INTO sale SELECT n, n, n, n, 1 FROM generate_series(1, 3000) s (n)",
		"CREATE TABLE wanted (g INT, code CHAR(6), name VARCHAR(9) COLLATE utf8mb4_general_ci)",
		"INSERT INTO wanted VALUES (1, 1, 1), (2, 2, 2), (0, 0, 0), (NULL, NULL, NULL)", "ANALYZE TABLE wanted")
	for _, c := range []struct{ key, query string }{
		{"g", "SELECT g k, SUM(x) n FROM sale GROUP BY g"},
		{"code", "SELECT code k, SUM(x) n FROM sale GROUP BY code"},
		{"name", "SELECT name k, SUM(x) n, VAR_POP(x) v FROM sale GROUP BY name"},
		{"g", "SELECT g k, COUNT(DISTINCT x) * MAX(x) n FROM sale GROUP BY g HAVING COUNT(*) > 0"},
		{"g", "SELECT id k, x n FROM sale"},
		{"g", "SELECT g k, x n FROM sale WHERE id < 2 UNION ALL SELECT g, x FROM sale WHERE id >= 2"},
	} {
		s.exec("UPDATE sale SET x = 1 WHERE id = 2", "CREATE OR REPLACE MATERIALIZED VIEW w AS "+c.query,
			"UPDATE sale SET x = 5 WHERE id = 2")
		for join, want := range map[string][]string{"JOIN": {"1|1", "2|5"}, "LEFT JOIN": {"0|NULL", "1|1", "2|5", "NULL|NULL"}} {
			for _, hint := range []string{"", uncached} {
				query := fmt.Sprintf("SELECT %s wanted.g, n FROM wanted %s w ON k = wanted.%s", hint, join, c.key)
				s.expectStored("w", query, want...)
				plan := strings.Join(s.rows("EXPLAIN ANALYZE FORMAT=ROW "+query), "\n")
				assert.Regexp(t, `BatchScan_\d+\|[\d.]+\|2\|root\|table:w\|`, plan, "%s over %s", query, c.query)
			}
		}
	}
}
