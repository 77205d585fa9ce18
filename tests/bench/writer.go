package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// writer runs a numbered sequence of statements over several connections. When it has stopped, it has run a prefix of them.
type writer struct {
	statement func(n int) string
	rate      int // statements a second; 0 means as many as possible

	started, done atomic.Int64
	stopping      atomic.Bool
	group         errgroup.Group

	mu        sync.Mutex
	latencies []time.Duration
}

// connection runs a statement.
type connection func(ctx context.Context, text string) error

func (w *writer) start(ctx context.Context, connections []connection) {
	begin := time.Now()
	for _, run := range connections {
		w.group.Go(func() error {
			for !w.stopping.Load() {
				n := w.started.Add(1) - 1
				if w.rate > 0 {
					time.Sleep(time.Until(begin.Add(time.Duration(n) * time.Second / time.Duration(w.rate))))
				}
				text, sent := w.statement(int(n)), time.Now()
				if err := run(ctx, text); err != nil {
					w.stopping.Store(true)
					return fmt.Errorf("%.200s: %w", text, err)
				}
				took := time.Since(sent)
				w.done.Add(1)
				w.mu.Lock()
				w.latencies = append(w.latencies, took)
				w.mu.Unlock()
			}
			return nil
		})
	}
}

func (w *writer) stop() error {
	w.stopping.Store(true)
	return w.group.Wait()
}

// drainLatencies returns the latencies of the statements that have ended since the last call.
func (w *writer) drainLatencies() []time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	latencies := w.latencies
	w.latencies = nil
	return latencies
}
