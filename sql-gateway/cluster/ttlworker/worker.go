// Package ttlworker deletes the expired rows of tables that have a TTL.
//
// Every gateway runs a Worker. The elected leader starts a job for a table when TTL_JOB_INTERVAL has passed since the table's last
// job started. A job deletes the rows that had expired at its start. It uses small transactions, so it can stop at any time; the
// next job deletes the rest. Job state is stored in the meta key space under m_ttl.
package ttlworker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage/kvclient"
)

// Table is a table with a TTL.
type Table struct {
	ID       int64
	DB, Name string
	// Every is the interval between the starts of two jobs.
	Every time.Duration
}

// Settings holds the cluster's tidb_ttl_* variables.
type Settings struct {
	// Enable reports whether jobs may run at this time of day.
	Enable bool
	// Jobs is the maximum number of concurrent jobs.
	Jobs int
}

// Options configures a Worker. All fields except Logger and Tick are required.
type Options struct {
	// ID identifies this gateway.
	ID     string
	Client *kvclient.Client
	// Leads reports whether this gateway is the leader that runs jobs. It acquires the leadership if there is no leader.
	Leads    func(ctx context.Context) (bool, error)
	Settings func(now time.Time) Settings
	Tables   func() []Table
	// Delete deletes the rows of a table that had expired when the job began.
	Delete func(ctx context.Context, t Table, job Progress) error
	// Now returns a time that has certainly passed, or the zero time if none is known.
	Now    func() time.Time
	Logger *slog.Logger
	// Tick is the interval between scheduling rounds. The default is 10 s.
	Tick time.Duration
}

// Progress gives Options.Delete the start time of a job and the callbacks that report its progress.
type Progress struct {
	Start time.Time
	// Expire receives the expiry cutoff that corresponds to Start. Deleted receives the row count of each batch.
	Expire  func(time.Time)
	Deleted func(rows uint64)
}

// Worker schedules TTL jobs. The goroutine that calls Run or Step owns running, which has at most one job per table. Each job has
// its own goroutine and its own State; it closes done when it ends.
type Worker struct {
	o       Options
	running map[int64]*runningJob
	jobs    sync.WaitGroup
}

// runningJob is a job that runs on this gateway.
type runningJob struct {
	cancel context.CancelCauseFunc
	done   chan struct{}
}

// New returns a Worker. Call Run to start it.
func New(o Options) *Worker {
	if o.Tick <= 0 {
		o.Tick = 10 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Worker{o: o, running: make(map[int64]*runningJob)}
}

// Run calls Step at every tick until ctx is done, and then waits for the running jobs.
func (w *Worker) Run(ctx context.Context) {
	defer w.Wait()
	clock.Every(ctx, w.o.Tick, func() {
		if err := w.Step(ctx); err != nil && ctx.Err() == nil {
			w.o.Logger.Warn("cannot schedule TTL jobs", "err", err)
		}
	})
}

// Wait waits until no job is running.
func (w *Worker) Wait() { w.jobs.Wait() }

// errJobCancelled cancels a job when its table is dropped or loses its TTL, when jobs are disabled, or when another gateway
// is to run them.
var errJobCancelled = errors.New("cancelled")

// Step runs one scheduling round: it cancels the jobs that may no longer run and starts those that are due.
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
	if settings.Enable && !now.IsZero() {
		for _, t := range w.o.Tables() {
			tables[t.ID] = t
		}
	}
	for id, r := range w.running {
		if _, wanted := tables[id]; !wanted {
			r.cancel(errJobCancelled)
		}
	}
	if len(tables) == 0 {
		return nil
	}
	leads, err := w.o.Leads(ctx)
	if err != nil {
		return err
	}
	if !leads {
		for _, r := range w.running {
			r.cancel(errJobCancelled)
		}
		return nil
	}
	states, err := Load(ctx, w.o.Client)
	if err != nil {
		return err
	}
	if err := w.pruneStates(ctx, states, tables); err != nil {
		return err
	}
	for id, t := range tables {
		if err := w.startIfDue(ctx, t, states[id], now, settings); err != nil {
			return fmt.Errorf("table %s.%s: %w", t.DB, t.Name, err)
		}
	}
	return nil
}

// pruneStates deletes the state of tables that no longer have a TTL, once their last job is older than historyRetention.
func (w *Worker) pruneStates(ctx context.Context, states map[int64]State, tables map[int64]Table) error {
	for id, s := range states {
		if _, ok := tables[id]; ok || s.Last == nil || w.o.Now().Sub(s.Last.Finish) < historyRetention {
			continue
		}
		if err := deleteState(ctx, w.o.Client, id); err != nil {
			return err
		}
	}
	return nil
}

// startIfDue starts a job for t if one is due and the concurrency limit allows it.
func (w *Worker) startIfDue(ctx context.Context, t Table, s State, now time.Time, settings Settings) error {
	if w.running[t.ID] != nil || len(w.running) >= settings.Jobs {
		return nil
	}
	if s.Current != nil { // the job's owner has died
		s.finishCurrent(now, "timeout")
	} else if s.Last != nil && now.Sub(s.Last.Start).Abs() < t.Every { // a start far in the future is that of a wrong clock
		return nil
	}
	s.Table, s.DB, s.Name = t.ID, t.DB, t.Name
	s.Current = &Job{ID: fmt.Sprintf("%x-%x", t.ID, now.UnixMicro()), Owner: w.o.ID, Start: now, Seen: now, Status: "running"}
	if err := saveState(ctx, w.o.Client, s); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &runningJob{cancel: cancel, done: make(chan struct{})}
	w.running[t.ID] = r
	w.jobs.Go(func() {
		defer close(r.done)
		defer cancel(nil)
		w.runJob(ctx, t, s)
	})
	return nil
}

const (
	// heartbeatInterval is the interval at which a job saves its progress.
	heartbeatInterval = 5 * time.Second
	// finalSaveTimeout bounds saving the final state of a job, which also happens while the gateway shuts down.
	finalSaveTimeout = 2 * time.Second
)

// runJob runs the current job of s and saves its outcome.
func (w *Worker) runJob(ctx context.Context, t Table, s State) {
	job := s.Current
	err := w.o.Delete(ctx, t, Progress{Start: job.Start, Expire: func(at time.Time) { job.Expire = at }, Deleted: func(rows uint64) {
		job.Deleted += rows
		if now := w.o.Now(); now.Sub(job.Seen) >= heartbeatInterval {
			job.Seen = now
			if err := saveState(ctx, w.o.Client, s); err != nil && ctx.Err() == nil {
				w.o.Logger.Warn("cannot save TTL job progress", "db", t.DB, "table", t.Name, "err", err)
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
	s.finishCurrent(w.o.Now(), status)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalSaveTimeout)
	defer cancel()
	if err := saveState(ctx, w.o.Client, s); err != nil {
		w.o.Logger.Warn("cannot save final TTL job state", "db", t.DB, "table", t.Name, "err", err)
	}
}
