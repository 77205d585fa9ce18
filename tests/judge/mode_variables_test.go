package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// modeWorkload runs with each variable. The variables that MySQL lacks must not change its results.
var modeWorkload = []string{
	"INSERT INTO t SELECT id + 10, v / 3 FROM u",
	"UPDATE t JOIN u USING (id) SET t.v = u.v + 1 WHERE t.id = 2",
	"SELECT t.id, SUM(u.v), GROUP_CONCAT(u.v ORDER BY u.id) FROM t JOIN u ON u.id >= t.id GROUP BY t.id ORDER BY t.id",
	"CALL workload()",
}

// workloadProcedure reads rows in each way that a program has: into variables, through a cursor, and as a result.
const workloadProcedure = `CREATE PROCEDURE workload() BEGIN
	DECLARE n DECIMAL(20, 2); DECLARE a, b INT; DECLARE c CURSOR FOR SELECT id FROM u ORDER BY id;
	SELECT AVG(v) INTO n FROM t; OPEN c; FETCH c INTO a; FETCH c INTO b;
	DELETE FROM t WHERE id = 12; SELECT id, v, n, a + b FROM t ORDER BY id; END`

func runVariables(s *site, entries []modeEntry) (seen []observation) {
	s.resetTables()
	s.session(func(c *client) { c.must(workloadProcedure) })
	for _, e := range entries {
		s.admin.must(e.lines["admin"]...)
		outcomes := s.observeVariable(e)
		for _, step := range slices.Sorted(maps.Keys(outcomes)) {
			seen = append(seen, observation{e.text + " @" + step, outcomes[step]})
		}
		s.admin.must(e.lines["after"]...)
		s.resetTables()
	}
	return seen
}

// observeVariable has the ordinary account try to set the variable of an entry, and then run statements with its value.
func (s *site) observeVariable(e modeEntry) map[string]string {
	name, _, _ := strings.Cut(e.text, " = ")
	def, _ := sysvar.Lookup(name)
	own := e.lines["own"] != nil || strings.HasPrefix(name, "tidb_") || strings.HasPrefix(name, "scree_")
	outcomes := map[string]string{}
	applies := s.ours || !own
	if def.Scope != sysvar.Session && applies { // the session below inherits it, in case it may not set it
		s.admin.must("SET @before = @@GLOBAL."+name, "SET GLOBAL "+e.text)
		defer s.admin.must("SET GLOBAL " + name + " = @before")
		assert.Equal(s.t, "[0]", s.admin.try("SELECT @before <=> @@GLOBAL."+name), "%s is the default", e.text)
	}
	s.session(func(c *client) {
		switch {
		case !own:
			outcomes["set"] = c.try("SET GLOBAL "+e.text) + "; " + c.try("SET "+e.text) + "; " + c.try("SELECT @@"+name)
		case s.ours && def.Scope != sysvar.Session:
			assert.Equal(s.t, "error 1227", c.try("SET GLOBAL "+e.text))
		case s.ours:
			c.must("SET " + e.text)
		}
		for i, text := range e.lines["check"] {
			outcomes[fmt.Sprint("check ", i+1)] = c.try(text)
		}
		if e.lines["alone"] == nil {
			var results []string
			for _, text := range modeWorkload {
				results = append(results, c.tryPrepared(text))
			}
			outcomes["workload"] = strings.Join(results, "; ")
		}
		c.must("ROLLBACK")
	})
	return outcomes
}

// knownOfVariables are the differences that remain.
var knownOfVariables = []knownOutcome{
	{`^(insert_id|last_insert_id|identity|timestamp|sql_log_bin) .*@set`, `^error 1228`, `^error 1227`,
		"the privilege for SET GLOBAL is checked before the scope"},
	{`^(max_user_connections .*@set|local_infile .*@check)`, `error (1621|3948)`, `error (1229|1148)`, "the refusal has another code"},
	{`^(max_allowed_packet|max_error_count|character_set_database|binlog_\w+) .*@set`, `; error (1621|1227); `, `; ok; `,
		"every session may set the variable, as released programs do"},
	{`^(event_scheduler|long_query_time) .*@set`, `\[(OFF|2.5)\]`, `\[(0|2.500000)\]`, "the value is written differently"},
	{`^sql_select_limit .*@check 5`, `^\[t\]`, `^\[t u\]`, "sql_select_limit does not apply to SHOW"},
	{`^timestamp .*@check 2`, `\|1\]$`, `\|0\]$`, "SYSDATE() follows SET timestamp"},
}

// exemptVariables are the settable variables with an effect that variables.txt lacks, by the reason.
var exemptVariables = map[string]string{
	"it would lock the test's connections out":        `require_secure_transport`,
	"it changes only logins; see tests/process":       `scree_auto_tls`,
	"scripts.txt has the statements that it changes":  `sql_quote_show_create`,
	"statements.txt runs every statement with it":     `super_read_only tidb_super_read_only`,
	"MySQL lacks it; see TestDefaultCollations":       `scree_default_collations`,
	"MySQL lacks it; see tests/cluster":               `scree_clock_confirmed`,
	"it needs a replica, and cannot be set back":      `gtid_purged`,
	"it needs a time at which the tables had existed": `tidb_snapshot tidb_read_staleness`,
}

// TestEveryVariableHasValue fails for a variable with an effect that is neither in variables.txt nor exempt, or is both.
func TestEveryVariableHasValue(t *testing.T) {
	listed := strings.Fields(strings.Join(slices.Collect(maps.Values(exemptVariables)), " "))
	exempt := slices.Clone(listed)
	for _, e := range readEntries(t, "variables") {
		name, _, _ := strings.Cut(e.text, " = ")
		assert.NotContains(t, exempt, name)
		listed = append(listed, name)
	}
	effective := slices.DeleteFunc(sysvar.Names(), func(name string) bool {
		def, _ := sysvar.Lookup(name)
		return def.Class != sysvar.Obeyed || def.Scope == sysvar.ReadOnly
	})
	slices.Sort(listed)
	assert.ElementsMatch(t, effective, slices.Compact(listed))
}
