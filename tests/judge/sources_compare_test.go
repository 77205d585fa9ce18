package judge

import (
	"bufio"
	"encoding/json"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// sourceCase is a call whose argument comes from a source, with the answer of a server.
type sourceCase struct {
	Source string `json:"source"`
	Expr   string `json:"expr"` // with the literal of the argument in braces
	evaluation
}

// programCalls is the number of calls in one procedure or trigger.
const programCalls = 100

// observeSources evaluates calls with each source for which wanted is true. The first source has all calls.
func observeSources(t *testing.T, s *server, calls []corner.Call, wanted func(call, source int) bool) []sourceCase {
	o := &observer{t, s}
	o.run(sourcesSetup(sourcesDatabase())...)
	var out []sourceCase
	for k, src := range sources {
		var chosen []corner.Call
		for i, c := range calls {
			if k == 0 || (src.classes == "" || strings.Contains(src.classes, c.Argument.Class)) && wanted(i, k) {
				chosen = append(chosen, c)
			}
		}
		for part := range slices.Chunk(chosen, programCalls) {
			for i, seen := range src.observe(o, part) {
				c := part[i]
				out = append(out, sourceCase{src.name, c.With("{" + c.Argument.Column() + "}"), seen})
			}
		}
	}
	return out
}

func sourceCalls(seed uint64) []corner.Call {
	list := slices.DeleteFunc(slices.Concat(corner.Templates, corner.CallTemplates), func(tm corner.Template) bool {
		return !re(*only).MatchString(tm.Text) || strings.Contains(tm.Text, "RAND(") // MySQL seeds it once for a parameter
	})
	return corner.New(rand.New(rand.NewPCG(seed, 2))).Calls(list)
}

func openMySQLMode(t *testing.T) *server {
	if *oursDSN != "" {
		return openOurs(t)
	}
	return open(t, "ours", testcluster.Start(t, testcluster.Options{}).DSN(""))
}

// TestSources evaluates every function and operator with each argument from every source, on Scree and on MySQL 8.4. It
// compares the value, the type, the collation and the coercibility.
func TestSources(t *testing.T) {
	oracle, ours := openOracle(t), openMySQLMode(t)
	all := func(int, int) bool { return true }
	var calls []corner.Call
	seen := map[corner.Call]bool{}
	for round := range uint64(*rounds) {
		for _, c := range sourceCalls(*seed*1000 + round) {
			if !seen[c] {
				seen[c], calls = true, append(calls, c)
			}
		}
	}
	compareSources(t, observeSources(t, ours, calls, all), observeSources(t, oracle, calls, all))
}

const sourcesFile = "testdata/sources.jsonl"

// TestRecordedSources is TestSources for a sample, with recorded answers. Every argument of every template is a text parameter,
// and comes from one of the other sources.
func TestRecordedSources(t *testing.T) {
	calls := sourceCalls(42)
	sample := func(call, source int) bool {
		return sources[source].name == "text parameter" || call%(len(sources)-1) == source-1
	}
	if *record {
		var text strings.Builder
		out := json.NewEncoder(&text)
		out.SetEscapeHTML(false)
		for _, c := range observeSources(t, openOracle(t), calls, sample) {
			require.NoError(t, out.Encode(c))
		}
		require.NoError(t, os.WriteFile(sourcesFile, []byte(text.String()), 0o600))
	}
	file, err := os.Open(sourcesFile)
	require.NoError(t, err)
	defer file.Close()
	var want []sourceCase
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var c sourceCase
		require.NoError(t, json.Unmarshal(lines.Bytes(), &c))
		want = append(want, c)
	}
	require.NoError(t, lines.Err())
	compareSources(t, observeSources(t, openMySQLMode(t), calls, sample), want)
}

// sourceDifference is a case in which the servers disagree.
type sourceDifference struct {
	source, expr string
	ours, oracle evaluation
	// plain has the oracle's answers if the argument is a column and, unless a sample omits it, a literal.
	plain []evaluation
}

// compareSources checks the cases of all sources. It skips an expression if the servers already disagree on its value or type
// for a column, which knownOfColumns must allow.
func compareSources(t *testing.T, ours, oracle []sourceCase) {
	require.Len(t, ours, len(oracle), "record the answers again")
	skipped, counts, compared := map[string]bool{}, map[string]int{}, 0
	plain := map[string][]evaluation{}
	for i, want := range oracle {
		require.Equal(t, want.Expr, ours[i].Expr, "record the answers again")
		d := sourceDifference{want.Source, want.Expr, ours[i].evaluation, want.evaluation, plain[want.Expr]}
		if d.source == "column" || d.source == "literal" {
			plain[d.expr] = append(plain[d.expr], d.oracle)
		}
		if d.source == sources[0].name && (!d.sameValue() || d.ours.Type != d.oracle.Type) {
			skipped[d.expr] = true
			if !slices.ContainsFunc(knownOfColumns, func(k knownOfSource) bool { return k.matches(d) }) {
				t.Errorf("%s: %s: %+v, want %+v", d.source, d.expr, d.ours, d.oracle)
			}
		}
		if skipped[d.expr] {
			continue
		}
		compared++
		if d.sameValue() && d.sameType() {
			continue
		}
		name := "UNEXPLAINED"
		if k := slices.IndexFunc(knownOfSources, func(k knownOfSource) bool { return k.matches(d) }); k >= 0 {
			name = knownOfSources[k].name
		} else {
			t.Errorf("%s: %s: %+v, want %+v; MySQL has %s for a column", d.source, d.expr, d.ours, d.oracle, plain[d.expr][0].Value)
		}
		counts[name]++
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d  %s", counts[name], name)
	}
	t.Logf("%d cases compared, %d expressions skipped", compared, len(skipped))
	require.Greater(t, compared, len(oracle)*3/4)
}

// sameValue ignores trailing zeros of fractions: MySQL declares 30 or 6 digits for a parameter or a user variable.
func (d sourceDifference) sameValue() bool {
	a, b := d.ours, d.oracle
	if a.Failed || b.Failed || a.Value == b.Value || a.Value == "" || b.Value == "" {
		return a.Failed == b.Failed && a.Value == b.Value
	}
	if b.Type == "real" || d.source == "NEW.c" && d.plain[0].Type == "real" {
		x, y := numberIn(a.Value), numberIn(b.Value)
		return x != nil && y != nil && isClose(x, y, 1e-14)
	}
	return d.has(`parameter|user variable`, ``) && trimFraction(a.Value) == trimFraction(b.Value)
}

// sameType compares what is declared of results that are not NULL.
func (d sourceDifference) sameType() bool {
	a, b := d.ours, d.oracle
	return b.Value == "" || a.Type == b.Type && a.Collation == b.Collation && a.Coercibility == b.Coercibility
}

var fractionZeros = re(`(\.\d*[1-9])0+\b|\.0+\b`)

func trimFraction(text string) string { return fractionZeros.ReplaceAllString(text, "$1") }

// numberIn returns the number in a quoted value, or nil.
func numberIn(quoted string) *big.Rat {
	text, err := strconv.Unquote(quoted)
	if n, ok := new(big.Rat).SetString(text); err == nil && ok {
		return n
	}
	return nil
}

func isClose(x, y *big.Rat, tolerance float64) bool {
	a, _ := x.Float64()
	b, _ := y.Float64()
	return math.Abs(a-b) <= tolerance*math.Abs(b)
}
