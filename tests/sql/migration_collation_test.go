package sql

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// createSuperseded creates a table whose utf8mb4_0900_ai_ci has the rules of release 0.8.0.
func (m *migrating) createSuperseded(name, definition string) {
	m.exec("CREATE TABLE " + name + " " + definition)
	m.edit(name, func(t *schema.Table) {
		for _, c := range t.Columns {
			c.Type.Collate = value.SupersededID(c.Type.Collate)
		}
	})
}

// retry runs the migrations, including those that have failed before.
func (m *migrating) retry() []string {
	later := m.runner.Now().Add(2 * time.Hour)
	m.runner.Now = func() time.Time { return later }
	return m.migrate()
}

// Tables with the keys of 0.8.0 find all their rows before, during and after the migration, and look like any other. Afterwards
// they compare as MySQL does.
func TestMigrationOfCollation(t *testing.T) {
	m := startMigrating(t)
	m.createSuperseded("indexed",
		"(id INT PRIMARY KEY, w VARCHAR(20), is_cella INT AS (w = 'cella'), UNIQUE KEY k (w), KEY e (is_cella))")
	m.createSuperseded("clustered",
		"(w VARCHAR(20) PRIMARY KEY CLUSTERED, id INT, kept INT AS (w = 'cella') STORED, KEY (id))")
	m.createSuperseded("hashed", "(id INT, w VARCHAR(20)) PARTITION BY KEY (w) PARTITIONS 7")
	m.createSuperseded("searched", "(id INT PRIMARY KEY, w VARCHAR(20), FULLTEXT KEY (w))")
	m.createSuperseded("plain", "(id INT PRIMARY KEY, w VARCHAR(20))")
	m.exec("CREATE TABLE fresh (id INT PRIMARY KEY, w VARCHAR(20), KEY (w))",
		"CREATE MATERIALIZED VIEW counts AS SELECT w, COUNT(*) n FROM plain GROUP BY w",
		"SET cte_max_recursion_depth = 5000")
	tables := []string{"indexed", "clustered", "hashed", "searched", "plain"}
	for _, name := range append(tables, "fresh") {
		m.exec("INSERT INTO "+name+" (id, w) VALUES (-1, 'cel·la'), (-2, 'เกมส'), (-3, 'ขายด')",
			"INSERT INTO "+name+" (id, w) WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 3000) "+
				"SELECT i, CONCAT('ไก', i) FROM r")
	}
	m.exec("INSERT INTO plain VALUES (-4, 'CELLA')", "REFRESH MATERIALIZED VIEW counts", "ALTER TABLE indexed MODIFY w VARCHAR(30)")
	check := func(cella, order string) {
		for _, name := range tables {
			for query, want := range map[string]string{
				"SELECT id FROM %s WHERE w IN ('เกมส', 'ไก77') ORDER BY id":                                "-2, 77",
				"SELECT COUNT(*) FROM %s WHERE w = 'cella' AND id = -1":                                    cella,
				"SELECT id FROM %s WHERE id IN (-2, -3) ORDER BY w":                                        order,
				"SELECT COUNT(*) FROM %s JOIN fresh USING (w) WHERE fresh.id < 3000":                       "3002",
				"SELECT COUNT(*) FROM (SELECT w FROM %s WHERE id IN (-1, -2) UNION SELECT w FROM fresh) u": "3003",
				"SELECT COLLATION(w) FROM %s WHERE id = -1":                                                "utf8mb4_0900_ai_ci",
			} {
				require.Equal(t, want, m.rows(fmt.Sprintf(query, name)), "%s: %s", name, query)
			}
			m.exec("ADMIN CHECK TABLE " + name)
		}
		require.Equal(t, cella, m.rows("SELECT COUNT(*) FROM indexed FORCE INDEX (e) WHERE is_cella = 1"))
		require.Equal(t, cella, m.rows("SELECT COUNT(*) FROM counts WHERE n = 2"))
		require.Equal(t, "1", m.rows("SELECT kept FROM clustered WHERE id = -1"))
		require.Equal(t, "-2", m.rows("SELECT id FROM searched WHERE MATCH (w) AGAINST ('เกมส')"))
		require.True(t, m.usesIndex("SELECT id FROM indexed WHERE w > 'ไก998'", "k"))
	}
	check("1", "-2, -3")
	actions := map[string]string{}
	for _, p := range m.pending(feature.Floor) {
		actions[p.Table.Name] = p.Later[0]
	}
	const action = "compare utf8mb4_0900_ai_ci as MySQL does"
	require.Equal(t, map[string]string{
		"plain":     action,
		"indexed":   action + ", and rebuild `k`, `e`",
		"clustered": action + ", and copy the rows, to rebuild `PRIMARY` if a key changes",
		"hashed":    action + ", and copy the rows, to move each into its partition",
		"searched":  action + ", and copy the rows, to rebuild `w` if a key changes",
	}, actions)

	definition, done := m.rows("SHOW CREATE TABLE indexed"), make(chan struct{})
	var writer errgroup.Group
	writer.Go(func() error {
		for i := 0; ; i++ {
			select {
			case <-done:
				return nil
			default:
			}
			name, id := tables[i%len(tables)], 1+i%50
			res, err := m.DB.Exec(fmt.Sprintf("DELETE FROM %s WHERE w = 'ไก%d'", name, id))
			if err != nil {
				return err
			}
			if n, err := res.RowsAffected(); n != 1 || err != nil {
				return fmt.Errorf("deleted %d rows of %s (error: %w)", n, name, err)
			}
			if err := sqltest.Try(m.DB, fmt.Sprintf("INSERT INTO %s (id, w) VALUES (%d, 'ไก%[2]d')", name, id)); err != nil {
				return err
			}
		}
	})
	remaining := m.migrate()
	close(done)
	require.NoError(t, writer.Wait())
	require.Empty(t, remaining)
	check("0", "-3, -2")
	require.Equal(t, definition, m.rows("SHOW CREATE TABLE indexed"))
	m.exec("REPLACE INTO clustered (id, w) VALUES (-5, 'cella')")
	require.Equal(t, "-5, -1", m.rows("SELECT id FROM clustered WHERE w IN ('cella', 'cel·la') ORDER BY id"))
}

// Keys without contractions stay where they are. A single other row, even one that comes while the table is read, has them rebuilt.
func TestMigrationOfCollationKeepsEqualKeys(t *testing.T) {
	m := startMigrating(t)
	m.exec("SET cte_max_recursion_depth = 20000")
	for _, name := range []string{"same", "last", "late"} {
		m.createSuperseded(name, "(id VARCHAR(20) PRIMARY KEY, w VARCHAR(20), note VARCHAR(20), KEY k (w))")
		m.exec("INSERT INTO " + name + " WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 9000) " +
			"SELECT i, IF(i % 9, CONCAT('Été ', i), NULL), 'เก' FROM r")
	}
	m.exec("INSERT INTO last VALUES ('z', 'เก', NULL)")
	m.exec("INSERT INTO same VALUES ('gone', 'เก', NULL)")
	same, earlier := m.table("same"), sqltest.Connect(t, m.DB, "START TRANSACTION WITH CONSISTENT SNAPSHOT")
	m.exec("DELETE FROM same WHERE id = 'gone'")
	var writer errgroup.Group
	writer.Go(func() error {
		for m.table("late").JobID == 0 && m.table("late").HasSupersededCollation() {
			runtime.Gosched()
		}
		return sqltest.Try(m.DB, "INSERT INTO late VALUES ('0', 'เก', NULL)")
	})
	require.Empty(t, m.migrate())
	require.NoError(t, writer.Wait())
	require.Equal(t, same.ID, m.table("same").ID)
	require.Equal(t, same.Indexes, m.table("same").Indexes)
	require.Equal(t, "gone", sqltest.Value[string](t, earlier, "SELECT id FROM same FORCE INDEX (k) WHERE w = 'เก'"))
	require.Equal(t, "z", m.rows("SELECT id FROM last FORCE INDEX (k) WHERE w = 'เก'"))
	require.Equal(t, "0", m.rows("SELECT id FROM late FORCE INDEX (k) WHERE w = 'เก'"))
	m.exec("ADMIN CHECK TABLE same, last, late")
}

// A table whose keys or partitions are invalid under MySQL's rules keeps its rows and its rules, and is reported.
func TestMigrationOfCollationReportsConflicts(t *testing.T) {
	m := startMigrating(t)
	m.createSuperseded("clustered", "(w VARCHAR(20) PRIMARY KEY CLUSTERED, id INT)")
	m.createSuperseded("indexed", "(w VARCHAR(20) UNIQUE, id INT PRIMARY KEY)")
	m.createSuperseded("ranged", "(w VARCHAR(20))")
	m.exec("ALTER TABLE ranged PARTITION BY RANGE COLUMNS (w) " +
		"(PARTITION a VALUES LESS THAN ('เก'), PARTITION b VALUES LESS THAN ('ข'))")
	for _, name := range []string{"clustered", "indexed"} {
		m.exec("INSERT INTO " + name + " VALUES ('и', 1), ('и\u0306', 2)")
	}
	remaining := m.migrate()
	require.Len(t, remaining, 3)
	require.Regexp(t, "^clustered: .*Duplicate entry", remaining[0])
	require.Regexp(t, "^indexed: .*Duplicate entry", remaining[1])
	require.Regexp(t, "^ranged: .*strictly increasing", remaining[2])
	for _, name := range []string{"clustered", "indexed"} {
		require.Equal(t, "1", m.rows("SELECT id FROM "+name+" WHERE w = 'и'"))
		require.Equal(t, "2", m.rows("SELECT id FROM "+name+" WHERE w = 'й'"))
		m.exec("UPDATE "+name+" SET w = 'й' WHERE id = 2", "ADMIN CHECK TABLE "+name)
	}
	m.exec("ALTER TABLE ranged REMOVE PARTITIONING")
	require.Empty(t, m.retry())
	require.Equal(t, "1", m.rows("SELECT id FROM clustered WHERE w = 'и\u0306'"))
}

// A foreign key holds while only one of its tables has been migrated, and none is while a child would lose its parent.
func TestMigrationOfCollationKeepsForeignKeys(t *testing.T) {
	m := startMigrating(t)
	const (
		parent = "(w VARCHAR(20) PRIMARY KEY)"
		child  = "(id INT PRIMARY KEY, w VARCHAR(20), FOREIGN KEY (w) REFERENCES %s (w) ON DELETE CASCADE ON UPDATE CASCADE)"
	)
	m.exec("CREATE TABLE new_parent " + parent)
	m.createSuperseded("old_child", fmt.Sprintf(child, "new_parent"))
	m.exec("INSERT INTO new_parent VALUES ('cella'), ('cel·la'), ('เก')",
		"INSERT INTO old_child VALUES (1, 'Cella'), (2, 'cel·la'), (3, 'เก')",
		"DELETE FROM new_parent WHERE w = 'cella'", "UPDATE new_parent SET w = 'ไก' WHERE w = 'เก'")
	require.Equal(t, "2 cel·la, 3 ไก", m.rows("SELECT * FROM old_child ORDER BY id"))

	m.createSuperseded("old_parent", parent)
	m.exec("CREATE TABLE new_child "+fmt.Sprintf(child, "old_parent"), "INSERT INTO old_parent VALUES ('cella'), ('เก')",
		"INSERT INTO new_child VALUES (1, 'CELLA'), (2, 'เก')")
	sqltest.RequireCode(t, 1452, sqltest.Try(m.conn, "INSERT INTO new_child VALUES (3, 'cel·la')"))
	m.exec("DELETE FROM old_parent WHERE w = 'เก'")
	require.Equal(t, "1", m.rows("SELECT id FROM new_child"))

	m.createSuperseded("p", parent)
	m.createSuperseded("c", fmt.Sprintf(child, "p"))
	m.exec("INSERT INTO p VALUES ('cella')")
	sqltest.RequireCode(t, 1452, sqltest.Try(m.conn, "INSERT INTO c VALUES (1, 'cel·la')"))
	m.exec("SET foreign_key_checks = 0", "INSERT INTO c VALUES (1, 'cel·la'), (2, 'an orphan')", "SET foreign_key_checks = 1")
	remaining := m.migrate()
	require.Len(t, remaining, 2)
	require.Regexp(t, "^c: .*'cel·la' would lose its parent", remaining[0])
	require.Regexp(t, "^p: .*'cel·la' would lose its parent", remaining[1])
	m.exec("UPDATE c SET w = 'cella' WHERE id = 1")
	require.Empty(t, m.retry())
	m.exec("DELETE FROM p", "ADMIN CHECK TABLE p, c, old_parent, old_child")
	require.Equal(t, "2", m.rows("SELECT id FROM c"))
}
