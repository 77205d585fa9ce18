package process

import (
	"database/sql"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/bench/runner"
	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

// duckDBDirectory has the program that "make duckdb" installs.
const duckDBDirectory = "../../bin/.duckdb/bin"

// needDuckDB returns the path of DuckDB's program, or skips the test.
func needDuckDB(t *testing.T) string {
	program := filepath.Join(duckDBDirectory, "duckdb")
	if _, err := os.Stat(program); err != nil {
		t.Skip("needs make duckdb")
	}
	return program
}

const benchFixture = `CREATE DATABASE own; USE own; SET GLOBAL time_zone = 'Europe/Berlin';
	CREATE TABLE kinds (s TEXT, b BLOB, u BIGINT UNSIGNED, d DECIMAL(50,20), f FLOAT, x DOUBLE, ts TIMESTAMP(3) NULL, j JSON,
		bits BIT(9), e ENUM('é'), y YEAR, tm TIME, l VARCHAR(3) CHARSET latin1);
	INSERT INTO kinds VALUES ('天気🔦,"''\r\n\\\0 ', x'00ff5c22270a', ~0, -0.12345678901234567891, 0.5, 1e300, '2026-07-01 01:02:03.4',
		'{"a": [1.5, "é"]}', 257, 'é', 2026, '01:02:03', 'ü');
	INSERT INTO kinds (s, b) VALUES ('', ''), (NULL, NULL), ('NULL', 'NULL'), ('\\N', '\\x41');
	CREATE TABLE t (id INT PRIMARY KEY, k INT, city TEXT, hidden INT);
	INSERT INTO t VALUES (1, 1, 'Łódź', 0), (2, 1, 'Zug', 0), (3, 2, 'évora', 0);
	CREATE TABLE nothing (a INT); CREATE VIEW v AS SELECT k FROM t;
	CREATE FUNCTION wipe() RETURNS INT DETERMINISTIC BEGIN DELETE FROM t; RETURN 1; END;
	CREATE USER reader IDENTIFIED BY 'sesame'; GRANT SELECT (id, k, city) ON t TO reader;
	GRANT SELECT ON kinds TO reader; GRANT SELECT ON v TO reader; GRANT SELECT ON nothing TO reader`

// The runner of analytical queries works in a zone that is not UTC.
func TestBenchQueries(t *testing.T) {
	parallel(t, heavy, 5)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	db := mariadbtest.Connect(t, p.mysql)
	mustExec(t, db, benchFixture)
	t.Run("a folder changes nothing", func(t *testing.T) { testFolderIsReadOnly(t, p, db) })
	t.Run("verdicts", func(t *testing.T) { testVerdicts(t, p, db) })
	t.Run("time limit", func(t *testing.T) {
		o := besideDuckDB(t, p, "root", &sets.Set{
			Database: "own", Queries: []tpch.Query{{Name: "endless", Text: "SELECT 1"}},
			ForDuckDB: map[string]string{"endless": "SELECT SUM(hash(range)) FROM range(1000000000000000)"},
		})
		o.Limit = 50 * time.Millisecond
		r, err := runner.Run(t.Context(), o)
		require.NoError(t, err)
		require.True(t, r.Queries[0].Results[1].TimedOut)
		require.NotEmpty(t, r.Engines[1].Version, "DuckDB answers again")
	})
	t.Run("a warning of DuckDB", func(t *testing.T) {
		// Release 1.5 warns of the arrow.
		const query = "SELECT list_transform([1], x -> x + 1)[1]"
		o := besideDuckDB(t, p, "root", &sets.Set{
			Database: "own", Queries: []tpch.Query{{Name: "q", Text: "SELECT 2"}}, ForDuckDB: map[string]string{"q": query},
		})
		r, err := runner.Run(t.Context(), o)
		require.NoError(t, err)
		if strings.HasPrefix(r.Engines[1].Version, "v1.") { // later ones refuse it
			require.NoError(t, r.Err())
		}
	})
	t.Run("generated sets", func(t *testing.T) {
		for _, g := range sets.Generated {
			set, err := g.New(0.001)
			require.NoError(t, err)
			if set.Database == sets.TPCHDatabase { // the guide's test has these tables
				continue
			}
			r, err := runner.Run(t.Context(), besideDuckDB(t, p, "root", set))
			require.NoError(t, err, g.Name)
			require.NoError(t, r.Err(), g.Name)
			require.Positive(t, min(r.Engines[0].Load, r.Engines[1].Load))
			for _, set.Scale = range []tpch.Scale{0.001, 0.002} {
				loaded, err := set.Loaded(t.Context(), db)
				require.NoError(t, err)
				require.Equal(t, set.Scale == 0.001, loaded)
			}
		}
	})
}

func besideDuckDB(t *testing.T, p *process, account string, set *sets.Set) runner.Options {
	server, err := mysql.ParseDSN(account + "@tcp(" + p.mysql + ")/")
	require.NoError(t, err)
	return runner.Options{Set: set, Server: server, DuckDB: needDuckDB(t), Dir: t.TempDir(), Runs: 1, Progress: io.Discard}
}

func testFolderIsReadOnly(t *testing.T, p *process, db *sql.DB) {
	_, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	for text, want := range map[string]string{"TRUNCATE t": "want a single SELECT", "SELECT wipe()": "READ ONLY"} {
		dir := t.TempDir()
		for _, name := range []string{"a.sql", "b.sql"} { // the first failure must not lift the protection
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		_, stderr, code := scree(t, "bench", "queries", dir, "-D", "own", "-P", port)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, want)
		requireTableSize(t, db, "own.t", 3)
	}
}

// testVerdicts runs queries as a restricted account. Other spellings for DuckDB stand for an engine with other answers.
func testVerdicts(t *testing.T, p *process, db *sql.DB) {
	const ids = "SELECT id, k FROM t "
	cases := []struct {
		want         report.Verdict
		ours, theirs string
	}{
		{report.Same, "SELECT * FROM `own`.`kinds`; # all", ""},
		{report.Same, "SELECT s IS NULL, HEX(s), HEX(b), HOUR(ts), u - 1 FROM kinds", ""},
		{report.Same, "SELECT k, k, a FROM v LEFT JOIN nothing ON k = a", ""},
		{report.Rounded, "SELECT AVG(k) FROM t", ""},
		{report.Aligned, "SELECT city FROM t ORDER BY city", ""},
		{report.Aligned, "SELECT id FROM t WHERE city LIKE 'EV%'", ""},
		{report.Ties, ids + "ORDER BY k LIMIT 1", "FROM (VALUES (2, 1), (1, 1)) t(id, k) ORDER BY k LIMIT 1"},
		{report.Different, ids + "ORDER BY k LIMIT 1", "FROM (VALUES (7, 1), (1, 1)) t(id, k) ORDER BY k LIMIT 1"},
		{report.Ties, "SELECT id % 3 + 1, 'é', 0.5 FROM t LIMIT 1", "FROM (VALUES (1, 'é', 0.5), (2, 'é', 0.5), (3, 'é', 0.5)) LIMIT 1"},
		{report.Different, "SELECT id % 3 + 1 FROM t LIMIT 1", "FROM (VALUES (1), (3)) LIMIT 1"}, // only the timed row differs
		{report.Different, ids + "ORDER BY id", ids + "ORDER BY id DESC"},
		{report.Different, "SELECT s FROM kinds", "SELECT NULLIF(s, '') FROM kinds"},
		{report.Failed, "SELECT hidden FROM t", ""},
		{report.Failed, "SELECT 1", "SELECT 'unterminated"},
		{report.Same, ids, ""},
	}
	set := &sets.Set{Database: "own", ForDuckDB: map[string]string{}}
	for i, c := range cases {
		name := strconv.Itoa(i)
		set.Queries, set.ForDuckDB[name] = append(set.Queries, tpch.Query{Name: name, Text: c.ours}), c.theirs
	}
	o := besideDuckDB(t, p, "reader:sesame", set)
	o.Around = func(_ int, _ string, run func()) error { // the engines keep their snapshot
		_, err := db.Exec("UPDATE own.t SET k = k + 1")
		run()
		return err
	}
	r, err := runner.Run(t.Context(), o)
	require.NoError(t, err)
	for i, c := range cases {
		require.Equal(t, c.want, r.Queries[i].Answer, "%s: %s", c.ours, r.Queries[i].Note)
	}
	require.Zero(t, r.Total(0))
	plan := r.Queries[3].Results[0].Plan
	require.True(t, !plan[0].InStores && plan[len(plan)-1].InStores, "%+v", plan)
	require.NotEmpty(t, r.Queries[2].Results[0].PlanError)
	text, err := r.JSON()
	require.NoError(t, err)
	require.Contains(t, string(text), "Europe/Berlin")
	require.NotContains(t, string(text), "sesame")
}
