// Package ttlworker deletes the rows of tables whose time to live is over.
//
// Every gateway runs a Worker. The one that leads starts a job for each table when TTL_JOB_INTERVAL has passed since the last one began.
// A job deletes what had expired when it began, in small transactions, and so can end at any time: the next one goes on. What jobs have done is
// kept in records of the meta key space, under m_ttl.
package ttlworker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// Table is a table whose rows expire.
type Table struct {
	ID       int64
	DB, Name string
	// Every is the time from the start of one job to the next.
	Every time.Duration
}

// Settings are the variables tidb_ttl_... of the cluster.
type Settings struct {
	// Enable: jobs may run at this time of day.
	Enable bool
	// Jobs is how many run at a time.
	Jobs int
}

// Options of a Worker. All but Logger and Tick are needed.
type Options struct {
	// ID tells this gateway from others.
	ID     string
	Client *kvclient.Client
	// Leads reports whether this gateway is the one that runs jobs, and makes it so if no other is.
	Leads    func(ctx context.Context) (bool, error)
	Settings func(now time.Time) Settings
	Tables   func() []Table
	// Delete deletes the rows of a table that had expired when the job began.
	Delete func(ctx context.Context, t Table, job Progress) error
	Now    func() time.Time
	Logger *slog.Logger
	// Tick is how often the worker looks at everything, 10 s by default.
	Tick time.Duration
}

// Progress is what Delete tells of a job.
type Progress struct {
	Start time.Time
	// Expire is told the time of the rows that have just expired at Start, and Deleted the number of rows of each batch.
	Expire  func(time.Time)
	Deleted func(rows uint64)
}

// Worker is run by one goroutine. Its jobs have others.
type Worker struct {
	o       Options
	running map[int64]*run
	ended   sync.WaitGroup
}

// run is a job under way here.
type run struct {
	cancel context.CancelCauseFunc
	done   chan struct{}
}

// New makes a Worker; Run is its life.
func New(o Options) *Worker {
	if o.Tick <= 0 {
		o.Tick = 10 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Worker{o: o, running: make(map[int64]*run)}
}

// Run works until ctx is done.
func (w *Worker) Run(ctx context.Context) {
	tick := time.NewTicker(w.o.Tick)
	defer tick.Stop()
	defer w.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if err := w.Step(ctx); err != nil && ctx.Err() == nil {
			w.o.Logger.Warn("cannot look for expired rows", "err", err)
		}
	}
}

// Wait returns when no job runs.
func (w *Worker) Wait() { w.ended.Wait() }

// errNotWanted ends a job whose table is gone or does not expire any more, or at a time when no jobs are to run.
var errNotWanted = errors.New("cancelled")

// Step starts the jobs that are due, and ends those that are not wanted any more.
func (w *Worker) Step(ctx context.Context) error {
	for id, r := range w.running {
		select {
		case <-r.done:
			delete(w.running, id)
		default:
		}
	}
	now := w.o.Now()
	settings := w.o.Settings(now)
	tables := map[int64]Table{}
	if settings.Enable {
		for _, t := range w.o.Tables() {
			tables[t.ID] = t
		}
	}
	for id, r := range w.running {
		if _, wanted := tables[id]; !wanted {
			r.cancel(errNotWanted)
		}
	}
	if len(tables) == 0 {
		return nil
	}
	leads, err := w.o.Leads(ctx)
	if err != nil || !leads {
		return err
	}
	states, err := Load(ctx, w.o.Client)
	if err != nil {
		return err
	}
	if err := w.forget(ctx, states, tables); err != nil {
		return err
	}
	for id, t := range tables {
		if err := w.start(ctx, t, states[id], now, settings); err != nil {
			return fmt.Errorf("table %s.%s: %w", t.DB, t.Name, err)
		}
	}
	return nil
}

// forget removes the state of tables that do not expire any more, once their last job is long over.
func (w *Worker) forget(ctx context.Context, states map[int64]State, tables map[int64]Table) error {
	for id, s := range states {
		if _, ok := tables[id]; ok || s.Last == nil || w.o.Now().Sub(s.Last.Finish) < historyTime {
			continue
		}
		if err := remove(ctx, w.o.Client, id); err != nil {
			return err
		}
	}
	return nil
}

// start starts the job of a table if it is due.
func (w *Worker) start(ctx context.Context, t Table, s State, now time.Time, settings Settings) error {
	if w.running[t.ID] != nil || len(w.running) >= settings.Jobs {
		return nil
	}
	if s.Current != nil { // its gateway is gone
		s.end(now, "timeout")
	} else if s.Last != nil && now.Before(s.Last.Start.Add(t.Every)) {
		return nil
	}
	s.Table, s.DB, s.Name = t.ID, t.DB, t.Name
	s.Current = &Job{ID: fmt.Sprintf("%x-%x", t.ID, now.UnixMicro()), Owner: w.o.ID, Start: now, Seen: now, Status: "running"}
	if err := save(ctx, w.o.Client, s); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &run{cancel: cancel, done: make(chan struct{})}
	w.running[t.ID] = r
	w.ended.Go(func() {
		defer close(r.done)
		defer cancel(nil)
		w.run(ctx, t, s)
	})
	return nil
}

const (
	// seenEvery is how often a job tells what it has done.
	seenEvery = 5 * time.Second
	// lastWords bounds the time for noting the end of a job when its gateway stops.
	lastWords = 2 * time.Second
)

// run runs a job to its end.
func (w *Worker) run(ctx context.Context, t Table, s State) {
	job := s.Current
	err := w.o.Delete(ctx, t, Progress{Start: job.Start, Expire: func(at time.Time) { job.Expire = at }, Deleted: func(rows uint64) {
		job.Deleted += rows
		if now := w.o.Now(); now.Sub(job.Seen) >= seenEvery {
			job.Seen = now
			if err := save(ctx, w.o.Client, s); err != nil && ctx.Err() == nil {
				w.o.Logger.Warn("cannot note what a TTL job has done", "db", t.DB, "table", t.Name, "err", err)
			}
		}
	}})
	status := "finished"
	switch {
	case ctx.Err() != nil:
		status = "cancelled"
	case err != nil:
		status, job.Error = "error", err.Error()
		w.o.Logger.Warn("TTL job failed", "db", t.DB, "table", t.Name, "deleted", job.Deleted, "err", err)
	}
	s.end(w.o.Now(), status)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWords)
	defer cancel()
	if err := save(ctx, w.o.Client, s); err != nil {
		w.o.Logger.Warn("cannot note the end of a TTL job", "db", t.DB, "table", t.Name, "err", err)
	}
}
