package judge

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/wasm/wasmtest"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/tests/lib/dumptest"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestMySQLModeDefinitions checks that MySQL 8.4 accepts the definitions that Scree prints and logs, and that they make the same
// objects on Scree. Without -judge, the texts and names must be those that MySQL has answered before. To record them:
//
//	go test ./tests/judge -run TestMySQLModeDefinitions -record -judge 'root@tcp(127.0.0.1:3306)/'
func TestMySQLModeDefinitions(t *testing.T) {
	dsn := testcluster.Start(t, testcluster.Options{LogBin: true}).DSN("")
	ours, entries := newSite(t, dsn, true).admin, readEntries(t, "definitions")
	var scripts []script
	for _, e := range entries {
		scripts = append(scripts, copyDefinitions(ours, dsn, e)...)
	}
	checkValuesReachCopies(ours)
	names := namesOf(ours)
	run := func(s *site, _ []modeEntry) (seen []observation) {
		for _, sc := range scripts {
			seen = append(seen, sc.observe(s))
		}
		for _, n := range names {
			seen = append(seen, n.observe(s))
		}
		return seen
	}
	known := []knownOutcome{{"^function PASSWORD$", "has", "lacks", "MySQL answers a keyword with a syntax error"}}
	modeSuite{"definitions", run, known}.compare(t, dsn)

	_, list, _ := strings.Cut(readPage(t, "replicated-ddl.md"), "| extension |")
	list, _, _ = strings.Cut(list, "\n\n")
	for _, row := range strings.Split(list, "\n")[2:] {
		name := strings.TrimSpace(strings.Split(row, "|")[1])
		assert.True(t, slices.ContainsFunc(entries, func(e modeEntry) bool { return e.text == name }), "no case for %s", name)
	}
}

// checkValuesReachCopies checks that another server gets the values that it cannot compute, or else an error or a warning.
func checkValuesReachCopies(c *client) {
	c.emptyDatabase()
	c.must("CREATE TABLE a (id INT PRIMARY KEY, e VECTOR(2), n INT AS (VEC_DIMS(e)))")
	assert.Contains(c.t, fmt.Sprint(c.rows("SHOW WARNINGS")), "get its values from the log")
	for _, change := range []string{"MODIFY n INT AS (VEC_DIMS(e) * 2)", "ADD m INT AS (VEC_DIMS(e))", "MODIFY m INT AS (id)"} {
		start := c.rows("SHOW BINARY LOG STATUS")[0]
		c.must("ALTER TABLE a " + change)
		c.rows("SHOW BINARY LOG STATUS") // waits for the log
		events := c.rows(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %s", start[0], start[1]))
		assert.Contains(c.t, fmt.Sprint(events), "TRUNCATE", change)
	}
	c.must("DROP TABLE a", syntax.CloseHidden(c.rows("SHOW CREATE TABLE a")[0][1], 0))
	assert.Equal(c.t, "error 1690", c.try("INSERT INTO a (id, e) VALUES (1, '')"))

	c.must("CREATE TABLE b (s CHAR(2) COLLATE utf8mb4_general_nopad_ci UNIQUE)")
	assert.Contains(c.t, fmt.Sprint(c.rows("SHOW WARNINGS")), "duplicates in key s")
	c.must("CREATE TABLE wide (a VARCHAR(9000), b VARCHAR(9000))")
	assert.Contains(c.t, fmt.Sprint(c.rows("SHOW WARNINGS")), "65,535 bytes")
}

func readPage(t *testing.T, name string) string {
	text, err := os.ReadFile("../../docs/reference/" + name)
	require.NoError(t, err)
	return string(text)
}

// script is a list of statements for an empty database.
type script struct {
	name       string
	statements []string
}

func (sc script) observe(s *site) observation {
	o := observation{fmt.Sprintf("%s %.6x", sc.name, sha256.Sum256([]byte(strings.Join(sc.statements, "\n")))), "ok"}
	if !s.ours { // copyDefinitions has run it on Scree
		s.admin.emptyDatabase()
		s.admin.must("SET foreign_key_checks = 0")
		for _, text := range sc.statements {
			require.Equal(s.t, "ok", s.admin.try(dumptest.WithoutDefiners(text)), text)
		}
	}
	return o
}

func (c *client) emptyDatabase() {
	c.must("DROP DATABASE mode", "CREATE DATABASE mode", "USE mode", "SET time_zone = '+00:00'")
}

// copyDefinitions runs an entry, and returns what Scree prints and logs for it. It checks that both make an equal copy, and that a
// dump does, which passes through a client that removes comments.
func copyDefinitions(c *client, dsn string, e modeEntry) []script {
	c.emptyDatabase()
	start := c.rows("SHOW BINARY LOG STATUS")[0]
	c.must("CREATE TABLE t (a INT, b INT, s VARCHAR(20), at TIMESTAMP NULL)")
	for _, text := range e.lines["do"] {
		text = strings.ReplaceAll(text, "$long", strings.Repeat("ü", 2049))
		c.must(strings.ReplaceAll(text, "$module", base64.StdEncoding.EncodeToString(wasmtest.Assemble(nil, 0, 0, 0, 20, 0))))
	}
	c.must("SET time_zone = '+00:00'")
	printed, logged := c.printed(), []string(nil)
	c.rows("SHOW BINARY LOG STATUS") // waits for the log
	for _, event := range c.rows(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %s", start[0], start[1])) {
		text := strings.TrimPrefix(event[5], "use `mode`; ")
		if event[2] == "Query" && text != "BEGIN" && !strings.Contains(text, changes.RootMark) { // root belongs to no entry
			logged = append(logged, re(` /\* xid=\d+ \*/$`).ReplaceAllString(text, ""))
		}
	}
	hides := strings.Contains(strings.Join(printed, ""), "/*M!999999")
	assert.Equal(c.t, !strings.HasPrefix(e.text, "plain"), hides, "%s: %s", e.text, printed)
	for _, text := range printed { // clients cut or change a statement with these
		assert.NotRegexp(c.t, `[\x00\r]|^CREATE ALGORITHM.*/\*[M+].*\*/.`, text)
	}
	if hides && e.text != "TiDB's options" { // clients remove TiDB's comments
		c.t.Run("dump of "+e.text, func(t *testing.T) {
			dump := dumptest.Dump(t, dsn, "mode", "--databases")
			c.must("DROP DATABASE mode")
			dumptest.Load(t, dsn, "test", dump)
			c.must("USE mode")
			assert.Equal(t, printed, c.printed())
		})
	}
	scripts := []script{{"printed " + e.text, printed}, {"logged " + e.text, logged}}
	for _, sc := range scripts {
		c.emptyDatabase()
		c.must(sc.statements...)
		assert.Equal(c.t, printed, c.printed(), sc.name)
	}
	return scripts
}

// printed returns the statements of SHOW CREATE for the database mode, in an order in which they can run.
func (c *client) printed() []string {
	statements := []string{"DROP DATABASE mode", c.rows("SHOW CREATE DATABASE mode")[0][1], "USE mode"}
	for _, kind := range []struct {
		name, list string
		column     int
	}{
		{"TABLE", "table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema", 1},
		{"FUNCTION", "routine_name FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema", 2},
		{"PROCEDURE", "routine_name FROM information_schema.routines WHERE routine_type = 'PROCEDURE' AND routine_schema", 2},
		{"VIEW", "table_name FROM information_schema.views WHERE table_schema", 1},
		{"TRIGGER", "trigger_name FROM information_schema.triggers WHERE trigger_schema", 2},
		{"EVENT", "event_name FROM information_schema.events WHERE event_schema", 3},
	} {
		for _, name := range c.rows("SELECT " + kind.list + " = 'mode' ORDER BY 1") {
			statements = append(statements, c.rows("SHOW CREATE " + kind.name + " " + name[0])[0][kind.column])
		}
	}
	return statements
}

func (c *client) rows(query string) [][]string {
	c.t.Helper()
	return sqltest.Query(c.t, c.conn, query).Texts("")
}

// builtinName is something of Scree that a definition can name. probe fails on MySQL with one of the codes if it lacks that.
type builtinName struct {
	step, probe, codes string
	isBeyond           bool
}

func (n builtinName) observe(s *site) observation {
	lacks := n.isBeyond
	if !s.ours {
		lacks = re("^error (" + n.codes + ")$").MatchString(s.admin.try(n.probe))
	}
	return observation{n.step, map[bool]string{true: "lacks", false: "has"}[lacks]}
}

// namesOf lists all functions, collations, system tables and system variables.
func namesOf(c *client) (names []builtinName) {
	var functions []string
	for _, m := range re("`([A-Z][A-Z0-9_]*)[(`]").FindAllStringSubmatch(readPage(c.t, "functions.md"), -1) {
		functions = append(functions, m[1])
	}
	slices.Sort(functions)
	for _, f := range slices.Compact(functions) {
		names = append(names, builtinName{"function " + f, "DO IF(0, " + f + "(1), 0)", "1305|1630", beyond.Expression("`" + f + "`(1)")})
	}
	for _, row := range c.rows("SELECT collation_name, character_set_name FROM information_schema.collations ORDER BY 1") {
		probe := fmt.Sprintf("DO CONVERT('' USING %s) COLLATE `%s`", row[1], row[0])
		names = append(names, builtinName{"collation " + row[0], probe, "1273", beyond.Collation(row[0]) != ""})
	}
	for _, row := range c.rows("SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables " +
		"WHERE table_schema IN ('information_schema', 'performance_schema', 'mysql', 'sys') ORDER BY 1") {
		probe := "SELECT 1 FROM " + row[0] + " LIMIT 0"
		names = append(names, builtinName{"table " + row[0], probe, "1109|1146", beyond.Query(probe)})
	}
	for _, row := range c.rows("SHOW VARIABLES") {
		probe := "DO @@" + row[0]
		isBeyond := beyond.Program(&program.Header{Kind: program.Event, Body: probe}, program.Options{})
		if !isBeyond || !re("^(scree|tidb)_").MatchString(row[0]) {
			names = append(names, builtinName{"variable " + row[0], probe, "1193", isBeyond})
		}
	}
	return names
}
