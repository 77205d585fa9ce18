package catalog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// historyMax is how many ended jobs are kept.
	historyMax = 100
	// jobsTick is how often a running job looks whether it is to end.
	jobsTick = time.Second
)

// runningJobs are those of this gateway.
type runningJobs struct {
	// starting is held, by one of startingMax, while a job has a record and is not in ids yet.
	starting *semaphore.Weighted

	mu  sync.Mutex
	ids map[int64]struct{}
}

// startingMax is how many jobs may begin at the same time.
const startingMax = 1 << 20

func (r *runningJobs) init() {
	r.starting = semaphore.NewWeighted(startingMax)
	r.ids = make(map[int64]struct{})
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
func (c *Catalog) watchJob(ctx context.Context, job *Job) (context.Context, func()) {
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
			err := c.inTxn(ctx, func(txn Txn) (err error) {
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
func (c *Catalog) followJobs(ctx context.Context, background *sync.WaitGroup) error {
	now, err := c.store.TS(ctx)
	if err != nil {
		return err
	}
	if err := c.jobs.starting.Acquire(ctx, startingMax); err != nil {
		return err
	}
	defer c.jobs.starting.Release(startingMax)
	var orphans []*Job
	err = c.inTxn(ctx, func(txn Txn) error {
		orphans = nil
		var jobs []*Job
		if err := scanJSON(ctx, txn, jobPrefix, func(j *Job) { jobs = append(jobs, j) }); err != nil || len(jobs) == 0 {
			return err
		}
		members, err := membersOf(ctx, txn)
		for _, j := range jobs {
			own := c.members == nil || j.Owner == c.members.id
			if own && !c.jobs.has(j.ID) || !own && members[j.Owner].Expires <= now {
				orphans = append(orphans, j)
			}
		}
		return err
	})
	for _, job := range orphans {
		leave := c.jobs.enter(job.ID)
		background.Go(func() {
			defer leave()
			if err := c.adoptJob(ctx, job); err != nil && ctx.Err() == nil {
				c.log.Warn("cannot go on with a DDL job; retrying", "job", job.ID, "query", job.Query, "err", err)
			}
		})
	}
	return err
}

// adoptJob makes this gateway the owner of a job, and takes it to its end.
func (c *Catalog) adoptJob(ctx context.Context, job *Job) error {
	owner := job.Owner
	if c.members != nil {
		owner = c.members.id
	}
	err := c.inTxn(ctx, func(txn Txn) error {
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
		return c.undoJob(ctx, job, errCancelledJob)
	case job.State == JobCancelling:
		return c.undoJob(ctx, job, errors.New(job.Error))
	case job.State != JobRunning:
		return c.sweepJob(ctx, job)
	case job.Exclusive != "": // writers may have changed rows since
		return c.undoJob(ctx, job, errAbandoned)
	}
	c.log.Info("going on with a DDL job", "job", job.ID, "query", job.Query, "rows", job.Rows)
	err = c.resumeJob(ctx, job)
	if err == nil || ctx.Err() != nil || c.leavesJob(err) {
		return err
	}
	c.log.Warn("DDL job failed", "job", job.ID, "query", job.Query, "err", err)
	return c.undoJob(ctx, job, err)
}

// errAbandoned is why a job has failed that nobody can go on with.
var errAbandoned = errors.New("the gateway that ran it has ended")

// resumeJob goes on with a job, from the beginning if the last gateway has left it in the middle of a step, or too long ago.
func (c *Catalog) resumeJob(ctx context.Context, job *Job) error {
	if job.CanResume() {
		_, err := c.runJob(ctx, nil, job)
		var old *kvclient.GCTooEarlyError
		if !errors.As(err, &old) {
			return err
		}
	}
	if err := c.restartJob(ctx, job); err != nil {
		return err
	}
	_, err := c.runJob(ctx, nil, job)
	return err
}

// restartJob removes what a job has written and begins anew.
func (c *Catalog) restartJob(ctx context.Context, job *Job) error {
	for _, r := range job.written() {
		if err := c.store.DeleteRange(ctx, r); err != nil {
			return err
		}
	}
	job.Progress = Progress{}
	if err := c.closeSegment(ctx, job); err != nil {
		return err
	}
	closed := job.Closed
	job.Progress = Progress{AsOf: job.ClosedAt}
	return c.store.DeleteRange(ctx, ChangeLogRange(job.OldID, closed))
}

// CancelJob has a job end, wherever it runs. The error is TiDB's for one that does not run.
func (c *Catalog) CancelJob(ctx context.Context, id int64) error {
	for {
		err := c.inTxn(ctx, func(txn Txn) error {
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
func (c *Catalog) Jobs(ctx context.Context) (jobs []*Job, err error) {
	err = c.inTxn(ctx, func(txn Txn) error {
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

// reserved is the next AUTO_INCREMENT value of a table as this gateway would give it out, 0 if it has none.
func (c *idCache) reserved(ctx context.Context, table int64) (uint64, error) {
	r := c.get(autoIncPrefix, table)
	if err := r.use.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer r.use.Release(1)
	if r.next < r.end {
		return r.next, nil
	}
	return 0, nil
}
