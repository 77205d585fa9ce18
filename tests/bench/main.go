// Command bench measures Scree beside MariaDB, MySQL, Galera, DuckDB and pgvector, and prints tables in Markdown. One flag selects
// the benchmark, such as -oltp or -analytics; -help lists them. A peer is left out if it is not installed. `make bench` writes the
// tables to docs/reference/performance.md.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/tpch"
)

// options are the flags.
type options struct {
	scree, mariadbd, goTPC  string
	scale                   tpch.Scale
	runs                    int
	limit                   time.Duration
	section                 string // of the page of -publish
	oltp                    oltpOptions
	analytics               analyticsOptions
	ch, files               bool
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
	insecure                bool
}

func main() {
	var o options
	flag.StringVar(&o.scree, "scree", "bin/scree", "binary to measure")
	flag.StringVar(&o.mariadbd, "mariadbd", "mariadbd", "the peer; empty: none")
	flag.StringVar(&o.goTPC, "go-tpc", "bin/go-tpc", "load generator for -oltp and -ch")
	scale := flag.String("scale", "0.1", "TPC-H scale factor")
	flag.IntVar(&o.runs, "runs", 2, "runs of each query, of which the fastest counts")
	flag.DurationVar(&o.limit, "limit", time.Minute, "for -shapes and -optimizations: a statement that takes longer is given up")
	flag.StringVar(&o.section, "section", "", "with -publish: the marked section that gets the first tables of the output")
	flag.BoolVar(&o.ch, "ch", false, "run the CH-benCHmark: transactions and queries over the same tables, alone and together")
	flag.BoolVar(&o.files, "files", false, "compare exports, and TPC-H over Parquet and CSV files, with DuckDB's")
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
		"for -analytics, -oltp, -bulk, -ch, -vector and -shapes: playground, "+
			"or production (placement driver, three stores and gateway; two gateways for -shapes); "+
			"for -analytics, -oltp and -bulk also nodes (three)")
	flag.BoolVar(&o.insecure, "insecure", false, "no TLS between nodes, neither Scree's nor Galera's")
	flag.IntVar(&o.portOffset, "port-offset", 0, "of the cluster of -topology production; 0: a free one")
	flag.IntVar(&o.mariadbPort, "mariadb-port", 0, "MariaDB's port, or the first of Galera's nine; 0: free ones")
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
	if o.section != "" && o.analytics.publish == "" {
		log.Fatal("-section needs -publish")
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
	if o.section == "" {
		return measure(ctx, o, os.Stdout, dir)
	}
	var output strings.Builder
	if err := measure(ctx, o, io.MultiWriter(os.Stdout, &output), dir); err != nil {
		return err
	}
	return publishTable(o.analytics.publish, o.section, output.String())
}

// measure runs the benchmark that the flags select.
func measure(ctx context.Context, o *options, w io.Writer, dir string) error {
	switch {
	case o.optimizations:
		return measureOptimizations(ctx, o, w, dir)
	case o.analytics.publish != "" && o.section == "":
		return publish(o.analytics.reports, o.analytics.publish)
	case o.analytics.enabled:
		return measureAnalytics(ctx, o, w, dir)
	case o.files:
		return measureFiles(ctx, o, w, dir)
	case len(o.capacity.sizes) > 0:
		return measureCapacity(ctx, o, w, dir)
	case o.capacity.resize:
		return measureResize(ctx, o, w, dir)
	case o.views.sizes != "":
		return measureViews(ctx, o, w, dir)
	case o.vector.set != "":
		return measureVectors(ctx, o, w, dir)
	case o.beyond.rows > 0:
		return measureBeyondMemory(ctx, o, w, dir)
	case o.shapes:
		return measureShapes(ctx, o, w, dir)
	case o.statements:
		return measureStatements(ctx, o, w, dir)
	case o.soak.enabled:
		return measureSoak(ctx, o, w, dir)
	case o.oltp.logs && !o.oltp.enabled:
		return measureLogLag(ctx, o, w, dir)
	case o.bulkRows > 0:
		return measureBulk(ctx, o, w, dir)
	case o.ch:
		return measureCH(ctx, o, w, dir)
	case o.oltp.enabled && o.topology != playground:
		return measureReplicatedOLTP(ctx, o, w, dir)
	case o.oltp.enabled:
		return measureSingleOLTP(ctx, o, w, dir)
	}
	return errors.New("no benchmark is selected; -help lists them")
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
