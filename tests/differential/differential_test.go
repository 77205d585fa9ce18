// Package differential checks that optimizations do not change results. It generates queries and DML from a seed and runs each with
// all optimizations disabled, with all enabled, and with a random subset. That includes the fast paths of the storage engine.
// Size thresholds are lowered, so that tables of a few hundred rows take the code paths of large ones. A failure names the
// optimizations whose absence corrects the result.
//
//	make differential SEEDS=20 STATEMENTS=2000                   a long run
//	make differential SEED=7 JUDGE='root@tcp(127.0.0.1:3306)/'   one seed, with MySQL as an additional oracle
package differential

import (
	"cmp"
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var (
	firstSeed  = flag.Uint64("first", 1, "first seed")
	seeds      = flag.Uint64("seeds", 1, "number of seeds; each has its own data")
	statements = flag.Int("statements", 700, "statements per seed")
	oracleDSN  = flag.String("judge", "", "DSN of a MySQL server with time zone tables, to use as an additional oracle")
	screeDSN   = flag.String("ours", "", "DSN of a running Scree; empty starts a cluster in the test")
	onlyShape  = flag.String("shape", "", "generate only shapes whose name contains this")
	maxFailed  = flag.Int("failures", 10, "stop a seed after this many differences")
)

// switches lists the optimizations that are disabled in a session and in the stores.
type switches struct {
	session optimization.Set
	stores  engine.FastPaths
}

var (
	allDisabled       = switches{optimization.Set{}.With(optimization.All()...), engine.AllFastPaths}
	loweredThresholds = switches{session: optimization.Set{}.With(optimization.SizeThresholds)}
)

// setConfig is the statement that applies the switches of the stores.
func (s switches) setConfig() string {
	return "SET CONFIG tikv `storage.disabled-optimizations` = '" + s.stores.String() + "'"
}

func TestOptimizationsPreserveResults(t *testing.T) {
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 2)) // for the parallel fast paths
	f := newFixture(t)
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { f.run(t, seed) })
	}
	t.Logf("%d statements in %d executions; %d returned rows", f.compared, f.executions, f.nonEmpty)
	if *screeDSN != "" || *onlyShape != "" || testing.Short() {
		return // the counts are in another process, or incomplete
	}
	require.Greater(t, 2*f.nonEmpty, f.compared, "most generated statements should return rows")
	for seed := *firstSeed + *seeds; len(f.unapplied()) > 0 && seed < *firstSeed+*seeds+extraSeeds; seed++ {
		t.Logf("not applied yet: %v", f.unapplied())
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { f.run(t, seed) })
	}
	require.Empty(t, f.unapplied(), "these optimizations were never applied: add a shape to tests/lib/sqlgen that triggers them")
}

// extraSeeds is how many more seeds may run until every optimization has been applied. A single seed can miss a rare shape.
const extraSeeds = 3

func (f *fixture) unapplied() (names []string) {
	for _, id := range optimization.All() {
		// tests/sim and TestRoundTrips apply the rules of transactions, and TestColumnsMatchRows that of loads.
		if id.Applications() == 0 && !id.InTransactionClient() && id != optimization.ColumnarLoad {
			names = append(names, id.String())
		}
	}
	missing := engine.AllFastPaths
	for _, s := range f.stores {
		missing &^= s.AppliedFastPaths()
	}
	if missing != 0 {
		names = append(names, missing.String())
	}
	return names
}

// fixture holds the connections of a run.
type fixture struct {
	// local shares a process with one of two stores. remote reaches both over gRPC, which lets them exchange rows.
	local, remote *session
	oracle        *session        // MySQL; nil without -judge
	stores        []*node.Cluster // nil with -ours

	compared, executions, nonEmpty int
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{}
	if *screeDSN != "" {
		db := open(t, *screeDSN)
		f.local, f.remote = newSession(t, db), newSession(t, db)
	} else {
		c := testcluster.Start(t, testcluster.Options{Mode: compat.MySQL})
		f.stores = []*node.Cluster{c.Nodes, c.JoinStore()}
		f.local, f.remote = newSession(t, c.DB), newSession(t, c.Remote())
	}
	f.remote.mustExec(t, "SET tidb_enforce_mpp = ON")
	if *oracleDSN != "" {
		f.oracle = newSession(t, open(t, *oracleDSN))
		// With these optimizations on, MySQL itself is wrong: it applies a predicate to values that compare equal to the intended
		// ones but are not identical.
		f.oracle.mustExec(t, "SET optimizer_switch = 'derived_condition_pushdown=off,derived_merge=off,materialization=off'")
	}
	return f
}

func open(t *testing.T, dsn string) *sql.DB {
	db, err := sql.Open("mysql", dsn)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

// execEverywhere runs sqlgen.Statements in Scree and in the oracle.
func (f *fixture) execEverywhere(t *testing.T, list ...string) {
	f.local.mustExec(t, list...)
	if f.oracle != nil {
		f.oracle.mustExec(t, list...)
	}
}

// deletedRows leaves dead spans behind the rows of t3, and moves one row into them.
var deletedRows = []string{
	"UPDATE t3 SET id = 11 WHERE id > 11",
	"INSERT INTO t3 (id) SELECT id + 100 FROM t1", "DELETE FROM t3 WHERE id >= 100", "SELECT * FROM t3", "SELECT * FROM t3",
	"UPDATE t3 SET id = 200 WHERE id = 11",
}

func (f *fixture) run(t *testing.T, seed uint64) {
	g := sqlgen.New(seed)
	tables := g.Tables()
	f.execEverywhere(t, "DROP DATABASE IF EXISTS differential", "CREATE DATABASE differential COLLATE utf8mb4_bin", "USE differential")
	f.execEverywhere(t, sqlgen.Load(tables)...)
	f.execEverywhere(t, append(sqlgen.OtherObjects(), sqlgen.Analyze(tables))...)
	f.local.mustExec(t, fmt.Sprintf("SPLIT TABLE t1 BETWEEN (0) AND (%d) REGIONS 2", len(tables[0].Rows)))
	f.local.mustExec(t, sqlgen.MaterializedViews...)
	f.remote.mustExec(t, "USE differential")

	subsets := rand.New(rand.NewPCG(seed, 2)) // a separate stream, so that a new optimization does not change the statements
	count, failed := *statements, 0
	if testing.Short() {
		count = min(count, 70)
	}
	for i := 0; i < count && failed < *maxFailed; i++ {
		if i%100 == 99 { // make the columnar replicas and the statistics stale
			f.execEverywhere(t, g.SmallUpdate())
			f.execEverywhere(t, deletedRows...)
		}
		if report := f.compare(t, g.Statement(i, *onlyShape), subsets); report != "" {
			t.Errorf("statement %d: %s", i, report)
			failed++
		}
	}
}

// compare runs a statement under several settings and describes the first difference. It returns "" if there is none.
func (f *fixture) compare(t *testing.T, s sqlgen.Statement, subsets *rand.Rand) string {
	subset, other := loweredThresholds, f.local
	for _, id := range optimization.All() {
		if subsets.IntN(5) == 0 {
			subset.session = subset.session.With(id)
		}
	}
	subset.stores = engine.FastPaths(subsets.Uint32()) & engine.AllFastPaths
	if subsets.IntN(2) == 0 {
		other = f.remote
	}

	f.compared++
	want := f.execute(t, f.local, allDisabled, s)
	if want.err != nil {
		return fmt.Sprintf("shape %s fails without optimizations: %v\n%s", s.Shape, want.err, s)
	}
	if len(want.rows) > 0 {
		f.nonEmpty++
	}
	for _, c := range []struct {
		on       *session
		disabled switches
	}{{f.local, loweredThresholds}, {f.local, switches{}}, {other, subset}} {
		if diff := f.execute(t, c.on, c.disabled, s).diff(want); diff != "" {
			return fmt.Sprintf("shape %s, corrected by disabling [%s]: %s\n%s;\n"+
				"SET scree_disabled_optimizations = '%s'; -- remote: %t\n%s",
				s.Shape, f.suspects(t, c.on, c.disabled, s, want), diff, c.disabled.setConfig(), c.disabled.session,
				c.on == f.remote, s)
		}
	}
	if f.oracle != nil {
		s.Query = cmp.Or(s.OracleQuery, s.Query)
		if diff := want.diff(f.oracle.run(t, s)); diff != "" {
			return fmt.Sprintf("shape %s differs from the MySQL oracle: %s\n%s", s.Shape, diff, s)
		}
	}
	return ""
}

func (f *fixture) execute(t *testing.T, on *session, disabled switches, s sqlgen.Statement) result {
	f.executions++
	on.mustExec(t, "SET scree_disabled_optimizations = '"+disabled.session.String()+"'")
	for _, store := range f.stores {
		store.DisableFastPaths(disabled.stores)
	}
	if f.stores == nil {
		on.mustExec(t, disabled.setConfig())
	}
	return on.run(t, s)
}

// suspects lists each optimization without which the statement returns the expected result.
func (f *fixture) suspects(t *testing.T, on *session, disabled switches, s sqlgen.Statement, want result) string {
	var names []string
	for _, id := range optimization.All() {
		if !disabled.session.Has(id) && f.execute(t, on, switches{disabled.session.With(id), disabled.stores}, s).diff(want) == "" {
			names = append(names, id.String())
		}
	}
	for p := engine.FastPaths(1); p <= engine.AllFastPaths; p <<= 1 {
		if disabled.stores&p == 0 && f.execute(t, on, switches{disabled.session, disabled.stores | p}, s).diff(want) == "" {
			names = append(names, p.String())
		}
	}
	return strings.Join(names, " ")
}
