package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/tests/lib/launch"
)

const (
	soakLength = time.Hour // unless -time is given
	// soakBaseline is the end of the interval with which the last one is compared. By then garbage collection has begun.
	soakBaseline = 20 * time.Minute
	soakInterval = 5 * time.Minute
	// soakTolerance is the factor by which a figure of the last interval may exceed that of the baseline.
	soakTolerance = 1.2
)

// soakOptions are the flags of -soak.
type soakOptions struct {
	enabled         bool
	rate, terminals int
}

func (o *soakOptions) register(flags *flag.FlagSet) {
	flags.BoolVar(&o.enabled, "soak", false, "run job queues beside TPC-C on three stores with two gateways")
	flags.IntVar(&o.rate, "jobs", 500, "jobs a second of -soak")
	flags.IntVar(&o.terminals, "terminals", 400, "TPC-C terminals of -soak, each with a transaction in about 21 s")
}

func (o *soakOptions) validate() error {
	if o.rate < 2 || o.terminals < 1 {
		return errors.New("-jobs must be at least 2, and -terminals at least 1")
	}
	return nil
}

// soakTarget is a server with what the soak measures of it.
type soakTarget struct {
	server
	ports []int  // for SQL
	roles []role // groups of its processes
	dir   string // of all its data
}

type role struct {
	name      string
	processes []*process
}

// measureSoak runs job queues beside TPC-C on three stores with two gateways, and then on MariaDB.
func measureSoak(ctx context.Context, o *options, w io.Writer, dir string) error {
	d, err := newDeployment(o, production, dir)
	if err != nil {
		return err
	}
	second := d.addGateway()
	targets := []soakTarget{{replicated{d}, []int{d.port(), second.port()},
		[]role{{"gateways", []*process{d.process, second}}, {"stores", d.backend[1:]}, {"placement driver", d.backend[:1]}}, d.dir}}
	data := filepath.Join(dir, "mariadb")
	if peer := newMariaDB(o.mariadbd, data, o.mariadbPortAt(0)); peer != nil {
		peer.args = append(peer.args, "--max-connections=12000", "--max-prepared-stmt-count=1000000")
		targets = append(targets, soakTarget{peer, []int{peer.port()}, []role{{"server", []*process{peer}}}, data})
	} else {
		log.Printf("MariaDB is left out, as there is no program %q", o.mariadbd)
	}
	for _, t := range targets {
		if err := t.soak(ctx, o, w); err != nil {
			return fmt.Errorf("%s: %w", t.name(), err)
		}
	}
	return nil
}

// soakRun is the soak of one server.
type soakRun struct {
	soakTarget
	db       *sql.DB
	queues   []*jobQueue
	terminal terminalOutput
}

func (t soakTarget) soak(ctx context.Context, o *options, w io.Writer) (err error) {
	if err := t.start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.stop()) }()
	r := &soakRun{soakTarget: t, queues: newJobQueues(o.soak.rate)}
	if r.db, err = connect(ctx, t); err != nil {
		return err
	}
	defer r.db.Close()
	if err := r.prepare(ctx, o); err != nil {
		return err
	}
	fmt.Fprintf(w, "%s: %d jobs a second beside %d terminals of TPC-C on %d warehouses, for %s. Latencies are those of taking a job, "+
		"and of a new order. CPU time is that of all processes, for TPC-C too.\n\n",
		t.name(), o.soak.rate, o.soak.terminals, o.oltp.warehouses[0], o.oltp.length)
	if err := r.run(ctx, o, w); err != nil {
		return err
	}
	for _, q := range r.queues {
		if err := q.check(ctx, r.db); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "\nNo job was lost or taken twice. %d transactions of TPC-C failed.\n\n", r.terminal.failures)
	if _, scree := t.server.(replicated); !scree { // MariaDB takes minutes for TPC-C's checks
		return nil
	}
	return checkTPCC(ctx, o, t, o.oltp.warehouses[0])
}

// countedTables are all tables of the soak.
const countedTables = "customer district history item jobs_by_id jobs_by_index new_order order_line orders stock warehouse"

func (r *soakRun) prepare(ctx context.Context, o *options) error {
	if _, err := r.db.ExecContext(ctx, "CREATE DATABASE oltp"); err != nil {
		return err
	}
	if err := prepareTPCC(ctx, o, r.server, o.oltp.warehouses[0]); err != nil {
		return err
	}
	for _, q := range r.queues {
		if err := q.create(ctx, r.db); err != nil {
			return err
		}
	}
	if _, err := r.db.ExecContext(ctx, "ANALYZE TABLE oltp."+strings.ReplaceAll(countedTables, " ", ", oltp.")); err != nil {
		return err
	}
	_, err := idleCPU(r.server)
	return err
}

// run applies the load and prints the intervals. TPC-C's keying and thinking times limit its rate to about one transaction in 21 s
// for each terminal.
func (r *soakRun) run(ctx context.Context, o *options, w io.Writer) (err error) {
	interval := min(soakInterval, o.oltp.length/6)
	args := tpccArgs(r.server, o.oltp.warehouses[0], o.soak.terminals, "run",
		"--wait", "--ignore-error", "--interval", interval.String())
	for _, port := range r.ports[1:] {
		args = append(args, "-P", strconv.Itoa(port))
	}
	cmd := exec.Command(o.goTPC, args...)
	cmd.Stdout = &r.terminal
	terminals, err := launch.Start(cmd)
	if err != nil {
		return err
	}
	defer func() {
		select {
		case <-terminals.Exited():
			err = errors.Join(err, fmt.Errorf("go-tpc has ended: %s", terminals.Report()))
		default:
			err = errors.Join(err, terminals.Kill())
		}
	}()
	time.Sleep(time.Second) // go-tpc then reports each interval just before it ends here
	for _, q := range r.queues {
		defer func() { err = errors.Join(err, q.stop()) }()
		if err := q.start(ctx, r.ports); err != nil {
			return err
		}
	}
	return r.observe(ctx, o, w, interval)
}

// soakFigure is one column of the report.
type soakFigure struct {
	name   string
	value  float64
	digits int
	steady bool // the goal is that it does not grow
}

func (r *soakRun) observe(ctx context.Context, o *options, w io.Writer, interval time.Duration) error {
	var intervals [][]soakFigure
	var t table
	begin, since := time.Now(), time.Now()
	before, err := r.cpu()
	if err != nil {
		return err
	}
	for end := interval; end <= o.oltp.length; end += interval {
		sizes, err := r.meanSizes(begin.Add(end))
		if err != nil {
			return err
		}
		after, err := r.cpu()
		if err != nil {
			return err
		}
		now := time.Now()
		figures, err := r.loadFigures(now.Sub(since), after-before)
		if err != nil {
			return err
		}
		if sizes, err = r.perLiveRow(ctx, sizes); err != nil {
			return err
		}
		figures, before, since = append(figures, sizes...), after, now
		names, cells := []string{"until"}, []string{end.Round(time.Second).String()}
		for _, f := range figures {
			names, cells = append(names, f.name), append(cells, fixed(f.value, f.digits))
		}
		printed := t.Len()
		t.head(names...)
		t.line(cells...)
		fmt.Fprint(w, t.String()[printed:])
		intervals = append(intervals, figures)
	}
	baseline := int(min(soakBaseline, o.oltp.length/3) / interval)
	_, err = io.WriteString(w, "\n"+compareIntervals(intervals[baseline-1], intervals[len(intervals)-1],
		time.Duration(baseline)*interval, o.soak.rate))
	return err
}

// loadFigures describes the work since the last call. The first figure is the rate of jobs.
func (r *soakRun) loadFigures(length, cpu time.Duration) ([]soakFigure, error) {
	var figures []soakFigure
	jobs := 0.0
	for _, q := range r.queues {
		if q.failed() {
			return nil, fmt.Errorf("the queue %s has stopped", q.name)
		}
		q.producer.drainLatencies()
		latencies := q.consumer.drainLatencies()
		jobs += float64(len(latencies))
		figures = append(figures, soakFigure{q.name + ": p50, ms", 1000 * quantile(latencies, 0.5).Seconds(), 1, false},
			soakFigure{q.name + ": p99, ms", 1000 * quantile(latencies, 0.99).Seconds(), 1, true})
	}
	orders := r.terminal.drain()
	return append(append([]soakFigure{{"jobs/s", jobs / length.Seconds(), 0, false}}, figures...),
		soakFigure{"new orders/s", orders.rate, 1, false}, soakFigure{"new orders: p99, ms", orders.p99, 1, true},
		soakFigure{"CPU per job, ms", 1000 * cpu.Seconds() / jobs, 2, true}), nil
}

// meanSizes samples memory and disk until the end of an interval. Both rise and fall with flushes and compactions, so that a single
// sample says little. The last figure is the disk's, in MiB.
func (r *soakRun) meanSizes(end time.Time) ([]soakFigure, error) {
	const samples = 30
	const share = 1.0 / samples / (1 << 20) // of a sample in bytes, in a mean in MiB
	var figures []soakFigure
	for _, role := range r.roles {
		figures = append(figures, soakFigure{role.name + ", MiB", 0, 0, true})
	}
	figures = append(figures, soakFigure{"disk, MiB", 0, 0, false})
	for left := samples; left > 0; left-- {
		time.Sleep(time.Until(end) / time.Duration(left))
		for i, role := range r.roles {
			bytes, err := sumOver(pidsOf(role.processes), func(pid int) (int64, error) {
				rss, _, err := usage(pid)
				return rss, err
			})
			if err != nil {
				return nil, err
			}
			figures[i].value += share * float64(bytes)
		}
		disk, err := directorySize(r.dir)
		if err != nil {
			return nil, err
		}
		figures[len(r.roles)].value += share * float64(disk)
	}
	return figures, nil
}

// perLiveRow counts the rows, and appends them and their share of the disk to the result of meanSizes.
func (r *soakRun) perLiveRow(ctx context.Context, sizes []soakFigure) ([]soakFigure, error) {
	var rows, n float64
	for name := range strings.FieldsSeq(countedTables) {
		if err := r.db.QueryRowContext(ctx, "SELECT COUNT(*) FROM oltp."+name).Scan(&n); err != nil {
			return nil, err
		}
		rows += n
	}
	disk := sizes[len(sizes)-1].value * (1 << 20)
	return append(sizes, soakFigure{"live rows", rows, 0, false}, soakFigure{"disk bytes per live row", disk / rows, 0, true}), nil
}

// directorySize returns the size of the files under dir, which may be removed meanwhile.
func directorySize(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil && entry.Type().IsRegular() {
			if info, err = entry.Info(); err == nil {
				size += info.Size()
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return size, err
}

// compareIntervals compares the last interval with the baseline, which ended at the given time.
func compareIntervals(baseline, last []soakFigure, at time.Duration, rate int) string {
	var t table
	t.head("", "until "+at.Round(time.Second).String(), "at the end", "ratio", "goal")
	for i, f := range last {
		was, ratio, goal := baseline[i].value, "-", "-"
		if was > 0 {
			ratio = fixed(f.value/was, 2)
		}
		switch {
		case i == 0 && min(was, f.value) < 0.95*float64(rate):
			goal = fmt.Sprint(rate, " MISSED")
		case i == 0:
			goal = fmt.Sprint(rate, " met")
		case f.steady && was > 0:
			goal = verdict(f.value/was, soakTolerance)
		}
		t.line(f.name, fixed(was, f.digits), fixed(f.value, f.digits), ratio, goal)
	}
	return t.String()
}

// terminalOutput parses the output of go-tpc while it runs.
type terminalOutput struct {
	mu       sync.Mutex
	partial  string // an incomplete line
	latest   result // the new orders of the last interval
	failures int
}

// Write implements io.Writer.
func (t *terminalOutput) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines := strings.Split(t.partial+string(p), "\n")
	t.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		var r result
		if strings.Contains(line, string(failed)) {
			if t.failures++; t.failures == 1 {
				log.Printf("TPC-C: %s", line)
			}
		} else if find(tpccInterval, []byte(line), &r.transactions, &r.rate, &r.p99) == nil {
			r.rate /= 60
			t.latest = r
		}
	}
	return len(p), nil
}

// drain returns the latest interval, or zeros if none was reported since the last call.
func (t *terminalOutput) drain() (r result) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r, t.latest = t.latest, result{}
	return r
}
