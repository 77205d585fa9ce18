package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// oltpOptions are the flags of -oltp.
type oltpOptions struct {
	enabled     bool
	logs        bool          // compare Scree with and without a binary log
	length      time.Duration // of a run
	rows        []int         // in each of four tables
	warehouses  []int
	only        string // a regular expression for the names of workloads
	connections []int
	rounds      int
	spread      bool          // clients connect to all nodes
	split       bool          // the tables have at least 16 regions
	delay       time.Duration // of a round trip between nodes
	galera      string        // path of the wsrep provider
	mysqld      string        // path of MySQL's server
}

func (o *oltpOptions) register(fs *flag.FlagSet) {
	fs.BoolVar(&o.enabled, "oltp", false, "run sysbench and TPC-C")
	fs.BoolVar(&o.logs, "log-bin", false, "measure the delay of the binary log; with -oltp, compare Scree with and without the log")
	fs.DurationVar(&o.length, "time", 4*time.Second,
		"length of a run of -oltp, -capacity, -ch and -soak, whose default is an hour")
	fs.StringVar(&o.only, "workloads", "", "run only those workloads of -oltp, -capacity or -shapes that match this regular "+
		"expression, such as 'write|tpcc'")
	fs.StringVar(&o.galera, "galera", "/usr/lib/galera/libgalera_smm.so", "Galera's library, for -oltp -topology production")
	fs.StringVar(&o.mysqld, "mysqld", "bin/.mysql/bin/mysqld", "MySQL 8.4, the second peer of -oltp in one process; empty: none")
	fs.IntVar(&o.rounds, "rounds", 1, "alternating runs of each workload of -oltp or -capacity, whose medians count")
	fs.BoolVar(&o.spread, "spread", false, "with -oltp -topology nodes, connect to all nodes of Scree and Galera")
	fs.BoolVar(&o.split, "split", false,
		"with -oltp, split sysbench's tables into 17 regions, and TPC-C's into one for each table and warehouse")
	fs.DurationVar(&o.delay, "delay", 0, "with -oltp -topology nodes, the time added to a round trip between nodes")
	listVar(fs, &o.rows, "rows", []int{20_000, 100_000, 500_000}, "rows in each of sysbench's four tables")
	listVar(fs, &o.warehouses, "warehouses", []int{1, 2, 10},
		"warehouses of TPC-C; of -ch, -soak and -capacity the first counts")
	listVar(fs, &o.connections, "connections", []int{1, 8, 64}, "connections of the runs of -oltp")
}

// listVar defines a flag for positive numbers, separated by commas.
func listVar(fs *flag.FlagSet, list *[]int, name string, standard []int, usage string) {
	*list = standard
	fs.Func(name, fmt.Sprintf("%s (default %q)", usage, commaList(standard)), func(text string) error {
		*list = nil
		for part := range strings.SplitSeq(text, ",") {
			n, err := strconv.Atoi(part)
			if err != nil || n < 1 {
				return fmt.Errorf("%q is not a positive number", part)
			}
			*list = append(*list, n)
		}
		return nil
	})
}

func (o *oltpOptions) validate() error {
	if o.length < time.Second {
		return errors.New("-time must be at least 1s")
	}
	if o.rounds < 1 {
		return errors.New("-rounds must be at least 1")
	}
	_, err := regexp.Compile(o.only)
	return err
}

// suite is a group of workloads that share tables, which are created in several sizes.
type suite struct {
	size    string // the unit of sizes
	sizes   []int
	unit    string
	names   []string
	prepare func(ctx context.Context, o *options, s server, size int) error
	run     func(ctx context.Context, o *options, s server, size, connections int, name string) (result, error)
	// splits returns the statements that divide the tables into regions.
	splits func(size int) []string
	// check verifies the consistency of the data after a run. It is nil if the suite has no such check.
	check func(ctx context.Context, o *options, s server, size int) error
}

// result holds the measurements of one run.
type result struct {
	transactions float64
	rate         float64 // per second
	p99          float64 // transaction latency in ms
	cpu          float64 // of the server, in ms for each transaction
}

// medianResult returns the median of each measurement.
func medianResult(runs []result) result {
	median := func(of func(result) float64) float64 {
		slices.SortFunc(runs, func(a, b result) int { return cmp.Compare(of(a), of(b)) })
		return of(runs[len(runs)/2])
	}
	return result{
		rate: median(func(r result) float64 { return r.rate }), cpu: median(func(r result) float64 { return r.cpu }),
		p99: median(func(r result) float64 { return r.p99 }),
	}
}

// clientPorts returns the ports that the clients of a run connect to, separated by commas.
func (o *oltpOptions) clientPorts(s server) string {
	ports := []int{s.port()}
	if cluster, ok := s.(interface{ ports() []int }); ok && o.spread {
		ports = cluster.ports()
	}
	return commaList(ports)
}

func commaList(numbers []int) string {
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(numbers), " ", ","), "[]")
}

func (o *options) suites() []suite {
	only := regexp.MustCompile(o.oltp.only)
	all := []suite{sysbench, tpcc}
	all[0].sizes, all[1].sizes = o.oltp.rows, o.oltp.warehouses
	for i := range all {
		all[i].names = slices.DeleteFunc(slices.Clone(all[i].names), func(name string) bool { return !only.MatchString(name) })
	}
	return slices.DeleteFunc(all, func(s suite) bool { return len(s.names) == 0 })
}

// runMax is the time by which a run may exceed its length. It is also the base timeout of preparations and checks.
const runMax = 2 * time.Minute

// measureOLTP runs each workload on each server and prints throughput, latency, CPU time and ratios. Progress is logged.
func measureOLTP(ctx context.Context, o *options, w io.Writer, servers []server) (err error) {
	for _, s := range servers {
		if err := s.start(); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.stop()) }()
	}
	var t table
	var peers []string
	for _, s := range servers[1:] {
		peers = append(peers, s.name())
	}
	t.head(oltpHeader(peers)...)
	fmt.Fprintf(w, "%s: medians of %d runs of %s, with ratios to %s; CPU time is that of all processes for one transaction\n\n%s",
		servers[0].name(), o.oltp.rounds, o.oltp.length, cmp.Or(strings.Join(peers, " and "), "no peer"), &t)
	for _, l := range o.suites() {
		for _, size := range l.sizes {
			if err := l.measure(ctx, o, w, servers, size); err != nil {
				return fmt.Errorf("%d %s: %w", size, l.size, err)
			}
		}
	}
	return nil
}

// oltpFigures are the columns of a result. Each is followed by its ratio to each peer.
var oltpFigures = []struct {
	title    string
	decimals int
	of       func(result) float64
}{
	{"per second", 0, func(r result) float64 { return r.rate }},
	{"p99, ms", 1, func(r result) float64 { return r.p99 }},
	{"CPU, ms", 2, func(r result) float64 { return r.cpu }},
}

// oltpHeader returns the titles of the table of measureOLTP. They name the peers only if there are several.
func oltpHeader(peers []string) []string {
	titles := []string{"workload", "connections"}
	for _, figure := range oltpFigures {
		if titles = append(titles, figure.title); len(peers) <= 1 {
			titles = append(titles, "ratio")
			continue
		}
		for _, peer := range peers {
			titles = append(titles, "to "+peer)
		}
	}
	return titles
}

// oltpCells returns the figures of own and their ratios to those of peers, in the order of oltpHeader.
func oltpCells(own result, peers []result) (cells []string) {
	for _, figure := range oltpFigures {
		if cells = append(cells, fixed(figure.of(own), figure.decimals)); len(peers) == 0 {
			cells = append(cells, ratioCell(0))
		}
		for _, peer := range peers {
			cells = append(cells, ratioCell(figure.of(own)/figure.of(peer)))
		}
	}
	return cells
}

// measureSingleOLTP is measureOLTP for one process, MariaDB and MySQL, or for one process with and without a binary log.
func measureSingleOLTP(ctx context.Context, o *options, w io.Writer, dir string) error {
	scree, err := newScree(o.scree, filepath.Join(dir, "scree"))
	if err != nil {
		return err
	}
	if o.oltp.logs {
		logged, err := newScree(o.scree, filepath.Join(dir, "logged"), "--log-bin")
		if err != nil {
			return err
		}
		logged.label = "Scree with --log-bin"
		return measureOLTP(ctx, o, w, []server{logged, scree})
	}
	servers := []server{scree}
	if peer := newMariaDB(o.mariadbd, filepath.Join(dir, "mariadb"), o.mariadbPortAt(0)); peer != nil {
		servers = append(servers, peer)
	} else {
		log.Printf("MariaDB is left out, as there is no program %q", o.mariadbd)
	}
	if peer := newMySQL(o.oltp.mysqld, filepath.Join(dir, "mysql")); peer != nil {
		servers = append(servers, peer)
	} else {
		log.Printf("MySQL is left out, as there is no program %q", o.oltp.mysqld)
	}
	return measureOLTP(ctx, o, w, servers)
}

// measureReplicatedOLTP is measureOLTP for a cluster of processes and a Galera cluster.
func measureReplicatedOLTP(ctx context.Context, o *options, w io.Writer, dir string) error {
	if o.oltp.logs {
		return measureLogCost(ctx, o, w, dir)
	}
	d, err := newDeployment(o, o.topology, dir)
	if err != nil {
		return err
	}
	cluster := &budgeted{replicated: replicated{d}}
	servers := []server{cluster}
	if o.topology == nodes { // their processes have no roles to attribute costs to
		servers[0] = cluster.replicated
	}
	if peer := newGalera(o, dir); peer != nil {
		if err := o.oltp.proxy(peer.replicationPorts...); err != nil {
			return err
		}
		servers = append(servers, peer)
	} else {
		log.Printf("Galera is left out, as there is no program %q or no library %q", o.mariadbd, o.oltp.galera)
	}
	if err := measureOLTP(ctx, o, w, servers); err != nil || o.topology == nodes {
		return err
	}
	return cluster.report(w)
}

// replicated is a deployment whose start waits for all replicas and further gateways.
type replicated struct{ *deployment }

func (r replicated) start() error {
	ctx, err := context.Background(), r.deployment.start()
	if err == nil {
		err = r.awaitStores(ctx)
	}
	if err == nil {
		err = r.awaitReplicas(ctx)
	}
	for _, g := range r.gateways {
		if err == nil {
			err = execute(ctx, g, "DO 1")
		}
	}
	if err != nil {
		return errors.Join(err, r.kill())
	}
	return nil
}

// measure creates the tables in one size, runs the suite's workloads, and drops the tables.
func (l *suite) measure(ctx context.Context, o *options, w io.Writer, servers []server, size int) error {
	for _, s := range servers {
		begin := time.Now()
		if err := execute(ctx, s, "CREATE DATABASE oltp"); err != nil {
			return err
		}
		if err := l.prepare(ctx, o, s, size); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
		log.Printf("%s: tables with %d %s loaded in %.1f s", s.name(), size, l.size, time.Since(begin).Seconds())
	}
	if o.oltp.split {
		for _, statement := range l.splits(size) {
			if err := execute(ctx, servers[0], statement); err != nil {
				return err
			}
		}
	}
	for _, name := range l.names {
		if err := l.warmUp(ctx, o, servers[0], name, size); err != nil {
			return fmt.Errorf("warm-up of %s: %w", name, err)
		}
		for _, n := range o.oltp.connections {
			if err := l.compare(ctx, o, w, servers, name, size, n); err != nil {
				return fmt.Errorf("%s with %d connections: %w", name, n, err)
			}
		}
	}
	for _, s := range servers {
		if err := execute(ctx, s, "DROP DATABASE oltp"); err != nil {
			return err
		}
	}
	return nil
}

// followTime is how long a workload must run without a pause until the leaders of regions and placement drivers have followed it.
const followTime = 40 * time.Second

// warmUp runs a workload on nodes until their leaders have followed it. The alternating runs are too short for that.
func (l *suite) warmUp(ctx context.Context, o *options, s server, name string, size int) error {
	if o.topology != nodes {
		return nil
	}
	long, connections := *o, slices.Max(o.oltp.connections)
	long.oltp.length = followTime
	r, err := l.run(ctx, &long, s, size, connections, name)
	if err == nil {
		log.Printf("%s: first run of %s with %d connections: %.0f %s, p99 %.2f ms", s.name(), name, connections, r.rate, l.unit, r.p99)
	}
	return err
}

func execute(ctx context.Context, s server, statement string) error {
	db, err := connect(ctx, s)
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, statement)
	return errors.Join(err, db.Close())
}

// compare runs a workload on each server, and prints the first server's figures with their ratios to those of the others.
func (l *suite) compare(ctx context.Context, o *options, w io.Writer, servers []server, name string, size, connections int) error {
	runs := make([][]result, len(servers))
	for range o.oltp.rounds {
		for i, s := range servers {
			r, err := l.runOnce(ctx, o, s, name, size, connections)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name(), err)
			}
			log.Printf("%s: %s with %d connections: %.0f %s, p99 %.2f ms", s.name(), name, connections, r.rate, l.unit, r.p99)
			runs[i] = append(runs[i], r)
		}
	}
	medians := make([]result, len(runs))
	for i := range runs {
		medians[i] = medianResult(runs[i])
	}
	label := strings.TrimPrefix(name, "oltp_")
	if len(l.sizes) > 1 {
		label += fmt.Sprintf(", %d %s", size, l.size)
	}
	fmt.Fprint(w, new(table).line(append([]string{label, strconv.Itoa(connections)}, oltpCells(medians[0], medians[1:])...)...))
	if l.check == nil {
		return nil
	}
	return l.check(ctx, o, servers[0], size) // MariaDB takes minutes for TPC-C's checks
}

func (l *suite) runOnce(ctx context.Context, o *options, s server, name string, size, connections int) (r result, err error) {
	before, err := s.cpu()
	if err != nil {
		return r, err
	}
	run := func() (result, error) { return l.run(ctx, o, s, size, connections, name) }
	if cluster, ok := s.(*budgeted); ok {
		r, err = cluster.record(ctx, fmt.Sprintf("%s | %d | %d", name, size, connections), run)
	} else {
		r, err = run()
	}
	if err != nil {
		return r, err
	}
	after, err := s.cpu()
	r.cpu = 1000 * (after - before).Seconds() / r.transactions
	return r, err
}

// command runs a program with a timeout and returns its output.
func command(ctx context.Context, limit time.Duration, name string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	if ctx.Err() != nil {
		err = fmt.Errorf("timed out after %s", limit)
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, args[0], err, tail(out))
	}
	return out, nil
}

func tail(out []byte) []byte { return bytes.TrimSpace(out[max(0, len(out)-500):]) }

// find parses the capture groups of form in a program's output as numbers.
func find(form *regexp.Regexp, out []byte, numbers ...*float64) (err error) {
	m := form.FindSubmatch(out)
	if m == nil {
		return fmt.Errorf("no result in %q", tail(out))
	}
	for i, n := range numbers {
		var bad error
		*n, bad = strconv.ParseFloat(string(m[i+1]), 64)
		err = cmp.Or(err, bad)
	}
	return err
}
