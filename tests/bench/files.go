package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/bench/runner"
	"github.com/scree-db/scree/internal/bench/sets"
)

// fileFormats are the formats of the queried files, which are also their extensions and the ends of their functions' names.
var fileFormats = []string{"parquet", "csv"}

// exports are the targets and options of the timed COPY statements.
var exports = []struct{ target, options string }{
	{"export.parquet", "FORMAT parquet"},
	{"export.parquet", "FORMAT parquet, COMPRESSION zstd"},
	{"export", "FORMAT parquet, PARTITION_BY (l_quantity)"},
	{"export.csv", "FORMAT csv"},
}

// filesRun compares Scree with DuckDB in exports of lineitem, and in TPC-H over files that DuckDB has written.
type filesRun struct {
	*analyticsRun
	dir     string // of the files
	results table
}

func measureFiles(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	a := &analyticsRun{o: o, options: runner.Options{Set: sets.TPCH(o.scale), Runs: max(o.runs, 2), Progress: os.Stderr}}
	if err := filterQueries(a.options.Set, o.analytics.queries); err != nil {
		return err
	}
	if a.options.DuckDB, err = newestDuckDB(o.analytics.duckdb); err != nil {
		return err
	} else if a.options.DuckDB == "" {
		return errors.New("-files needs DuckDB")
	}
	if a.options.Dir, err = os.MkdirTemp(dir, "files-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(a.options.Dir)) }()
	f := &filesRun{analyticsRun: a}
	if f.dir, err = filepath.Abs(a.options.Dir); err != nil {
		return err
	}
	s, err := newScree(o.scree, filepath.Join(dir, "scree"), append(o.analytics.configArgs(), "--secure-file-priv", f.dir)...)
	if err != nil {
		return err
	}
	a.scree = &screeEngine{server: s, database: sets.TPCHDatabase}
	if a.options.Server, err = mysql.ParseDSN(s.dsn()); err != nil {
		return err
	}
	f.results.head("", "Scree", "DuckDB", "ratio", "of first runs", "of CPU time", "highest ratio of a query")
	if _, err := a.withEngines(ctx, f.measureExports); err != nil {
		return err
	}
	var last *report.Report
	for _, format := range fileFormats {
		if last, err = f.measureQueries(ctx, format); err != nil {
			return fmt.Errorf("%s: %w", format, err)
		}
	}
	_, err = fmt.Fprintf(w, "%s beside DuckDB %s, %d runs, times in ms, other work on the machine: %s\n\n%s",
		last.Title(), last.Engines[1].Version, last.Runs, last.Engines[0].BusyText(), &f.results)
	return err
}

// measureExports loads both engines, times their exports, and has DuckDB write the files for the queries.
func (f *filesRun) measureExports(ctx context.Context) error {
	if err := f.runner.Load(ctx); err != nil {
		return err
	}
	for _, e := range exports {
		f.resetCPU()
		target, results := filepath.Join(f.dir, e.target), make([]report.Result, 2)
		for run := range len(results) * f.options.Runs {
			engine := run % len(results)
			took, err := f.export(ctx, engine, target, e.options)
			if err != nil {
				return err
			}
			results[engine].Times = append(results[engine].Times, report.MillisOf(took))
		}
		f.record("`COPY`, `"+e.options+"`", medianSummary(results[0]), medianSummary(results[1]), "")
	}
	for _, format := range fileFormats {
		for _, name := range f.options.Set.Tables() {
			if _, err := f.runner.Lines(ctx, 1, fmt.Sprintf("COPY %s TO '%s'", name, f.path(name, format))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *filesRun) export(ctx context.Context, engine int, target, options string) (took time.Duration, err error) {
	cpuErr := f.countCPU(engine, "", func() {
		begin := time.Now()
		_, err = f.runner.Lines(ctx, engine, fmt.Sprintf("COPY %s.lineitem TO '%s' (%s)", sets.TPCHDatabase, target, options))
		took = time.Since(begin)
	})
	if _, statErr := os.Stat(target); err == nil && errors.Is(statErr, fs.ErrNotExist) {
		err = fmt.Errorf("%s was not written", target)
	}
	return took, errors.Join(err, cpuErr, os.RemoveAll(target))
}

func (f *filesRun) path(name, format string) string { return filepath.Join(f.dir, name+"."+format) }

// measureQueries runs the queries in new processes, on views that have the names of the tables.
func (f *filesRun) measureQueries(ctx context.Context, format string) (*report.Report, error) {
	f.resetCPU()
	set := f.options.Set
	set.Database = "tpch_" + format
	f.scree.database, f.options.Around = set.Database, f.countCPU
	r, err := f.withEngines(ctx, func(ctx context.Context) error {
		for i, name := range set.Tables() {
			view := fmt.Sprintf("CREATE OR REPLACE VIEW %s.%s AS SELECT * FROM read_%s('%s'%s)",
				set.Database, name, format, f.path(name, format), decimalTypes(format, set.Schema[i]))
			for engine := range f.runner.Report.Engines {
				if _, err := f.runner.Lines(ctx, engine, view); err != nil {
					return err
				}
			}
		}
		for _, step := range []func(context.Context) error{f.runner.Measure, f.runner.Check, f.runner.Describe} {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return f.runner.Report.Err()
	})
	if err != nil {
		return nil, err
	}
	var totals [2]report.Summary
	worst, highest := "", 0.0
	for _, q := range r.Queries {
		own := [2]report.Summary{medianSummary(q.Results[0]), medianSummary(q.Results[1])}
		fmt.Fprintln(f.options.Progress, format, q.Name, own[0].Warm, own[1].Warm)
		for engine, s := range own {
			totals[engine].First, totals[engine].Warm = totals[engine].First+s.First, totals[engine].Warm+s.Warm
		}
		if ratio := report.Ratio(own[0].Warm, own[1].Warm); ratio > highest {
			worst, highest = q.Name, ratio
		}
	}
	f.record("TPC-H, `read_"+format+"`", totals[0], totals[1], ratioCell(highest)+" ("+worst+")")
	return r, nil
}

// medianSummary has the first of at least two runs, and the median of the others.
func medianSummary(r report.Result) report.Summary {
	warm := slices.Sorted(slices.Values(r.Times[1:]))
	return report.Summary{First: r.Times[0], Warm: warm[len(warm)/2]}
}

var decimalColumn = regexp.MustCompile(`(\w+) (DECIMAL\(\d+,\d+\))`)

// decimalTypes returns the option that names the DECIMAL columns of a text. DuckDB would detect DOUBLE, and round its sums.
func decimalTypes(format, ddl string) string {
	var types []string
	for _, m := range decimalColumn.FindAllStringSubmatch(ddl, -1) {
		types = append(types, fmt.Sprintf("'%s': '%s'", m[1], m[2]))
	}
	if format == "parquet" || len(types) == 0 {
		return ""
	}
	return ", types = {" + strings.Join(types, ", ") + "}"
}

func (f *filesRun) resetCPU() {
	f.used[0].cpu, f.used[1].cpu = map[string]time.Duration{}, map[string]time.Duration{}
}

// record adds a line for the work since resetCPU.
func (f *filesRun) record(name string, ours, theirs report.Summary, worst string) {
	var cpu [2]report.Millis
	for engine := range cpu {
		for _, d := range f.used[engine].cpu {
			cpu[engine] += report.MillisOf(d)
		}
	}
	f.results.line(name, ours.Warm.String(), theirs.Warm.String(), ratioCell(report.Ratio(ours.Warm, theirs.Warm)),
		ratioCell(report.Ratio(ours.First, theirs.First)), ratioCell(report.Ratio(cpu[0], cpu[1])), worst)
}
