package backup_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// row returns the first column of a query's first row as text.
func (r *fixture) row(query string) string {
	r.Helper()
	return sqltest.Query(r, r.db, query).First(r).NotNull(r).Rows[0][0].String
}

// A database can be restored under a new name next to the original, with its rows, indexes, auto-increment counters, partitions,
// foreign keys, triggers, views and routines.
func TestRestoreUnderNewNames(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	location := filepath.Join(filepath.Dir(r.location.String()), "b")
	r.exec("CREATE DATABASE shop DEFAULT CHARSET latin1",
		"CREATE PLACEMENT POLICY near FOLLOWERS=1", "CREATE PLACEMENT POLICY copied LEARNERS=1",
		"CREATE TABLE shop.customers (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(99), FULLTEXT (name), UNIQUE (name)) "+
			"PLACEMENT POLICY near",
		"CREATE TABLE shop.log (text TEXT)",
		"CREATE TABLE shop.orders (id INT PRIMARY KEY, customer INT, FOREIGN KEY (customer) REFERENCES shop.customers (id))",
		"CREATE TABLE shop.days (day INT PRIMARY KEY, n INT, KEY (n)) PARTITION BY HASH (day) "+
			"(PARTITION a, PARTITION b PLACEMENT POLICY copied, PARTITION c)",
		"CREATE VIEW shop.names AS SELECT c.name FROM shop.customers c JOIN shop.orders o ON o.customer = c.id",
		"CREATE TRIGGER shop.noted AFTER INSERT ON shop.orders FOR EACH ROW INSERT INTO log VALUES (NEW.id)",
		"CREATE FUNCTION shop.twice (n INT) RETURNS INT DETERMINISTIC RETURN 2 * n",
		"CREATE PROCEDURE shop.count_orders () SELECT COUNT(*) FROM orders",
		"CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY STARTS '2040-01-01' DO DELETE FROM log",
		"INSERT INTO shop.customers (name) VALUES ('red fox'), ('blue whale')", "INSERT INTO shop.orders VALUES (1, 1), (2, 2), (3, 2)",
		"INSERT INTO shop.days WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) SELECT i, i % 7 FROM n")
	require.Equal(t, location, r.row("BACKUP DATABASE shop TO 'local://"+location+"'"))
	r.exec("DELETE FROM shop.orders", "DROP TABLE shop.days", "DROP PLACEMENT POLICY copied")

	_, err := r.db.Exec("RESTORE DATABASE shop FROM '" + location + "'")
	require.ErrorContains(t, err, "already exists")
	require.Equal(t, location, r.row("RESTORE DATABASE shop AS old FROM '"+location+"'"))
	for query, want := range map[string]string{
		"SELECT GROUP_CONCAT(name ORDER BY name) FROM old.names":                  "blue whale,blue whale,red fox",
		"SELECT COUNT(*) FROM old.customers WHERE MATCH (name) AGAINST ('whale')": "1",
		"SELECT CONCAT_WS(' ', COUNT(*), SUM(day), SUM(n)) FROM old.days":         "100 5050 297",
		"SELECT COUNT(*) FROM old.days WHERE n = 3":                               "14",
		"SELECT CONCAT(partition_name, ' ', learners) FROM information_schema.partitions " +
			"JOIN information_schema.placement_policies ON policy_name = tidb_placement_policy_name " +
			"WHERE table_schema = 'old' AND table_name = 'days'": "b 1",
		"SELECT old.twice(21)":    "42",
		"CALL old.count_orders()": "3",
		"SELECT COUNT(*) FROM information_schema.events WHERE event_schema = 'old'":                    "1",
		"SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = 'old'": "latin1",
		"SELECT COUNT(*) FROM shop.orders":                                                             "0",
	} {
		require.Equal(t, want, r.row(query), query)
	}
	r.exec("ADMIN CHECK TABLE old.customers, old.orders, old.days", "INSERT INTO old.customers (name) VALUES ('new')",
		"INSERT INTO old.orders SELECT 4, id FROM old.customers WHERE name = 'new'")
	require.Equal(t, "4", r.row("SELECT COUNT(*) FROM old.log"))
	_, err = r.db.Exec("INSERT INTO old.orders VALUES (5, 99)")
	require.ErrorContains(t, err, "foreign key constraint fails")

	r.row("RESTORE TABLE shop.days, shop.orders AS test.orders FROM '" + location + "'")
	require.Equal(t, "103", r.row("SELECT (SELECT COUNT(*) FROM shop.days) + (SELECT COUNT(*) FROM test.orders)"))

	for statement, want := range map[string]string{
		"RESTORE TABLE shop.none FROM '" + location + "'":              "doesn't exist",
		"RESTORE TABLE shop.log AS l FROM '" + location + "' ONLINE=1": "doesn't yet support 'RESTORE with ONLINE'",
		"BACKUP DATABASE * TO '../here'":                               "is not below the directory",
		"BACKUP DATABASE * TO '/nowhere'":                              "is not below the directory",
		"RESTORE TABLE t FROM 'b' ENCRYPTION_KEYFILE='/etc/passwd'":    "is not below the directory",
		"BACKUP TABLE shop.log TO '" + location + "'":                  "is not empty",
	} {
		_, err := r.db.Exec(statement)
		require.ErrorContains(t, err, want, statement)
	}
}

// A restore that fails late removes everything that it added, and nothing that existed before.
func TestFailedRestoreIsUndone(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE shop", "CREATE TABLE shop.a (id INT PRIMARY KEY)",
		"CREATE TABLE shop.b (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES shop.a (id))",
		"CREATE VIEW shop.v AS SELECT * FROM shop.a",
		"CREATE PROCEDURE shop.first () SELECT 1", "CREATE PROCEDURE shop.second () SELECT 2",
		"CREATE DATABASE full", "CREATE TABLE full.own (id INT)", "CREATE PROCEDURE full.second () SELECT 3")
	r.row("BACKUP DATABASE shop TO 'shop'")
	_, err := r.db.Exec("RESTORE DATABASE shop AS full FROM 'shop'")
	require.ErrorContains(t, err, "PROCEDURE second already exists")
	require.Equal(t, "own", r.row("SELECT GROUP_CONCAT(table_name) FROM information_schema.tables WHERE table_schema = 'full'"))
	require.Equal(t, "second",
		r.row("SELECT GROUP_CONCAT(routine_name) FROM information_schema.routines WHERE routine_schema = 'full'"))
	require.Equal(t, "3", r.row("CALL full.second()"))
	r.exec("DROP PROCEDURE full.second")
	r.row("RESTORE DATABASE shop AS full FROM 'shop'")
	require.Equal(t, "2", r.row("CALL full.second()"))
}

// Tables can be restored to a point in time from a log, and from an encrypted backup. BACKUP and RESTORE require privileges.
func TestRestoreTableToTime(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)", "CREATE USER joe", "GRANT ALL ON test.* TO joe")
	r.flushLog()
	r.exec("INSERT INTO t VALUES (2), (3)")
	r.flushLog()
	r.row("RESTORE TABLE t AS again FROM '" + r.location.String() + "'")
	require.Equal(t, "3", r.row("SELECT COUNT(*) FROM again"))
	_, err := r.db.Exec("RESTORE TABLE t AS more FROM '" + r.location.String() + "' RESTORED_TS='2020-01-01 00:00:00'")
	require.ErrorContains(t, err, "the oldest backup in")
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(r.location.String()), "key"), []byte(strings.Repeat("0f", 32)), 0o600))
	r.row("BACKUP TABLE again TO 'sealed' ENCRYPTION_KEYFILE='key' RATE_LIMIT=100 MB/SECOND")
	_, err = r.db.Exec("RESTORE TABLE again AS more FROM 'sealed'")
	require.ErrorContains(t, err, "is encrypted: name its key")
	r.row("RESTORE TABLE again AS more FROM 'sealed' ENCRYPTION_KEYFILE='key'")
	require.Equal(t, "3", r.row("SELECT COUNT(*) FROM more"))
	joe := r.connectAs("joe")
	_, err = joe.Exec("RESTORE TABLE t AS more FROM '" + r.location.String() + "'")
	require.ErrorContains(t, err, "SUPER or RESTORE_ADMIN")
	_, err = joe.Exec("BACKUP TABLE t TO '/nowhere'")
	require.ErrorContains(t, err, "SUPER or BACKUP_ADMIN")
}

// warnings runs a statement and returns its warnings, one on each line.
func (r *fixture) warnings(statement string) (all string) {
	r.Helper()
	conn, err := r.db.Conn(r.Context())
	require.NoError(r, err)
	defer conn.Close()
	sqltest.Exec(r, conn, statement)
	for scan := range sqltest.Each(r, conn, "SHOW WARNINGS") {
		var level, code, message string
		scan(&level, &code, &message)
		all += message + "\n"
	}
	return all
}

// The events of a database that is restored under a new name do not run. Under its own name they do.
func TestRestoreDisablesEventsOfCopy(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE shop", "CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY STARTS '2040-01-01' DO DELETE FROM t",
		"BACKUP DATABASE shop TO 'b'", "DROP DATABASE shop")
	require.Contains(t, r.warnings("RESTORE DATABASE shop AS old FROM 'b'"), "Event 'old.nightly' is disabled")
	require.Empty(t, r.warnings("RESTORE DATABASE shop FROM 'b'"))
	require.Equal(t, "old DISABLED,shop ENABLED",
		r.row("SELECT GROUP_CONCAT(event_schema, ' ', status ORDER BY event_schema) FROM information_schema.events"))
}

// Changes of live tables do not reach a copy, nor the reverse. What comes back under its own name keeps its ties.
func TestRestoredCopyIsDetached(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE shop", "CREATE TABLE shop.customer (id INT PRIMARY KEY)", "CREATE TABLE shop.cache (id INT)",
		"CREATE TABLE test.audit (id INT)", "CREATE TABLE shop.orders (id INT PRIMARY KEY, customer INT, "+
			"CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES shop.customer (id) ON DELETE CASCADE)",
		"CREATE PROCEDURE shop.note() INSERT INTO test.audit VALUES (1)",
		"CREATE PROCEDURE shop.clear() DELETE shop FROM `Shop`.cache AS shop WHERE shop.id > 0",
		"CREATE PROCEDURE shop.dynamic() BEGIN SET @s = CONCAT('DELETE FROM sh', 'op.cache'); PREPARE s FROM @s; EXECUTE s; END",
		"CREATE TRIGGER shop.clears AFTER UPDATE ON shop.orders FOR EACH ROW DELETE FROM shop.cache WHERE shop.cache.id = 1",
		"CREATE TRIGGER shop.notes AFTER UPDATE ON shop.orders FOR EACH ROW CALL note()",
		"INSERT INTO shop.customer VALUES (1), (2)", "INSERT INTO shop.orders VALUES (1, 1), (2, 2)",
		"INSERT INTO shop.cache VALUES (1), (2)", "BACKUP DATABASE shop TO 'b'", "DROP TRIGGER shop.clears", "DROP TRIGGER shop.notes")
	requireRows := func(want string, tables ...string) {
		t.Helper()
		const count = "(SELECT COUNT(*) FROM "
		require.Equal(t, want, r.row("SELECT CONCAT_WS(' ', "+count+strings.Join(tables, "), "+count)+"))"))
	}
	require.Equal(t, "Foreign key 'buyer' is left out of the copy 'monday': it refers to the live table shop.customer\n"+
		"Trigger 'clears' is left out of the copy 'monday': it could change live tables\n"+
		"Trigger 'notes' is left out of the copy 'monday': it could change live tables\n",
		r.warnings("RESTORE TABLE shop.orders AS shop.monday FROM 'b'"))
	require.Equal(t, "Trigger 'notes' is left out of the copy 'orders': it could change live tables\n"+
		"Procedure 'old.dynamic' is left out of the copy: it prepares statements that may name the original database\n",
		r.warnings("RESTORE DATABASE shop AS old FROM 'b'"))
	r.exec("TRUNCATE TABLE shop.orders", "FLASHBACK TABLE shop.orders TO truncated", "DELETE FROM shop.customer WHERE id = 1",
		"UPDATE shop.monday SET id = id + 10", "UPDATE old.orders SET id = id + 10")
	requireRows("2 2 2 1", "shop.monday", "shop.truncated", "old.orders", "old.cache")
	r.exec("CALL old.clear()", "DELETE FROM old.customer WHERE id = 2")
	requireRows("2 0 0 1", "shop.cache", "test.audit", "old.cache", "old.orders")

	r.exec("DROP TABLE shop.orders", "RESTORE TABLE shop.orders, shop.customer AS shop.former FROM 'b'", "DELETE FROM shop.former")
	requireRows("2", "shop.orders")
	r.exec("INSERT INTO shop.customer VALUES (1)", "DELETE FROM shop.customer WHERE id = 2", "UPDATE shop.orders SET id = id + 10")
	requireRows("1 1 1", "shop.orders", "shop.cache", "test.audit")
}

// A trigger can also reach live tables through the views of its database.
func TestRestoredTriggerThroughViews(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE shop", "CREATE TABLE test.live (id INT)", "CREATE TABLE shop.t (id INT)", "CREATE TABLE shop.own (id INT)",
		"INSERT INTO test.live VALUES (1)", "INSERT INTO shop.own VALUES (1)",
		"CREATE VIEW shop.outside AS SELECT * FROM test.live", "CREATE VIEW shop.indirect AS SELECT * FROM shop.outside",
		"CREATE VIEW shop.inside AS SELECT * FROM shop.own",
		"CREATE TRIGGER shop.leaves AFTER INSERT ON shop.t FOR EACH ROW DELETE FROM indirect",
		"CREATE TRIGGER shop.stays AFTER INSERT ON shop.t FOR EACH ROW DELETE FROM inside", "BACKUP DATABASE shop TO 'b'")
	require.Equal(t, "Trigger 'leaves' is left out of the copy 't': it could change live tables\n",
		r.warnings("RESTORE DATABASE shop AS old FROM 'b'"))
	r.exec("INSERT INTO old.t VALUES (1)")
	require.Equal(t, "1 1 0", r.row("SELECT CONCAT_WS(' ', (SELECT COUNT(*) FROM test.live), (SELECT COUNT(*) FROM shop.own), "+
		"(SELECT COUNT(*) FROM old.own))"))
}

// RESTORE uses the newest backup that has everything requested, and names newer ones that have a part of it.
func TestRestoreChoosesNewestBackup(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE a", "CREATE DATABASE b", "CREATE TABLE a.t (day INT)", "CREATE TABLE a.u (day INT)",
		"CREATE TABLE a.gone (day INT)", "CREATE TABLE b.t (day INT)",
		"INSERT INTO a.t VALUES (1)", "INSERT INTO a.gone VALUES (1)", "INSERT INTO b.t VALUES (1)", "BACKUP DATABASE * TO 'w/1'",
		"UPDATE a.t SET day = 2", "DROP TABLE a.gone", "BACKUP DATABASE a TO 'w/2'",
		"UPDATE a.t SET day = 3", "BACKUP TABLE a.t TO 'w/3'", "BACKUP DATABASE test TO 'w/4'")
	check := func(what, day, newer string) {
		t.Helper()
		warnings := r.warnings("RESTORE " + what + " FROM 'w'")
		require.Equal(t, day, r.row("SELECT day FROM x.t"), what)
		require.Equal(t, newer == "", warnings == "", "%s: %s", what, warnings)
		require.Contains(t, warnings, newer, what)
		r.exec("DROP DATABASE x", "DROP DATABASE IF EXISTS y")
	}
	check("DATABASE A AS x", "2", "w/3/")
	check("DATABASE b AS x", "1", "")
	check("DATABASE a AS x, b AS y", "1", "w/2/")
	check("TABLE a.t AS x.t", "3", "")
	check("TABLE a.t AS x.t, a.u AS x.u", "2", "w/3/")
	check("TABLE a.gone AS x.t", "1", "")

	dir := filepath.Join(filepath.Dir(r.location.String()), "w")
	file := filepath.Join(dir, "3", "backup.json")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	var manifest map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(text, &manifest))
	delete(manifest, "names") // as earlier releases wrote it
	delete(manifest, "checksum")
	earlier, err := json.Marshal(manifest)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, earlier, 0o600))
	check("TABLE a.t AS x.t", "3", "")
	_, err = r.db.Exec("RESTORE DATABASE a AS x FROM 'w'")
	require.ErrorContains(t, err, "may have only some of its tables")

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "1")))
	check("DATABASE a AS x", "3", "")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	check("DATABASE a AS x", "2", "w/3/")
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "2")))
	check("DATABASE a AS x", "3", "")
}

// After the loss of its last file, a log restores only to the timestamp that the error names, until it restarts with a full backup.
func TestRestoreFromLogWithMissingFile(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	r.flushLog()
	r.exec("INSERT INTO t VALUES (2)")
	r.flushLog()
	segments, err := filepath.Glob(filepath.Join(r.location.String(), "log", "*", "*.log.zst"))
	require.NoError(t, err)
	require.NoError(t, os.Remove(segments[len(segments)-1]))
	_, err = r.db.Exec("RESTORE TABLE t AS u FROM 'location'")
	require.ErrorContains(t, err, "has a gap between")
	_, option, _ := strings.Cut(err.Error(), " or RESTORED_TS")
	r.exec("RESTORE TABLE t AS u FROM 'location' RESTORED_TS" + option)
	require.Equal(t, "1", r.row("SELECT COUNT(*) FROM u"))
	r.flushLog()
	r.exec("RESTORE TABLE t AS v FROM 'location'")
	require.Equal(t, "2", r.row("SELECT COUNT(*) FROM v"))
}

// A second backup through a symbolic link does not overwrite the first.
func TestBackupThroughLink(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	dir := filepath.Dir(r.location.String())
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "disk", "lost+found", "#12"), 0o700))
	require.NoError(t, os.Symlink("disk", filepath.Join(dir, "link")))
	r.exec("CREATE TABLE t (id INT)", "INSERT INTO t VALUES (1)", "BACKUP TABLE t TO 'link'", "DELETE FROM t")
	_, err := r.db.Exec("BACKUP TABLE t TO 'link'")
	require.ErrorContains(t, err, "is not empty")
	r.exec("RESTORE TABLE t AS u FROM 'link'")
	require.Equal(t, "1", r.row("SELECT COUNT(*) FROM u"))
}

// Tables in several files are restored under new IDs with the changes in the log, and with their row counts.
func TestRestoreTablesOfSeveralFiles(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE a (id INT PRIMARY KEY, v INT, KEY (v))", "CREATE TABLE other (id INT PRIMARY KEY)",
		"CREATE TABLE b (id INT PRIMARY KEY, v INT, KEY (v)) PARTITION BY HASH (id) PARTITIONS 3",
		"INSERT INTO a WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i, i % 7 FROM n",
		"INSERT INTO b SELECT * FROM a", "INSERT INTO other VALUES (1)")
	r.row("SPLIT TABLE a BY (200), (400), (600)")
	r.flushLog()
	r.exec("UPDATE a SET v = v + 10 WHERE id % 3 = 0", "DELETE FROM a WHERE id % 100 = 0", "INSERT INTO a VALUES (-1, 1), (1000, 1)",
		"DELETE FROM b WHERE id < 50", "ALTER TABLE b ADD KEY late (v, id)", "INSERT INTO other VALUES (2)")
	r.flushLog()
	contents, err := backup.Inspect(t.Context(), r.location)
	require.NoError(t, err)
	require.Greater(t, len(contents.Full[0].Files), 3)
	r.row("RESTORE TABLE b AS b2, a AS a2 FROM 'location'")
	for _, table := range []string{"a", "b"} {
		const rows = "SELECT COUNT(*), SUM(id * v) FROM "
		require.Equal(t, r.row(rows+table), r.row(rows+table+"2"))
		require.Equal(t, r.row("SELECT COUNT(*) FROM "+table),
			r.row("SELECT table_rows FROM information_schema.tables WHERE table_name = '"+table+"2'"))
		r.exec("ADMIN CHECK TABLE " + table + "2")
	}
}
