package judge

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
)

// statementContext is a way to run a statement.
type statementContext struct {
	name                  string
	prepared, inProcedure bool
	// temporary hides the table t by a temporary one.
	temporary, locked bool
	// global is a variable that is on while the statement runs.
	global string
}

var statementContexts = []statementContext{
	{name: "direct"},
	{name: "prepared", prepared: true},
	{name: "procedure", inProcedure: true},
	{name: "temporary", temporary: true},
	{name: "locked", locked: true},
	{name: "read_only", global: "read_only"},
	{name: "read_only temporary", temporary: true, global: "read_only"},
	{name: "super_read_only temporary", temporary: true, global: "super_read_only"},
}

const modeColumns = " (id INT PRIMARY KEY, v INT DEFAULT 7, KEY k (v))"

// resetTables gives the tables t and u their first rows.
func (s *site) resetTables() {
	s.admin.must("CREATE TABLE IF NOT EXISTS t"+modeColumns, "CREATE TABLE IF NOT EXISTS u"+modeColumns, "BEGIN", "DELETE FROM t",
		"DELETE FROM u", "INSERT INTO t VALUES (1, 10), (2, 20)", "INSERT INTO u VALUES (2, 200), (3, 300)", "COMMIT")
}

const modeRows = "SELECT 't', t.* FROM mode.t UNION ALL SELECT 'u', u.* FROM mode.u ORDER BY 1, 2"

func runStatements(s *site, entries []modeEntry) (seen []observation) {
	s.resetTables()
	first := s.admin.try(modeRows)
	for _, e := range entries {
		for _, in := range statementContexts {
			if in.temporary && !re(`\bt\b|TEMPORARY`).MatchString(fmt.Sprint(e)) {
				continue
			}
			s.admin.must(e.lines["admin"]...)
			outcome := in.observe(s, e)
			stored := s.admin.try(modeRows)
			if stored != first {
				outcome += "; stored " + stored
			}
			seen = append(seen, observation{e.text + " @" + in.name, outcome})
			if s.admin.must(e.lines["after"]...); s.admin.try(modeRows) != first {
				s.resetTables()
			}
		}
	}
	return seen
}

// observe returns the outcomes of an entry's statement and of its checks.
func (in statementContext) observe(s *site, e modeEntry) (outcome string) {
	s.session(func(c *client) {
		if in.temporary {
			c.must("CREATE TEMPORARY TABLE t"+modeColumns, "INSERT INTO t VALUES (1, 11), (2, 22)")
		}
		if in.inProcedure { // before the lines of "do", because it commits
			c.must("DROP PROCEDURE IF EXISTS context")
			if outcome = c.try("CREATE PROCEDURE context() " + e.text); outcome != "ok" {
				return
			}
			e.text = "CALL context()"
		}
		if in.locked {
			c.must("LOCK TABLES t WRITE, u READ")
		}
		if in.global != "" {
			s.admin.must("SET GLOBAL " + in.global + " = ON")
			defer s.admin.must("SET GLOBAL read_only = OFF")
		}
		var outcomes []string
		for _, text := range e.lines["do"] {
			outcomes = append(outcomes, c.try(text))
		}
		run := c.try
		if in.prepared {
			run = c.tryPrepared
		}
		if outcome = run(e.text); e.lines["rows"] != nil && strings.HasPrefix(outcome, "[") {
			outcome = "rows"
		}
		outcomes = append(outcomes, outcome)
		for _, text := range e.lines["check"] {
			outcomes = append(outcomes, c.try(text))
		}
		if in.temporary {
			outcomes = append(outcomes, c.try("SELECT * FROM mode.t ORDER BY id"))
		}
		outcome = strings.Join(outcomes, "; ")
		c.must("ROLLBACK", "UNLOCK TABLES", "UNLOCK INSTANCE") // the end of a connection releases its locks only later
	})
	return outcome
}

// knownInContext are the differences that remain.
var knownInContext = []knownOutcome{
	{`@locked$`, `^error (1099|1100|1192)`, `^ok`, "the holder of table locks may run DDL and administrative statements"},
	{`FOR UPDATE @locked$`, `^error 1099`, `^\[`, "FOR UPDATE needs no WRITE lock"},
	{`(FOR UPDATE|^EXPLAIN UPDATE|READ WRITE|^LOCK TABLES t WRITE|^ANALYZE|^OPTIMIZE).* @.*read_only`, `^error 1290`, ``,
		"read_only refuses only statements that change rows, definitions or accounts"},
	{`^START TRANSACTION READ ONLY @.*temporary`, `error 1792`, `^ok; ok`,
		"a joined UPDATE writes only the tables that it assigns to"},
	{`^(ALTER|DROP) PROCEDURE|^CHECK TABLE`, `^error (1357|1314)$`, `^(ok|\[)`, "procedures may contain more statements"},
	{`sql_select_limit = 1 @procedure`, ``, ``, "MySQL restores sql_select_limit after a procedure"},
	{`^(CREATE TRIGGER|CREATE EVENT|STOP REPLICA|START TRANSACTION READ ONLY @read_only$)`, `error`, `error`,
		"of two reasons to refuse a statement, the other is reported"},
}

// exemptStatements are the kinds that statements.txt lacks, by the reason.
var exemptStatements = map[string]string{
	"package dialect replaces the node": `ast.BeginStmt ast.SetStmt ast.CreateViewStmt ast.CreateUserStmt ast.ProcedureInfo
		ast.DropProcedureStmt ast.BRIEStmt`,
	"MySQL has no such statement": `ast.SetSessionStatesStmt ast.TraceStmt ast.ImportIntoStmt ast.NonTransactionalDMLStmt
		ast.FlashBackDatabaseStmt ast.RecoverTableStmt ast.FlashBackTableStmt ast.RepairTableStmt ast.CleanupTableLockStmt
		ast.CreateSequenceStmt ast.AlterSequenceStmt ast.DropSequenceStmt ast.CreatePlacementPolicyStmt ast.AlterPlacementPolicyStmt
		ast.DropPlacementPolicyStmt ast.AlterRangeStmt ast.CreateMaskingPolicyStmt ast.FlashBackToTimestampStmt
		dialect.DropMaterializedViewStmt dialect.RefreshViewStmt ast.AdminStmt ast.SetConfigStmt ast.CreateStatisticsStmt
		ast.DropStatisticsStmt ast.DropStatsStmt ast.LoadStatsStmt ast.LockStatsStmt ast.UnlockStatsStmt ast.RefreshStatsStmt
		ast.SplitRegionStmt ast.CompactTableStmt ast.DistributeTableStmt ast.CancelDistributionJobStmt ast.CreateBindingStmt
		ast.DropBindingStmt ast.SetBindingStmt ast.RecommendIndexStmt ast.PlanReplayerStmt ast.CalibrateResourceStmt
		ast.AddQueryWatchStmt ast.DropQueryWatchStmt dialect.BackupStmt ast.ImportIntoActionStmt ast.TrafficStmt
		dialect.BackupScheduleStmt`,
	"MySQL's resource groups have other options": `ast.SetResourceGroupStmt ast.CreateResourceGroupStmt ast.AlterResourceGroupStmt
		ast.DropResourceGroupStmt`,
	"Scree refuses it in every context":    `ast.HelpStmt ast.GrantProxyStmt ast.BinlogStmt`,
	"it needs a second, running statement": `ast.ExplainForStmt`,
}

// TestEveryStatementHasContexts fails for a kind of statement that is neither in statements.txt nor exempt, or is both.
func TestEveryStatementHasContexts(t *testing.T) {
	covered := strings.Fields(strings.Join(slices.Collect(maps.Values(exemptStatements)), " "))
	exempt := slices.Clone(covered)
	for _, e := range readEntries(t, "statements") {
		node, err := (&dialect.Parser{}).Parse(e.text)
		require.NoError(t, err, e.text)
		kind := reflect.TypeOf(node).Elem().String()
		assert.NotContains(t, exempt, kind, e.text)
		covered = append(covered, kind)
	}
	for kind := range effect.Kinds() {
		name := kind.Elem().String()
		assert.True(t, slices.Contains(covered, name), "%s is neither in statements.txt nor exempt", name)
		exempt = slices.DeleteFunc(exempt, func(e string) bool { return e == name })
	}
	assert.Empty(t, exempt, "these are no statements")
}
