package main

import (
	"cmp"
	"context"
	"database/sql"
	"flag"
	"fmt"
	"io"
	"log"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/bench/sets"
)

// -capacity estimates what more nodes would give if each had its own machine. The busiest node would then limit the cluster, so
// capacity is the work for each CPU second of that node, less what it uses while idle. A larger cluster takes turns with one of
// three nodes.
//
// Here all nodes share the cores and their caches, so every request costs more when there are more processes, whether or not they
// form one cluster. A control run separates the two: it loads as many clusters of three at once as have the same number of nodes.

const (
	maxNodes = 10 // whose ports fit in one offset
	// terminalsPerWarehouse is the same for all sizes of the cluster, because it determines the conflicts.
	terminalsPerWarehouse = 4
	// Groups have begun to move after groupTime. On shared cores, nodes need splitTime for the commits by which they split an index.
	groupTime, splitTime = 30 * time.Second, 5 * time.Minute
)

// capacityOptions are the flags of -capacity and -resize.
type capacityOptions struct {
	sizes  []int
	resize bool
}

func (o *capacityOptions) register(fs *flag.FlagSet) {
	listVar(fs, &o.sizes, "capacity", nil, "compare the work of the busiest node in clusters of these sizes with that in three nodes")
	fs.BoolVar(&o.resize, "resize", false, "measure latencies while a cluster grows from three nodes to six, and shrinks again")
}

// capacityWorkload runs on a cluster for some time, and returns its number of transactions.
type capacityWorkload struct {
	name string
	run  func(ctx context.Context, c *meteredCluster, length time.Duration) (float64, error)
}

// capacitySuite has the workloads that share their tables. The regions follow the first one.
type capacitySuite struct {
	load, check func(context.Context, *meteredCluster) error // check may be nil
	workloads   []capacityWorkload
	database    string // if not oltp
	hasControl  bool
	warmUp      time.Duration // if not groupTime
}

func tenantSuite(write *tenantWorkload, others ...*tenantWorkload) capacitySuite {
	suite := capacitySuite{
		load:       func(ctx context.Context, c *meteredCluster) error { return write.createTables(ctx, c.s) },
		check:      func(ctx context.Context, c *meteredCluster) error { return write.checkWrites(ctx, c.s, c.committed) },
		hasControl: true,
	}
	for _, w := range append([]*tenantWorkload{write}, others...) {
		run := func(ctx context.Context, c *meteredCluster, length time.Duration) (float64, error) {
			return c.saturate(ctx, w, length)
		}
		suite.workloads = append(suite.workloads, capacityWorkload{w.name, run})
	}
	return suite
}

// tpccSuite has no control, because its loads take long.
func tpccSuite(o *options) capacitySuite {
	warehouses := o.oltp.warehouses[0]
	load := func(ctx context.Context, c *meteredCluster) error {
		return loadTPCC(ctx, o, c.s.cluster, warehouses, splitTPCC(warehouses))
	}
	run := func(ctx context.Context, c *meteredCluster, length time.Duration) (float64, error) {
		own := *o
		own.oltp.length, own.oltp.spread = length, true
		result, err := runTPCC(ctx, &own, c.s.cluster, warehouses, terminalsPerWarehouse*warehouses, "tpcc")
		return result.transactions, err
	}
	check := func(ctx context.Context, c *meteredCluster) error { return checkTPCC(ctx, o, c.s.cluster, warehouses) }
	return capacitySuite{load: load, check: check, workloads: []capacityWorkload{{"tpcc", run}}, warmUp: splitTime}
}

// tpchSuite runs all queries once at each node, one at a time, and compares every answer with the first.
func tpchSuite(o *options, dir string) capacitySuite {
	set := sets.TPCH(o.scale)
	rows := set.LazyFiles(filepath.Join(dir, "rows"))
	var turn sync.Mutex
	answers := map[string][]string{}
	pass := func(ctx context.Context, conn *sql.Conn) error {
		turn.Lock()
		defer turn.Unlock()
		if _, err := conn.ExecContext(ctx, "SET sql_mode = '"+sets.StandardSQL+"'"); err != nil {
			return err
		}
		for _, q := range set.Queries {
			answer, err := (&screeEngine{conn: conn}).answer(ctx, q.Text)
			if err == nil {
				err = checkAnswer(answers, q.Name, answer)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", q.Name, err)
			}
		}
		return nil
	}
	run := func(ctx context.Context, c *meteredCluster, _ time.Duration) (float64, error) {
		return float64(c.s.cluster.stores()), eachClient(ctx, c.s.cluster.ports(), set.Database, 1, pass)
	}
	return capacitySuite{
		load:      func(ctx context.Context, c *meteredCluster) error { return c.s.load(ctx, set, rows) },
		workloads: []capacityWorkload{{"tpch", run}}, database: set.Database,
	}
}

// capacityRun prints a row for each workload and size.
type capacityRun struct {
	o        options
	w        io.Writer
	dir      string
	selected func(workload string) bool
}

func measureCapacity(ctx context.Context, o *options, w io.Writer, dir string) error {
	if slices.Min(o.capacity.sizes) <= productionStores || slices.Max(o.capacity.sizes) > maxNodes {
		return fmt.Errorf("-capacity: want numbers of nodes from %d to %d", productionStores+1, maxNodes)
	}
	r := capacityRun{*o, w, dir, regexp.MustCompile(o.oltp.only).MatchString}
	fmt.Fprintln(w, "Figures are medians for one transaction, one new order of tpcc, or all queries of tpch.\n"+
		"Pairs are three nodes / more.\n\n"+
		"| | nodes | capacity | beside the control | µs of CPU in all nodes | in the control | write system calls | requests | "+
		"one-phase commits |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	for _, suite := range []capacitySuite{
		tenantSuite(&tenantWrite, &tenantRead, &tenantLookup, &appendRows), tenantSuite(&randomWrite), tpccSuite(o), tpchSuite(o, dir),
	} {
		if slices.ContainsFunc(suite.workloads, func(w capacityWorkload) bool { return r.selected(w.name) }) {
			if err := r.measureSuite(ctx, suite); err != nil {
				return err
			}
		}
	}
	return nil
}

// start returns a loaded cluster, which the caller discards.
func (r *capacityRun) start(ctx context.Context, suite capacitySuite, size int) (*meteredCluster, error) {
	o := r.o
	o.nodes = size
	s, err := deploy(ctx, &o, nodes, r.dir, cmp.Or(suite.database, "oltp"))
	if err != nil {
		return nil, err
	}
	c := &meteredCluster{s: s}
	if err := suite.load(ctx, c); err != nil {
		return nil, s.discard(err)
	}
	return c, nil
}

func (r *capacityRun) measureSuite(ctx context.Context, suite capacitySuite) (err error) {
	var small []*meteredCluster
	defer func() {
		for _, c := range small {
			err = c.s.discard(err)
		}
	}()
	for _, size := range slices.Sorted(slices.Values(r.o.capacity.sizes)) {
		for len(small) == 0 || suite.hasControl && len(small) < size/productionStores {
			c, err := r.start(ctx, suite, productionStores)
			if err != nil {
				return err
			}
			small = append(small, c)
		}
		large, err := r.start(ctx, suite, size)
		if err == nil {
			err = large.s.discard(r.compare(ctx, suite, small, large))
		}
		if err != nil {
			return fmt.Errorf("%d nodes: %w", size, err)
		}
	}
	return nil
}

// inParallel calls f for all clusters at once.
func inParallel(clusters []*meteredCluster, f func(i int, c *meteredCluster) error) error {
	var all errgroup.Group
	for i, c := range clusters {
		all.Go(func() error { return f(i, c) })
	}
	return all.Wait()
}

// compare lets the regions settle, and then measures each workload.
func (r *capacityRun) compare(ctx context.Context, suite capacitySuite, small []*meteredCluster, large *meteredCluster) error {
	all := append(slices.Clone(small), large)
	for _, step := range []func(c *meteredCluster) error{
		func(c *meteredCluster) error {
			return c.settle(ctx, cmp.Or(suite.warmUp, groupTime), func(length time.Duration) error {
				_, err := suite.workloads[0].run(ctx, c, length)
				return err
			})
		},
		func(c *meteredCluster) error { return c.s.cluster.awaitColumns(ctx) },
		func(c *meteredCluster) error { return c.measureIdle(ctx) },
	} {
		if err := inParallel(all, func(_ int, c *meteredCluster) error { return step(c) }); err != nil {
			return err
		}
	}
	log.Printf("idle shares of a core: %.3f, and %.3f", small[0].idleShares(), large.idleShares())
	for _, w := range suite.workloads {
		if !r.selected(w.name) {
			continue
		}
		rounds, err := r.alternate(ctx, w, small, large)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		r.report(w.name, large.s.cluster.stores(), rounds)
	}
	if suite.check == nil {
		return nil
	}
	return suite.check(ctx, large)
}

// capacityRound has the costs of successive runs. control is zero if there was no such run.
type capacityRound struct{ small, control, large cost }

func (r *capacityRun) alternate(
	ctx context.Context, w capacityWorkload, small []*meteredCluster, large *meteredCluster,
) ([]capacityRound, error) {
	measure := func(into *cost, clusters ...*meteredCluster) error {
		costs := make([]cost, len(clusters))
		err := inParallel(clusters, func(i int, c *meteredCluster) (err error) {
			costs[i], err = c.measure(ctx, func() (float64, error) { return w.run(ctx, c, r.o.oltp.length) })
			return err
		})
		*into = costs[0]
		return err
	}
	rounds := make([]capacityRound, r.o.oltp.rounds)
	for i := range rounds {
		round := &rounds[i]
		err := measure(&round.small, small[0])
		if err == nil {
			err = measure(&round.large, large)
		}
		if err == nil && len(small) > 1 {
			err = measure(&round.control, small...)
		}
		if err != nil {
			return nil, err
		}
		log.Printf("%s on %d nodes: %+.2f", w.name, large.s.cluster.stores(), *round)
	}
	return rounds, nil
}

func (r *capacityRun) report(workload string, size int, rounds []capacityRound) {
	cell := func(format string, figure func(capacityRound) float64) string {
		var all []float64
		for _, round := range rounds {
			all = append(all, figure(round))
		}
		slices.Sort(all)
		if median := all[len(all)/2]; median != 0 {
			return fmt.Sprintf(format, median)
		}
		return ""
	}
	pair := func(format string, figure func(cost) float64) string {
		return cell(format, func(r capacityRound) float64 { return figure(r.small) }) +
			cell(" / "+format, func(r capacityRound) float64 { return figure(r.large) })
	}
	fmt.Fprintf(r.w, "| %s | %d | %s | %s | %s | %s | %s | %s | %s |\n", workload, size,
		cell("%.2f", func(r capacityRound) float64 { return r.small.busiest / r.large.busiest }),
		cell("%.2f", func(r capacityRound) float64 { return r.control.busiest / r.large.busiest }),
		pair("%.0f", func(c cost) float64 { return c.total }), cell("%.0f", func(r capacityRound) float64 { return r.control.total }),
		pair("%.1f", func(c cost) float64 { return c.writes }), pair("%.1f", func(c cost) float64 { return c.requests }),
		pair("%.2f", func(c cost) float64 { return max(c.onePhase, 0) }))
}
