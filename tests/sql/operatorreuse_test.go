package sql

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/sqlscript"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// reusedQueries have parameters only in their key ranges, unless a comment says otherwise.
var reusedQueries = []string{
	"SELECT s, ts FROM t WHERE id BETWEEN ? AND ? ORDER BY id",
	"SELECT SUM(n), MIN(s), COUNT(DISTINCT n) FROM t WHERE id BETWEEN ? AND ?",
	"SELECT DISTINCT s FROM t WHERE id BETWEEN ? AND ? ORDER BY s",
	"SELECT n, COUNT(*), GROUP_CONCAT(id ORDER BY id) FROM t WHERE id BETWEEN ? AND ? GROUP BY n HAVING COUNT(*) > 1 ORDER BY n",
	"SELECT id, UPPER(s) FROM t WHERE id BETWEEN ? AND ? AND n > 2 ORDER BY s DESC, id LIMIT 3",
	"SELECT id FROM t WHERE id BETWEEN ? AND ? ORDER BY id DESC LIMIT 2",
	"SELECT HOUR(ts), COUNT(*) FROM t WHERE id BETWEEN ? AND ? GROUP BY 1 ORDER BY 1",
	"SELECT id, s FROM t FORCE INDEX (k) WHERE k BETWEEN ? AND ? ORDER BY id",
	"SELECT a.id, b.s FROM t a JOIN t b ON b.id = a.k WHERE a.id BETWEEN ? AND ? ORDER BY a.id",
	"SELECT id, 1 / n FROM t WHERE id BETWEEN ? AND ? ORDER BY id",                            // some ranges warn
	"SELECT id, CAST(id % 50 AS UNSIGNED) - 1 FROM t WHERE id BETWEEN ? AND ? ORDER BY id",    // some ranges fail
	"SELECT id, CAST(SEC_TO_TIME(n) AS DATETIME) FROM t WHERE id BETWEEN ? AND ? ORDER BY id", // it depends on the date
	"SELECT id, RAND(7) FROM t WHERE id BETWEEN ? AND ? ORDER BY id",                          // it has state
	"SELECT id FROM t WHERE id > ? AND k + n > ? ORDER BY id LIMIT 4",                         // a parameter in a filter
	"SELECT id + ? FROM t WHERE id < ? ORDER BY id DESC LIMIT 4",                              // and in the result
	// The key range may or may not imply the filter.
	"SELECT id FROM t WHERE k = ? AND id > ? / 4 ORDER BY id LIMIT 2",
	"SELECT k FROM t WHERE k BETWEEN ? AND ? ORDER BY k DESC LIMIT 3",
	// Parameters below an aggregation, in an aggregate, in a pattern and in a join.
	"SELECT COUNT(*), SUM(n) FROM t FORCE INDEX (k) WHERE k > ? AND n + id < ?",
	"SELECT n, SUM(k + ?) FROM t WHERE id < ? GROUP BY n HAVING COUNT(*) > 1 ORDER BY n",
	`SELECT id FROM t WHERE s LIKE CONCAT("%", ? % 10, "%") AND id > ? ORDER BY id LIMIT 5`,
	"SELECT /*+ INL_JOIN(b) */ a.id, b.id FROM t a JOIN t b ON b.k = a.k AND b.n < ? % 20 + a.n WHERE a.id = ? ORDER BY 2",
	"SELECT /*+ INL_JOIN(b) */ a.id, b.s FROM t a LEFT JOIN t b ON b.k = a.n AND b.s > a.s WHERE a.id BETWEEN ? AND ? ORDER BY 1, 2",
	"SELECT /*+ HASH_JOIN(a, b) */ a.id, b.id, b.ts FROM t a LEFT JOIN t b ON b.s = a.s AND b.id < 9 WHERE a.id BETWEEN ? AND ? " +
		"ORDER BY 1, 2",
	"SELECT /*+ HASH_JOIN(a, b) */ a.id, b.id FROM t a RIGHT JOIN t b ON b.n > a.n AND a.id < 4 WHERE b.id BETWEEN ? AND ? " +
		"ORDER BY 1, 2",
	"SELECT id, n NOT IN (SELECT n FROM t WHERE id < ?) FROM t WHERE id > ? ORDER BY id LIMIT 9",
	"SELECT id, (SELECT MAX(n) FROM t b WHERE b.k = a.n) FROM t a WHERE id BETWEEN ? AND ? ORDER BY id",
	"SELECT id, (SELECT s FROM t b WHERE b.id > a.k AND b.n > a.n ORDER BY id LIMIT 1) FROM t a WHERE id BETWEEN ? AND ? ORDER BY id",
	"SELECT id, SUM(n) OVER (ORDER BY id) FROM t WHERE id BETWEEN ? AND ? ORDER BY id LIMIT 2, 9",
}

// TestOperatorReuse runs cached plans in concurrent sessions, with changing ranges, settings and uncommitted writes. Rows, errors
// and warnings must be those of newly built operators.
func TestOperatorReuse(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, k INT, n INT, s VARCHAR(40), ts TIMESTAMP, KEY (k))",
		`INSERT INTO t WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 300)
		SELECT i, i * 7 % 300, NULLIF(i * i % 23, 4), NULLIF(LEFT(MD5(i % 9), i % 5 * 7), ''), FROM_UNIXTIME(1e9 + i * 999) FROM r`,
		"SPLIT TABLE t BY (100), (200)")
	before := optimization.OperatorReuse.Applications()
	t.Cleanup(func() { require.Greater(t, optimization.OperatorReuse.Applications(), before) })
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 0))
			reusing, plain := prepareReused(t, c.DB, ""), prepareReused(t, c.DB, "operator_reuse,workspace_reuse")
			for range 30 {
				setup := []string{
					"ROLLBACK", "BEGIN OPTIMISTIC",
					fmt.Sprintf("SET time_zone = '%s', timestamp = %d", []string{"UTC", "Europe/Berlin"}[r.IntN(2)], 1e9+r.IntN(1e8)),
					fmt.Sprintf("UPDATE t SET n = n + 1 WHERE id %% 9 = %d", r.IntN(18)),
				}
				setup = slices.Delete(setup, 3, 3+r.IntN(2)) // only reads without own writes look records up in the stores
				reusing.exec(t, setup...)
				plain.exec(t, setup...)
				for i, query := range reusedQueries {
					from := r.IntN(320)
					to := from + r.IntN(30)
					require.Equal(t, plain.run(t, i, from, to), reusing.run(t, i, from, to), "%s with %d, %d", query, from, to)
				}
			}
		})
	}
}

// reusedSession has prepared reusedQueries.
type reusedSession struct{ conn *sql.Conn }

func prepareReused(t *testing.T, db *sql.DB, disabled string) reusedSession {
	s := reusedSession{sqltest.Connect(t, db)}
	s.exec(t, "ROLLBACK", "SET scree_disabled_optimizations = '"+disabled+"'")
	for i, query := range reusedQueries {
		s.exec(t, fmt.Sprintf("PREPARE q%d FROM '%s'", i, query))
	}
	return s
}

func (s reusedSession) exec(t *testing.T, statements ...string) {
	sqltest.Exec(t, s.conn, statements...)
}

func (s reusedSession) run(t *testing.T, query, from, to int) string {
	s.exec(t, fmt.Sprintf("SET @a = %d, @b = %d", from, to))
	var out strings.Builder
	sqlscript.Answer(&out, s.conn, fmt.Sprintf("EXECUTE q%d USING @a, @b", query))
	sqlscript.Answer(&out, s.conn, "SELECT @@warning_count")
	return out.String()
}
