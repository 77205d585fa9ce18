// Package histories runs generated histories: a seeded schema that mixes features, and then the interleaved changes, queries,
// transactions and DDL of three sessions on different nodes. The seed also chooses the cluster; see tests/lib/deployment.
//
// Every statement also runs on a reference, and must have the same outcome, affected rows and effect on the tables. The reference
// is the MySQL server of -judge. Without that flag it is a second database of the same cluster, with one gateway, plain views and
// no optimizations. Some checks need no reference: CHECK TABLE passes, no foreign key has orphans, a failed statement changes
// nothing, changed rows are locked, and every statement ends. A history stops at its first difference, which is then shrunk.
// At the end, a dump of the database is loaded into the cluster and into the judge.
//
// Features are rows of the tables in types_test.go, tables_test.go, programs_test.go, views_test.go, alter_test.go,
// expressions_test.go, changes_test.go and queries_test.go. rules_test.go names the statements that have no single right result.
//
// MySQL needs its time zone tables, --innodb-native-foreign-keys=ON, and --log-bin-trust-function-creators if it has a binary log.
package histories

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

const defaultSeeds, defaultSteps = 8, 400

var (
	firstSeed  = flag.Uint64("first", 1, "first seed")
	seeds      = flag.Uint64("seeds", defaultSeeds, "number of seeds; each has its own schema")
	steps      = flag.Int("steps", defaultSteps, "generated statements per seed")
	judgeDSN   = flag.String("judge", "", "DSN of the MySQL server that is the reference; empty compares with a simpler configuration")
	without    = flag.String("without", "", "regular expression for the names of features to leave out")
	shrinkTime = flag.Duration("shrink", time.Minute, "how long each failure is shrunk at most")
)

// printedSteps limits the script in a failure's message. With -artifacts, go test keeps all of it in script.sql.
const printedSteps = 60

func TestHistories(t *testing.T) {
	var excluded *regexp.Regexp
	if *without != "" {
		var err error
		excluded, err = regexp.Compile(*without)
		require.NoError(t, err)
	}
	sufficient := defaultSeeds * defaultSteps / max(1, min(*steps, defaultSteps))
	suite := deployment.Suite{First: *firstSeed, Seeds: *seeds, Sufficient: sufficient}
	if testing.Short() {
		suite.Seeds = 1
	}
	sum, unresponsive := &totals{avoided: map[string]int{}}, new(atomic.Bool)
	suite.Run(t, func(t *testing.T, c *deployment.Cluster, seed uint64) {
		t.Parallel()
		runHistory(t, connectCluster(t, c, seed, unresponsive), seed, excluded, sum)
	})
	t.Log(sum)
}

func runHistory(t *testing.T, c *cluster, seed uint64, excluded *regexp.Regexp, sum *totals) {
	if c.unresponsive.Load() {
		t.Skip("a statement of another seed got no answer")
	}
	r, err := newReplay(c)
	require.NoError(t, err)
	g := newGenerator(seed, excluded, r.run)
	g.generate(*steps)
	sum.add(g, r)
	if r.failure == nil {
		t.Run("dump", func(t *testing.T) { testDump(t, c, r.subject, append(g.allTables(), g.views...)) })
	}
	require.NoError(t, r.close())
	if r.failure == nil {
		return
	}
	script, found, err := shrink(c, r.script, r.failure, *shrinkTime)
	if err != nil {
		t.Errorf("cannot shrink the history: %v", err)
		script, found = r.script, r.failure
	}
	require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "script.sql"), []byte(format(script)), 0o644))
	t.Errorf("%s\nThe last of %d steps, shrunk from %d:\n%s", found, len(script), len(r.script),
		format(script[max(0, len(script)-printedSteps):]))
}

// totals counts what all histories have done.
type totals struct {
	mu                  sync.Mutex
	statements, refused int
	rivals, waits       int
	silent, withAnError int
	avoided             map[string]int // by the name of the rule
}

func (s *totals) add(g *generator, r *replay) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.statements += g.statements
	s.refused += g.refused
	s.rivals += r.rivals
	s.waits += r.waits
	for name, n := range g.avoided {
		s.avoided[name] += n
	}
	switch f := r.failure; {
	case f == nil:
	case f.silent:
		s.silent++
	default:
		s.withAnError++
	}
}

func (s *totals) String() string {
	var avoided []string
	for _, name := range slices.Sorted(maps.Keys(s.avoided)) {
		avoided = append(avoided, fmt.Sprintf("%s %d", name, s.avoided[name]))
	}
	return fmt.Sprintf("%d generated statements, of which %d failed on both sides; %d silent differences, %d with an error",
		s.statements, s.refused, s.silent, s.withAnError) +
		fmt.Sprintf("\n%d had a rival, and %d waited for it\navoided: ", s.rivals, s.waits) + strings.Join(avoided, ", ")
}
