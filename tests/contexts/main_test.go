// Package contexts checks that a statement has one result, wherever it stands and however its tables are stored. It needs no
// expected output: the plain statement on plain tables is the reference.
//
// A context is a locking clause, a view, an isolation level, a protocol, and so on. A layout is a kind of key, index, partitioning
// or history of a table. Each is a row of a table, in contexts_test.go and layouts_test.go. The queries of testdata/sql run in
// contexts, and the statements of tests/lib/sqlgen under layouts and there in contexts. The seed chooses the layouts, and samples
// contexts and pairs of them. It also chooses the cluster; see tests/lib/deployment.
//
// A difference is another result, an error that the context's row does not list, or a statement that does not end. Its report has
// the statements of the trial; with -artifacts, those that create the tables are kept in a file. The first of these commands runs
// every script and every context. The second compares as many generated statements as it can.
//
//	go test ./tests/contexts -v -timeout 0 -args -all -seeds 14 -statements 100
//	go test ./tests/contexts -v -timeout 0 -run ////generated -args -first 1000 -seeds 100 -statements 150 -samples 8
package contexts

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/deployment"
)

// defaultSeeds has each layout at least once.
const defaultSeeds, defaultStatements = 7, 24

var (
	firstSeed    = flag.Uint64("first", 1, "first seed")
	seeds        = flag.Uint64("seeds", defaultSeeds, "number of seeds; each has its own data and layouts")
	statements   = flag.Int("statements", defaultStatements, "statements for each seed and generator")
	samples      = flag.Int("samples", 4, "sampled contexts or pairs for each statement")
	everything   = flag.Bool("all", false, "run every script, and every context for each statement in addition to the samples")
	onlyContexts = flag.String("contexts", "", "regular expression that selects contexts")
	timeLimit    = flag.Duration("limit", 2*time.Minute, "time after which a statement counts as endless, and its cluster is killed")
)

// Without -all, one script in scriptSample runs. The choice depends on its name, so a new script does not change the others.
const scriptSample = 5

func TestContexts(t *testing.T) {
	suite := deployment.Suite{First: *firstSeed, Seeds: *seeds, Sufficient: defaultSeeds, Exempt: map[optimization.ID]string{
		optimization.OnePhaseValidation: "the transactions of trials are rolled back",
	}}
	if *onlyContexts != "" || *statements < defaultStatements {
		suite.Sufficient = math.MaxInt
	}
	if testing.Short() {
		suite.Seeds = 1
	}
	generated, scripted := newComparison(t), newComparison(t)
	suite.Run(t, func(t *testing.T, c *deployment.Cluster, seed uint64) {
		connect(t, c, seed).mustExec(createSink()...)
		run := func(name string, part func(*testing.T)) {
			if c.Alive() {
				t.Run(name, part)
			}
		}
		for _, g := range generators {
			run("generated,"+g.name, func(t *testing.T) { generated.runGenerated(t, c, seed, g.workload(seed)) })
		}
		run("files", func(t *testing.T) { newComparison(t).runFiles(t, c, seed) })
		for _, path := range scriptsOf(t, seed) {
			run(filepath.Base(path), func(t *testing.T) { scripted.runScript(t, c, seed, path) })
		}
	})
	generated.summarize(t)
	scripted.summarize(t)
}

// scriptsOf returns a seed's share of the scripts. With -short there are none.
func scriptsOf(t *testing.T, seed uint64) (share []string) {
	paths, err := filepath.Glob("../../testdata/sql/*.sql")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		sampled := *everything || (nameHash(path)+*firstSeed)%scriptSample == 0
		if sampled && nameHash(path)/scriptSample%*seeds == seed-*firstSeed && !testing.Short() {
			share = append(share, path)
		}
	}
	return share
}

// saveHistory keeps the statements that have prepared the sessions of a failed test, and the output of a cluster that has ended.
func saveHistory(t *testing.T, sessions ...*session) {
	if !t.Failed() {
		return
	}
	var text strings.Builder
	for _, s := range sessions {
		text.WriteString(strings.Join(s.history, ";\n") + ";\n")
	}
	require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "setup.sql"), []byte(text.String()), 0o644))
	if c := sessions[0].cluster; !c.Alive() {
		for i, s := range c.Servers {
			require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), fmt.Sprintf("stderr-%d.txt", i)), []byte(s.Stderr()), 0o644))
		}
	}
}
