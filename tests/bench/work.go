package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A machine with fewer cores than processes cannot show by elapsed time how work is divided among them, so benchmarks of clusters
// report the CPU time of each process and the bytes that it writes.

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
