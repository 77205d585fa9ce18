package differential

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// settings are one way to run a statement.
type settings struct {
	on *session
	// session and stores list the disabled optimizations.
	session optimization.Set
	stores  engine.FastPaths
	// variation applies if session has SizeThresholds. It has no effect with -ours.
	variation optimization.Variation
	// memory is the limit of the statement in bytes, or 0. Operators spill to stay below it; see cannotSpill.
	memory int
}

// cannotSpill reports whether a query has a function that needs all values of a group in memory. Others must not fail for memory.
var cannotSpill = regexp.MustCompile(`GROUP_CONCAT|JSON_(ARRAY|OBJECT)AGG|MEDIAN|PERCENTILE|QUANTILE`).MatchString

// setConfig is the statement that applies the settings of the stores.
func (s settings) setConfig() string {
	return "SET CONFIG tikv `storage.disabled-optimizations` = '" + s.stores.String() + "'"
}

func (s settings) setSession() string {
	return fmt.Sprintf("SET scree_disabled_optimizations = '%s', tidb_mem_quota_query = %d", s.session, cmp.Or(s.memory, 1<<31))
}

func (f *fixture) apply(t *testing.T, s settings) {
	s.on.mustExec(t, s.setSession())
	optimization.Vary(s.variation)
	for _, store := range f.stores {
		store.DisableFastPaths(s.stores)
	}
	if f.stores == nil {
		s.on.mustExec(t, s.setConfig())
	}
}

// lowered returns settings with all optimizations, and with a random batch size and choice of lowered thresholds.
func (f *fixture) lowered(on *session) settings {
	sizes := []int{1, 1, 2, 3, 7, 16, 16, 16, 64, 64, 200}
	s := settings{on: on, session: optimization.Set{}.With(optimization.SizeThresholds)}
	s.variation.BatchRows = sizes[f.random.IntN(len(sizes))]
	s.variation.Workers = 1 + f.random.IntN(1<<f.random.IntN(7)) // 1 to 64
	if f.random.IntN(3) > 0 {
		s.variation.Seed = f.random.Uint64()
	}
	return s
}

// subset returns lowered settings without some optimizations, for either session.
func (f *fixture) subset() settings {
	s := f.lowered([]*session{f.local, f.remote}[f.random.IntN(2)])
	for _, id := range f.optimizations {
		if f.random.IntN(5) == 0 {
			s.session = s.session.With(id)
		}
	}
	s.stores = engine.FastPaths(f.random.Uint32()) & f.fastPaths
	if f.random.IntN(3) == 0 {
		s.memory = 32 << 10 << f.random.IntN(7)
	}
	return s
}

// check fails the test if the result of a statement depends on the settings. It ends a seed after -failures such statements.
func (f *fixture) check(t *testing.T, s sqlgen.Statement) {
	if report := f.compare(t, s); report != "" {
		t.Errorf("shape %s %s\n%s", s.Shape, report, s)
		if f.failed++; f.failed >= *maxFailed {
			t.FailNow()
		}
	}
}

// compare runs a statement under several settings and describes the first difference. It returns "" if there is none.
func (f *fixture) compare(t *testing.T, s sqlgen.Statement) string {
	list := []settings{f.lowered(f.local), {on: f.local}, f.subset()}
	f.compared++
	plain := settings{on: f.local, session: optimization.Set{}.With(f.optimizations...), stores: f.fastPaths}
	f.apply(t, plain)
	want := f.local.runFresh(t, s)
	if want.err != nil && (!s.MayFail || want.code() == 0) {
		return fmt.Sprintf("fails without optimizations: %v", want.err)
	}
	if len(want.rows) > 0 {
		f.nonEmpty++
	}
	for _, c := range list {
		got := f.execute(t, c, s)
		if diff := got.diff(want); diff != "" && (c.memory == 0 || got.code() != value.CodeMemoryQuota || !cannotSpill(s.Query)) {
			return fmt.Sprintf("is corrected by disabling [%s]: %s\n%s;\n%s; -- remote: %t, %+v",
				f.suspects(t, c, s, want), diff, c.setConfig(), c.setSession(), c.on == f.remote, c.variation)
		}
	}
	if f.oracle != nil && !s.NoOracle {
		s.Rounds = true
		want = f.execute(t, plain, s)
		s.Query = cmp.Or(s.OracleQuery, s.Query)
		if diff := want.diff(f.oracle.runFresh(t, s)); diff != "" {
			return "differs from the MySQL oracle: " + diff
		}
	}
	return ""
}

func (f *fixture) execute(t *testing.T, c settings, s sqlgen.Statement) result {
	f.apply(t, c)
	return c.on.run(t, s)
}

// suspects lists each optimization without which the statement returns the expected result.
func (f *fixture) suspects(t *testing.T, c settings, s sqlgen.Statement, want result) string {
	var names []string
	try := func(name string, without settings) {
		if without != c && f.execute(t, without, s).diff(want) == "" {
			names = append(names, name)
		}
	}
	for _, id := range f.optimizations {
		try(id.String(), settings{c.on, c.session.With(id), c.stores, c.variation, c.memory})
	}
	for p := engine.FastPaths(1); p <= engine.AllFastPaths; p <<= 1 {
		try(p.String(), settings{c.on, c.session, c.stores | p&f.fastPaths, c.variation, c.memory})
	}
	return strings.Join(names, " ")
}
