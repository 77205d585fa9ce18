package views

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"io"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

const (
	totals      = "SELECT g, COUNT(*) AS n, SUM(x) AS total FROM t GROUP BY g"
	createTotal = "CREATE MATERIALIZED VIEW v AS " + totals
)

// TestBehavior runs its cases on one cluster. Each starts with a table t and a view v of its totals.
func TestBehavior(t *testing.T) {
	t.Parallel()
	shared := newFixture(t, testcluster.Options{})
	for name, run := range map[string]func(*testing.T, *fixture){
		"statements": statements, "refusals": refusals, "values": values, "settings": settings, "transactions": transactions,
		"rewriting": rewriting, "privileges": privileges, "alterations": alterations, "large changes": largeChanges,
		"cancellation": cancellation, "failed build": failedBuild, "flashback": flashback, "renames": renames,
		"range deletion": rangeDeletion, "ingestion": ingestion, "many versions": manyVersions, "lookups": lookups,
		"dimensions": dimensions, "dimension keys": dimensionKeys, "unions": unions, "distinct counts": distinctCounts,
		"variances": variances, "join lookups": joinLookups,
		"cached rows": cachedRows, "cache saves scans": cacheSavesScans,
		"reader's zone": readersZone, "locking reads": lockingReads, "array index": arrayIndex, "insert from own view": insertFromOwnView,
	} {
		t.Run(name, func(t *testing.T) {
			f := *shared
			f.local, f.remote = connect(t, f.DB), connect(t, f.remoteDB)
			f.local.exec("DROP DATABASE IF EXISTS test", "CREATE DATABASE test", "USE test")
			f.remote.exec("USE test")
			createTotals(f.local)
			run(t, &f)
		})
	}
}

func createTotals(s *session) {
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, g INT, x INT, note TEXT)",
		"INSERT INTO t (id, g, x) VALUES (1, 1, 10), (2, 1, 20), (3, 2, 5)", createTotal)
}

func (s *session) fails(text, message string) {
	s.t.Helper()
	require.ErrorContains(s.t, s.try(text), message, text)
}

func statements(t *testing.T, f *fixture) {
	s, query := f.remote, "(`g`, `n`, `total`) AS SELECT `g`,COUNT(1) AS `n`,SUM(`x`) AS `total` FROM `t` GROUP BY `g`"
	shown := strings.Split(s.rows("SHOW CREATE MATERIALIZED VIEW v")[0], "|")
	require.Equal(t, "CREATE DEFINER=`root`@`%` SQL SECURITY DEFINER MATERIALIZED VIEW `v` "+query, shown[1])
	require.Equal(t, "Europe/Berlin", shown[5])
	require.Regexp(t, "CREATE ALGORITHM=TEMPTABLE DEFINER=`root`@`%` SQL SECURITY DEFINER \n"+
		`/\*M!999999 scree MATERIALIZED \(.*time_zone='Europe/Berlin'.*\) \*/ `+regexp.QuoteMeta("VIEW `v` "+query),
		s.rows("SHOW CREATE VIEW v")[0])
	s.fails("CREATE MATERIALIZED (max_allowed_packet='1') VIEW w AS SELECT COUNT(*) FROM t", "1235")
	s.fails("CREATE MATERIALIZED (time_zone='nowhere') VIEW w AS SELECT COUNT(*) FROM t", "1298")
	require.Equal(t, "ready|2|3|1", s.status("v", "state, stored_rows, build_rows_read, stored_bytes > 0"))
	s.fails(createTotal, "1050")
	s.exec("CREATE MATERIALIZED VIEW IF NOT EXISTS v AS SELECT id FROM t", "DROP MATERIALIZED VIEW v", shown[1], "RENAME TABLE v TO w")
	s.expectStored("w", "SELECT * FROM w", "1|2|30", "2|1|5")
	s.fails("ALTER VIEW w AS SELECT 1", "ALTER VIEW of a materialized view")
	s.exec("CREATE OR REPLACE MATERIALIZED VIEW w (a, b) AS SELECT id, x FROM t WHERE g = 1", "CREATE VIEW plain AS SELECT * FROM w")
	s.expectStored("w", "SELECT b FROM plain WHERE a = 2", "20")
	for _, view := range []string{"w", "plain"} {
		s.fails("UPDATE "+view+" SET b = 1", "not updatable")
		s.fails("DELETE FROM "+view, "not updatable")
		s.fails("INSERT INTO "+view+" VALUES (9, 9)", "not insertable")
	}
	for _, verb := range []string{"DROP", "REFRESH", "SHOW CREATE"} {
		s.fails(verb+" MATERIALIZED VIEW plain", "is not MATERIALIZED VIEW")
	}
	s.exec("DROP MATERIALIZED VIEW IF EXISTS w, absent")
	s.expect("SELECT * FROM information_schema.materialized_views")
}

func refusals(t *testing.T, f *fixture) {
	f.local.exec("CREATE FUNCTION twice(a INT) RETURNS INT DETERMINISTIC RETURN 2 * a",
		"CREATE TABLE o (e ENUM('a'), j JSON, d TIME) PARTITION BY HASH (HOUR(d)) PARTITIONS 2")
	for query, construct := range map[string]string{
		"SELECT id FROM t WHERE x < NOW() + 1":                   "NOW()",
		"SELECT g, SUM(x) * RAND() FROM t GROUP BY g":            "RAND()",
		"SELECT UUID() FROM t":                                   "UUID()",
		"SELECT id, UNIX_TIMESTAMP() FROM t":                     "UNIX_TIMESTAMP()",
		"SELECT id, CONCAT(USER(), 'a') FROM t":                  "USER()",
		"SELECT SLEEP(0) FROM t":                                 "SLEEP()",
		"SELECT CAST(d AS DATETIME) FROM o":                      "a conversion that depends on the current date",
		"SELECT id + @@wait_timeout FROM t":                      "variables",
		"SELECT twice(x) FROM t":                                 "stored functions",
		"SELECT a.id FROM t a LEFT JOIN t b ON a.id = b.g":       "LEFT JOIN without equalities on a unique key of t",
		"SELECT a.id FROM t a LEFT JOIN (t b, o) ON a.g = b.id":  "LEFT JOIN to a join or a union",
		"SELECT a.id FROM t a FULL OUTER JOIN t b ON a.g = b.id": "FULL OUTER JOIN",
		"SELECT id FROM t EXCEPT ALL (SELECT g FROM t)":          "UNION DISTINCT, INTERSECT and EXCEPT",
		"SELECT COUNT(DISTINCT j) FROM o":                        "COUNT(DISTINCT) of JSON values",
		"SELECT id FROM t WHERE g IN (SELECT id FROM t)":         "subqueries",
		"SELECT id, (SELECT MAX(id) FROM t) FROM t":              "subqueries",
		"SELECT id FROM t UNION SELECT g FROM t":                 "UNION DISTINCT, INTERSECT and EXCEPT",
		"SELECT g, COUNT(*) FROM t GROUP BY g ORDER BY 2":        "ORDER BY",
		"SELECT id FROM t LIMIT 1":                               "LIMIT",
		"SELECT g, COUNT(*) FROM t GROUP BY g WITH ROLLUP":       "ROLLUP and GROUPING SETS",
		"SELECT RANK() OVER (ORDER BY x) FROM t":                 "window functions",
		"SELECT SUM(DISTINCT x) FROM t":                          "SUM(DISTINCT)",
		"SELECT GROUP_CONCAT(x) FROM t":                          "GROUP_CONCAT()",
		"SELECT DISTINCT COUNT(*) FROM t GROUP BY g":             "more than one GROUP BY or DISTINCT",
		"SELECT MAX(e) FROM o":                                   "MAX() of ENUM, SET or JSON values",
		"SELECT COUNT(*) FROM o GROUP BY j":                      "groups of JSON values",
		"SELECT e FROM o PARTITION (p0)":                         "PARTITION",
		"SELECT g FROM v":                                        "other views",
		"SELECT COUNT(*) FROM information_schema.SCHEMATA":       "system tables",
		"SELECT 1":                    "queries without a table",
		"SELECT id FROM t FOR UPDATE": "locking clauses",
		"SELECT n FROM t, generate_series(1, 2) series (n)": "generate_series",
	} {
		assert.ErrorContains(t, f.local.try("CREATE MATERIALIZED VIEW w AS "+query), "'"+construct+" in a materialized view'", query)
	}
	f.local.expect("SHOW TABLES LIKE 'w'")
}

// values covers what the differential test leaves unspecified. Each read is checked before and after a refresh.
func values(_ *testing.T, f *fixture) {
	s := f.local
	check := func(view string, want ...string) {
		s.t.Helper()
		s.expectStored(view, "SELECT * FROM "+view, want...)
		s.exec("REFRESH MATERIALIZED VIEW " + view)
		s.expectStored(view, "SELECT * FROM "+view, want...)
	}
	s.exec("CREATE TABLE m (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_general_ci, r DOUBLE)",
		"CREATE MATERIALIZED VIEW overall AS SELECT COUNT(*) n, SUM(r) s, AVG(r) a, MIN(name) m FROM m",
		"CREATE MATERIALIZED VIEW names AS SELECT DISTINCT name FROM m")
	check("overall", "0|NULL|NULL|NULL")
	s.exec("INSERT INTO m VALUES (1, 'abc', 1e300), (2, 'ABC', 0.1), (3, NULL, 4.9e-324), (4, NULL, -1.7e308)",
		"REFRESH MATERIALIZED VIEW overall COMPLETE", "REFRESH MATERIALIZED VIEW names", "DELETE FROM m WHERE id IN (1, 4)")
	check("names", "ABC", "NULL") // a spelling that exists
	check("overall", "2|0.1|0.05|ABC")
	s.exec("DELETE FROM m WHERE id = 2")
	check("overall", "1|5e-324|5e-324|NULL")
	s.exec("DELETE FROM m")
	check("overall", "0|NULL|NULL|NULL")

	s.exec("INSERT INTO m (id, r) VALUES (1, 0), (2, -0e0), (3, 0)",
		"CREATE MATERIALIZED VIEW zeros AS SELECT r, COUNT(*) n FROM m GROUP BY r",
		"CREATE MATERIALIZED VIEW each_zero AS SELECT r FROM m")
	const signs = "SELECT /*+ MV_REWRITE(zeros) */ CONCAT(r), COUNT(*) FROM m GROUP BY 1"
	s.expectStored("zeros", signs, "-0|1", "0|2")
	s.expectStored("zeros", "SELECT n FROM zeros", "3")
	s.exec("UPDATE m SET r = 1 WHERE id = 1", "UPDATE m SET r = -0e0 WHERE id = 1")
	s.expectStored("zeros", signs, "-0|2", "0|1")
	check("each_zero", "-0", "-0", "0")

	// The old row of one table overflows with the new row of the other, although the two have never existed together.
	s.exec("CREATE TABLE a (id INT PRIMARY KEY, x BIGINT)", "CREATE TABLE b LIKE a",
		"INSERT INTO a VALUES (1, 1 << 62)", "INSERT INTO b VALUES (1, 1)",
		"CREATE MATERIALIZED VIEW product AS SELECT SUM(a.x * b.x) s FROM a JOIN b USING (id)", "UPDATE a, b SET a.x = 1, b.x = 8")
	s.expect("SELECT * FROM product", "8")
	s.exec("REFRESH MATERIALIZED VIEW product")
	check("product", "8")
}

func settings(_ *testing.T, f *fixture) {
	f.local.exec("CREATE TABLE e (at TIMESTAMP PRIMARY KEY, u INT UNSIGNED)", "SET sql_mode = 'NO_UNSIGNED_SUBTRACTION'",
		"CREATE MATERIALIZED VIEW days AS SELECT DATE(at) day, SUM(u - 2) s FROM e GROUP BY 1",
		"CREATE MATERIALIZED VIEW instants AS SELECT at FROM e", "SET sql_mode = DEFAULT")
	s := f.remote
	s.exec("SET time_zone = '+00:00'",
		"INSERT INTO e VALUES ('2024-10-26 22:30:00', 1), ('2024-10-27 00:30:00', 1), ('2024-10-27 01:30:00', 1)")
	s.expectStored("days", "SELECT * FROM days", "2024-10-27|-3")
	s.expectStored("instants", "SELECT TIME(at) FROM instants", "00:30:00", "01:30:00", "22:30:00")
	s.expectQuery("days", "SELECT /*+ NO_MV_REWRITE() */ * FROM days", "2024-10-27|-3")
	s.expectStored("days", "SELECT id, (SELECT MAX(s) FROM days WHERE s < -t.g) FROM t", "1|-3", "2|-3", "3|-3")
	s.exec("INSERT INTO t (id, x) SELECT 9, s FROM days", "SET sql_mode = 'NO_UNSIGNED_SUBTRACTION'")
	s.expect("SELECT x FROM t WHERE id = 9", "-3")
	const query = "SELECT /*+ MV_REWRITE(days) */ DATE(at), SUM(u - 2) FROM e GROUP BY 1"
	s.expectQuery("days", query, "2024-10-26|-1", "2024-10-27|-2")
	s.exec(berlin)
	s.expectStored("days", query, "2024-10-27|-3")

	const converted = " CONVERT_TZ(d, 'SYSTEM', '+00:00') k, COUNT(*) FROM c GROUP BY 1"
	s.exec("CREATE TABLE c (d DATETIME)", "INSERT INTO c VALUES ('2026-01-01')", "CREATE MATERIALIZED VIEW utc AS SELECT"+converted,
		"SET time_zone = '+09:00'")
	s.expect("SELECT /*+ MV_REWRITE() */"+converted, s.rows("SELECT /*+ NO_MV_REWRITE() */"+converted)...)
}

// readersZone shows that a TIMESTAMP of a view is the same instant in every zone, also in the repeated hour of either zone.
func readersZone(_ *testing.T, f *fixture) {
	s := f.local
	s.exec("SET time_zone = '+00:00', sql_mode = ''", "CREATE TABLE visit (id INT PRIMARY KEY, at TIMESTAMP(3) NULL)",
		"INSERT INTO visit VALUES (1, '2024-10-27 00:30:00.5'), (2, '2024-10-27 01:30:00.25'), (3, NULL), (4, 0)",
		"INSERT INTO visit VALUES (5, '2026-03-01 12:00')",
		"CREATE TABLE copy LIKE visit")
	zones := []string{"+00:00", "Europe/Berlin", "+09:00"}
	for _, own := range zones {
		s.exec("SET time_zone = '"+own+"'", "CREATE MATERIALIZED VIEW seen AS SELECT id, at FROM visit",
			"CREATE MATERIALIZED VIEW newest AS SELECT MAX(at) at FROM visit")
		for _, readers := range zones {
			s.exec("SET time_zone = '" + readers + "'")
			const instants = "SELECT id, at, UNIX_TIMESTAMP(at) FROM %s ORDER BY at DESC, id"
			want := s.rows(fmt.Sprintf(instants, "visit"))
			s.expect(fmt.Sprintf(instants, "seen"), want...)
			s.expect("SELECT id FROM visit WHERE at = (SELECT at FROM newest)", "5")
			s.exec("DELETE FROM copy", "INSERT INTO copy SELECT * FROM seen")
			s.expect(fmt.Sprintf(instants, "copy"), want...)
		}
		s.exec("DROP MATERIALIZED VIEW seen", "DROP MATERIALIZED VIEW newest")
	}
}

// A query that reads the target of its INSERT runs to its end first, also if it reads it through a view of another zone.
func insertFromOwnView(_ *testing.T, f *fixture) {
	s := f.local
	s.exec("SET time_zone = '+00:00'", "CREATE TABLE item (n INT, at TIMESTAMP NULL)", "INSERT INTO item (n) VALUES (0), (0), (0)",
		"CREATE FUNCTION items() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM item)",
		"CREATE MATERIALIZED VIEW listed AS SELECT n, at FROM item", "SET time_zone = '+09:00'",
		"INSERT INTO item (n) SELECT items() FROM listed")
	s.expect("SELECT n FROM item WHERE n > 0", "3", "3", "3")
}

// lockingReads shows that FOR UPDATE of a view locks the table rows behind it.
func lockingReads(t *testing.T, f *fixture) {
	s, other := f.local, f.remote
	s.exec("CREATE MATERIALIZED VIEW plain AS SELECT id, x FROM t")
	const free = "SELECT id FROM t ORDER BY id FOR UPDATE SKIP LOCKED"
	all := other.rows(free)
	require.Equal(t, []string{"1", "2", "3"}, all)
	const rowsOnly = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED" // which keeps no ranges
	s.exec(rowsOnly, "BEGIN")
	s.expect("SELECT id FROM plain WHERE id = 1 FOR UPDATE", "1")
	other.expect(free, "2", "3")
	s.expect("SELECT total FROM v WHERE g = 2 FOR UPDATE", "5")
	other.expect(free, "2")
	s.exec("ROLLBACK", "SET time_zone = '+09:00'", rowsOnly, "BEGIN")
	s.expect("SELECT total FROM v WHERE g = 2 FOR UPDATE", "5") // with other settings, the view is evaluated as a whole
	other.expect(free)
	s.exec("ROLLBACK")
}

func transactions(_ *testing.T, f *fixture) {
	s, other, read := f.local, f.remote, "SELECT total FROM v WHERE g = 2"
	add := func() { other.exec("UPDATE t SET x = x + 1 WHERE id = 3", "REFRESH MATERIALIZED VIEW v COMPLETE") }
	s.exec("BEGIN", "SET @before = @@tidb_current_ts")
	s.expectStored("v", read, "5")
	add()
	s.expectStored("v", read, "5")
	s.exec("INSERT INTO t (id, g, x) VALUES (4, 2, 100)")
	s.expectQuery("v", read, "105")
	s.exec("ROLLBACK", "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "BEGIN")
	s.expectStored("v", read, "6")
	add()
	s.expectStored("v", read, "7")
	s.exec("COMMIT", "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", "BEGIN")
	s.expectQuery("v", read, "7")
	s.exec("COMMIT", "BEGIN")
	s.expectQuery("v", read+" FOR UPDATE", "7")
	s.exec("COMMIT", "SET tidb_snapshot = @before")
	s.expect(read, "5")
	s.exec("SET tidb_snapshot = ''", "PREPARE p FROM '"+read+"'")
	for want := 7; want < 10; want++ {
		s.expectStored("v", "EXECUTE p", fmt.Sprint(want))
		other.exec("UPDATE t SET x = x + 1 WHERE id = 3")
	}
}

func rewriting(t *testing.T, f *fixture) {
	s := f.local
	s.expectQuery("v", totals, "1|2|30", "2|1|5") // a small table is cheaper
	s.exec("INSERT INTO t (id, g, x) SELECT n, 3 + n % 2, 1 FROM generate_series(11, 9010) s (n)", "ANALYZE TABLE t",
		"DROP MATERIALIZED VIEW v", "PREPARE p FROM 'SELECT SUM(x) FROM t WHERE g > ?'", "SET @g = 1")
	s.expect("EXECUTE p USING @g", "9005")
	s.exec(createTotal, "CREATE MATERIALIZED VIEW ones AS SELECT g, COUNT(*) n, MAX(id) m FROM t WHERE x = 1 GROUP BY g",
		"UPDATE t SET x = 7 WHERE id = 9010")
	s.expectStored("v", "EXECUTE p USING @g", "9011")
	s.expectStored("v", "SELECT g > 2, AVG(x), COUNT(DISTINCT g), MAX(g) FROM t GROUP BY 1", "0|11.6667|2|2", "1|1.0007|2|4")
	s.expectStored("v", "SELECT /*+ MV_REWRITE() */ COUNT(*), SUM(x) FROM t WHERE g = 99", "0|NULL")
	s.expectQuery("ones", "SELECT MAX(id) FROM t WHERE x = 7 GROUP BY g", "9010")
	s.expectStored("ones", "SELECT MAX(id) FROM t WHERE x = 1 GROUP BY g", "9008", "9009")
	require.Contains(t, strings.Join(s.rows("EXPLAIN FORMAT=ROW "+totals), "\n"), "table:v|")
	for _, format := range []string{"tree", "json", "traditional", "tidb_json"} {
		require.NotEmpty(t, s.rows("EXPLAIN FORMAT = '"+format+"' SELECT /*+ SET_VAR(time_zone = 'UTC') */ * FROM v"))
	}
	s.expectQuery("v", "SELECT SUM(x) FROM t WHERE id = 1", "10")
	s.expectQuery("v", "SELECT SUM(x) FROM t WHERE x > 9", "30")
	s.expectQuery("v", "SELECT /*+ NO_MV_REWRITE() */ SUM(x) FROM t", "9041")
	s.expect("SELECT /*+ MV_REWRITE(ones) */ SUM(x) FROM t", "9041")
	require.Contains(t, s.rows("SHOW WARNINGS")[0], "MV_REWRITE is inapplicable")
	s.exec("SET scree_disabled_optimizations = 'materialized_view_rewrite'")
	s.expectQuery("v", "SELECT SUM(x) FROM t", "9041")
	s.exec("SET scree_disabled_optimizations = ''")
}

// lookups: conditions on leading group columns read ranges of the stored rows.
func lookups(t *testing.T, f *fixture) {
	s := f.remote
	s.exec("CREATE TABLE k (i INT, ci VARCHAR(9) COLLATE utf8mb4_general_ci, pad CHAR(3) COLLATE utf8mb4_bin, d DATETIME)")
	const fill = "INSERT INTO k VALUES (NULL, NULL, NULL, NULL), (-1, 'a', 'a', '2026-01-01 10:00:00'), " +
		"(1, 'Ä ', 'A', '2026-01-02'), (2, 'b', '', '2026-01-01')"
	for key, counts := range map[string]map[string]string{
		"i":       {"IS NULL": "2", "< 2": "4", "= 1": "2", "IN (2, NULL)": "2"},
		"ci":      {"IS NULL": "2", "= 'A'": "4", "< 'B'": "4", "> 'a'": "2"},
		"pad":     {"= 'a '": "2", "<= 'A'": "4"},
		"DATE(d)": {"= '2026-01-01'": "4", "< '2026-01-02 00:00:01'": "6"},
	} {
		s.exec("DELETE FROM k", fill, "CREATE OR REPLACE MATERIALIZED VIEW w AS SELECT "+key+" c, COUNT(*) n FROM k GROUP BY 1", fill)
		for condition, want := range counts {
			query := "SELECT SUM(n) FROM w WHERE c " + condition
			s.expectStored("w", query, want)
			assert.Contains(t, strings.Join(s.rows("EXPLAIN FORMAT=ROW "+query), "\n"), "TableRangeScan", "%s %s", key, condition)
		}
	}
}

func privileges(t *testing.T, f *fixture) {
	f.local.exec("CREATE USER reader, analyst", "GRANT SELECT ON v TO reader", "GRANT SELECT ON t TO analyst")
	defer f.local.exec("DROP USER reader, analyst")
	login := func(user string) *session {
		db, err := sql.Open("mysql", strings.Replace(f.DSN("test"), "root", user, 1))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		return connect(t, db)
	}
	reader, analyst := login("reader"), login("analyst")
	reader.expect("SELECT total FROM v", "30", "5")
	reader.expect("SELECT * FROM information_schema.materialized_views")
	reader.fails(totals, "denied")
	for _, verb := range []string{"REFRESH", "DROP", "SHOW CREATE"} {
		reader.fails(verb+" MATERIALIZED VIEW v", "denied")
	}
	analyst.fails("SELECT * FROM v", "denied")
	analyst.fails("CREATE MATERIALIZED VIEW w AS "+totals, "denied")
	analyst.expect("SELECT /*+ MV_REWRITE() */ SUM(x) FROM t", "35")
	require.Equal(t, "2", f.local.status("v", "gateway_reads"))
}

func alterations(t *testing.T, f *fixture) {
	s := f.remote
	for _, change := range []string{"DROP COLUMN x", "RENAME COLUMN g TO h", "MODIFY g JSON"} {
		s.fails("ALTER TABLE t "+change, "would break materialized view 'test.v'")
	}
	s.exec("ALTER TABLE t DROP COLUMN note, ADD COLUMN y INT FIRST", "CREATE INDEX i ON t (x)", "RENAME TABLE t TO u")
	s.fails("SELECT * FROM v", "1356")
	require.Equal(t, "invalid", s.status("v", "state"))
	s.exec("DELETE FROM u WHERE id = 1", "RENAME TABLE u TO t")
	s.expectStored("v", "SELECT * FROM v", "1|1|20", "2|1|5")
	require.Equal(t, "1", s.status("v", "builds"))

	s.exec("CREATE TABLE p (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2", "CREATE TABLE x (id INT PRIMARY KEY)",
		"INSERT INTO p VALUES (1), (2)", "INSERT INTO x VALUES (4), (6)", "CREATE MATERIALIZED VIEW w AS SELECT SUM(id) s FROM p",
		"ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE x", "TRUNCATE t")
	s.expect("SELECT * FROM w", "11")
	s.expect("SELECT * FROM v")
	s.await("w", "state = 'ready' AND builds = 2")
	s.expectStored("w", "SELECT * FROM w", "11")
}

// renames: as in MySQL, a view names its tables. It follows a table that takes the name, as in an online schema change.
func renames(t *testing.T, f *fixture) {
	s := f.remote
	f.local.exec("CREATE TABLE shadow LIKE t", "INSERT INTO shadow (id, g, x) VALUES (1, 7, 70)", "RENAME TABLE t TO old, shadow TO t")
	s.expect("SELECT * FROM v", "7|1|70")
	s.await("v", "state = 'ready' AND builds = 2")
	s.exec("UPDATE old SET x = 0", "UPDATE t SET x = 71")
	s.expectStored("v", "SELECT * FROM v", "7|1|71")
	s.expectQuery("v", "SELECT /*+ MV_REWRITE() */ SUM(x) FROM old", "0")

	f.local.exec("ALTER TABLE t RENAME TO away")
	s.fails("SELECT * FROM v", "1356")
	s.fails("REFRESH MATERIALIZED VIEW v", "doesn't exist")
	require.Equal(t, "invalid|1", s.status("v", "state, last_error LIKE '%test.t%'"))
	s.expectQuery("v", "SELECT /*+ MV_REWRITE() */ SUM(x) FROM away", "71")
	f.local.exec("RENAME TABLE old TO t")
	s.expect("SELECT * FROM v", "1|2|0", "2|1|0")
	s.await("v", "state = 'ready' AND builds = 3")
}

// manyVersions reads a view often enough for the stores to log the versions of its table, also after a split.
func manyVersions(t *testing.T, f *fixture) {
	s := f.remote
	s.exec("INSERT INTO t (id, g, x) SELECT n, 3, 0 FROM generate_series(100, 499) s (n)")
	for i := 1; i <= 20; i++ {
		s.exec("UPDATE t SET x = x + 1 WHERE id >= 100 AND id % 2 = 0")
		s.expectStored("v", "SELECT total FROM v WHERE g = 3", fmt.Sprint(200*i))
		if i%3 == 0 {
			s.exec("REFRESH MATERIALIZED VIEW v")
		}
		if i == 10 {
			s.exec("SPLIT TABLE t BY (300)")
		}
	}
	require.Equal(t, "1", s.status("v", "builds"))
}

// largeChanges covers a transaction that is too large for a patch, a build in several transactions, and a load through a stage.
func largeChanges(t *testing.T, f *fixture) {
	s := f.local
	s.exec("CREATE TABLE l (id INT PRIMARY KEY, x INT)", "CREATE MATERIALIZED VIEW copy AS SELECT id, x FROM l")
	mysql.RegisterReaderHandler("rows", func() io.Reader {
		var rows bytes.Buffer
		for id := range 12_000 {
			fmt.Fprintf(&rows, "%d\t1\n", id)
		}
		return &rows
	})
	s.exec("LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE l")
	s.expect("SELECT SUM(x) FROM copy", "12000")
	s.await("copy", "state = 'ready' AND stored_rows = 12000")
	s.exec("DELETE FROM l WHERE id >= 500")
	s.expect("SELECT SUM(x) FROM copy", "500")
	s.await("copy", "state = 'ready' AND stored_rows = 500")
	s.expectStored("copy", "SELECT SUM(x) FROM copy", "500")
	require.Equal(t, "3", s.status("copy", "builds"))
}

// cancellation holds the scan of a build, during which the view can be read and its table changed.
func cancellation(t *testing.T, f *fixture) {
	hold := func(ctx context.Context) { <-ctx.Done() }
	id, created := f.remote.number("SELECT CONNECTION_ID()"), make(chan error)
	f.faults.scan.Store(&hold)
	defer f.faults.scan.Store(nil)
	for _, end := range []string{fmt.Sprint("KILL QUERY ", id), "DROP MATERIALIZED VIEW w"} {
		go func() { created <- f.remote.try("CREATE MATERIALIZED VIEW w AS SELECT SUM(x) s FROM t") }()
		f.local.await("w", "state = 'building'")
		f.local.exec("UPDATE t SET x = 1")
		f.local.expectQuery("w", "SELECT * FROM w", "3")
		f.local.exec(end)
		require.Error(t, <-created, end)
		f.local.expect("SHOW TABLES LIKE 'w'")
	}
}

// failedBuild: a view fails exactly while its query does.
func failedBuild(t *testing.T, f *fixture) {
	s, create := f.local, "CREATE MATERIALIZED VIEW w AS SELECT SUM(x * 100000000000000000) s FROM t"
	s.exec(create, "UPDATE t SET x = 1000 WHERE id = 1")
	s.fails("SELECT * FROM w", "out of range")
	s.fails("REFRESH MATERIALIZED VIEW w", "out of range")
	require.Equal(t, "failed|1", s.status("w", "state, last_error LIKE '%out of range%'"))
	s.fails(strings.Replace(create, " w ", " w2 ", 1), "out of range")
	s.expect("SHOW TABLES LIKE 'w2'")
	s.exec("UPDATE t SET x = 0")
	s.expect("SELECT * FROM w", "0")
	s.await("w", "state = 'ready'")
}

func flashback(_ *testing.T, f *fixture) {
	s := f.local
	s.exec("UPDATE t SET x = 6 WHERE id = 3", "BEGIN")
	ts := s.rows("SELECT @@tidb_current_ts")[0]
	s.exec("COMMIT", "DELETE FROM t WHERE id < 3", "REFRESH MATERIALIZED VIEW v", "DROP MATERIALIZED VIEW v",
		"FLASHBACK CLUSTER TO TSO "+ts)
	f.remote.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|6")
}

// The background applies changes, continues after a restart, and builds a view again once the safe point has passed it. Garbage
// collection removes the rows of a dropped view.
func TestBackgroundMaintenance(t *testing.T) {
	t.Parallel()
	o := testcluster.Options{Dir: t.TempDir(), GCTick: 50 * time.Millisecond}
	t.Run("before the restart", func(t *testing.T) {
		s := connect(t, testcluster.Start(t, o).DB)
		createTotals(s)
		s.exec("CREATE MATERIALIZED VIEW w AS SELECT COUNT(DISTINCT b.x) n, VAR_POP(a.x) s FROM t a LEFT JOIN t b ON b.id = a.g + 2 " +
			"UNION ALL SELECT id, x FROM t WHERE g = 2")
		s.exec("UPDATE t SET x = 6 WHERE id = 3")
		s.await("v", "applied_changes = 1")
		s.exec("UPDATE t SET x = 7 WHERE id = 3")
	})
	c := testcluster.Start(t, o)
	s := connect(t, c.DB)
	s.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|7")
	s.await("v", "applied_changes = 2 AND builds = 1")
	s.expectStored("w", "SELECT n, ROUND(9 * s) FROM w", "1|278", "3|63")
	s.await("w", "applied_changes = 2 AND builds = 1")

	_, err := gcworker.ChangeSettings(t.Context(), c.Client, func(s *gcworker.Settings) {
		s.LifeTime, s.RunInterval = 500*time.Millisecond, 100*time.Millisecond
	})
	require.NoError(t, err)
	s.await("v", "builds > 1")
	s.expect("SELECT * FROM v", "1|2|30", "2|1|7")

	id := s.number("SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'v'")
	stored := func() int {
		all := kvclient.KeyRange(tablekey.TableRange(int64(id))) // with the state, because a build may just have cleared the rows
		n, err := c.Client.Snapshot(math.MaxUint64).Count(t.Context(), []kvclient.KeyRange{all}, 9)
		require.NoError(t, err)
		return n
	}
	s.exec("DROP MATERIALIZED VIEW v")
	require.Positive(t, stored())
	require.NoError(t, c.Gateway.Catalog().Purge(t.Context(), math.MaxUint64))
	require.Zero(t, stored())
}

// A view may search a JSON array, whether an index on the array is older or newer than the view.
func arrayIndex(_ *testing.T, f *fixture) {
	const query = " AS SELECT id FROM tagged WHERE 2 MEMBER OF (tags)"
	f.local.exec("CREATE TABLE tagged (id INT PRIMARY KEY, tags JSON)", "INSERT INTO tagged VALUES (1, '[1, 2]'), (2, '[3]')",
		"CREATE MATERIALIZED VIEW older"+query, "ALTER TABLE tagged ADD KEY ((CAST(tags AS UNSIGNED ARRAY)))",
		"CREATE MATERIALIZED VIEW newer"+query, "INSERT INTO tagged VALUES (3, '[2]')")
	for _, view := range []string{"older", "newer"} {
		f.local.exec("REFRESH MATERIALIZED VIEW " + view)
		f.local.expectStored(view, "SELECT id FROM "+view+" ORDER BY id", "1", "3")
	}
}
