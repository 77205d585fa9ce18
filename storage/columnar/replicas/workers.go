package replicas

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// workers runs the jobs of the maintenance goroutine, which alone calls its methods. Manager.mu guards parts and worked.
//
// At most Options.Workers jobs run at a time, and at most one for each part. A job may outlast its round, so that a long one does
// not hold up the other workers.
type workers struct {
	m       *Manager
	running sync.WaitGroup
	ended   *sync.Cond      // of a job
	parts   map[partID]bool // of the running jobs
	worked  bool            // a job has succeeded since the round began
}

func newWorkers(m *Manager) *workers {
	return &workers{m: m, ended: sync.NewCond(&m.mu), parts: map[partID]bool{}}
}

// dispatch starts jobs in their order, except that those of a part with a running job wait. Once a job has succeeded, it starts
// others only while proceed returns true. It returns when a worker is free, and reports whether a job has succeeded.
func (w *workers) dispatch(ctx context.Context, jobs []job, proceed func() bool) (worked bool) {
	m := w.m
	m.mu.Lock()
	defer m.mu.Unlock()
	for {
		if len(w.parts) < m.opts.Workers {
			if len(jobs) == 0 || ctx.Err() != nil || w.worked && !proceed() {
				return w.worked
			}
			if i := slices.IndexFunc(jobs, func(j job) bool { return !w.parts[j.task.partID] }); i >= 0 {
				w.start(ctx, jobs[i])
				copy(jobs[1:], jobs[:i])
				jobs = jobs[1:]
				continue
			}
		}
		w.ended.Wait() // a job is running, and it ends when ctx is done
		m.mu.Unlock()
		m.opts.Resume(ctx)
		m.mu.Lock()
	}
}

// start runs a job in a new goroutine. Its success starts a round, because it may make other jobs due. The caller holds Manager.mu.
func (w *workers) start(ctx context.Context, j job) {
	m := w.m
	w.parts[j.task.partID] = true
	w.running.Go(func() {
		m.opts.Resume(ctx)
		err := j.task.run(ctx, j.work) // run records and logs its error
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(w.parts, j.task.partID)
		if err == nil || errors.Is(err, errTooSmall) {
			w.worked = true
			m.wakeLocked()
		}
		w.ended.Signal()
	})
}
