package process

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// buildRelease builds the binary of an earlier release from the git history. testdata/releases lists the release commits, oldest
// first.
func buildRelease(t *testing.T, commit string) string {
	t.Helper()
	const root = "../.."
	if err := exec.Command("git", "-C", root, "rev-parse", "-q", "--verify", commit+"^{commit}").Run(); err != nil {
		t.Skipf("release %.12s is not in the git history: a full clone is required", commit)
	}
	dir := t.TempDir()
	out := filepath.Join(dir, "scree")
	text, err := exec.Command("sh", "-c", `git -C "$1" archive "$2" | tar -x -C "$3"`, "sh", root, commit, dir).CombinedOutput()
	require.NoError(t, err, "%s", text)
	build := launch.Go("build", "-o", out, "./cmd/scree")
	build.Dir, build.Env = dir, append(build.Env, "GOWORK=off")
	text, err = build.CombinedOutput()
	require.NoError(t, err, "%s", text)
	return out
}

// buildLastRelease is buildRelease for the release from which a rolling upgrade works.
func buildLastRelease(t *testing.T) string {
	commits := releases(t)
	return buildRelease(t, commits[len(commits)-1])
}

// releases returns the commits of all releases, the oldest first.
func releases(t *testing.T) []string {
	text, err := os.ReadFile("testdata/releases")
	require.NoError(t, err)
	return strings.Fields(string(text))
}

// TestReleases performs the rolling upgrade of docs/operating/upgrade.md from the last release, with DML and DDL at both gateways
// after each step. It then returns to that release, upgrades again and finalizes. A client writes throughout.
// SCREE_ALL_RELEASES=1 adds the upgrade by a full stop from every other release.
func TestReleases(t *testing.T) {
	parallel(t, heavy, 80)
	commits := releases(t)
	for i, commit := range commits {
		run := (*upgrade).roll
		if i < len(commits)-1 {
			if run = (*upgrade).stopAndStart; os.Getenv("SCREE_ALL_RELEASES") == "" {
				continue
			}
		}
		t.Run(commit[:12], func(t *testing.T) { run(startOldCluster(t, buildRelease(t, commit))) })
	}
}

func awaitMayStop(t *testing.T, args ...string) {
	t.Helper()
	_, stderr, code := scree(t, append([]string{"ctl", "can-stop", "--wait"}, args...)...)
	require.Zero(t, code, stderr)
}

// tick is the polling interval of tests.
const tick = 20 * time.Millisecond

// commandTick is the polling interval for conditions that run the binary, whose start costs about 0.1 s of CPU time.
const commandTick = 400 * time.Millisecond

// upgrade is a cluster during a rolling upgrade.
type upgrade struct {
	t   *testing.T
	old string

	dir      string
	port     int
	pd       *process
	stores   []*process
	gateways []*process
	writer   *steadyWriter
	// pending is set if this release has a later cluster version than old, which it does from its first new feature on.
	pending bool
	backups string // the location of a schedule
	config  string // the file that allows that location, or ""

	phase        int
	finalQueries []string // queries that must succeed after the upgrade
}

func (u *upgrade) start(release, role string, i int) *process {
	flags := []string{"--port-offset", strconv.Itoa(u.port + i)}
	if role != "pd" {
		flags = append(flags, "--pd", u.pd.pd)
	}
	if u.config != "" {
		flags = append(flags, "--config", u.config)
	}
	return startRelease(u.t, release, role, filepath.Join(u.dir, role+strconv.Itoa(i)), flags...)
}

// replace stops a process, and starts a binary on its directory.
func (u *upgrade) replace(release string, p **process, role string, i int) {
	u.t.Helper()
	require.Equal(u.t, 0, (*p).stop(u.t))
	*p = u.start(release, role, i)
}

func (u *upgrade) replaceStores(release string) {
	for i := range u.stores {
		awaitMayStop(u.t, fmt.Sprint("127.0.0.1:", 20180+u.port+i), "--pd", u.pd.pd)
		u.replace(release, &u.stores[i], "store", i)
		require.Eventually(u.t, func() bool {
			return !slices.ContainsFunc(ctl(u.t, u.pd, "stores"), func(s map[string]any) bool { return s["state"] != "Up" })
		}, patience, commandTick)
		u.transfer()
	}
}

func (u *upgrade) replaceGateway(release string, i int) {
	u.writer.use(u.gateways[1-i].open(u.t))
	u.replace(release, &u.gateways[i], "gateway", i)
}

// startOldCluster starts a process of a release for each role, and creates a table.
func startOldCluster(t *testing.T, release string) *upgrade {
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	u := &upgrade{t: t, old: release, dir: t.TempDir(), port: port}
	u.startAll(release)
	awaitReplicas(t, u.pd)
	mustExec(t, u.gateways[0].open(t), "CREATE TABLE account (id INT PRIMARY KEY, v INT NOT NULL)",
		"INSERT INTO account VALUES (1, 1000), (2, 1000)")
	return u
}

func (u *upgrade) startAll(release string) {
	u.pd, u.stores, u.gateways = u.start(release, "pd", 0), nil, nil
	for i := range 3 {
		u.stores = append(u.stores, u.start(release, "store", i))
	}
	for i := range 2 {
		u.gateways = append(u.gateways, u.start(release, "gateway", i))
	}
}

// stopAndStart upgrades from a release below the floor. New processes refuse to run beside its processes, which go on working.
func (u *upgrade) stopAndStart() {
	const advice = "stop all processes of the cluster"
	current := launch.Scree(u.t)
	u.requireRefused(current, advice, "gateway", 3, "--pd", u.pd.pd)
	require.Equal(u.t, 0, u.stores[0].stop(u.t))
	u.requireRefused(current, advice, "store", 0, "--pd", u.pd.pd)
	u.stores[0] = u.start(u.old, "store", 0)
	require.Equal(u.t, 0, u.pd.stop(u.t))
	u.requireRefused(current, advice, "pd", 0)
	u.pd = u.start(u.old, "pd", 0)
	require.Eventually(u.t, func() bool { // the gateways have to find the placement driver again
		return !slices.ContainsFunc(u.gateways, func(g *process) bool {
			_, err := g.open(u.t).Exec("UPDATE account SET v = v")
			return err != nil
		})
	}, patience, commandTick)
	u.transfer()

	for _, p := range slices.Concat(u.gateways, u.stores, []*process{u.pd}) {
		require.Equal(u.t, 0, p.stop(u.t))
	}
	u.startAll(current)
	u.requireGated()
	u.requireRefused(u.old, "Scree 0.8.0 or later", "store", 3, "--pd", u.pd.pd)
	u.runWorkload("all processes are new")
	require.Equal(u.t, true, ctl(u.t, u.pd, "upgrade", "finalize")[0]["finalized"])
	u.verify(u.gateways[0])
}

// requireOldCollation expects the weights of 0.8.0 from the stores, also for a cached plan.
func (u *upgrade) requireOldCollation(gateway *process) {
	db := gateway.open(u.t)
	db.SetMaxOpenConns(1)
	for range 4 {
		require.Equal(u.t, "2", queryString(u.t, db, "SELECT COUNT(*) FROM word WHERE s = 'cella'"))
	}
	require.Equal(u.t, "1", queryString(u.t, db, "SELECT @@last_plan_from_cache"))
}

// roll upgrades from the last release.
func (u *upgrade) roll() {
	u.scheduleBackups()
	u.runWorkload("all processes are old")
	u.writer = startSteadyWriter(u.t, u.gateways[0].open(u.t))

	current := launch.Scree(u.t)
	mustExec(u.t, u.gateways[0].open(u.t), "CREATE TABLE word (id INT PRIMARY KEY, s VARCHAR(9) COLLATE utf8mb4_0900_ai_ci)",
		"INSERT INTO word VALUES (1, 'cella'), (2, 'cel·la')")
	early := u.start(current, "gateway", 2) // as on the first node that is upgraded
	u.requireOldCollation(early)
	require.Equal(u.t, 0, early.stop(u.t))
	u.replace(current, &u.pd, "pd", 0)
	u.runWorkload("the placement driver is new")
	u.replaceStores(current)
	u.requireOldCollation(u.gateways[0])
	u.runWorkload("the stores are new")
	for i := range u.gateways {
		u.replaceGateway(current, i)
		u.runWorkload(fmt.Sprintf("%d gateways are new", i+1))
	}
	u.requireGated()
	u.undo()
	u.redo()
	u.finalize()
	u.writer.finish()
	for _, g := range u.gateways {
		u.verify(g)
	}
	u.verifyBackups(current)
}

// verify uses all objects that the workloads have created.
func (u *upgrade) verify(gateway *process) {
	db := gateway.open(u.t)
	for _, query := range u.finalQueries {
		sqltest.Query(u.t, db, query)
	}
	checkTables(u.t, db)
}

// transfer runs a transfer between two accounts at each gateway and checks the total.
func (u *upgrade) transfer() {
	u.t.Helper()
	for _, g := range u.gateways {
		txn, err := g.open(u.t).Begin()
		require.NoError(u.t, err)
		for _, change := range []string{"v = v - 1 WHERE id = 1", "v = v + 1 WHERE id = 2"} {
			mustExec(u.t, txn, "UPDATE account SET "+change)
		}
		require.NoError(u.t, txn.Commit())
		var sum int
		require.NoError(u.t, g.open(u.t).QueryRow("SELECT SUM(v) FROM account").Scan(&sum))
		require.Equal(u.t, 2000, sum)
	}
}

// definition is a statement and a query that must work at all gateways once the statement has succeeded.
type definition struct{ text, query string }

// definitions covers all kinds of DDL. # is replaced by a unique number.
var definitions = []definition{
	{"CREATE TABLE t# (id INT PRIMARY KEY, v INT, s VARCHAR(20))", "SELECT * FROM t#"},
	{"INSERT INTO t# WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 120) " +
		"SELECT a.i * 1000 + b.i, b.i, 'x' FROM n a, n b", ""},
	{"ALTER TABLE t# ADD INDEX by_v (v)", "SELECT COUNT(*) FROM t# FORCE INDEX (by_v) WHERE v = 5"},
	{"ALTER TABLE t# ADD COLUMN w INT DEFAULT 4, ADD UNIQUE (s, id)", "SELECT w FROM t#"},
	{"ALTER TABLE t# MODIFY v BIGINT", "SELECT v FROM t#"},
	{"ALTER TABLE t# ADD INDEX mixed (v DESC, s)", "SELECT v, s FROM t# FORCE INDEX (mixed) ORDER BY v DESC, s LIMIT 5"},
	{"CREATE TABLE part# (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3", "SELECT * FROM part#"},
	{"CREATE TABLE child# (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES t# (id))", "SELECT * FROM child#"},
	{"CREATE TABLE checked# (id INT PRIMARY KEY, twice INT AS (id * 2) STORED, CHECK (id > 0))", "SELECT * FROM checked#"},
	{"CREATE TABLE doc# (id INT PRIMARY KEY, d JSON)", "SELECT * FROM doc#"},
	{"INSERT INTO doc# VALUES (1, JSON_OBJECT('price', CAST('1.23456789012345678901' AS DECIMAL(30, 20))))",
		"SELECT d->'$.price' + 1 FROM doc#"},
	{"CREATE VIEW view# AS SELECT id FROM t#", "SELECT * FROM view#"},
	{"CREATE TRIGGER trigger# BEFORE INSERT ON checked# FOR EACH ROW SET NEW.id = NEW.id + 1", ""},
	{"CREATE TABLE gone# (id INT PRIMARY KEY)", ""},
	{"TRUNCATE TABLE gone#", ""},
	{"DROP TABLE gone#", ""},
	{"CREATE USER user# IDENTIFIED BY 'secret'", "SHOW GRANTS FOR user#"},
	{"GRANT SELECT ON test.* TO user#", ""},
	{"SET GLOBAL wait_timeout = 28000", ""},
	{"CREATE PROCEDURE procedure#() SELECT 7", "CALL procedure#()"},
	{"CREATE FUNCTION function#() RETURNS INT DETERMINISTIC RETURN 7", "SELECT function#()"},
	{"CREATE EVENT event# ON SCHEDULE EVERY 1 DAY DO SELECT 1", "SHOW CREATE EVENT event#"},
	{"CREATE TABLE place# (id INT PRIMARY KEY, p POINT NOT NULL SRID 0, e VECTOR(2), SPATIAL INDEX (p))", "SELECT * FROM place#"},
	{"CREATE MATERIALIZED VIEW counted# AS SELECT COUNT(DISTINCT d.id) n FROM doc# d LEFT JOIN checked# c ON c.id = d.id",
		"SELECT * FROM counted#"},
	{"CREATE VIEW printed# AS SELECT a.id, COUNT(*) FILTER (WHERE b.n > 0) c FROM account a FULL OUTER JOIN (SELECT 1) b (n) " +
		"ON a.id = b.n GROUP BY ALL QUALIFY RANK() OVER (ORDER BY a.id) < 3 ORDER BY c NULLS LAST", "SELECT * FROM printed#"},
}

// runWorkload runs all definitions at each gateway. An object created at one gateway must be usable at the other. Transactions must
// keep working at both.
func (u *upgrade) runWorkload(phase string) {
	u.t.Log(phase)
	for i, g := range u.gateways {
		u.phase++
		number := strconv.Itoa(u.phase)
		db := g.open(u.t)
		for _, d := range definitions {
			text, query := strings.ReplaceAll(d.text, "#", number), strings.ReplaceAll(d.query, "#", number)
			ctx, cancel := context.WithTimeout(u.t.Context(), patience)
			_, err := db.ExecContext(ctx, text)
			cancel()
			require.NoError(u.t, err, text)
			if query == "" {
				continue
			}
			u.finalQueries = append(u.finalQueries, query)
			for _, other := range u.gateways {
				sqltest.Query(u.t, other.open(u.t), query)
			}
		}
		u.transfer()
		u.cancelBlockedDDL(db, u.gateways[1-i].open(u.t), number)
	}
}

// cancelBlockedDDL starts an ALTER TABLE that waits for a transaction at the other gateway, cancels it by disconnecting, and checks
// that it is rolled back.
func (u *upgrade) cancelBlockedDDL(db, other *sql.DB, number string) {
	u.t.Helper()
	txn, err := other.Begin()
	require.NoError(u.t, err)
	mustExec(u.t, txn, "UPDATE t"+number+" SET s = 'y' WHERE id = 1001")
	ctx, cancel := context.WithCancel(u.t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := db.ExecContext(ctx, "ALTER TABLE t"+number+" ADD INDEX late (s)")
		ended <- err
	}()
	running := "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'ALTER TABLE%late%'"
	require.Eventually(u.t, func() bool {
		var n int
		return len(ended) > 0 || db.QueryRow(running).Scan(&n) == nil && n > 0
	}, patience, tick)
	cancel()
	require.ErrorIs(u.t, <-ended, context.Canceled)
	require.NoError(u.t, txn.Commit())
	mustExec(u.t, other, "INSERT INTO t"+number+" (id, v, s) VALUES (1, 5, 'z')")
	require.Eventually(u.t, func() bool {
		var name, text string
		err := db.QueryRow("SHOW CREATE TABLE t"+number).Scan(&name, &text)
		return err == nil && !strings.Contains(text, "late")
	}, patience, tick)
}

// checkTables compares the indexes of all tables with their rows.
func checkTables(t *testing.T, db *sql.DB) {
	t.Helper()
	names := sqltest.Column[string](t, db, "SELECT table_name FROM information_schema.tables "+
		"WHERE table_schema = 'test' AND table_type = 'BASE TABLE'")
	require.NotEmpty(t, names)
	mustExec(t, db, "ADMIN CHECK TABLE "+strings.Join(names, ", "))
}
