package sql

import (
	"bytes"
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/cluster/migration"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// migrating is a cluster whose migrations run only when the test says so.
type migrating struct {
	*testing.T
	*testcluster.Cluster
	conn   *sql.Conn
	runner *migration.Runner
}

func startMigrating(t *testing.T) *migrating {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	m := &migrating{T: t, Cluster: c, conn: sqltest.Connect(t, c.DB), runner: jobs.NewMigrationRunner(c.Gateway.Gateway())}
	leads, err := m.runner.Leads(t.Context()) // so the gateway's own runner does not
	require.NoError(t, err)
	require.True(t, leads)
	return m
}

func (m *migrating) exec(statements ...string) { m.Helper(); sqltest.Exec(m, m.conn, statements...) }

func (m *migrating) rows(query string) string {
	m.Helper()
	return strings.Join(sqltest.Query(m, m.conn, query).Lines(" ", "NULL"), ", ")
}

func (m *migrating) table(name string) *schema.Table {
	t, err := m.Gateway.Catalog().Current().Table("test", name)
	require.NoError(m, err)
	return t
}

// edit changes the record of a table, and not its data.
func (m *migrating) edit(name string, change func(draft *schema.Table)) {
	old := m.table(name)
	draft := old.Clone()
	change(draft)
	require.NoError(m, m.Gateway.Catalog().Migrate(m.Context(), old, &catalog.Migration{Table: draft}))
}

// correct gives a table the record of an earlier release in which ABS was what SIGN is now.
func (m *migrating) correct(name string) {
	m.edit(name, func(t *schema.Table) {
		corrected := strings.NewReplacer("abs(", "sign(").Replace
		for _, c := range t.Columns {
			if c.Generated != nil {
				c.Generated = new(*c.Generated)
				c.Generated.Expr = corrected(c.Generated.Expr)
			}
		}
		for i, c := range t.Checks {
			t.Checks[i] = &schema.Check{Name: c.Name, Expr: corrected(c.Expr)}
		}
		t.Rules = schema.UnknownRules
	})
}

// migrate runs the migrations, and returns the errors of those that remain.
func (m *migrating) migrate() (remaining []string) {
	require.NoError(m, m.runner.Pass(m.Context()))
	for _, p := range m.pending(feature.Latest()) {
		remaining = append(remaining, p.Table.Name+": "+p.Error)
	}
	return remaining
}

func (m *migrating) pending(v feature.Version) []migration.Pending {
	list, err := migration.List(m.Context(), catalog.FromClient(m.Client), v)
	require.NoError(m, err)
	return list
}

func (m *migrating) usesIndex(query, index string) bool {
	m.Helper()
	return strings.Contains(m.rows("EXPLAIN FORMAT = 'brief' "+query), "index:"+index+"(")
}

// No query reads an index that earlier rules have built, or takes a stored value for its expression. The migration rebuilds the
// indexes while the table is written, and keeps the stored values.
func TestMigrationRebuildsIndexes(t *testing.T) {
	m := startMigrating(t)
	m.exec(`CREATE TABLE t (id INT PRIMARY KEY, n INT, v INT AS (ABS(n)), s INT AS (ABS(n + 1)) STORED, same INT AS (n * 2) STORED,
		KEY by_v (v), KEY by_e ((ABS(n - 1))), KEY by_s (s), KEY by_same (same), KEY by_n (n))`,
		"SET cte_max_recursion_depth = 20000",
		"INSERT INTO t (id, n) WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 10000) "+
			"SELECT i, i % 10 - 5 FROM r",
		"CREATE TABLE a (id INT PRIMARY KEY, n INT, KEY by_member ((CAST(JSON_ARRAY(ABS(n)) AS SIGNED ARRAY))))",
		"INSERT INTO a VALUES (1, -5), (2, 5)")
	m.correct("t")
	m.correct("a")
	const (
		byVirtual = "SELECT COUNT(*) FROM t FORCE INDEX (by_v) WHERE v = -1"
		byExpr    = "SELECT COUNT(*) FROM t FORCE INDEX (by_e) WHERE SIGN(n - 1) = -1"
		byStored  = "SELECT COUNT(*) FROM t FORCE INDEX (by_s) WHERE SIGN(n + 1) = -1"
		bySame    = "SELECT COUNT(*) FROM t FORCE INDEX (by_same) WHERE n * 2 = 4"
	)
	check := func() {
		for query, want := range map[string]string{
			byVirtual: "5000", byExpr: "6000", byStored: "4000", bySame: "1000", "SELECT s FROM t WHERE id = 10": "4",
			"SELECT id FROM a WHERE -1 MEMBER OF (JSON_ARRAY(SIGN(n)))": "1",
		} {
			require.Equal(t, want, m.rows(query), query)
		}
	}
	check()
	require.False(t, m.usesIndex(byVirtual, "by_v"))
	require.True(t, m.usesIndex("SELECT id FROM t WHERE n = 2", "by_n"))
	list := m.pending(feature.Floor)
	require.Len(t, list, 2)
	require.Equal(t, []string{"rebuild `by_v`, `by_e`", "compare its rows with its checks and stored generated columns"}, list[1].Now)
	require.Equal(t, []string{"compute its expressions as queries do"}, list[1].Later)

	definition, done := m.rows("SHOW CREATE TABLE t"), make(chan struct{})
	var writer errgroup.Group
	writer.Go(func() error {
		for i := 0; ; i++ {
			select {
			case <-done:
				return nil
			default:
			}
			if err := sqltest.Try(m.DB, fmt.Sprintf("REPLACE INTO t (id, n) VALUES (%d, %d)", 20000+i%50, 3+i%7)); err != nil {
				return err
			}
		}
	})
	remaining := m.migrate()
	close(done)
	require.NoError(t, writer.Wait())
	require.Empty(t, remaining)
	check()
	m.exec("ADMIN CHECK TABLE t, a")
	require.True(t, m.usesIndex(byVirtual, "by_v") && m.usesIndex(byExpr, "by_e") && m.usesIndex(bySame, "by_same"))
	require.Equal(t, definition, m.rows("SHOW CREATE TABLE t"))

	version := m.Gateway.Catalog().Current().Version
	require.Empty(t, m.migrate())
	require.Equal(t, version, m.Gateway.Catalog().Current().Version, "a second pass changes nothing")
	m.exec("ALTER TABLE t MODIFY s INT AS (SIGN(n + 1)) STORED COMMENT 'kept'")
	check()
}

// A table whose rows violate a constraint under the current rules keeps them all and is reported. Once the rows are corrected, it
// is migrated.
func TestMigrationReportsViolations(t *testing.T) {
	m := startMigrating(t)
	m.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT, UNIQUE KEY k ((ABS(n))))", "INSERT INTO u VALUES (1, -1), (2, 5), (3, 7)",
		"CREATE TABLE c (id INT PRIMARY KEY, n INT, CONSTRAINT positive CHECK (ABS(n) > 0), KEY k ((n + 1)))",
		"INSERT INTO c VALUES (1, -1), (2, 5)",
		"CREATE TABLE p (n INT, v INT AS (ABS(n))) PARTITION BY LIST (v) (PARTITION one VALUES IN (1), PARTITION five VALUES IN (5))",
		"INSERT INTO p (n) VALUES (-1), (1), (5)")
	for _, name := range []string{"u", "c", "p"} {
		m.correct(name)
	}
	for _, refused := range []string{
		"REPLACE INTO u VALUES (4, 9)", "INSERT IGNORE INTO u VALUES (4, 9)", // the entry for 1 belongs to the row with -1
		"DELETE FROM p WHERE n = 5", "UPDATE p SET n = 6 WHERE n = 5",
	} {
		sqltest.RequireCode(t, 1459, sqltest.Try(m.conn, refused))
	}
	remaining := m.migrate()
	require.Len(t, remaining, 3)
	require.Regexp(t, `^c: .*'positive' is violated`, remaining[0])
	require.Regexp(t, `^p: .*no partition for value -1`, remaining[1])
	require.Regexp(t, `^u: .*Duplicate entry '1'`, remaining[2])
	require.Equal(t, "2, 3", m.rows("SELECT id FROM u WHERE SIGN(n) = 1 ORDER BY id"))
	require.Equal(t, "1, 5", m.rows("SELECT n FROM p WHERE v = 1 ORDER BY n"))
	require.Equal(t, "1", m.rows("SELECT id FROM c FORCE INDEX (k) WHERE n + 1 = 0"))
	require.True(t, m.usesIndex("SELECT id FROM c FORCE INDEX (k) WHERE n + 1 = 0", "k"), "despite the violated check")

	m.exec("DELETE FROM u WHERE id = 3", "DELETE FROM c WHERE id = 1", "ALTER TABLE p ADD PARTITION (PARTITION minus VALUES IN (-1))")
	m.runner.Now = func() time.Time { return time.Now().Add(time.Hour) }
	require.Empty(t, m.migrate())
	require.Equal(t, "1, 5", m.rows("SELECT n FROM p PARTITION (one) ORDER BY n"))
	require.Equal(t, "-1", m.rows("SELECT n FROM p PARTITION (minus)"))
	m.exec("DELETE FROM p WHERE n = 5", "REPLACE INTO u VALUES (4, 9)", "ADMIN CHECK TABLE u, c, p")
	require.Equal(t, "1, 4", m.rows("SELECT id FROM u ORDER BY id"))
}

// From the rules of 0.8.0, only the indexes whose expressions get another meaning are rebuilt.
func TestMigrationFromFrozenRules(t *testing.T) {
	m := startMigrating(t)
	const definition = `(id INT PRIMARY KEY, tags SET('new', 'closed'), v INT AS (FIND_IN_SET('closed', tags)), twice INT AS (2 * v),
		KEY by_twice (twice), KEY by_next ((id + 1)))`
	m.exec("CREATE TABLE t "+definition, "CREATE TABLE parts "+definition+" PARTITION BY HASH (id)",
		"CREATE TABLE other "+strings.Replace(definition, "2 * v", "3 * v", 1))
	m.edit("t", func(t *schema.Table) { t.Rules = schema.FrozenRules })
	m.exec("INSERT INTO t (id, tags) VALUES (1, 'closed')", "CREATE MATERIALIZED VIEW total AS SELECT SUM(twice) n FROM t")
	const query = "SELECT twice, n FROM t FORCE INDEX (by_twice), total WHERE twice > 0"
	require.Equal(t, "2 2", m.rows(query))
	require.True(t, m.usesIndex(query, "by_twice"))
	sqltest.RequireCode(t, 1235, sqltest.Try(m.conn, "ALTER TABLE parts EXCHANGE PARTITION p0 WITH TABLE t"))
	sqltest.RequireCode(t, 1736, sqltest.Try(m.conn, "ALTER TABLE parts EXCHANGE PARTITION p0 WITH TABLE other"))
	require.Equal(t, []string{"compute its expressions as queries do, and rebuild `by_twice`"}, m.pending(feature.Floor)[0].Later)

	unchanged := m.table("t").Index("by_next").ID
	require.Empty(t, m.migrate())
	require.Equal(t, "4 4", m.rows(query))
	require.Equal(t, unchanged, m.table("t").Index("by_next").ID)
	m.exec("ADMIN CHECK TABLE t")
}

// Release 0.4.0 gave an index on a JSON_VALUE without a length 20 characters.
func TestMigrationSizesJSONKeys(t *testing.T) {
	m := startMigrating(t)
	m.exec("CREATE TABLE t (j JSON, UNIQUE KEY k ((JSON_VALUE(j, '$.a' RETURNING CHAR(20)))))",
		`INSERT INTO t VALUES ('{"a": "short"}')`)
	m.edit("t", func(t *schema.Table) {
		t.Rules, t.Columns[1].Generated = schema.UnknownRules, &schema.Generated{
			Expr: "json_value(`j`,'$.a',cast(NULL as char),'null',NULL,'null',NULL)",
		}
	})
	const long = "INSERT INTO t VALUES (JSON_OBJECT('a', REPEAT('x', 21)))"
	sqltest.RequireCode(t, 1406, sqltest.Try(m.conn, long))
	require.Empty(t, m.migrate())
	m.exec(long, "ADMIN CHECK TABLE t")
	definition := sqltest.Query(t, m.conn, "SHOW CREATE TABLE t").Texts("")[0][1]
	m.exec("DROP TABLE t", definition, long)
}

// CREATE TABLE ... SELECT of 0.3.0 stored all partitions of a table under the ID 0. A gateway corrects that by itself.
func TestMigrationAssignsPartitionIDs(t *testing.T) {
	parallel(t)
	options := testcluster.Options{Dir: t.TempDir()}
	c := testcluster.Start(t, options)
	c.Exec("CREATE TABLE shared (id INT PRIMARY KEY, n INT, KEY (n)) PARTITION BY HASH (id) PARTITIONS 2",
		"INSERT INTO shared VALUES (1, 10), (2, 20), (3, 30)")
	table, err := c.Gateway.Catalog().Current().Table("test", "shared")
	require.NoError(t, err)
	require.NoError(t, c.Client.Update(t.Context(), func(txn *kvclient.Txn) error {
		return kvutil.Each(txn.Snapshot().Scan(t.Context(), kvclient.KeyRange{}, false), func(key, val []byte) error {
			val = bytes.Clone(val)
			for _, id := range table.PhysicalIDs() {
				if rest, ok := bytes.CutPrefix(key, tablekey.AppendTablePrefix(nil, id)); ok {
					return txn.Set(append(tablekey.AppendTablePrefix(nil, 0), rest...), val)
				}
				val = bytes.ReplaceAll(val, fmt.Appendf(nil, `{"id":%d,"name":"p`, id), []byte(`{"id":0,"name":"p`))
			}
			if bytes.Contains(val, []byte(`{"id":0,"name":"p`)) {
				return txn.Set(bytes.Clone(key), val)
			}
			return nil
		})
	}))
	c.Stop()

	c = testcluster.Start(t, options)
	require.Eventually(t, func() bool { return c.Gateway.Catalog().Current().ByID(table.ID) == nil }, time.Minute, 10*time.Millisecond)
	require.Equal(t, []int{1, 3}, sqltest.Column[int](t, c.DB, "SELECT id FROM shared PARTITION (p1) ORDER BY id"))
	require.Equal(t, []int{10, 20, 30}, sqltest.Column[int](t, c.DB, "SELECT n FROM shared ORDER BY n"))
	c.Exec("ADMIN CHECK TABLE shared")
}
