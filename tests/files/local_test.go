package files

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/dumptest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

func TestDirectory(t *testing.T) {
	t.Parallel()
	w := start(t, testcluster.Options{})
	w.write("sales/year=2025/a.csv", "id,city,amount\n1,Oslo,10.50\n2,Lima,4.25\n")
	w.write("sales/year=2026/b.csv", "id,city,amount\n3,Oslo,7.00\n")
	w.write("a.csv", "k,v\n1,one\n2,two\n")
	w.write("a.json", `{"k": 1, "tag": "x"}`+"\n"+`{"k": 3, "tag": "y"}`+"\n")
	w.Exec("CREATE TABLE cities (name VARCHAR(20) COLLATE utf8mb4_general_ci PRIMARY KEY, land VARCHAR(20))",
		"INSERT INTO cities VALUES ('Oslo', 'Norway'), ('Lima', 'Peru')")
	for name, test := range map[string]func(*world, session){
		"queries": testQueries, "arguments": testArguments, "changes": testChanges, "caches": testCaches, "views": testViews,
		"privileges": testPrivileges, "plans": testPlans, "large": testLarge, "dump": testDump, "triggers": testTriggers,
		"zones": testZones, "round trip": testRoundTrip, "repeated scans": testRepeatedScans, "guesses": testGuesses,
		"instants": testInstants, "created tables": testCreatedTables, "whole rows": testWholeRows, "wide keys": testWideKeys,
	} {
		t.Run(name, func(t *testing.T) { test(&world{w.Cluster, t, w.dir}, connect(t, w.DB)) })
	}
}

func testQueries(w *world, s session) {
	w.write("a.parquet", string(s.parquet("SELECT 1 k, DATE '2026-01-02' d UNION ALL SELECT 2, NULL")))
	s.want("SELECT * FROM read_csv('a.csv')", "1|one; 2|two")
	s.want("SELECT * FROM parquet_scan('a.parquet')", "1|2026-01-02; 2|NULL")
	s.want("SELECT COUNT(*) FROM read_parquet('a.parquet')", "2")
	s.want("SELECT COUNT(*) FROM read_csv('sales/*/*') WHERE year = 1999", "0")
	s.want("SELECT 7 FROM READ_NDJSON('a.json')", "7; 7")
	s.want("SELECT v, tag FROM read_csv('a.csv') LEFT JOIN read_json('a.json') USING (k) ORDER BY k", "one|x; two|NULL")
	s.want("SELECT COUNT(*) FROM read_csv('a.csv'), read_csv('a.csv') WHERE read_csv.k < read_csv_1.k", "1")
	s.want("SELECT land, SUM(amount) FROM read_csv('sales/*/*.csv') s JOIN cities ON name = city GROUP BY 1 ORDER BY 1",
		"Norway|17.50; Peru|4.25")
	s.want("SELECT name, (SELECT MAX(id) FROM read_csv('sales/*/*') WHERE city = name) FROM cities ORDER BY 1", "Lima|2; Oslo|3")
	s.want("WITH f AS (SELECT k FROM read_csv('a.csv')) SELECT * FROM f WHERE k NOT IN (SELECT k + 1 FROM f)", "1")
	s.want("SELECT x, v FROM read_csv('a.csv') AS f (x) ORDER BY x DESC LIMIT 1", "2|two")
	s.want("SELECT DISTINCT year FROM read_csv(['sales/year=2026/b.csv', 'sales/year=2025/a.csv']) ORDER BY 1", "2025; 2026")
	s.want("SELECT k FROM read_csv('a.csv') JOIN cities ON k = 1 AND name = 'Oslo' FOR UPDATE", "1")
	s.want("SELECT read_csv FROM (SELECT 1 read_csv) parquet_scan", "1")
}

func testArguments(w *world, s session) {
	for _, is := range []string{"=", ":=", "=>"} {
		s.want("SELECT * FROM read_csv('a.csv', HEADER "+is+" false) LIMIT 1", "k|v")
	}
	s.want(`SELECT a + 0.5 FROM read_csv('a.csv', header = true, escape = '"', columns = {'a': 'DECIMAL(5,1)', b: 'VARCHAR',})`,
		"1.5; 2.5")
	s.do("SET @name = 'a'")
	s.want("SELECT COUNT(*) FROM read_csv(CONCAT(@name, '.csv'))", "2")
	s.want("SELECT COUNT(*) FROM read_csv('"+filepath.Join(w.dir, "a.csv")+"')", "2")
	for _, args := range []string{"", "[]", "NULL", "'a.csv', true", "header = true", "'a.csv', nothing = 1", "name"} {
		s.fails(1210, "SELECT * FROM cities, read_csv("+args+")")
	}
	s.fails(1064, "SELECT * FROM read_csv('a.csv', columns = {'a'})")
	s.fails(1353, "SELECT * FROM read_csv('a.csv') f (a, b, c, d, e)")
	s.fails(1017, "SELECT * FROM read_csv('none/*.csv')")

	outside := filepath.Join(w.t.TempDir(), "outside.csv")
	require.NoError(w.t, os.WriteFile(outside, []byte("a\n1\n"), 0o600))
	require.NoError(w.t, os.Symlink(outside, filepath.Join(w.dir, "link.csv")))
	s.fails(1290, "SELECT * FROM read_csv('"+outside+"')")
	s.fails(1290, "SELECT * FROM read_csv('../outside.csv')")
	_, err := s.try("SELECT * FROM read_csv('link.csv')")
	assert.Error(w.t, err)
}

func testChanges(_ *world, s session) {
	s.want(last(s, "CREATE TABLE copied AS SELECT * FROM read_csv('a.csv')", "SELECT * FROM copied"), "1|one; 2|two")
	s.do("INSERT INTO copied SELECT k + 2, tag FROM read_json('a.json')",
		"UPDATE copied JOIN read_json('a.json') j USING (k) SET v = CONCAT(v, tag)",
		"DELETE FROM copied WHERE k IN (SELECT k FROM read_csv('a.csv') WHERE v = 'two')")
	s.want("SELECT * FROM copied ORDER BY k", "1|onex; 3|xy; 5|y")
	s.fails(1288, "UPDATE read_csv('a.csv') f SET k = 0")
	s.fails(1288, "DELETE f FROM read_csv('a.csv') f")
	assert.Contains(s.t, s.fails(1235, "CREATE MATERIALIZED VIEW m AS SELECT COUNT(*) FROM read_csv('a.csv')"), "read_csv")
}

// last runs all statements but the last, which it returns.
func last(s session, texts ...string) string {
	s.do(texts[:len(texts)-1]...)
	return texts[len(texts)-1]
}

// No way to repeat a statement keeps its files, or their columns.
func testCaches(w *world, s session) {
	w.write("changing/1.csv", "n\n1\n")
	const sum = "(SELECT SUM(n) FROM read_csv('changing/*'))"
	s.do("CREATE VIEW changing AS SELECT "+sum+" n", "PREPARE p FROM \"SELECT "+sum+"\"", "CREATE TABLE sums (n DOUBLE)",
		"CREATE FUNCTION total() RETURNS TEXT READS SQL DATA RETURN "+sum,
		"CREATE PROCEDURE total(path TEXT) BEGIN DECLARE x TEXT; SELECT SUM(n) INTO x FROM read_csv(path); SELECT x; END",
		"PREPARE q FROM 'SELECT SUM(n) FROM read_csv(?) WHERE n > ?'", "SET @path = 'changing/*', @zero = 0")
	check := func(want string) {
		for range 3 {
			for _, text := range []string{
				"SELECT " + sum, "SELECT * FROM changing WHERE n > 0", "EXECUTE p", "SELECT total()", "CALL total('changing/*')",
				"EXECUTE q USING @path, @zero",
			} {
				s.want(text, want)
			}
			s.want(last(s, "DELETE FROM sums", "INSERT INTO sums VALUES ("+sum+")", "SELECT * FROM sums"), want)
			s.want(last(s, "SET @x = "+sum, "SELECT @x"), want)
		}
	}
	check("1")
	w.write("changing/2.csv", "n\n2\n")
	check("3")
	w.write("changing/1.csv", "n\n0.5\n")
	check("2.5")

	stmt, err := s.conn.PrepareContext(w.t.Context(), "SELECT v FROM read_csv(?) WHERE k = ?")
	require.NoError(w.t, err)
	defer stmt.Close()
	var v string
	require.NoError(w.t, stmt.QueryRow("a.csv", 2).Scan(&v))
	assert.Equal(w.t, "two", v)
}

func testViews(w *world, s session) {
	w.write("gone/a.csv", "k;it's\n1;2026-01-02\n")
	s.do("CREATE TABLE beside (k INT)", "INSERT INTO beside VALUES (1)",
		`CREATE VIEW gone AS SELECT * FROM read_csv(['gone/*.csv'], delim = ';', types = {'it''s': 'DATE'}) f JOIN beside USING (k)`,
		"CREATE VIEW above AS SELECT * FROM gone")
	connect(w.t, w.Remote()).want("SELECT * FROM above", "1|2026-01-02")
	s.fails(1288, "UPDATE gone SET k = 2")
	s.do("SET @path = 'a.csv'")
	s.fails(1351, "CREATE VIEW chosen AS SELECT * FROM read_csv(CONCAT(@path, ''))")

	definition := strings.Split(s.do("SHOW CREATE VIEW gone"), "|")[1]
	standIn, hidden, _ := strings.Cut(definition, "/*M!999999 scree")
	assert.NotContains(w.t, strings.ToLower(standIn), "read_csv")
	assert.Contains(w.t, strings.ToLower(hidden), "read_csv")
	s.want(last(s, "DROP VIEW gone", definition, "SELECT * FROM gone"), "1|2026-01-02")

	descriptions := []string{
		"SHOW COLUMNS FROM gone", "SHOW COLUMNS FROM above", "SHOW CREATE VIEW gone", "SHOW TABLE STATUS LIKE 'gone'", "CHECK TABLE gone",
		"SELECT * FROM information_schema.columns WHERE table_name = 'gone'", "SELECT * FROM information_schema.views",
		"LOCK TABLES gone READ", "UNLOCK TABLES",
	}
	var before []string
	for _, text := range descriptions {
		before = append(before, s.do(text))
	}
	assert.Contains(w.t, before[0], "it's|date")
	s.want(last(s, "LOCK TABLES gone READ", "SELECT k FROM gone"), "1")
	s.do("UNLOCK TABLES")
	require.NoError(w.t, os.RemoveAll(filepath.Join(w.dir, "gone")))
	for i, text := range descriptions {
		s.want(text, before[i])
		s.want("SHOW WARNINGS", "")
	}
	s.fails(1017, "SELECT * FROM above")
	s.fails(1017, "CREATE VIEW typed AS SELECT k FROM read_csv('gone/*.csv')")
	assert.Contains(w.t, s.do("DROP VIEW gone", definition, "SHOW WARNINGS"), "files cannot be read")
	w.write("gone/b.csv", "k;it's\n1;2027-01-02\n")
	s.want("SELECT * FROM above", "1|2027-01-02")
	s.do("DROP TABLE beside")
	s.fails(1356, "SHOW COLUMNS FROM gone")
	s.do("DROP VIEW above, gone")
}

func testDump(w *world, s session) {
	w.write("dumped/a.csv", numbers(1, 3))
	s.do("CREATE DATABASE dumped", "CREATE DATABASE restored",
		"CREATE VIEW dumped.v AS SELECT * FROM read_csv('dumped/*.csv', types = {'n': 'INT'})",
		"CREATE PROCEDURE dumped.p() SELECT MAX(n) FROM read_csv(['dumped/*.csv'])")
	require.NoError(w.t, os.RemoveAll(filepath.Join(w.dir, "dumped")))
	dumptest.Load(w.t, w.DSN(""), "restored", dumptest.Dump(w.t, w.DSN(""), "dumped"))
	w.write("dumped/b.csv", numbers(4, 5))
	s.want("SELECT * FROM restored.v", "4|4; 5|5")
	s.want("CALL restored.p()", "5")
}

func testTriggers(_ *world, s session) {
	s.do("CREATE TABLE looked_up (k INT, v TEXT)",
		"CREATE TRIGGER look_up BEFORE INSERT ON looked_up FOR EACH ROW SET NEW.v = (SELECT v FROM read_csv('a.csv') WHERE k = NEW.k)",
		"INSERT INTO looked_up (k) VALUES (2), (1), (3)")
	s.want("SELECT v FROM looked_up ORDER BY k", "one; two; NULL")
}

func testPrivileges(w *world, root session) {
	const query = "SELECT COUNT(*) FROM read_csv('a.csv')"
	root.do("CREATE USER analyst, owner", "GRANT ALL ON test.* TO analyst, owner", "GRANT FILE ON *.* TO owner",
		"CREATE TABLE counts (n INT)")
	w.login("owner").do("CREATE VIEW by_definer AS "+query, "CREATE SQL SECURITY INVOKER VIEW by_invoker AS "+query,
		"CREATE FUNCTION by_definer() RETURNS INT READS SQL DATA RETURN ("+query+")",
		"CREATE PROCEDURE by_invoker() SQL SECURITY INVOKER "+query)
	s := w.login("analyst")
	for _, text := range []string{
		query, "EXPLAIN " + query, "EXPLAIN ANALYZE " + query, `PREPARE p FROM "` + query + `"`, "SELECT * FROM read_csv('none.csv')",
		"PREPARE p FROM 'SELECT * FROM read_csv(?)'", `PREPARE p FROM "INSERT INTO counts ` + query + `"`, "INSERT INTO counts " + query,
		"INSERT INTO counts VALUES ((" + query + "))", "CREATE TABLE stolen AS " + query, "CREATE VIEW stolen AS " + query,
		"SET @x = (" + query + ")", "DO (" + query + ")", "DELETE FROM counts WHERE n = (" + query + ")", "CALL by_invoker()",
		"SELECT * FROM LATERAL (SELECT scree_files('read_csv', scree_scalar('', 'a.csv'))) f",
	} {
		assert.Contains(w.t, s.fails(1227, text), "FILE")
	}
	s.do("CREATE PROCEDURE own() " + query)
	s.fails(1227, "CALL own()")
	s.fails(1356, "SELECT * FROM by_invoker")
	s.want("SELECT * FROM by_definer", "2")
	s.want("SELECT by_definer()", "2")
	s.fails(1345, "EXPLAIN SELECT * FROM by_definer")

	s.do("PREPARE p FROM 'SELECT * FROM by_definer'", "EXECUTE p")
	root.do("REVOKE FILE ON *.* FROM owner")
	s.fails(1356, "EXECUTE p")
	s.fails(1227, "SELECT by_definer()")
	root.do("DROP USER owner", "GRANT SELECT ON *.* TO analyst") // which may read other views without their definers
	w.login("analyst").fails(1449, "SELECT * FROM by_definer")
	root.do("DROP VIEW by_definer, by_invoker")
}

func testPlans(w *world, s session) {
	const query = "SELECT SUM(amount) FROM read_csv('sales/*/*.csv') s WHERE year = 2026"
	plan := s.do("EXPLAIN FORMAT = 'row' " + query)
	assert.Regexp(w.t, `FileScan_\d+\|[\d.]+\|root\|table:s\|read_csv\('sales/\*/\*.csv'\), files:2, columns:\[amount, year\]`, plan)
	assert.NotContains(w.t, plan, "cop[")
	assert.Contains(w.t, s.do("EXPLAIN ANALYZE FORMAT = 'row' "+query), "parts:{stores:0, gateway:1}")
	for _, format := range []string{"traditional", "json", "tree", "verbose", "tidb_json", "dag"} {
		assert.NotEmpty(w.t, s.do("EXPLAIN FORMAT = '"+format+"' "+query))
	}
	s.do("EXPLAIN ANALYZE " + query)
}

// Files of many morsels keep their order, and a late fault is an error.
func testLarge(w *world, s session) {
	w.write("large/1.csv", numbers(1, 300_000))
	w.write("large/2.csv", numbers(300_001, 310_000))
	s.want("SELECT COUNT(*) FROM read_csv('large/*')", "310000")
	s.want("SELECT COUNT(DISTINCT n), SUM(n), MAX(m) FROM read_csv('large/*')", "310000|48050155000|6")
	s.want("SELECT n FROM read_csv('large/*') LIMIT 299999, 2", "300000; 300001")
	s.want("SELECT COUNT(*) FROM read_csv('large/*') a JOIN read_csv('large/*') b ON a.n = b.n + 1", "309999")
	w.write("large/3.csv", numbers(1, 100_000)+"many,0\n")
	message := s.fails(1105, "SELECT SUM(n) FROM read_csv('large/3.csv', types = {'n': 'INT'})")
	assert.Contains(w.t, message, "3.csv")
	assert.Contains(w.t, message, "100002")
}
