package contexts

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// comparison runs trials and counts their outcomes.
type comparison struct {
	selected []*sqlContext
	// weighted has each selected context once if it is costly, and otherwise several times.
	weighted []*sqlContext
	usage    map[*sqlContext]*usage
	// reported counts the differences of each context, pair or set of layouts.
	reported map[string]int

	subjects, compared, silent, failed int
}

// usage counts the trials of a context.
type usage struct {
	offered, ran int
	elapsed      time.Duration
}

const (
	cheapWeight = 4
	// maxReports bounds the differences of one context that are shown. All are counted.
	maxReports = 25
	// The share of a context is checked if it amounts to minRuns trials. Otherwise it must have run once in minOffers trials.
	minRuns   = 5
	minOffers = 20
)

func newComparison(t *testing.T) *comparison {
	c := &comparison{usage: map[*sqlContext]*usage{}, reported: map[string]int{}}
	pattern, err := regexp.Compile(*onlyContexts)
	require.NoError(t, err)
	for i := range contexts {
		if x := &contexts[i]; pattern.MatchString(x.name) {
			c.selected, c.weighted, c.usage[x] = append(c.selected, x), append(c.weighted, x), &usage{}
			if !x.costly {
				c.weighted = append(c.weighted, slices.Repeat([]*sqlContext{x}, cheapWeight-1)...)
			}
		}
	}
	require.NotEmpty(t, c.selected, "no context matches %q", pattern)
	return c
}

// compareLayouts runs the plain statement on tables under layouts, and reports whether the result is right.
func (c *comparison) compareLayouts(s *session, of *subject, names []string) bool {
	t := newTrial(s, of, 0)
	got := t.run()
	c.compared++
	diff := got.diff(of.want, of.Statement, t.ordered)
	if diff != "" {
		c.report(t, "layouts "+strings.Join(names, ", "), got, diff)
	}
	return diff == ""
}

// compareContexts runs a subject in sampled contexts, of which two in three are pairs.
func (c *comparison) compareContexts(s *session, of *subject, r *rand.Rand) {
	c.subjects++
	if *everything {
		for _, x := range c.selected {
			c.compare(s, of, r.Uint64(), x)
		}
	}
	for range *samples {
		a, b, seed := c.weighted[r.IntN(len(c.weighted))], c.weighted[r.IntN(len(c.weighted))], r.Uint64()
		switch {
		case a == b || a.stage == b.stage && a.stage != rewriting || r.IntN(4) == 0:
			c.compare(s, of, seed, a)
		case a.stage <= b.stage:
			c.compare(s, of, seed, a, b)
		default:
			c.compare(s, of, seed, b, a)
		}
	}
}

// attempt runs a subject in contexts. It returns a nil trial if they are not defined for the subject, or refuse it.
func attempt(s *session, of *subject, seed uint64, list ...*sqlContext) (t *trial, got result, diff string) {
	t = newTrial(s, of, seed)
	for _, x := range list {
		if !x.apply(t) {
			return nil, got, ""
		}
	}
	if got = t.run(); errors.Is(got.err, errUndefined) && !errors.Is(got.err, errUndo) {
		return nil, got, ""
	}
	for _, x := range list {
		for _, r := range x.refusals {
			if got.err != nil && !errors.Is(got.err, errUndo) && strings.Contains(got.err.Error(), r.message) {
				return nil, got, ""
			}
		}
	}
	return t, got, got.diff(of.want, of.Statement, t.ordered)
}

// compare reports a difference of a pair as that of one context, if that alone has one.
func (c *comparison) compare(s *session, of *subject, seed uint64, list ...*sqlContext) {
	if !of.generated && slices.ContainsFunc(list, func(x *sqlContext) bool { return x.generatedOnly }) {
		return
	}
	start := time.Now()
	t, got, diff := attempt(s, of, seed, list...)
	var names []string
	for _, x := range list {
		u := c.usage[x]
		u.offered++
		u.elapsed += time.Since(start)
		if t != nil {
			u.ran++
		}
		names = append(names, x.name)
	}
	if t == nil {
		return
	}
	if c.compared++; diff == "" {
		return
	}
	if len(list) > 1 && !errors.Is(got.err, errUndo) && s.cluster.Alive() {
		for _, x := range list {
			if alone, got, diff := attempt(s, of, seed, x); diff != "" {
				c.report(alone, x.name, got, diff)
				return
			}
		}
	}
	c.report(t, strings.Join(names, " + "), got, diff)
}

// report fails the test, and ends it if no further trial can run.
func (c *comparison) report(t *trial, where string, got result, diff string) {
	if got.err == nil {
		c.silent++
	} else {
		c.failed++
	}
	s := t.session
	fatal := errors.Is(got.err, errUndo) || !s.cluster.Alive()
	if c.reported[where]++; c.reported[where] <= maxReports || fatal {
		s.t.Errorf("[%s] %s: %s\n%s", where, t.Shape, diff, t)
	}
	if s.t.Fail(); fatal {
		s.t.FailNow()
	}
}

// summarize prints the counts, and checks that no context has avoided the statements.
func (c *comparison) summarize(t *testing.T) {
	var table strings.Builder
	for _, x := range c.selected {
		u := c.usage[x]
		fmt.Fprintf(&table, "%-42s ran %6d of %6d trials in %v\n", x.name, u.ran, u.offered, u.elapsed.Round(time.Millisecond))
		if share := cmp.Or(x.share, 50); u.offered*share/100 >= minRuns {
			assert.GreaterOrEqual(t, 100*u.ran/u.offered, share, "percentage of trials in which %q has run", x.name)
		} else if u.offered >= minOffers {
			assert.Positive(t, u.ran, "trials in which %q has run", x.name)
		}
	}
	t.Logf("\n%s%d statements in %d comparisons: %d silent differences, %d with an error",
		&table, c.subjects, c.compared, c.silent, c.failed)
}
