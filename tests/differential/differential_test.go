// Package differential checks that optimizations do not change results. It generates queries and DML from a seed and runs each with
// all optimizations disabled, with all enabled, and with a random subset. That includes the fast paths of the storage engine.
// Size thresholds are lowered in random combinations, so that tables of a few hundred rows take the code paths of large ones. A
// failure names the optimizations whose absence corrects the result.
//
//	make differential SEEDS=20 STATEMENTS=2000                   a long run
//	make differential SEED=7 JUDGE='root@tcp(127.0.0.1:3306)/'   one seed, with MySQL as an additional oracle
//	make coverage                                                the share of the executor that these queries reach
package differential

import (
	"flag"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/tests/lib/sqlgen"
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

// forEachSeed runs a subtest for each of the requested seeds.
func forEachSeed(t *testing.T, run func(t *testing.T, seed uint64)) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { run(t, seed) })
	}
}

// Fixed tables get queries in the shapes that optimizations match. Each optimization must be applied.
func TestOptimizationsPreserveResults(t *testing.T) {
	f := newFixture(t)
	forEachSeed(t, func(t *testing.T, seed uint64) { f.runShapes(t, seed, func() bool { return false }) })
	if *screeDSN != "" || *onlyShape != "" || testing.Short() {
		return // the counts are in another process, or incomplete
	}
	done := func() bool { return len(f.unapplied()) == 0 }
	for seed := *firstSeed + *seeds; !done() && seed < *firstSeed+*seeds+extraSeeds; seed++ {
		t.Logf("not applied yet: %v", f.unapplied())
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { f.runShapes(t, seed, done) })
	}
	require.Empty(t, f.unapplied(), "these optimizations were never applied: add a shape to tests/lib/sqlgen that triggers them")
}

// extraSeeds is how many more seeds may run until every optimization has been applied. A single seed can miss a rare shape.
const extraSeeds = 3

func (f *fixture) unapplied() (names []string) {
	for _, id := range optimization.All() {
		if id.Applications() == 0 && !id.InTransactionClient() { // tests/sim and TestRoundTrips apply those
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

// deletedRows leaves dead spans behind the rows of t3, and moves one row into them.
var deletedRows = []string{
	"UPDATE t3 SET id = 11 WHERE id > 11",
	"INSERT INTO t3 (id) SELECT id + 100 FROM t1", "DELETE FROM t3 WHERE id >= 100", "SELECT * FROM t3", "SELECT * FROM t3",
	"UPDATE t3 SET id = 200 WHERE id = 11",
}

// runShapes compares the statements of a seed until done reports true.
func (f *fixture) runShapes(t *testing.T, seed uint64, done func() bool) {
	g := sqlgen.New(seed)
	tables := g.Tables()
	f.begin(t, seed, tables)
	f.execEverywhere(t, append(sqlgen.OtherObjects(), sqlgen.Analyze(tables))...)
	f.local.mustExec(t, fmt.Sprintf("SPLIT TABLE t1 BETWEEN (0) AND (%d) REGIONS 2", len(tables[0].Rows)))
	f.local.mustExec(t, sqlgen.MaterializedViews...)
	for i := 0; i < scaled(*statements) && !done(); i++ {
		if i%100 == 99 { // make the columnar replicas and the statistics stale
			f.execEverywhere(t, g.SmallUpdate())
			f.execEverywhere(t, deletedRows...)
		}
		f.check(t, g.Statement(i, *onlyShape))
	}
}

// scaled reduces a count under -short.
func scaled(n int) int {
	if testing.Short() {
		return (n + 9) / 10
	}
	return n
}
