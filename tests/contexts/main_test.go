// Package contexts checks that a statement has one result, wherever it stands and however its tables are stored. It needs no
// expected output: the plain statement on plain tables is the reference.
//
// A context is a locking clause, a view, an isolation level, a protocol, and so on. A layout is a kind of key, index, partitioning
// or history of a table. Each is a row of a table, in contexts_test.go and layouts_test.go. The queries of testdata/sql run in
// contexts, and the statements of tests/sqlgen under layouts and there in contexts. The seed chooses the layouts, and samples
// contexts and pairs of them.
//
// A difference is another result, an error that the context's row does not list, or a statement that does not end. Its report has
// the statements of the trial; with -artifacts, those that create the tables are kept in a file. The first of these commands runs
// every script and every context. The second compares as many generated statements as it can.
//
//	go test ./tests/contexts -v -timeout 0 -args -all -seeds 14 -statements 100
//	go test ./tests/contexts -v -timeout 0 -run Generated -args -stores 1 -first 1000 -seeds 100 -statements 150 -samples 8
package contexts

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	firstSeed    = flag.Uint64("first", 1, "first seed")
	seeds        = flag.Uint64("seeds", 7, "number of seeds; each has its own data and layouts")
	statements   = flag.Int("statements", 24, "statements for each seed and generator")
	samples      = flag.Int("samples", 4, "sampled contexts or pairs for each statement")
	everything   = flag.Bool("all", false, "run every script, and every context for each statement in addition to the samples")
	stores       = flag.Int("stores", replicas, "stores of the server; one is faster, but has no followers")
	onlyContexts = flag.String("contexts", "", "regular expression that selects contexts")
	timeLimit    = flag.Duration("limit", 2*time.Minute, "time after which a statement counts as endless, and its server is killed")
)

// Without -all, one script in scriptSample runs. The choice depends on its name, so a new script does not change the others.
const scriptSample = 5

// A server is replaced after seedsPerServer seeds, because the regions and versions of dropped tables slow it down.
const seedsPerServer = 14

func TestGeneratedStatements(t *testing.T) {
	c := newComparison(t)
	count := *seeds
	if testing.Short() {
		count = 1
	}
	var parts []part
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		for _, g := range generators {
			run := func(t *testing.T, s *server) { c.runGenerated(t, s, seed, g.workload(seed)) }
			parts = append(parts, part{fmt.Sprint(g.name, ",seed=", seed), run})
		}
	}
	runParts(t, parts, len(generators)*seedsPerServer)
	c.summarize(t)
}

func TestScriptQueries(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	c := newComparison(t)
	paths, err := filepath.Glob("../../testdata/sql/*.sql")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	var parts []part
	for _, path := range paths {
		if *everything || (nameHash(path)+*firstSeed)%scriptSample == 0 {
			parts = append(parts, part{filepath.Base(path), func(t *testing.T, s *server) { c.runScript(t, s, *firstSeed, path) }})
		}
	}
	runParts(t, parts, len(parts))
	c.summarize(t)
}

// part is a subtest that needs a server.
type part struct {
	name string
	run  func(*testing.T, *server)
}

// runParts runs up to perServer parts on one server, and starts another if that has ended.
func runParts(t *testing.T, parts []part, perServer int) {
	var s *server
	used := 0
	for _, p := range parts {
		t.Run(p.name, func(sub *testing.T) {
			if s == nil || !s.alive() || used == perServer {
				if s != nil {
					s.stop(sub)
				}
				s, used = startServer(t, sub), 0
			}
			used++
			p.run(sub, s)
		})
	}
}

// saveHistory keeps the statements that have prepared the sessions of a failed test, and the output of a server that has ended.
func saveHistory(t *testing.T, sessions ...*session) {
	if !t.Failed() {
		return
	}
	var text strings.Builder
	for _, s := range sessions {
		text.WriteString(strings.Join(s.history, ";\n") + ";\n")
	}
	require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "setup.sql"), []byte(text.String()), 0o644))
	if s := sessions[0].server; !s.alive() {
		t.Logf("the server has ended: %.3000s", s.process.Stderr())
		require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "stderr.txt"), []byte(s.process.Stderr()), 0o644))
	}
}
