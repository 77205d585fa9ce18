package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// -scaleout shows how the work of analytical queries is divided among the processes of a cluster. A machine with fewer cores than
// processes cannot show that by elapsed time, so it reports the CPU time of each process and the bytes that it writes.

const maxStores = 6

// work is the resource usage of one process.
type work struct {
	cpu     time.Duration
	bytes   int64 // written to sockets and files
	writes  int64 // system calls that wrote them
	wakeups int64 // times that a thread was scheduled
}

// plus returns w + n*other.
func (w work) plus(other work, n int64) work {
	return work{
		cpu: w.cpu + time.Duration(n)*other.cpu, bytes: w.bytes + n*other.bytes,
		writes: w.writes + n*other.writes, wakeups: w.wakeups + n*other.wakeups,
	}
}

// workShares has the work of each process, in the order of deployment.processes.
type workShares []work

func (s workShares) total() (sum work) {
	for _, w := range s {
		sum = sum.plus(w, 1)
	}
	return sum
}

// plus returns s + n*other. s may be nil.
func (s workShares) plus(other workShares, n int64) workShares {
	sum := make(workShares, len(other))
	copy(sum, s)
	for i, w := range other {
		sum[i] = sum[i].plus(w, n)
	}
	return sum
}

// processWork reads the counters of a process. Those of its threads have nanoseconds, where its own have ticks of 10 ms.
func processWork(pid int) (w work, err error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if err != nil {
		return w, err
	}
	for _, file := range threads {
		text, err := os.ReadFile(file)
		if err != nil {
			return w, err
		}
		var ns, waited, scheduled int64
		if _, err := fmt.Sscan(string(text), &ns, &waited, &scheduled); err != nil {
			return w, fmt.Errorf("%s: %w", file, err)
		}
		w.cpu, w.wakeups = w.cpu+time.Duration(ns), w.wakeups+scheduled
	}
	counters, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return w, err
	}
	for name, counter := range map[string]*int64{"wchar:": &w.bytes, "syscw:": &w.writes} {
		_, rest, _ := strings.Cut(string(counters), name)
		if _, err := fmt.Sscan(rest, counter); err != nil {
			return w, fmt.Errorf("%s of process %d: %w", name, pid, err)
		}
	}
	return w, nil
}

func (d *deployment) work() (all workShares, err error) {
	for _, p := range d.processes() {
		w, err := processWork(p.pid())
		if err != nil {
			return nil, err
		}
		all = append(all, w)
	}
	return all, nil
}

// layoutWork holds the cheapest run of each query on one deployment.
type layoutWork struct {
	stores                  int                   // 0 is a playground
	allowed, withoutShuffle map[string]workShares // with tidb_allow_mpp on and off
}

func measureScaleOut(ctx context.Context, o *options, w io.Writer, dir string) error {
	layouts := []*layoutWork{{}}
	for text := range strings.SplitSeq(o.analytics.scaleOut, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > maxStores {
			return fmt.Errorf("-scaleout: want numbers of stores from 1 to %d, got %q", maxStores, text)
		}
		layouts = append(layouts, &layoutWork{stores: n})
	}
	set := sets.TPCH(o.scale)
	large, _, err := sets.ReadQueries(setFiles, "large")
	if err != nil {
		return err
	}
	for _, q := range large {
		set.Queries = append(set.Queries, tpch.Query{Name: largePrefix + strings.TrimLeft(q.Name, "q0"), Text: q.Text})
	}
	if err := filterQueries(set, o.analytics.queries); err != nil {
		return err
	}
	run := &scaleOutRun{o: *o, set: set, rows: set.LazyFiles(filepath.Join(dir, "rows")), answers: map[string][]string{}}
	for _, l := range layouts {
		if err := run.measure(ctx, l, dir); err != nil {
			return fmt.Errorf("%s: %w", l.name(), err)
		}
	}
	return reportScaleOut(w, o, set, layouts)
}

// scaleOutRun holds what the measurements of all deployments share.
type scaleOutRun struct {
	o       options
	set     *sets.Set
	rows    func() (sets.Files, error)
	answers map[string][]string // the first of each query, with which all others are compared
}

func (r *scaleOutRun) measure(ctx context.Context, l *layoutWork, dir string) (err error) {
	layout := production
	if r.o.analytics.stores = l.stores; l.stores == 0 {
		layout = playground
	}
	s, err := deploy(ctx, &r.o, layout, dir, r.set.Database)
	if err != nil {
		return err
	}
	defer func() { err = s.discard(err) }()
	if err := s.load(ctx, r.set, r.rows); err != nil {
		return err
	}
	// The first pass has the large tables spread over the stores, and the second has their new leaders read the columns.
	for _, wait := range []func(context.Context) error{s.cluster.awaitBalance, s.cluster.settle} {
		for _, q := range r.set.Queries {
			if _, err := r.runQuery(ctx, s, q, true); err != nil {
				return err
			}
		}
		if err := wait(ctx); err != nil {
			return err
		}
	}
	l.allowed, l.withoutShuffle = map[string]workShares{}, map[string]workShares{}
	modes := []map[string]workShares{l.allowed, l.withoutShuffle}
	if l.stores < 2 { // one store has no exchanges
		l.withoutShuffle, modes = l.allowed, modes[:1]
	}
	for range r.o.runs {
		for _, q := range r.set.Queries {
			for i, best := range modes {
				used, err := r.runQuery(ctx, s, q, i == 0)
				if err != nil {
					return err
				}
				if old := best[q.Name]; old == nil || used.total().cpu < old.total().cpu {
					best[q.Name] = used
				}
			}
		}
	}
	log.Printf("%s: TPC-H takes %s ms of CPU time", l.name(), ms(sumOf(l.allowed, false).total().cpu))
	return nil
}

// runQuery runs a query once, checks its answer, and returns what the processes have used meanwhile.
func (r *scaleOutRun) runQuery(ctx context.Context, s *deployedEngine, q tpch.Query, allowMPP bool) (workShares, error) {
	if _, err := s.conn.ExecContext(ctx, fmt.Sprintf("SET tidb_allow_mpp = %t", allowMPP)); err != nil {
		return nil, err
	}
	before, err := s.cluster.work()
	if err != nil {
		return nil, err
	}
	rows, err := s.answer(ctx, q.Text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", q.Name, err)
	}
	after, err := s.cluster.work()
	if err != nil {
		return nil, err
	}
	if err := checkAnswer(r.answers, q.Name, rows); err != nil {
		return nil, fmt.Errorf("%s: %w", q.Name, err)
	}
	return after.plus(before, -1), nil
}

// checkAnswer compares the rows of a query with its first ones, which it keeps in answers.
func checkAnswer(answers map[string][]string, query string, rows []string) error {
	slices.Sort(rows)
	if _, known := answers[query]; !known {
		answers[query] = rows
	}
	if difference := differentRows(answers[query], rows); difference != "" {
		return fmt.Errorf("the answer differs from the first: %s", difference)
	}
	return nil
}

// awaitBalance waits until the regions and their leaders have stayed the same for longer than the pause between two steps of the
// placement driver.
func (d *deployment) awaitBalance(ctx context.Context) error {
	const quiet, most = 20 * time.Second, 4 * time.Minute
	if d.stores() < 2 {
		return nil
	}
	var last []byte
	for begin, changed := time.Now(), time.Now(); time.Since(changed) < quiet; time.Sleep(2 * time.Second) {
		regions, err := d.ctl(ctx, "regions")
		if err != nil {
			return err
		}
		if now := fmt.Append(nil, regions); !bytes.Equal(now, last) {
			last, changed = now, time.Now()
		}
		if time.Since(begin) > most {
			log.Printf("regions are still moving after %s", most)
			break
		}
	}
	return nil
}
