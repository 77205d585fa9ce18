package differential

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// fixture holds the connections of a run.
type fixture struct {
	// local shares a process with one of two stores. remote reaches both over gRPC, which lets them exchange rows.
	local, remote *session
	oracle        *session        // MySQL; nil without -judge
	stores        []*node.Cluster // nil with -ours

	// optimizations and fastPaths are those that the server has. With -ours, it may be of an older release.
	optimizations []optimization.ID
	fastPaths     engine.FastPaths

	// random draws the settings. It is separate from the generators, so that a new optimization does not change the statements.
	random             *rand.Rand
	failed             int // statements of the current seed
	compared, nonEmpty int
}

// workers is the least GOMAXPROCS, which is the number of goroutines in the parallel fast paths.
const workers = 3

func newFixture(t *testing.T) *fixture {
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), workers))
	f := &fixture{}
	if *screeDSN != "" {
		db := sqltest.Open(t, *screeDSN)
		f.local, f.remote = newSession(t, db), newSession(t, db)
	} else {
		c := testcluster.Start(t, testcluster.Options{Memory: executor.NewMemory(0)})
		f.stores = []*node.Cluster{c.Nodes, c.JoinStore()}
		f.local, f.remote = newSession(t, c.DB), newSession(t, c.Remote())
	}
	f.remote.mustExec(t, "SET tidb_enforce_mpp = ON")
	f.findOptimizations(t)
	if *oracleDSN != "" {
		f.oracle = newSession(t, sqltest.Open(t, *oracleDSN))
		// With these optimizations on, MySQL itself is wrong: it applies a predicate to values that compare equal to the intended
		// ones but are not identical.
		f.oracle.mustExec(t, "SET optimizer_switch = 'derived_condition_pushdown=off,derived_merge=off,materialization=off'")
	}
	t.Cleanup(func() {
		optimization.Vary(optimization.Variation{})
		t.Logf("%d statements were compared; %d returned rows", f.compared, f.nonEmpty)
		if *onlyShape == "" && !testing.Short() && !t.Failed() {
			require.Greater(t, 2*f.nonEmpty, f.compared, "most generated statements should return rows")
		}
	})
	return f
}

func (f *fixture) findOptimizations(t *testing.T) {
	f.optimizations, f.fastPaths = optimization.All(), engine.AllFastPaths
	if f.stores != nil {
		return
	}
	accepts := func(text string) bool { return f.local.run(t, sqlgen.Statement{Query: text}).err == nil }
	f.optimizations = nil
	for _, id := range optimization.All() {
		if accepts("SET scree_disabled_optimizations = '" + id.String() + "'") {
			f.optimizations = append(f.optimizations, id)
		}
	}
	for p := engine.FastPaths(1); p <= engine.AllFastPaths; p <<= 1 {
		if !accepts(settings{stores: p}.setConfig()) {
			f.fastPaths &^= p
		}
	}
}

// begin starts a seed in a new database with the given tables.
func (f *fixture) begin(t *testing.T, seed uint64, tables []sqlgen.Table) {
	f.random, f.failed = rand.New(rand.NewPCG(seed, 2)), 0
	f.execEverywhere(t, "DROP DATABASE IF EXISTS differential", "CREATE DATABASE differential COLLATE utf8mb4_bin", "USE differential")
	f.execEverywhere(t, sqlgen.Load(tables)...)
	f.remote.mustExec(t, "USE differential")
}

// execEverywhere runs statements in Scree and in the oracle. Scree runs them with lowered thresholds.
func (f *fixture) execEverywhere(t *testing.T, list ...string) {
	f.apply(t, f.lowered(f.local))
	f.local.mustExec(t, list...)
	if f.oracle != nil {
		f.oracle.mustExec(t, list...)
	}
}
