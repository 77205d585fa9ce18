// Package monitor records the metrics and events of a process, its stores and its placement driver in the activity history.
//
// It polls, so the components know nothing of the history. Each source that can block has its own goroutine.
package monitor

import (
	"context"
	"log/slog"
	"sync"
	"syscall"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// Monitor watches the parts of a cluster that run in this process.
type Monitor struct {
	History *history.Recorder
	Cluster *node.Cluster
	// Memory returns the bytes that the process occupies.
	Memory func() int64
	Log    *slog.Logger
}

// slowInterval is for sources that cost more than a system call. It gives each window of the history a reading.
const slowInterval = history.FineStep * time.Second / 2

// Run polls until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	var polls sync.WaitGroup
	every := func(interval time.Duration, poll func()) {
		polls.Go(func() {
			poll()
			clock.Every(ctx, interval, poll)
		})
	}
	planned := restarts{list: m.Cluster.PD().RestartingStores, log: m.Log} // each watch has a copy
	every(time.Second, (&processWatch{Monitor: m}).poll)
	every(time.Second, (&clockWatch{Monitor: m}).poll)
	for _, s := range m.Cluster.Stores() {
		every(time.Second/2, (&diskWatch{Monitor: m, store: s}).poll)
		slow := &slowWatch{Monitor: m, store: s, slow: map[uint64]*slowPeer{}, restarts: planned}
		every(time.Second, func() { slow.poll(ctx) })
		every(slowInterval, (&storeWatch{Monitor: m, store: s}).poll)
	}
	if m.Cluster.HasPD() {
		members := &memberWatch{Monitor: m, silent: make(map[int64]*condition), restarts: planned}
		every(slowInterval, func() { members.poll(ctx) })
	}
	polls.Wait()
}

// condition is a fault that lasts for some time.
type condition struct{ since time.Time } // of its last event; zero while there is no fault

// repeatAfter is the interval at which a lasting fault is recorded again, so that each period of that length shows it.
const repeatAfter = time.Minute

// set records the beginning or the end of a fault. Both formats take args.
func (c *condition) set(h *history.Recorder, kind history.EventKind, faulty bool, begins, ends string, args ...any) {
	switch {
	case faulty && time.Since(c.since) >= repeatAfter:
		c.since = time.Now()
		h.Event(kind, begins, args...)
	case !faulty && !c.since.IsZero():
		c.since = time.Time{}
		h.Event(history.Recovery, ends, args...)
	}
}

// pauseMin is the time between two polls from which the process counts as paused.
const pauseMin = 3 * time.Second

type processWatch struct {
	*Monitor
	at      time.Time
	usage   syscall.Rusage
	starved condition
}

func (w *processWatch) poll() {
	h, before, since := w.History, w.usage, w.at
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &w.usage); err != nil {
		w.Log.Debug("cannot read the resource usage of the process", "err", err)
		return
	}
	if w.at = time.Now(); since.IsZero() {
		return
	}
	const blockBytes = 512
	elapsed := w.at.Sub(since)
	h.Metric(history.CPU, float64(w.usage.Utime.Nano()+w.usage.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano())/float64(elapsed))
	h.Metric(history.DiskReads, blockBytes*float64(w.usage.Inblock-before.Inblock)/elapsed.Seconds())
	h.Metric(history.DiskWrites, blockBytes*float64(w.usage.Oublock-before.Oublock)/elapsed.Seconds())
	h.Metric(history.Memory, float64(w.Memory()))
	if elapsed >= pauseMin {
		h.EventEnded(history.Fault, elapsed, "The process did not run for %s: it or its machine was paused.",
			elapsed.Round(time.Second))
	}
	w.starved.set(h, history.Pressure, overload.Sustained(), "The process lacks CPU time.", "The process has enough CPU time again.")
}
