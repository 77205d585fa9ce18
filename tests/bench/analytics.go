package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/bench/runner"
)

// analyticsOptions are the flags of -analytics.
type analyticsOptions struct {
	enabled      bool
	evict        bool   // the restart also empties the page cache of the data
	stores       int    // of a production deployment; 0 means productionStores
	cores        int    // for which times are estimated; 0: none
	duckdb       string // candidates for DuckDB's command-line program
	reports      string // directory of JSON and HTML reports
	publish      string // page that gets their figures
	dir          string // directory that keeps data between runs; empty means temporary
	config       string // Scree's configuration file
	set, queries string
	tpcds        string // directory of the TPC-DS kit
	debian       string // directory of Debian's package indexes
}

func (o *analyticsOptions) register(fs *flag.FlagSet) {
	fs.BoolVar(&o.enabled, "analytics", false,
		"run the queries of -set on Scree and DuckDB in turn, and compare answers, times, CPU and memory")
	fs.StringVar(&o.set, "set", "tpch", "for -analytics: tpch, reports and heavy (other queries over its tables), tpcds, "+
		"ssb (Star Schema Benchmark), hits (a wide table of web hits), events (dashboards), h2o (groupings and joins by random keys), "+
		"debian (joins of skewed, correlated data) or languages (real text)")
	fs.StringVar(&o.queries, "queries", "", "for -analytics: a pattern of the names of queries to run; empty: all")
	fs.BoolVar(&o.evict, "evict", false, "for -analytics: remove the data from the page cache before each query after the restart")
	fs.StringVar(&o.tpcds, "tpcds", "", "for -set tpcds: the directory of the TPC's kit, with tools/dsdgen and tools/dsqgen built")
	fs.StringVar(&o.debian, "debian", "bin/debian", "for -set debian and languages: the package indexes, from `make debian`")
	fs.IntVar(&o.cores, "cores", 0, "for -analytics: also run both engines with this many threads, "+
		"and estimate their times on as many cores")
	fs.StringVar(&o.duckdb, "duckdb", "bin/.duckdb/bin/duckdb,bin/duckdb-driver",
		"DuckDB's programs for -analytics, from `make duckdb duckdb-driver`, of which the newest runs; empty: none")
	fs.StringVar(&o.reports, "reports", "", "directory for the JSON and HTML reports of -analytics")
	fs.StringVar(&o.publish, "publish", "", "page that gets the figures of -optimizations, of -section, or of -reports with a chart")
	fs.StringVar(&o.dir, "dir", "", "directory that keeps the data of -analytics for the next run; empty at first")
	fs.StringVar(&o.config, "config", "", "configuration file for Scree in -analytics and -ch")
}

// configArgs returns the arguments that pass -config to Scree.
func (o *analyticsOptions) configArgs() []string {
	if o.config == "" {
		return nil
	}
	return []string{"--config", o.config}
}

// installed reports whether a peer's program is wanted and present.
func installed(program string) bool {
	if program == "" {
		return false
	}
	_, err := exec.LookPath(program)
	if err != nil {
		log.Printf("skipping a peer: %v", err)
	}
	return err == nil
}

// newestDuckDB returns the installed program with the highest version in a list with commas, or "" if there is none.
func newestDuckDB(programs string) (newest string, _ error) {
	var highest []int
	for program := range strings.SplitSeq(programs, ",") {
		if !installed(program) {
			continue
		}
		version := make([]int, 3)
		out, err := exec.Command(program, "-version").Output()
		if err == nil {
			_, err = fmt.Sscanf(string(out), "v%d.%d.%d", &version[0], &version[1], &version[2])
		}
		if err != nil {
			return "", fmt.Errorf("version of %s: %w", program, err)
		}
		if slices.Compare(version, highest) > 0 {
			newest, highest = program, version
		}
	}
	return newest, nil
}

// analyticsRun adds to the runner of `scree bench` what needs control of the processes: CPU time, memory, and a restart.
type analyticsRun struct {
	o       *options
	scree   *screeEngine
	cluster *deployment // nil for one process
	options runner.Options
	runner  *runner.Runner
	used    [2]engineUsage // of Scree and DuckDB
}

// engineUsage holds the resources that an engine has used by the end of each step.
type engineUsage struct {
	loaded, measured, restarted []processUsage
	cpu                         map[string]time.Duration // of all runs of each query
}

// measureAnalytics compares Scree with DuckDB, if that is installed.
func measureAnalytics(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	a, err := newAnalyticsRun(o, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(a.options.Dir)) }()
	r, err := a.withEngines(ctx, func(ctx context.Context) error {
		if err := a.measure(ctx); err != nil || a.options.Set.Name != "debian" {
			return err
		}
		return reportEstimates(ctx, w, a.runner)
	})
	if err != nil {
		return err
	}
	a.options.Runs, a.options.Around = 1, a.evict
	restarted, err := a.withEngines(ctx, func(ctx context.Context) error {
		if err := a.runner.Measure(ctx); err != nil {
			return err
		}
		return a.recordUsage(&a.used[0].restarted, &a.used[1].restarted)
	})
	if err != nil {
		return fmt.Errorf("after a restart: %w", err)
	}
	_, err = io.WriteString(w, a.tables(r, restarted))
	if err = errors.Join(err, r.Err(), restarted.Err()); err == nil && o.analytics.cores > 0 {
		if err = a.estimateCores(ctx, r); err == nil {
			_, err = fmt.Fprintf(w, "\n%s\n\n%s", estimateTitle(r), estimateTable(r))
		}
	}
	return errors.Join(err, saveReport(o, r))
}

func newAnalyticsRun(o *options, dir string) (*analyticsRun, error) {
	set, err := newSet(o)
	if err != nil {
		return nil, err
	}
	if err := filterQueries(set, o.analytics.queries); err != nil {
		return nil, err
	}
	a := &analyticsRun{o: o}
	a.used[0].cpu, a.used[1].cpu = map[string]time.Duration{}, map[string]time.Duration{}
	a.options = runner.Options{Set: set, Runs: max(o.runs, 1), Progress: os.Stderr, Around: a.countCPU}
	if a.options.DuckDB, err = newestDuckDB(o.analytics.duckdb); err != nil {
		return nil, err
	}
	if o.topology == playground {
		a.scree, err = newScreeEngine(o, set.Database, filepath.Join(dir, "scree"))
	} else {
		a.cluster, err = newDeployment(o, o.topology, dir)
		a.scree = &screeEngine{server: a.cluster, database: set.Database}
	}
	if err != nil {
		return nil, err
	}
	if a.options.Server, err = mysql.ParseDSN(a.scree.dsn()); err != nil {
		return nil, err
	}
	a.options.Dir, err = os.MkdirTemp(dir, "runner-")
	return a, err
}

// withEngines starts Scree and a runner, calls do, and stops both.
func (a *analyticsRun) withEngines(ctx context.Context, do func(context.Context) error) (_ *report.Report, err error) {
	if err := a.scree.start(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, a.scree.stop()) }()
	if a.cluster != nil {
		if err := errors.Join(a.cluster.awaitStores(ctx), a.cluster.awaitReplicas(ctx)); err != nil {
			return nil, err
		}
	}
	if a.runner, err = runner.New(ctx, a.options); err != nil {
		return nil, err
	}
	return a.runner.Report, errors.Join(do(ctx), a.runner.Close())
}

func (a *analyticsRun) measure(ctx context.Context) error {
	for _, step := range []func(context.Context) error{
		a.runner.Load, a.scree.checkCollations, a.settle,
		func(context.Context) error { return a.recordUsage(&a.used[0].loaded, &a.used[1].loaded) },
		a.runner.Measure,
		func(context.Context) error { return a.recordUsage(&a.used[0].measured, &a.used[1].measured) },
		a.runner.Check, a.runner.Describe,
	} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (a *analyticsRun) settle(ctx context.Context) error {
	if a.cluster == nil {
		return nil
	}
	return a.cluster.settle(ctx)
}

func (a *analyticsRun) members(engine int) []member {
	if engine == 0 {
		return a.scree.members()
	}
	pid, file := a.runner.DuckDBProcess()
	return []member{{name: "DuckDB", data: file, pid: pid}}
}

// recordUsage stores the usage of each engine, and resets the peaks of memory.
func (a *analyticsRun) recordUsage(into ...*[]processUsage) (err error) {
	for e := range a.runner.Report.Engines {
		if *into[e], err = measureUsage(a.members(e)); err != nil {
			return err
		}
		for _, m := range a.members(e) {
			if err := resetPeak(m.pid); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *analyticsRun) pids(engine int) (pids []int) {
	for _, m := range a.members(engine) {
		pids = append(pids, m.pid)
	}
	return pids
}

func (a *analyticsRun) countCPU(engine int, query string, run func()) error {
	pids := a.pids(engine)
	before, err := sumOver(pids, processCPU)
	if err != nil {
		return err
	}
	run()
	after, err := sumOver(pids, processCPU)
	a.used[engine].cpu[query] += after - before
	return err
}

// evict makes a query read from the disk, with -evict.
func (a *analyticsRun) evict(engine int, _ string, run func()) error {
	if a.o.analytics.evict {
		if err := evictData(a.members(engine)); err != nil {
			return err
		}
	}
	run()
	return nil
}
