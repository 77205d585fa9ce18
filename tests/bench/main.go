// Command bench measures Scree and MariaDB side by side on the same rows and machine and prints a table in Markdown:
// start, idle, bulk load, the 22 queries of TPC-H; with -oltp, sysbench and TPC-C. With -analytics it compares these and other sets of queries with
// DuckDB, with -mixed it runs TPC-H while TPC-C runs. With -changing it measures queries over rows that are being changed, with -ch
// the CH-benCHmark, with -scaleout the work of each process of a cluster, with -bulk large transactions, with -shapes
// how the cost of statements grows with size and history, with -soak whether it stays the same for an hour, with -vector
// nearest-neighbour search beside pgvector, with -beyond-memory transactions on more data than fits in memory, with
// -optimizations what each optimization gains, with -capacity what more nodes give, with -resize latencies while nodes are added and
// removed, with -statements the CPU time of small statements. `make bench` runs it;
// docs/reference/performance.md keeps the figures of a named machine.
// MariaDB (Debian: mariadb-server) and DuckDB (`make duckdb`) are left out if they are not installed.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// options are the flags.
type options struct {
	scree, mariadbd, goTPC  string
	scale                   tpch.Scale
	runs                    int
	limit                   time.Duration
	inserts                 bool
	oltp                    oltpOptions
	analytics               analyticsOptions
	changing                changingOptions
	ch                      bool
	shapes, optimizations   bool
	statements              bool
	shapeScale              float64
	soak                    soakOptions
	views                   viewOptions
	vector                  vectorOptions
	beyond                  beyondOptions
	capacity                capacityOptions
	nodes                   int // of the topology nodes, if more than three
	bulkRows                int
	topology                topology
	portOffset, mariadbPort int
}

func main() {
	var o options
	flag.StringVar(&o.scree, "scree", "bin/scree", "binary to measure")
	flag.StringVar(&o.mariadbd, "mariadbd", "mariadbd", "the peer; empty: none")
	flag.StringVar(&o.goTPC, "go-tpc", "bin/go-tpc", "load generator for -inserts, -oltp, -mixed and -ch")
	scale := flag.String("scale", "0.1", "TPC-H scale factor")
	flag.IntVar(&o.runs, "runs", 2, "runs of each query, of which the fastest counts")
	flag.DurationVar(&o.limit, "limit", time.Minute, "a query that takes longer is given up and counts as this long")
	flag.BoolVar(&o.inserts, "inserts", false, "also load scale 1 by go-tpc's INSERT statements")
	flag.BoolVar(&o.ch, "ch", false, "run the CH-benCHmark: transactions and queries over the same tables, alone and together")
	flag.IntVar(&o.bulkRows, "bulk", 0, "run large transactions of this many rows, and the statements after them")
	flag.BoolVar(&o.shapes, "shapes", false, "measure single operations at the sizes N and 10N")
	flag.BoolVar(&o.statements, "statements", false, "compare the CPU time of small statements with MariaDB's")
	flag.BoolVar(&o.optimizations, "optimizations", false, "measure each optimization on its own workload, enabled and disabled")
	flag.Float64Var(&o.shapeScale, "shape-scale", 1, "multiplies the sizes of -shapes")
	o.soak.register(flag.CommandLine)
	o.vector.register(flag.CommandLine)
	o.beyond.register(flag.CommandLine)
	o.capacity.register(flag.CommandLine)
	o.topology = playground
	flag.Var(&o.topology, "topology",
		"for -analytics, -oltp, -bulk, -changing, -ch, -vector and -shapes: playground, "+
			"or production (placement driver, three stores and gateway; two gateways for -shapes); "+
			"for -analytics, -oltp and -bulk also nodes (three)")
	flag.IntVar(&o.portOffset, "port-offset", 0, "of the cluster of -topology production; 0: a free one")
	flag.IntVar(&o.mariadbPort, "mariadb-port", 0, "MariaDB's port, or the first of Galera's nine; 0: free ones")
	o.changing.register(flag.CommandLine)
	o.views.register(flag.CommandLine)
	o.oltp.register(flag.CommandLine)
	o.analytics.register(flag.CommandLine)
	flag.Parse()
	var err error
	if o.scale, err = tpch.ParseScale(*scale); err != nil {
		log.Fatal(err)
	}
	timeGiven := false
	flag.Visit(func(f *flag.Flag) { timeGiven = timeGiven || f.Name == "time" })
	if o.soak.enabled && !timeGiven {
		o.oltp.length = soakLength
	}
	if err := errors.Join(o.oltp.validate(), o.soak.validate()); err != nil {
		log.Fatal(err)
	}
	if o.topology == nodes && !o.oltp.enabled && !o.analytics.enabled && o.bulkRows == 0 {
		log.Fatal("-topology nodes needs -oltp, -analytics or -bulk")
	}
	if o.oltp.delay > 0 && (o.topology != nodes || !o.oltp.enabled) {
		log.Fatal("-delay needs -oltp -topology nodes")
	}
	if err := run(context.Background(), &o); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o *options) error {
	dir := o.analytics.dir
	if dir == "" {
		temporary, err := os.MkdirTemp("", "scree-bench-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temporary)
		dir = temporary
	} else if err := claimDir(dir); err != nil {
		return err
	}
	switch {
	case o.optimizations:
		return measureOptimizations(ctx, o, os.Stdout, dir)
	case o.analytics.publish != "":
		return publish(o.analytics.reports, o.analytics.publish)
	case o.analytics.enabled:
		return measureAnalytics(ctx, o, os.Stdout, dir)
	case o.analytics.scaleOut != "":
		return measureScaleOut(ctx, o, os.Stdout, dir)
	case len(o.capacity.sizes) > 0:
		return measureCapacity(ctx, o, os.Stdout, dir)
	case o.capacity.resize:
		return measureResize(ctx, o, os.Stdout, dir)
	case o.changing.enabled:
		return measureChanging(ctx, o, os.Stdout, dir)
	case o.views.sizes != "":
		return measureViews(ctx, o, os.Stdout, dir)
	case o.vector.set != "":
		return measureVectors(ctx, o, os.Stdout, dir)
	case o.beyond.rows > 0:
		return measureBeyondMemory(ctx, o, os.Stdout, dir)
	case o.shapes:
		return measureShapes(ctx, o, os.Stdout, dir)
	case o.statements:
		return measureStatements(ctx, o, os.Stdout, dir)
	case o.soak.enabled:
		return measureSoak(ctx, o, os.Stdout, dir)
	case o.oltp.logs && !o.oltp.enabled:
		return measureLogLag(ctx, o, os.Stdout, dir)
	case o.bulkRows > 0:
		return measureBulk(ctx, o, os.Stdout, dir)
	case o.ch:
		return measureCH(ctx, o, os.Stdout, dir)
	case o.oltp.enabled && o.topology != playground:
		return measureReplicatedOLTP(ctx, o, os.Stdout, dir)
	case o.analytics.mixed:
		return measureMixed(ctx, o, os.Stdout, dir)
	}
	scree, err := newScree(o.scree, filepath.Join(dir, "scree"))
	if err != nil {
		return err
	}
	servers := []server{scree}
	if o.oltp.enabled && o.oltp.logs {
		logged, err := newScree(o.scree, filepath.Join(dir, "logged"), "--log-bin")
		if err != nil {
			return err
		}
		logged.label = "Scree with --log-bin"
		return measureOLTP(ctx, o, os.Stdout, []server{logged, scree})
	}
	if peer := newMariaDB(o.mariadbd, filepath.Join(dir, "mariadb"), o.mariadbPortAt(0)); peer != nil {
		servers = append(servers, peer)
	} else {
		log.Printf("MariaDB is left out, as there is no program %q", o.mariadbd)
	}
	if o.oltp.enabled {
		return measureOLTP(ctx, o, os.Stdout, servers)
	}
	rows, err := sets.TPCH(o.scale).LazyFiles(filepath.Join(dir, "rows"))()
	if err != nil {
		return err
	}
	var all []*figures
	for _, s := range servers {
		f, err := measure(ctx, o, s, rows)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
		all = append(all, f)
	}
	return reportFigures(os.Stdout, o, all)
}

// figures are what was measured of one server.
type figures struct {
	name          string
	ready         time.Duration
	idleBytes     int64
	idleCPU       float64 // of one core
	load, analyze time.Duration
	rows          int64
	insertRate    float64 // rows/s, 0 = not measured
	queries       map[string]time.Duration
	loadedBytes   int64
	queryTotal    time.Duration
}

func measure(ctx context.Context, o *options, s server, rows tpch.Source) (f *figures, err error) {
	f = &figures{name: s.name(), queries: map[string]time.Duration{}}
	start := time.Now()
	if err := s.start(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	db, err := connect(ctx, s)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	f.ready = time.Since(start)
	if f.idleBytes, f.idleCPU, err = idle(s.pid()); err != nil {
		return nil, err
	}
	if err := f.measureLoad(ctx, o, db, rows); err != nil {
		return nil, err
	}
	if err := f.measureQueries(ctx, o, db); err != nil {
		return nil, err
	}
	if o.inserts {
		if f.insertRate, err = insertRate(ctx, o.goTPC, s, db); err != nil {
			return nil, err
		}
	}
	f.loadedBytes, _, err = usage(s.pid())
	return f, err
}

// connect waits until the server answers, or has ended.
func connect(ctx context.Context, s server) (*sql.DB, error) {
	db, err := sql.Open("mysql", s.dsn())
	if err != nil {
		return nil, err
	}
	deadline := time.After(time.Minute)
	for {
		err := db.PingContext(ctx)
		if err == nil {
			return db, nil
		}
		select {
		case <-s.exited():
			return nil, errors.Join(fmt.Errorf("%s did not start: %s", s.name(), s.lastWords()), db.Close())
		case <-deadline:
			return nil, errors.Join(err, db.Close())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func (f *figures) measureLoad(ctx context.Context, o *options, db *sql.DB, rows tpch.Source) error {
	start := time.Now()
	if err := tpch.Load(ctx, db, "tpch", rows, nil); err != nil {
		return err
	}
	f.load = time.Since(start)
	start = time.Now()
	if err := tpch.Analyze(ctx, db, "tpch"); err != nil {
		return err
	}
	f.analyze = time.Since(start)
	for _, group := range tpch.Tables {
		for _, t := range group {
			f.rows += o.scale.Rows(t)
		}
	}
	return nil
}

func (f *figures) measureQueries(ctx context.Context, o *options, db *sql.DB) error {
	for _, q := range tpch.Queries() {
		best := o.limit
		for range o.runs {
			took, err := timeQuery(ctx, db, q, o.limit)
			if err != nil {
				return fmt.Errorf("%s: %w", q.Name, err)
			}
			best = min(best, took)
			if took == o.limit {
				break
			}
		}
		f.queries[q.Name] = best
		f.queryTotal += best
	}
	return nil
}

// timeQuery runs q on a connection of its own, which a query that is given up takes with it.
func timeQuery(ctx context.Context, db *sql.DB, q tpch.Query, limit time.Duration) (time.Duration, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	if _, err := conn.ExecContext(ctx, "USE tpch"); err != nil {
		return 0, err
	}
	var id int64
	if err := conn.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&id); err != nil {
		return 0, err
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	start := time.Now()
	_, err = tpch.Rows(limited, conn, q.Text)
	if limited.Err() != nil {
		_, err = db.ExecContext(ctx, fmt.Sprintf("KILL %d", id))
		return limit, err
	}
	return min(time.Since(start), limit), err
}
