// Package footprints checks that a statement locks little more than it does in InnoDB. Each seed has its own tables and statements.
// Scree runs them without statistics and with them. The other direction, that it locks enough, is the subject of tests/isolation.
//
// InnoDB's footprints for the first seeds are in testdata. With -judge, MySQL 8.4 provides them for any seed. To record them:
//
//	go test ./tests/footprints -judge 'root@tcp(127.0.0.1:3306)/' -rewrite
package footprints

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var (
	firstSeed  = flag.Uint64("first", 1, "first seed")
	seeds      = flag.Uint64("seeds", 2, "number of seeds")
	statements = flag.Int("statements", 30, "generated statements of each seed")
	judge      = flag.String("judge", "", "DSN of a MySQL 8.4 server that replaces the recorded footprints")
	rewrite    = flag.Bool("rewrite", false, "record the footprints of -judge in testdata")
)

func TestFootprints(t *testing.T) {
	db := deployment.Start(t, deployment.Config{}).Servers[0].DB
	sqltest.Exec(t, db, "SET GLOBAL tidb_enable_auto_analyze = OFF")
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
			g.world = newWorld(seed, g.Rand)
			theirs, s := footprintsOfInnoDB(t, g, seed), newSite(t, db, g.world, false)
			s.compareAll("without statistics", theirs)
			s.analyze()
			s.compareAll("with statistics", theirs)
			s.checkCoveringSearch()
			assert.Contains(t, s.plan("DELETE FROM job WHERE id = 200 OR parent = 200"), "IndexMerge", "EXPLAIN counts locks too")
			assert.Contains(t, s.plan("SELECT (SELECT v FROM job j WHERE o.id = j.owner ORDER BY j.id + 1 LIMIT 1 FOR SHARE) FROM owner o "+
				"WHERE o.id = 10 FOR SHARE"), "decided by [eq(j.owner, o.id)]", "the outer column may come first")
		})
	}
}

func (s *site) compareAll(state string, all []footprint) {
	faults, rows, theirRows := 0, 0, 0
	for _, theirs := range all {
		ours := s.measure(theirs.Statement)
		assert.Equal(s, [2]int{theirs.Result, theirs.Sum}, [2]int{ours.Result, ours.Sum}, "the result of %s", theirs.Statement)
		rows, theirRows = rows+ours.Rows, theirRows+theirs.Rows
		if fault := ours.exceeds(theirs); fault != "" {
			faults++
			s.Errorf("%s, %s: %s\n%s", state, fault, theirs.Statement, s.plan(theirs.Statement))
		}
	}
	s.Logf("%s: %d statements, %d faults, %d locked rows against InnoDB's %d", state, len(all), faults, rows, theirRows)
	require.Greater(s, rows, len(all), "the probes find hardly any locks")
}

// exceeds describes how f is wider than InnoDB's footprint. It returns "" if it is not.
func (f footprint) exceeds(theirs footprint) string {
	isShared := func(row int) bool {
		return slices.ContainsFunc(theirs.Shared, func(run [2]int) bool { return run[0] <= row && row <= run[1] })
	}
	switch {
	case 2*f.Rows > 3*theirs.Rows:
		return fmt.Sprintf("%d rows instead of %d", f.Rows, theirs.Rows)
	case 2*f.Exclusive > 3*theirs.Exclusive:
		return fmt.Sprintf("%d exclusive rows instead of %d", f.Exclusive, theirs.Exclusive)
	case 2*f.Gaps > 3*max(theirs.Gaps, theirs.Rows): // another index leads to the same rows, but has gaps between them
		return fmt.Sprintf("%d gaps instead of %d", f.Gaps, theirs.Gaps)
	case slices.ContainsFunc(f.exclusiveRows, isShared):
		return "exclusive instead of shared"
	}
	return ""
}

// checkCoveringSearch checks what the comparison of rows cannot: a shared search of a covering index leaves the records free. It
// still waits for a change by primary key.
func (s *site) checkCoveringSearch() {
	row := s.job.rows[0]
	search := fmt.Sprintf("SELECT COUNT(*) FROM job a WHERE a.owner = %d FOR SHARE", row[1])
	f := s.measure(search)
	assert.Positive(s, f.Rows)
	assert.Empty(s, f.Shared)
	s.begin(fmt.Sprint("DELETE FROM job WHERE id = ", row[0]))
	defer s.run(s.holder, "ROLLBACK")
	_, err := s.prober.ExecContext(s.Context(), search+" NOWAIT")
	assert.ErrorContains(s, err, "3572")
}

func (s *site) plan(statement string) string {
	var b strings.Builder
	defer s.run(s.holder, "ROLLBACK")
	for _, row := range s.run(s.holder, "BEGIN", "EXPLAIN FORMAT = 'brief' "+statement) {
		fmt.Fprintln(&b, strings.Join(row, "  "))
	}
	return b.String()
}

// footprintsOfInnoDB returns those of the generator's statements.
func footprintsOfInnoDB(t *testing.T, g *generator, seed uint64) []footprint {
	texts := slices.Clone(typical[seed])
	for range *statements {
		texts = append(texts, g.statement())
	}
	file, all := fmt.Sprintf("testdata/%d.jsonl", seed), make([]footprint, len(texts))
	if *judge == "" {
		recorded, err := os.ReadFile(file)
		require.NoError(t, err, "other seeds need -judge")
		lines := json.NewDecoder(bytes.NewReader(recorded))
		for i := range all {
			require.NoError(t, lines.Decode(&all[i]))
			require.Equal(t, texts[i], all[i].Statement, "the generator has changed: record its footprints again")
		}
		return all
	}
	db := sqltest.Open(t, *judge)
	s := newSite(t, db, g.world, true)
	s.analyze()
	var recorded bytes.Buffer
	lines := json.NewEncoder(&recorded)
	lines.SetEscapeHTML(false)
	for i := range all {
		all[i] = s.measure(texts[i])
		require.NoError(t, lines.Encode(all[i]))
	}
	if *rewrite {
		require.NoError(t, os.WriteFile(file, recorded.Bytes(), 0o644))
	}
	return all
}
