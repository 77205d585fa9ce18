// Package runner runs a set of analytical queries on a server, and optionally on DuckDB's command-line program beside it.
//
// A run has four steps: Load, Measure, Check and Describe. Only the first two are timed. The others execute further queries, so
// they come after all measurements. Times are taken at the client, and include reading the whole result.
package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/bench/answer"
	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// Options configure a Runner.
type Options struct {
	Set    *sets.Set
	Server *mysql.Config
	DuckDB string        // path of the program; empty: none
	Dir    string        // an empty directory for rows and for DuckDB's database, if Load needs either
	Runs   int           // of each query; at least 1
	Limit  time.Duration // of one run; 0: none
	// DuckDBThreads is DuckDB's setting threads; 0: one for each core.
	DuckDBThreads int
	// Progress gets a line for each step and query, and more while one takes long.
	Progress io.Writer
	// Around, if not nil, wraps each timed run. The server is engine 0, and DuckDB is engine 1.
	Around func(engine int, query string, run func()) error
}

// queryFunc times a query on an engine.
type queryFunc func(ctx context.Context, text string) (*answer.Result, time.Duration, error)

// queryError is the failure of one query, which does not end the run.
type queryError struct{ error }

var errTimeout = queryError{errors.New("the time limit was exceeded")}

// Runner is one run of a set.
type Runner struct {
	Options
	Report *report.Report

	server  *server
	duck    *duckDB // nil without DuckDB
	engines []queryFunc
	answers [][2][]*answer.Result // the distinct ones, by query and engine
}

// Run performs all steps. Failed queries and different answers are not errors here; see report.Report.Err.
func Run(ctx context.Context, o Options) (_ *report.Report, err error) {
	r, err := New(ctx, o)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for _, step := range []func(context.Context) error{r.Load, r.Measure, r.Check, r.Describe} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return r.Report, nil
}

// New connects to the engines. It fails if the set has a statement that is not a plain query.
func New(ctx context.Context, o Options) (*Runner, error) {
	s, err := openServer(ctx, o.Server, o.Set)
	if err != nil {
		return nil, err
	}
	r := &Runner{Options: o, server: s, engines: []queryFunc{s.query}, Report: &report.Report{
		Format: report.Format, Time: time.Now(), Set: o.Set.Name, Scale: float64(o.Set.Scale), Database: o.Set.Database,
		Runs: o.Runs, Engines: []report.Engine{{Name: "Scree"}},
	}}
	for _, q := range o.Set.Queries {
		if err := parse(q.Text, s.mode).checkReadOnly(); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", q.Name, err), r.Close())
		}
		results := []report.Result{{SQL: q.Text}}
		if o.DuckDB != "" {
			results = append(results, report.Result{SQL: cmp.Or(o.Set.ForDuckDB[q.Name], standardQuotes(q.Text, s.mode))})
		}
		r.Report.Queries = append(r.Report.Queries, report.Query{Name: q.Name, Answer: report.NotChecked, Results: results})
	}
	if o.DuckDB != "" {
		r.duck = &duckDB{program: o.DuckDB, dir: o.Dir, schema: o.Set.Database, limit: o.Limit, threads: o.DuckDBThreads}
		r.engines, r.Report.Engines = append(r.engines, r.duck.fetch), append(r.Report.Engines, report.Engine{Name: "DuckDB"})
		if err := r.duck.start(ctx); err != nil {
			return nil, errors.Join(fmt.Errorf("start DuckDB: %w", err), r.Close())
		}
	}
	return r, nil
}

// Close disconnects from the server and ends DuckDB.
func (r *Runner) Close() error {
	if r.duck != nil {
		r.duck.stop()
	}
	return r.server.close()
}

// DuckDBProcess returns the process id and the database file of DuckDB.
func (r *Runner) DuckDBProcess() (pid int, file string) { return r.duck.cmd.Process.Pid, r.duck.file() }

// Lines runs any statement on an engine, after Measure, and returns Scree's rows or the lines that DuckDB prints.
func (r *Runner) Lines(ctx context.Context, engine int, text string) ([]string, error) {
	if engine == 0 {
		return tpch.Rows(ctx, r.server.conn, text)
	}
	printed, err := r.duck.output(ctx, text)
	return strings.Split(strings.TrimSuffix(printed, "\n"), "\n"), err
}

// Measure runs each query on the engines in turn. It pauses around each, to see whether the machine is busy.
func (r *Runner) Measure(ctx context.Context) error {
	if err := r.server.prepare(ctx, r.Set.Database, r.Limit); err != nil {
		return err
	}
	r.answers = make([][2][]*answer.Result, len(r.Report.Queries))
	meter := newBusyMeter(len(r.answers) + 1)
	for i := range r.Report.Queries {
		if err := meter.sample(ctx); err != nil {
			return err
		}
		q := &r.Report.Queries[i]
		label := fmt.Sprintf("running %s (%d of %d)", q.Name, i+1, len(r.answers))
		if err := r.watch(label, nil, func() error { return r.measureQuery(ctx, i) }); err != nil {
			return fmt.Errorf("%s: %w", q.Name, err)
		}
		if q.Answer.Bad() {
			fmt.Fprintln(r.Progress, q.Err())
		} else {
			fmt.Fprintf(r.Progress, "%s %v ms\n", q.Name, math.Round(100*float64(q.Results[0].Summary().Best))/100)
		}
	}
	err := meter.sample(ctx)
	for e := range r.Report.Engines {
		r.Report.Engines[e].Busy = meter.share()
	}
	return err
}

func (r *Runner) measureQuery(ctx context.Context, i int) error {
	q := &r.Report.Queries[i]
	for range r.Runs {
		for e := range r.engines {
			result := &q.Results[e]
			if result.Error != "" {
				continue
			}
			got, took, err := r.timedRun(ctx, e, q)
			if errors.As(err, new(queryError)) {
				result.Times, result.Error, result.TimedOut = nil, err.Error(), errors.Is(err, errTimeout)
				q.Record(report.Failed, r.Report.Engines[e].Name+": "+result.Error)
				continue
			} else if err != nil {
				return err
			}
			result.Rows, result.Times = len(got.Rows), append(result.Times, report.MillisOf(took))
			if !slices.ContainsFunc(r.answers[i][e], got.Identical) {
				r.answers[i][e] = append(r.answers[i][e], got)
			}
		}
	}
	return nil
}

func (r *Runner) timedRun(ctx context.Context, e int, q *report.Query) (got *answer.Result, took time.Duration, err error) {
	run := func() { got, took, err = r.engines[e](ctx, q.Results[e].SQL) }
	if r.Around == nil {
		run()
	} else if err := r.Around(e, q.Name, run); err != nil {
		return nil, 0, err
	}
	return got, took, err
}
