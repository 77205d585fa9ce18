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
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/bench/sets"
)

// -capacity estimates what more nodes would give if each had its own machine. The busiest node would then limit the cluster, so
// capacity is the work for each CPU second of that node, less what it uses while idle. Here the nodes share the cores and their
// caches, which makes a larger cluster seem worse. The counts of requests and system calls do not depend on that as much.

const (
	maxNodes       = 10 // whose ports fit in one offset
	clientsPerNode = 16
	// terminalsPerWarehouse is the same for all sizes of the cluster, because it determines the conflicts.
	terminalsPerWarehouse = 4
	// hibernationTime is how long after the last statement the regions of a table hibernate.
	hibernationTime = 12 * time.Second
)

// capacityOptions are the flags of -capacity and -resize.
type capacityOptions struct {
	sizes  []int
	resize bool
}

func (o *capacityOptions) register(fs *flag.FlagSet) {
	listVar(fs, &o.sizes, "capacity", nil, "compare the work of the busiest node in clusters of these numbers of nodes")
	fs.BoolVar(&o.resize, "resize", false, "measure latencies while a cluster grows from three nodes to six, and shrinks again")
}

// cost is the work of one transaction, or of one pass over queries, less that of the idle cluster.
type cost struct {
	workload         string
	total, busiest   float64 // CPU time in µs
	writes, requests float64 // system calls that write to sockets and files; requests to stores
	onePhase         float64 // commits in one phase
}

// clusterCosts are the measurements of one cluster.
type clusterCosts struct {
	nodes int
	idle  []float64 // of each node, as a fraction of a core
	costs []cost
}

func measureCapacity(ctx context.Context, o *options, w io.Writer, dir string) error {
	if slices.Min(o.capacity.sizes) < productionStores || slices.Max(o.capacity.sizes) > maxNodes {
		return fmt.Errorf("-capacity: want numbers of nodes from %d to %d", productionStores, maxNodes)
	}
	var all []clusterCosts
	set := sets.TPCH(o.scale)
	queries := &scaleOutRun{o: *o, set: set, rows: set.LazyFiles(filepath.Join(dir, "rows")), answers: map[string][]string{}}
	for _, size := range o.capacity.sizes {
		run := capacityRun{o: *o, selected: regexp.MustCompile(o.oltp.only).MatchString, clusterCosts: clusterCosts{nodes: size}}
		run.o.nodes, run.o.oltp.spread = size, true
		for _, measure := range []func(context.Context, string) error{run.measureTransactions, run.measureQueries(queries)} {
			if err := measure(ctx, dir); err != nil {
				return fmt.Errorf("%d nodes: %w", size, err)
			}
		}
		all = append(all, run.clusterCosts)
	}
	reportCapacity(w, all)
	return nil
}

// capacityRun measures one size.
type capacityRun struct {
	clusterCosts
	o        options
	selected func(workload string) bool
	s        *deployedEngine
	idleRate counts // in a second
}

// counts are cumulative: the work of each node, and metrics summed over all.
type counts struct {
	work               workShares
	requests, onePhase float64
}

func (r *capacityRun) count(ctx context.Context) (c counts, err error) {
	for _, port := range r.s.cluster.ports() {
		page, err := httpGet(ctx, fmt.Sprintf("http://127.0.0.1:%d/metrics", port-mysqlPort+gatewayStatusPort))
		if err != nil {
			return c, err
		}
		for prefix, sum := range map[string]*float64{
			"tidb_tikvclient_request_seconds_count": &c.requests, `tidb_tikvclient_one_pc_txn_counter{type="ok"}`: &c.onePhase,
		} {
			n, err := sumOfLines(page, prefix)
			if err != nil {
				return c, err
			}
			*sum += n
		}
	}
	return c, nil
}

// during returns what the nodes have done while f ran, and how long that took.
func (r *capacityRun) during(ctx context.Context, f func() error) (used counts, took time.Duration, err error) {
	before, err := r.count(ctx)
	if err == nil {
		before.work, err = r.s.cluster.work()
	}
	begin := time.Now()
	if err == nil {
		err = f()
	}
	if err != nil {
		return used, 0, err
	}
	work, err := r.s.cluster.work()
	if took = time.Since(begin); err != nil {
		return used, 0, err
	}
	after, err := r.count(ctx)
	return counts{work.plus(before.work, -1), after.requests - before.requests, after.onePhase - before.onePhase}, took, err
}

// measureIdle keeps the rates of the quietest of several intervals.
func (r *capacityRun) measureIdle(ctx context.Context) error {
	const intervals, length = 4, 3 * time.Second
	time.Sleep(hibernationTime)
	for range intervals {
		used, took, err := r.during(ctx, func() error { time.Sleep(length); return nil })
		if err != nil {
			return err
		}
		perSecond := func(n float64) float64 { return n / took.Seconds() }
		rate := counts{requests: perSecond(used.requests), onePhase: perSecond(used.onePhase)}
		for _, w := range used.work {
			rate.work = append(rate.work, work{cpu: time.Duration(perSecond(float64(w.cpu))), writes: int64(perSecond(float64(w.writes)))})
		}
		if r.idleRate.work == nil || rate.work.total().cpu < r.idleRate.work.total().cpu {
			r.idleRate = rate
		}
	}
	for _, w := range r.idleRate.work {
		r.idle = append(r.idle, w.cpu.Seconds())
	}
	log.Printf("%d nodes: idle shares of a core: %.3f", r.nodes, r.idle)
	return nil
}

// measure records the median cost of a workload's runs. run returns its number of transactions.
func (r *capacityRun) measure(ctx context.Context, workload string, run func() (float64, error)) error {
	var runs []cost
	for range r.o.oltp.rounds {
		var n float64
		used, took, err := r.during(ctx, func() (err error) { n, err = run(); return err })
		if err != nil {
			return fmt.Errorf("%s: %w", workload, err)
		}
		net := func(count, idle float64) float64 { return (count - idle*took.Seconds()) / n }
		c := cost{workload: workload}
		c.requests, c.onePhase = net(used.requests, r.idleRate.requests), net(used.onePhase, r.idleRate.onePhase)
		for i, w := range used.work {
			idle := r.idleRate.work[i]
			cpu := 1e6 * net(w.cpu.Seconds(), idle.cpu.Seconds())
			c.total, c.busiest, c.writes = c.total+cpu, max(c.busiest, cpu), c.writes+net(float64(w.writes), float64(idle.writes))
		}
		log.Printf("%d nodes: %.0f a second, %+v", r.nodes, n/took.Seconds(), c)
		runs = append(runs, c)
	}
	slices.SortFunc(runs, func(a, b cost) int { return cmp.Compare(a.busiest, b.busiest) })
	r.costs = append(r.costs, runs[len(runs)/2])
	return nil
}

// saturate runs a workload without pauses on all nodes, and returns its number of transactions.
func (r *capacityRun) saturate(ctx context.Context, w *tenantWorkload, length time.Duration) (float64, error) {
	var done atomic.Int64
	end := time.Now().Add(length)
	err := eachClient(ctx, r.s.cluster.ports(), r.s.database, clientsPerNode, func(ctx context.Context, conn *sql.Conn) error {
		for time.Now().Before(end) {
			if err := w.runOnce(ctx, conn); err != nil {
				return err
			}
			done.Add(1)
		}
		return nil
	})
	return float64(done.Load()), err
}

// settle repeats a short run of a workload until the regions have followed it, and stay where they are.
func (r *capacityRun) settle(ctx context.Context, run func(length time.Duration) error) error {
	const step, first, most = 12 * time.Second, 30 * time.Second, 4 * time.Minute
	var last []ctlRow
	for begin := time.Now(); time.Since(begin) < most; {
		if err := run(step); err != nil {
			return err
		}
		regions, err := r.s.cluster.ctl(ctx, "regions")
		if err != nil {
			return err
		}
		if slices.Equal(regions, last) && time.Since(begin) > first {
			log.Printf("%d nodes: the regions have settled after %.0f s", r.nodes, (time.Since(begin) - step).Seconds())
			return nil
		}
		last = regions
	}
	log.Printf("%d nodes: regions are still moving after %s", r.nodes, most)
	return nil
}

func (r *capacityRun) measureTransactions(ctx context.Context, dir string) (err error) {
	workloads := []*tenantWorkload{&tenantWrite, &tenantRead, &tenantLookup, &appendRows, &randomWrite}
	workloads = slices.DeleteFunc(workloads, func(w *tenantWorkload) bool { return !r.selected(w.name) })
	if len(workloads) == 0 && !r.selected("tpcc") {
		return nil
	}
	if r.s, err = deploy(ctx, &r.o, nodes, dir, "oltp"); err != nil {
		return err
	}
	defer func() { err = r.s.discard(err) }()
	if err := r.prepare(ctx, &tenantWrite); err != nil {
		return err
	}
	if err := r.measureIdle(ctx); err != nil {
		return err
	}
	for _, w := range workloads {
		if w == &randomWrite {
			if err := r.prepare(ctx, w); err != nil {
				return err
			}
		}
		if err := r.measure(ctx, w.name, func() (float64, error) { return r.saturate(ctx, w, r.o.oltp.length) }); err != nil {
			return err
		}
	}
	if !r.selected("tpcc") {
		return nil
	}
	return r.measureTPCC(ctx)
}

// prepare creates the tables of a workload that writes, and runs it until their regions have settled.
func (r *capacityRun) prepare(ctx context.Context, w *tenantWorkload) error {
	if err := w.createTables(ctx, r.s); err != nil {
		return err
	}
	committed := 0.0
	err := r.settle(ctx, func(length time.Duration) error {
		n, err := r.saturate(ctx, w, length)
		committed += n
		return err
	})
	if err != nil {
		return err
	}
	return w.checkWrites(ctx, r.s, int64(committed))
}

func (r *capacityRun) measureTPCC(ctx context.Context) error {
	cluster, warehouses := r.s.cluster, r.o.oltp.warehouses[0]
	if _, err := r.s.conn.ExecContext(ctx, "DROP TABLE orders, stock"); err != nil { // TPC-C has these names too
		return err
	}
	if err := prepareTPCC(ctx, &r.o, cluster, warehouses); err != nil {
		return err
	}
	for _, statement := range splitTPCC(warehouses) {
		if _, err := r.s.conn.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	run := func(length time.Duration) (float64, error) {
		o := r.o
		o.oltp.length = length
		result, err := runTPCC(ctx, &o, cluster, warehouses, terminalsPerWarehouse*warehouses, "tpcc")
		return result.transactions, err
	}
	if err := r.settle(ctx, func(length time.Duration) error { _, err := run(length); return err }); err != nil {
		return err
	}
	if err := r.measure(ctx, "tpcc", func() (float64, error) { return run(r.o.oltp.length) }); err != nil {
		return err
	}
	return checkTPCC(ctx, &r.o, cluster, warehouses)
}

// measureQueries returns the step that runs TPC-H in a cluster of its own. It takes the cheapest run of each query.
func (r *capacityRun) measureQueries(queries *scaleOutRun) func(context.Context, string) error {
	return func(ctx context.Context, dir string) error {
		if !r.selected("tpch") {
			return nil
		}
		layout := &layoutWork{stores: r.nodes, nodes: true}
		if err := queries.measure(ctx, layout, dir); err != nil {
			return err
		}
		c := cost{workload: "tpch"}
		for _, w := range sumOf(layout.allowed, false) {
			cpu := float64(w.cpu.Microseconds())
			c.total, c.busiest, c.writes = c.total+cpu, max(c.busiest, cpu), c.writes+float64(w.writes)
		}
		r.costs = append(r.costs, c)
		return nil
	}
}

func reportCapacity(w io.Writer, all []clusterCosts) {
	fmt.Fprintf(w, "Figures are for one transaction, one new order of tpcc, or all queries of tpch. "+
		"Capacity is relative to %d nodes.\n\n", all[0].nodes)
	fmt.Fprintln(w, "| | nodes | capacity | µs of CPU in the busiest node | in all | write system calls | requests | "+
		"one-phase commits |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	for i, first := range all[0].costs {
		for _, cluster := range all {
			c := cluster.costs[i]
			fmt.Fprintf(w, "| %s | %d | %.2f | %.0f | %.0f | %.1f | %.1f | %.2f |\n",
				c.workload, cluster.nodes, first.busiest/c.busiest, c.busiest, c.total, c.writes, c.requests, c.onePhase)
		}
	}
	for _, cluster := range all {
		if len(cluster.idle) > 0 {
			fmt.Fprintf(w, "\nEach of %d idle nodes uses %.1f to %.1f %% of a core.",
				cluster.nodes, 100*slices.Min(cluster.idle), 100*slices.Max(cluster.idle))
		}
	}
	fmt.Fprintln(w)
}
