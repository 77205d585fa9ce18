package report

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func sample() *Report {
	return &Report{Format: Format, Set: "ssb", Scale: 1, Runs: 3, Engines: []Engine{{Name: "Scree"}}, Queries: []Query{
		{Name: "a", Answer: NotChecked, Results: []Result{{Times: []Millis{1, 3, 2}, Digest: "x"}}},
		{Name: "b", Answer: NotChecked, Results: []Result{{Times: []Millis{30, 10, 20}, Digest: "y"}}},
	}}
}

func TestComparisonHasTotalsOnlyForEqualWork(t *testing.T) {
	r, err := Compare(sample(), sample())
	require.NoError(t, err)
	require.Equal(t, Summary{First: 31, Warm: 12, Best: 11, Slowest: 23}, r.Total(1))
	for message, change := range map[string]func(*Report){
		"did not run":  func(r *Report) { r.Queries = r.Queries[:1] },
		"b: different": func(r *Report) { r.Queries[1].Results[0].Digest = "z" },
		"b: failed":    func(r *Report) { r.Queries[1].Record(Failed, "") },
	} {
		for changed := range 2 {
			runs := [2]*Report{sample(), sample()}
			change(runs[changed])
			r, err := Compare(runs[0], runs[1])
			require.NoError(t, err)
			require.ErrorContains(t, r.Err(), message)
			require.Zero(t, r.Total(0))
			require.Zero(t, r.Queries[1].Ratio())
		}
	}
	r.Scale = 2
	_, err = Compare(sample(), r)
	require.ErrorContains(t, err, "want the same set")
}

// A comparison shows the spread of each run, and which of them had a busy machine.
func TestNoiseIsReported(t *testing.T) {
	quiet, busy := sample(), sample()
	quiet.Engines[0].Busy, busy.Engines[0].Busy = new(0.03), new(0.5)
	quiet.Queries[0].Results[0].Times, quiet.Queries[1].Results[0].Times = []Millis{9, 0.1, 0.3}, []Millis{90, 11, 10}
	require.Empty(t, quiet.Warnings())
	text, err := busy.JSON()
	require.NoError(t, err)
	busy, err = Parse(text)
	require.NoError(t, err)
	r, err := Compare(quiet, busy)
	require.NoError(t, err)
	require.Equal(t, []string{
		"the client's machine was busy: 50 % of its CPU time went to other work",
		"new: the warm runs differ by a factor of 1.5 or more in a, b",
	}, r.Warnings())
	require.InDelta(t, 2, r.Queries[1].Spread(), 0)
	page, err := r.HTML()
	require.NoError(t, err)
	for _, part := range []string{"machine was busy", "<td>3 %</td>", "0.91–2.00", `class="bad">20.0<`, "30.0 10.0 20.0"} {
		require.Contains(t, string(page), part)
	}
	require.Zero(t, Result{Times: []Millis{5, 1}}.Summary().Spread(), "one warm run has no spread")
}

func TestHTMLEscapesText(t *testing.T) {
	const text = "<b>é"
	page, err := (&Report{Database: text, Engines: []Engine{{text, text, 1, map[string]string{text: text}, nil}}, Queries: []Query{
		{text, Failed, text, []Result{{SQL: text, Error: text, PlanError: text, Plan: []Operator{{ID: text, Details: text}}}}},
	}}).HTML()
	require.NoError(t, err)
	require.NotContains(t, string(page), "<b>")
	require.Contains(t, string(page), "<pre>&lt;b&gt;é</pre>")
}

// Whatever Parse accepts can be compared and rendered.
func FuzzParse(f *testing.F) {
	valid, err := sample().JSON()
	require.NoError(f, err)
	f.Add(valid)
	f.Add([]byte(`{"format": 1, "engines": [{}], "queries": [{"answer": "same"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Parse(text); err == nil {
			r, err = Compare(r, r)
			require.NoError(t, err)
			_, err = r.HTML()
			require.NoError(t, err)
		}
	})
}
