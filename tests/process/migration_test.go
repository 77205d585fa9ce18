package process

import (
	"database/sql"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// unmigratable are the tables of format-8.sql whose rows violate a constraint under the current rules.
var unmigratable = []string{"eight.checked", "eight.same_letter", "eight.same_stage"}

var pendingTable = regexp.MustCompile(`(?m)^table "([^"]+)": (.*)$`)

// pendingMigrations returns what scree ctl upgrade says of each table.
func pendingMigrations(t *testing.T, p *process) map[string]string {
	t.Helper()
	_, stderr, code := scree(t, "ctl", "upgrade", "--pd", p.pd)
	require.Zero(t, code, stderr)
	require.NotContains(t, stderr, "cannot list")
	tables := make(map[string]string)
	for _, m := range pendingTable.FindAllStringSubmatch(stderr, -1) {
		tables[m[1]] = m[2]
	}
	return tables
}

// awaitMigrations waits until only failed migrations remain, and returns their tables.
func awaitMigrations(t *testing.T, p *process) (failed []string) {
	t.Helper()
	require.Eventually(t, func() bool {
		failed = nil
		for table, text := range pendingMigrations(t, p) {
			if failed = append(failed, table); !strings.Contains(text, "FAILED") {
				return false
			}
		}
		return true
	}, patience, commandTick)
	slices.Sort(failed)
	return failed
}

// TestMigrations upgrades a directory of 0.8.0, and kills the process during a migration. The answers that must not change are
// right before and after each step. A backup from before the finalization is migrated after its restore.
func TestMigrations(t *testing.T) {
	parallel(t, light, 20)
	want, err := os.ReadFile("testdata/mysql-8.expected")
	require.NoError(t, err)
	unchanged := func(db *sql.DB) { require.Equal(t, string(want), answers(t, db, "testdata/format-8.queries")) }
	p, dir := startRecorded(t, "mysql-8")
	db := p.open(t)
	unchanged(db)
	pending := pendingMigrations(t, p)
	require.Contains(t, pending["eight.tickets"], "after the finalization: compute its expressions as queries do, and copy the rows")
	require.Contains(t, pending, "eight.words")
	backup := filepath.Join(t.TempDir(), "backup")
	_, stderr, code := scree(t, "backup", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)

	mustExec(t, db, "CREATE TABLE eight.a_lot (id INT PRIMARY KEY, tags SET('new', 'closed'), KEY k ((FIND_IN_SET('closed', tags))))",
		`INSERT INTO eight.a_lot WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 249)
			SELECT a.i * 250 + b.i, 'closed' FROM n a, n b`)
	finalizeRecorded(t, p)
	require.Eventually(t, func() bool {
		jobs := sqltest.Query(t, db, "ADMIN SHOW DDL JOBS").Lines(" ", "")
		return slices.ContainsFunc(jobs, func(job string) bool { return strings.Contains(job, "a_lot") })
	}, patience, tick)
	p.kill(t)

	p = start(t, dir, "--port-offset", freeOffset(t))
	db = p.open(t)
	unchanged(db)
	const all = "SELECT COUNT(*) FROM eight.a_lot FORCE INDEX (k) WHERE FIND_IN_SET('closed', tags) = 2"
	require.Equal(t, "62500", queryString(t, db, all))
	checkMigrated(t, p)
	unchanged(db)
	require.Equal(t, "62500", queryString(t, db, all))
	mustExec(t, db, "ADMIN CHECK TABLE eight.a_lot")

	mustExec(t, db, "DELETE FROM eight.checked WHERE id = 1", "DELETE FROM eight.same_stage WHERE id = 1",
		"DELETE FROM eight.same_letter WHERE id = 2")
	for _, table := range unmigratable {
		mustExec(t, db, "ALTER TABLE "+table+" FORCE")
	}
	require.EqualValues(t, 0, ctl(t, p, "upgrade", "finalize")[0]["migrations"])

	restored := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--restore", backup)
	checkMigrated(t, restored)
	unchanged(restored.open(t))
}

// checkMigrated waits for the migrations of format-8.sql, and expects MySQL's answers.
func checkMigrated(t *testing.T, p *process) {
	require.Equal(t, unmigratable, awaitMigrations(t, p))
	db := p.open(t)
	for query, want := range map[string]string{
		"SELECT GROUP_CONCAT(id ORDER BY id) FROM eight.tickets FORCE INDEX (by_stage) WHERE stage = 3":  "1,2,3",
		"SELECT GROUP_CONCAT(id ORDER BY id) FROM eight.tickets WHERE FIND_IN_SET('closed', tags) = 3":   "1,2,3",
		"SELECT GROUP_CONCAT(id) FROM eight.tickets WHERE 3.333333333 MEMBER OF (JSON_ARRAY(cents / 3))": "1",
		"SELECT n FROM eight.last_stage":                                                                        "3",
		"SELECT COUNT(*) FROM eight.words WHERE spelling = 'cella'":                                             "0",
		"SELECT GROUP_CONCAT(id ORDER BY id) FROM eight.ranged PARTITION (high)":                                "3,4,6",
		"SELECT (SELECT COUNT(*) FROM eight.same_stage) + (SELECT COUNT(*) FROM eight.same_letter) AS all_rows": "4",
	} {
		require.Equal(t, want, queryString(t, db, query), query)
	}
	mustExec(t, db, "ADMIN CHECK TABLE eight.tickets, eight.codes, eight.words, eight.uses, eight.hashed, eight.ranged",
		"ADMIN CHECK TABLE eight.same_stage, eight.same_letter")
}
