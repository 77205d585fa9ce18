// Package report holds the results of an analytical benchmark, writes them as JSON and HTML, and compares two runs.
package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Format is the version of the JSON form.
const Format = 1

// Report is the result of a set of queries on one or two engines.
type Report struct {
	Format   int       `json:"format"`
	Time     time.Time `json:"time"`
	Set      string    `json:"set"`
	Scale    float64   `json:"scale,omitempty"`
	Database string    `json:"database"`
	Runs     int       `json:"runs"`
	Engines  []Engine  `json:"engines"`
	Queries  []Query   `json:"queries"`
	// EstimatedCores is the number of cores of each Result.Estimate, or 0 if there are none.
	EstimatedCores int `json:"estimated_cores,omitempty"`
}

// Engine describes an engine and the conditions under which it ran.
type Engine struct {
	Name     string            `json:"name"`
	Version  string            `json:"version"`
	Load     Millis            `json:"load_ms,omitempty"` // 0 if it had the rows already
	Settings map[string]string `json:"settings"`
	// Busy is the share of the CPU time of the client's machine that went to other work between the queries; nil: it is not known.
	Busy *float64 `json:"busy,omitempty"`
}

// Machine is the setting that describes the machine of the client and of DuckDB.
const Machine = "client's machine"

// Millis is a time in milliseconds. Zero means that there is none.
type Millis float64

// MillisOf converts a duration.
func MillisOf(d time.Duration) Millis { return Millis(d) / Millis(time.Millisecond) }

// Duration converts the time.
func (m Millis) Duration() time.Duration { return time.Duration(m * Millis(time.Millisecond)) }

// Query has one Result for each engine.
type Query struct {
	Name    string   `json:"name"`
	Answer  Verdict  `json:"answer"`
	Note    string   `json:"note,omitempty"` // explains Answer
	Results []Result `json:"results"`
}

// Result is the outcome of a query on one engine. It has either Times or an Error.
type Result struct {
	SQL       string     `json:"sql"`
	Times     []Millis   `json:"times_ms,omitempty"`
	Rows      int        `json:"rows"`
	Digest    string     `json:"digest,omitempty"`
	Error     string     `json:"error,omitempty"`
	TimedOut  bool       `json:"timed_out,omitempty"`
	Plan      []Operator `json:"plan,omitempty"`
	PlanError string     `json:"plan_error,omitempty"`
	Estimate  Estimate   `json:"estimate,omitzero"`
}

// Estimate is how long a run would take on more cores than the machine has, and its CPU time with as many threads.
type Estimate struct {
	Time Millis `json:"time_ms"`
	CPU  Millis `json:"cpu_ms"`
}

// Operator is a row of EXPLAIN ANALYZE.
type Operator struct {
	ID        string `json:"id"` // with the lines of the tree
	InStores  bool   `json:"in_stores"`
	Estimated string `json:"estimated_rows"`
	Actual    string `json:"actual_rows"`
	Details   string `json:"details"`
	Execution string `json:"execution"`
}

// Verdict is the outcome of checking an answer.
type Verdict string

// The verdicts.
const (
	NotChecked Verdict = "not checked"
	Same       Verdict = "same"
	Rounded    Verdict = "same after rounding"
	Aligned    Verdict = "same with equal settings"
	Ties       Verdict = "same except for ties"
	Right      Verdict = "right" // it equals a recorded answer
	Different  Verdict = "different"
	Wrong      Verdict = "wrong answer"
	Failed     Verdict = "failed"
)

// precedence orders the verdicts. Of several for one query, the last one counts.
var precedence = []Verdict{NotChecked, Same, Rounded, Right, Aligned, Ties, Different, Wrong, Failed}

// Bad reports whether the times of the query must not count.
func (v Verdict) Bad() bool { return v == Different || v == Wrong || v == Failed }

// Record sets the verdict, unless the present one has precedence.
func (q *Query) Record(v Verdict, note string) {
	if slices.Index(precedence, v) > slices.Index(precedence, q.Answer) {
		q.Answer, q.Note = v, note
	}
}

// Err returns an error for a bad verdict.
func (q Query) Err() error {
	if !q.Answer.Bad() {
		return nil
	}
	return fmt.Errorf("%s: %s: %s", q.Name, q.Answer, q.Note)
}

// Err returns the errors of all queries.
func (r *Report) Err() (err error) {
	for _, q := range r.Queries {
		err = errors.Join(err, q.Err())
	}
	return err
}

// Summary has the time of the first run, the shortest of the later ones, and the shortest of all. Slowest is the longest of
// the later ones, if there are several.
type Summary struct{ First, Warm, Best, Slowest Millis }

// Summary summarizes the runs.
func (r Result) Summary() (s Summary) {
	if len(r.Times) > 0 {
		s.First, s.Best = r.Times[0], slices.Min(r.Times)
	}
	if len(r.Times) > 1 {
		s.Warm = slices.Min(r.Times[1:])
	}
	if len(r.Times) > 2 {
		s.Slowest = slices.Max(r.Times[1:])
	}
	return s
}

// Total adds up the queries of an engine. It is zero if any has a bad verdict: leaving a query out would improve the total.
func (r *Report) Total(engine int) (total Summary) {
	for _, q := range r.Queries {
		if q.Answer.Bad() {
			return Summary{}
		}
		s := q.Results[engine].Summary()
		total = Summary{total.First + s.First, total.Warm + s.Warm, total.Best + s.Best, total.Slowest + s.Slowest}
	}
	return total
}

// Ratio returns a / b, or 0 if either is missing.
func Ratio(a, b Millis) float64 {
	if b == 0 {
		return 0
	}
	return float64(a / b)
}

// Ratio returns the first engine's warm time divided by the second's, or 0 if they cannot be compared.
func (q Query) Ratio() float64 {
	if len(q.Results) < 2 || q.Answer.Bad() {
		return 0
	}
	return Ratio(q.Results[0].Summary().Warm, q.Results[1].Summary().Warm)
}

// JSON returns the form that Parse reads.
func (r *Report) JSON() ([]byte, error) {
	text, err := json.MarshalIndent(r, "", "  ")
	return append(text, '\n'), err
}

// Parse reads a report in JSON.
func Parse(text []byte) (*Report, error) {
	r := new(Report)
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("want a report in JSON: %w", err)
	}
	if r.Format != Format || len(r.Engines) == 0 || len(r.Queries) == 0 {
		return nil, fmt.Errorf("want a report of format %d with engines and queries", Format)
	}
	for _, q := range r.Queries {
		incomplete := func(result Result) bool { return len(result.Times) != r.Runs && !q.Answer.Bad() }
		if len(q.Results) != len(r.Engines) || !slices.Contains(precedence, q.Answer) || slices.ContainsFunc(q.Results, incomplete) {
			return nil, fmt.Errorf("the results of query %q are incomplete", q.Name)
		}
	}
	return r, nil
}
