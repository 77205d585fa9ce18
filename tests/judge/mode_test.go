package judge

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestMySQLMode compares a cluster with MySQL 8.4: with -judge, or else with its answers in testdata/mode.
// To record them:
//
//	go test ./tests/judge -run TestMySQLMode -record -judge 'root@tcp(127.0.0.1:3306)/'
//
// It sets global variables of the judge, and restores them.
func TestMySQLMode(t *testing.T) {
	dsn := *oursDSN
	if dsn == "" {
		dsn = testcluster.Start(t, testcluster.Options{}).DSN("")
	}
	mysql.RegisterReaderHandler("rows", func() io.Reader { return strings.NewReader("5\t50\n6\t60\n") })
	for _, s := range []modeSuite{
		{"statements", runStatements, knownInContext}, {"variables", runVariables, knownOfVariables}, {"scripts", runScripts, nil},
	} {
		t.Run(s.name, func(t *testing.T) { s.compare(t, dsn) })
	}
	t.Run("system text", func(t *testing.T) { testSystemText(newSite(t, dsn, true)) })
	t.Run("early subqueries", func(t *testing.T) { testEarlySubqueries(newSite(t, dsn, true)) })
	t.Run("time of day", func(t *testing.T) { testTimeOfDay(t, dsn) })
	t.Run("declared parameters", func(t *testing.T) { testDeclaredParameters(t, dsn) })
	t.Run("window counts", func(t *testing.T) { newSite(t, dsn, true).session(testWindowCounts) })
	t.Run("stored expressions", func(t *testing.T) { newSite(t, dsn, true).session(testStoredExpressions) })
	t.Run("binary data", func(t *testing.T) { newSite(t, dsn, true).session(testBinaryData) })
	t.Run("binary round trips", func(t *testing.T) { newSite(t, dsn, true).session(testBinaryRoundTrips) })
	t.Run("binary definitions", func(t *testing.T) { newSite(t, dsn, true).session(testBinaryDefinitions) })
	t.Run("binary triggers and events", func(t *testing.T) { newSite(t, dsn, true).session(testBinaryTriggersAndEvents) })
	t.Run("atomic loads", func(t *testing.T) { testAtomicLoads(t, newSite(t, dsn, true)) })
}

// modeSuite runs the entries of testdata/mode/NAME.txt.
type modeSuite struct {
	name  string
	run   func(*site, []modeEntry) []observation
	known []knownOutcome
}

// observation is the outcome of a step, whose name is unique in its suite.
type observation struct{ step, outcome string }

// knownOutcome allows a difference. Its patterns match the step, MySQL's outcome and ours.
type knownOutcome struct{ step, theirs, ours, reason string }

func (s modeSuite) compare(t *testing.T, dsn string) {
	entries := readEntries(t, s.name)
	want, used := s.answers(t, entries), map[knownOutcome]bool{}
steps:
	for _, got := range s.run(newSite(t, dsn, true), entries) {
		theirs, recorded := want[got.step]
		if !assert.True(t, recorded, "%s has no recorded answer", got.step) || theirs == got.outcome {
			continue
		}
		if text, prepared := strings.CutSuffix(got.step, "@prepared"); prepared && strings.Contains(theirs, "error 1295") {
			if theirs = want[text+"@direct"]; theirs == got.outcome { // Scree can prepare more statements
				continue
			}
		}
		for _, k := range s.known {
			if re(k.step).MatchString(got.step) && re(k.theirs).MatchString(theirs) && re(k.ours).MatchString(got.outcome) {
				used[k] = true
				continue steps
			}
		}
		t.Errorf("%s\nours:  %s\njudge: %s", got.step, got.outcome, theirs)
	}
	for _, k := range s.known {
		assert.True(t, used[k] || *judgeDSN != "", "no longer a difference: %s", k.reason)
	}
}

// answers returns MySQL's outcome of each step.
func (s modeSuite) answers(t *testing.T, entries []modeEntry) map[string]string {
	const separator = " => "
	path := "testdata/mode/" + s.name + ".answers"
	var text []byte
	if *judgeDSN == "" {
		require.False(t, *record, "-record needs -judge")
		var err error
		text, err = os.ReadFile(path)
		require.NoError(t, err)
	} else {
		for _, o := range s.run(newSite(t, *judgeDSN, false), entries) {
			text = append(text, o.step+separator+o.outcome+"\n"...)
		}
	}
	if *record {
		require.NoError(t, os.WriteFile(path, text, 0o644))
	}
	answers := map[string]string{}
	for line := range strings.Lines(string(text)) {
		step, outcome, _ := strings.Cut(strings.TrimSuffix(line, "\n"), separator)
		require.NotContains(t, answers, step)
		answers[step] = outcome
	}
	return answers
}

// modeEntry is a line of a suite's file, with the indented lines below it by their labels, as in "check: SELECT 1".
type modeEntry struct {
	text  string
	lines map[string][]string
}

func readEntries(t *testing.T, suite string) (entries []modeEntry) {
	text, err := os.ReadFile("testdata/mode/" + suite + ".txt")
	require.NoError(t, err)
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\n    ", " ")) { // a deeper indentation continues a line
		switch trimmed := strings.TrimSpace(line); {
		case trimmed == "" || trimmed[0] == '#':
		case line[0] != ' ':
			entries = append(entries, modeEntry{trimmed, map[string][]string{}})
		default:
			label, rest, ok := strings.Cut(trimmed, ": ")
			require.True(t, ok, "no label: %s", line)
			last := entries[len(entries)-1]
			last.lines[label] = append(last.lines[label], rest)
		}
	}
	return entries
}

// site is a server with the database mode, and the ordinary account mode_app.
type site struct {
	t     *testing.T
	ours  bool
	admin *client
	app   *sql.DB
}

func newSite(t *testing.T, dsn string, ours bool) *site {
	config, err := mysql.ParseDSN(dsn)
	require.NoError(t, err)
	config.MultiStatements, config.Collation = false, "utf8mb4_0900_ai_ci"
	s := &site{t: t, ours: ours, admin: &client{t, open(t, "admin", config.FormatDSN()).conn}}
	s.admin.must("DROP DATABASE IF EXISTS mode", "CREATE DATABASE mode", "USE mode", "DROP USER IF EXISTS mode_app",
		"CREATE USER mode_app", "GRANT ALL ON `mode%`.* TO mode_app WITH GRANT OPTION",
		"GRANT CREATE USER, CREATE ROLE, DROP ROLE, RELOAD, BACKUP_ADMIN ON *.* TO mode_app")
	config.User, config.Passwd, config.DBName = "mode_app", "", "mode"
	s.app, err = sql.Open("mysql", config.FormatDSN())
	require.NoError(t, err)
	s.app.SetMaxIdleConns(0)
	t.Cleanup(func() { s.app.Close() })
	return s
}

// session calls f with a new connection of the ordinary account.
func (s *site) session(f func(*client)) {
	conn, err := s.app.Conn(context.Background())
	require.NoError(s.t, err)
	defer conn.Close()
	f(&client{s.t, conn})
}

// client is a connection whose failures, other than the errors of statements, end the test.
type client struct {
	t    *testing.T
	conn *sql.Conn
}

func (c *client) must(statements ...string) {
	c.t.Helper()
	require.NoError(c.t, (&server{conn: c.conn}).exec(context.Background(), statements...))
}

// try returns "ok", the rows of all result sets, or the code of the error.
func (c *client) try(text string) string {
	return c.outcome(c.conn.QueryContext(context.Background(), text))
}

// types returns the names that the driver has for the types of a result.
func (c *client) types(text string) string {
	rows, err := c.conn.QueryContext(context.Background(), text)
	require.NoError(c.t, err)
	defer rows.Close()
	columns, err := rows.ColumnTypes()
	require.NoError(c.t, err)
	names := make([]string, len(columns))
	for i, col := range columns {
		names[i] = col.DatabaseTypeName()
	}
	return strings.Join(names, "|")
}

func (c *client) tryPrepared(text string) string {
	stmt, err := c.conn.PrepareContext(context.Background(), text)
	if err != nil {
		return c.outcome(nil, err)
	}
	defer stmt.Close()
	return c.outcome(stmt.Query())
}

func (c *client) outcome(rows *sql.Rows, err error) string {
	var sets []string
	if err == nil {
		defer rows.Close()
		for more := true; more; more = rows.NextResultSet() {
			if set, _ := sqltest.ReadSet(rows); len(set.Names) > 0 { // rows.Err has the error
				sets = append(sets, "["+strings.ReplaceAll(strings.Join(set.Lines("|", "NULL"), " "), "\n", " ")+"]")
			}
		}
		err = rows.Err()
	}
	if my, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return fmt.Sprint("error ", my.Number)
	}
	require.NoError(c.t, err)
	if sets == nil {
		return "ok"
	}
	return strings.Join(sets, " ")
}

// runScripts runs each entry's lines in a session of their own: "do" must succeed, and "check" is compared. So are the
// types of the result of "types".
func runScripts(s *site, entries []modeEntry) (seen []observation) {
	for _, e := range entries {
		s.admin.must(e.lines["admin"]...)
		s.session(func(c *client) {
			c.must(e.lines["do"]...)
			for i, text := range e.lines["check"] {
				seen = append(seen, observation{fmt.Sprintf("%s %d: %.60s", e.text, i+1, text), c.try(text)})
			}
			for _, text := range e.lines["types"] {
				seen = append(seen, observation{fmt.Sprintf("%s, types: %.60s", e.text, text), c.types(text)})
			}
		})
		s.admin.must(e.lines["after"]...)
	}
	return seen
}
