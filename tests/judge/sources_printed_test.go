package judge

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestSourcesPrinted puts every function and operator into a view and into a generated column. If both servers accept the
// definition, MySQL must also accept the text that Scree shows for it, as it has to when it loads a dump.
func TestSourcesPrinted(t *testing.T) {
	oracle, ours := &observer{t, openOracle(t)}, &observer{t, openMySQLMode(t)}
	for _, o := range []*observer{oracle, ours} {
		o.run(sourcesSetup(sourcesDatabase() + "_printed")...)
	}
	accepts := func(o *observer, statements ...string) bool { return o.exec(t.Context(), statements...) == nil }
	const dropView, dropTable = "DROP VIEW IF EXISTS v", "DROP TABLE IF EXISTS g"
	compared, seen, columns := 0, map[string]bool{}, regexp.MustCompile(`v_\w+`)
	for _, c := range sourceCalls(*seed) {
		e := strings.ReplaceAll(c.With(c.Argument.Column()), "peers.", "")
		template := columns.ReplaceAllString(e, "")
		if seen[template] {
			continue
		}
		seen[template] = true
		view := []string{dropView, "CREATE VIEW v AS SELECT " + e + " AS e FROM peers"}
		if accepts(oracle, view...) && accepts(ours, view...) {
			var name, text, set, collation string
			assert.NoError(t, ours.conn.QueryRowContext(t.Context(), "SHOW CREATE VIEW v").Scan(&name, &text, &set, &collation))
			assert.NoError(t, oracle.exec(t.Context(), dropView, text), e)
			compared++
		}
		table := []string{dropTable, "CREATE TABLE g LIKE peers", "ALTER TABLE g ADD e LONGBLOB AS (" + e + ")"}
		if accepts(oracle, table...) && accepts(ours, table...) {
			var name, text string
			assert.NoError(t, ours.conn.QueryRowContext(t.Context(), "SHOW CREATE TABLE g").Scan(&name, &text))
			assert.NoError(t, oracle.exec(t.Context(), dropTable, text), e)
			compared++
		}
	}
	assert.Positive(t, compared)
	t.Logf("%d definitions", compared)
}
