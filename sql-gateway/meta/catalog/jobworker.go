package catalog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// historyMax is how many ended jobs are kept.
	historyMax = 100
	// jobsTick is how often a running job looks whether it is to end.
	jobsTick = time.Second
)

// jobRunner runs the DDL jobs of this gateway (rebuild.go, stage.go) and adopts the jobs of gateways that have failed. It is safe for
// concurrent use: running is its only mutable state. The job records in the cluster determine which gateway owns a job.
type jobRunner struct {
	store   Store
	log     *slog.Logger
	gateway string // Options.ID
	now     func() time.Time
	// These are Stopping, Copier and CheckRows of Options.
	stopping     context.Context
	newCopier    func(ctx context.Context, job *Job) (Copier, error)
	checkParents func(ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table) error

	schemas *schemaCache
	leases  *leaseManager
	changer *schemaChanger
	stats   *statsCache
	deletes *deleteRanges
	ids     *autoid.Allocator

	running *runningJobs
}

// runningJobs are those of this gateway.
type runningJobs struct {
	// starting is held, by one of startingMax, while a job has a record and is not in ids yet.
	starting *semaphore.Weighted

	mu  sync.Mutex
	ids map[int64]struct{}
}

// startingMax is how many jobs may begin at the same time.
const startingMax = 1 << 20

func newRunningJobs() *runningJobs {
	return &runningJobs{starting: semaphore.NewWeighted(startingMax), ids: make(map[int64]struct{})}
}

// enter notes that a job runs here, until the function is called that it returns.
func (r *runningJobs) enter(id int64) (leave func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ids[id] = struct{}{}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.ids, id)
	}
}

func (r *runningJobs) has(id int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.ids[id]
	return ok
}

// watchJob ends the context that it returns when a job is to end, or was taken over.
func (jr *jobRunner) watchJob(ctx context.Context, job *Job) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	id, owner := job.ID, job.Owner
	watching.Go(func() {
		tick := time.NewTicker(jobsTick)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			var now *Job
			err := inTxn(ctx, jr.store, func(txn Txn) (err error) {
				now, err = readJob(ctx, txn, id)
				return err
			})
			switch {
			case err != nil: // whether it is to end is known later
			case now == nil || now.Owner != owner:
				cancel(errJobLost)
			case now.State == JobCancelling:
				cancel(errCancelledJob)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}
}

// followJobs goes on with jobs whose gateways are gone, and ends those that have failed and could not be ended at once.
func (jr *jobRunner) followJobs(ctx context.Context, background *sync.WaitGroup) error {
	now, err := jr.store.TS(ctx)
	if err != nil {
		return err
	}
	if err := jr.running.starting.Acquire(ctx, startingMax); err != nil {
		return err
	}
	defer jr.running.starting.Release(startingMax)
	var orphans []*Job
	err = inTxn(ctx, jr.store, func(txn Txn) error {
		orphans = nil
		var jobs []*Job
		if err := scanJSON(ctx, txn, jobPrefix, func(j *Job) { jobs = append(jobs, j) }); err != nil || len(jobs) == 0 {
			return err
		}
		members, err := membersOf(ctx, txn)
		for _, j := range jobs {
			own := jr.gateway == "" || j.Owner == jr.gateway
			if own && !jr.running.has(j.ID) || !own && members[j.Owner].Expires <= now {
				orphans = append(orphans, j)
			}
		}
		return err
	})
	for _, job := range orphans {
		leave := jr.running.enter(job.ID)
		background.Go(func() {
			defer leave()
			if err := jr.adoptJob(ctx, job); err != nil && ctx.Err() == nil {
				jr.log.Warn("cannot go on with a DDL job; retrying", "job", job.ID, "query", job.Query, "err", err)
			}
		})
	}
	return err
}

// adoptJob makes this gateway the owner of a job, and takes it to its end.
func (jr *jobRunner) adoptJob(ctx context.Context, job *Job) error {
	owner := job.Owner
	if jr.gateway != "" {
		owner = jr.gateway
	}
	err := inTxn(ctx, jr.store, func(txn Txn) error {
		now, err := readJob(ctx, txn, job.ID)
		if err != nil {
			return err
		}
		if now == nil || now.Owner != job.Owner {
			return errJobLost
		}
		now.Owner = owner
		*job = *now
		return setJSON(txn, metaKey(jobPrefix, job.ID), job)
	})
	if errors.Is(err, errJobLost) || isRace(err) {
		return nil // another gateway was faster
	}
	if err != nil {
		return err
	}
	switch {
	case job.State == JobCancelling && job.Error == "":
		return jr.undoJob(ctx, job, errCancelledJob)
	case job.State == JobCancelling:
		return jr.undoJob(ctx, job, errors.New(job.Error))
	case job.State != JobRunning:
		return jr.sweepJob(ctx, job)
	case job.Exclusive != "": // writers may have changed rows since
		return jr.undoJob(ctx, job, errAbandoned)
	}
	jr.log.Info("going on with a DDL job", "job", job.ID, "query", job.Query, "rows", job.Rows)
	err = jr.resumeJob(ctx, job)
	if err == nil || ctx.Err() != nil || jr.leavesJob(err) {
		return err
	}
	jr.log.Warn("DDL job failed", "job", job.ID, "query", job.Query, "err", err)
	return jr.undoJob(ctx, job, err)
}

// errAbandoned is why a job has failed that nobody can go on with.
var errAbandoned = errors.New("the gateway that ran it has ended")

// resumeJob goes on with a job, from the beginning if the last gateway has left it in the middle of a step, or too long ago.
func (jr *jobRunner) resumeJob(ctx context.Context, job *Job) error {
	if job.CanResume() {
		_, err := jr.runJob(ctx, nil, job)
		var old *kvclient.GCTooEarlyError
		if !errors.As(err, &old) {
			return err
		}
	}
	if err := jr.restartJob(ctx, job); err != nil {
		return err
	}
	_, err := jr.runJob(ctx, nil, job)
	return err
}

// restartJob removes what a job has written and begins anew.
func (jr *jobRunner) restartJob(ctx context.Context, job *Job) error {
	for _, r := range job.written() {
		if err := jr.store.DeleteRange(ctx, r); err != nil {
			return err
		}
	}
	job.Progress = Progress{}
	if err := jr.closeSegment(ctx, job); err != nil {
		return err
	}
	closed := job.Closed
	job.Progress = Progress{AsOf: job.ClosedAt}
	return jr.store.DeleteRange(ctx, ChangeLogRange(job.OldID, closed))
}

// CancelJob has a job end, wherever it runs. The error is TiDB's for one that does not run.
func (jr *jobRunner) CancelJob(ctx context.Context, id int64) error {
	for {
		err := inTxn(ctx, jr.store, func(txn Txn) error {
			job, err := readJob(ctx, txn, id)
			if err != nil {
				return err
			}
			if job == nil || job.State != JobRunning && job.State != JobCancelling {
				return errNoJob(id)
			}
			job.State = JobCancelling
			return setJSON(txn, metaKey(jobPrefix, id), job)
		})
		if !isRace(err) {
			return err
		}
	}
}

func errNoJob(id int64) error {
	return &mysql.SQLError{Code: 8224, State: mysql.DefaultMySQLState, Message: fmt.Sprintf("DDL Job:%d not found", id)}
}

// Jobs lists the jobs of the cluster, those first that run, then the latest.
func (jr *jobRunner) Jobs(ctx context.Context) (jobs []*Job, err error) {
	err = inTxn(ctx, jr.store, func(txn Txn) error {
		jobs = nil
		var ended []*Job
		if err := scanJSON(ctx, txn, jobPrefix, func(j *Job) { jobs = append(jobs, j) }); err != nil {
			return err
		}
		if err := scanJSON(ctx, txn, historyPrefix, func(j *Job) { ended = append(ended, j) }); err != nil {
			return err
		}
		for i := len(ended) - 1; i >= 0; i-- {
			jobs = append(jobs, ended[i])
		}
		return nil
	})
	return jobs, err
}

// addHistory keeps the record of a job that has ended, without what only running ones need.
func addHistory(ctx context.Context, txn Txn, job *Job) error {
	ended := *job
	ended.Position, ended.Ingest = nil, nil
	ended.Table = &schema.Table{ID: job.Table.ID, DB: job.Table.DB, DBID: job.Table.DBID, Name: job.Table.Name}
	var ids []int64
	if err := scanJSON(ctx, txn, historyPrefix, func(j *Job) { ids = append(ids, j.ID) }); err != nil {
		return err
	}
	for i := range len(ids) - historyMax + 1 {
		if err := txn.Delete(metaKey(historyPrefix, ids[i])); err != nil {
			return err
		}
	}
	return setJSON(txn, metaKey(historyPrefix, job.ID), &ended)
}

// keepRowIDs has the hidden row ids of a table's new form go on after those that its rows have.
func (e *edit) keepRowIDs(job *Job, fresh *schema.Table) error {
	if fresh.HandleColumns() != nil {
		return nil
	}
	next := uint64(job.Number) + 1
	old, err := e.txn.Get(e.ctx, metaKey(rowIDPrefix, job.OldID))
	if err != nil {
		return err
	}
	if len(old) == 8 {
		next = max(next, binary.BigEndian.Uint64(old))
	}
	return e.txn.Set(metaKey(rowIDPrefix, fresh.ID), binary.BigEndian.AppendUint64(nil, next))
}
