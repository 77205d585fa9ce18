package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Stage is a place for the rows of an empty table, where nobody sees them: an id of its own. Publish puts them in the place of the table,
// all at once. So they need no locks, their keys may be written in any order, and a load that fails leaves nothing.
//
// A Stage has the record of a Job that is to be undone, and that this gateway does not undo as long as it is in use. If the
// gateway dies, another one removes the rows. The job names the table that is to be replaced only when it is: until then that goes its own way.
type Stage struct {
	jobs  *jobRunner
	table *schema.Table // as it was at the beginning
	job   *Job
	leave func()
}

// errUnfinished is why nobody goes on with the job of a Stage.
const errUnfinished = "the load has not come to its end"

// errStaged says that another load has a Stage for the table. Of those that fill it side by side only one can take its place.
var errStaged = errors.New("another load has a stage for the table")

// Stage begins one for a table. It returns nil if the table has rows, is being loaded by others, or is one that has to stay what it is.
func (jr *jobRunner) Stage(ctx context.Context, t *schema.Table, conn uint64, query string) (*Stage, error) {
	fixed := t.Partitioning != nil || len(t.ForeignKeys) > 0 || len(t.ReferencedBy) > 0 || t.JobID != 0 || len(t.Locks) > 0
	if fixed || jr.schemas.Current().ByID(t.ID) == nil { // a temporary table is not known here
		return nil, nil
	}
	if some, err := hasRows(ctx, jr.store, t); err != nil || some {
		return nil, err
	}
	if err := jr.running.starting.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer jr.running.starting.Release(1)
	job := &Job{
		State: JobCancelling, Error: errUnfinished, Conn: conn, Query: query, Created: jr.now().UnixMilli(),
		Loads: true, Table: t.Clone(), Scope: []int64{t.ID},
	}
	job.Owner = jr.gateway
	for {
		err := inTxn(ctx, jr.store, func(txn Txn) error { return (&edit{ctx: ctx, txn: txn}).addStage(job) })
		switch {
		case err == nil:
			return &Stage{jobs: jr, table: t, job: job, leave: jr.running.enter(job.ID)}, nil
		case errors.Is(err, errStaged):
			return nil, nil
		case !isRace(err):
			return nil, err
		}
	}
}

// addStage writes the job of a Stage, and gives it its ids.
func (e *edit) addStage(job *Job) (err error) {
	staged := false
	err = scanJSON(e.ctx, e.txn, jobPrefix, func(other *Job) {
		staged = staged || other.Loads && other.Ended == 0 && slices.Equal(other.Scope, job.Scope)
	})
	if err == nil && staged {
		err = errStaged
	}
	if err != nil {
		return err
	}
	if job.ID, err = e.newID(); err != nil {
		return err
	}
	if err = e.identify(job.Table); err != nil {
		return err
	}
	return e.setJSON(metaKey(jobPrefix, job.ID), job)
}

// ID is the id under which rows are written.
func (s *Stage) ID() int64 { return s.job.Table.ID }

// publishWait bounds the wait for transactions that use the table.
const publishWait = 10 * time.Second

// Publish makes the rows those of the table. It returns false if the table has got others meanwhile, or is in use. The caller must not
// use it.
func (s *Stage) Publish(ctx context.Context, rows int64) (bool, error) {
	jr := s.jobs
	held, err := jr.leases.exclude(WithLockWait(ctx, s.job.Conn, publishWait), s.table.ID)
	if isLockTimeout(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer held.release(ctx)
	same, err := sameTable(s.table, jr.schemas.Current().ByID(s.table.ID))
	if err != nil {
		return false, err
	}
	if !same {
		return false, schema.NewError(mysql.ErrTableDefChanged)
	}
	if some, err := hasRows(ctx, jr.store, s.table); err != nil || some {
		return false, err
	}
	s.job.OldID, s.job.Physical, s.job.Rows, s.job.Error = s.table.ID, s.table.PhysicalIDs(), rows, ""
	if err := jr.endJob(ctx, held, s.job); err != nil {
		return false, err
	}
	s.leave()
	return true, nil
}

// Discard removes the rows of a Stage that was not published. What cannot be removed now is so later, in the background.
func (s *Stage) Discard(ctx context.Context) {
	defer s.leave()
	ctx, cancel := afterwards(ctx)
	defer cancel()
	if err := s.jobs.undoJob(ctx, s.job, errors.New(errUnfinished)); err != nil {
		s.jobs.log.Info("the rows of an unfinished load are still to be removed", "job", s.job.ID, "err", err)
	}
}

// hasRows reports whether a table has any row now.
func hasRows(ctx context.Context, store Store, t *schema.Table) (bool, error) {
	ts, err := store.TS(ctx)
	if err != nil {
		return false, err
	}
	txn := store.BeginAt(ts)
	defer txn.Rollback()
	for _, id := range t.PhysicalIDs() {
		rows := txn.Scan(ctx, kvclient.KeyRange(tablekey.RecordRange(id)), false)
		_, _, some, err := rows.Next()
		rows.Close()
		if err != nil || some {
			return some, err
		}
	}
	return false, nil
}

// sameTable compares definitions. now may be nil.
func sameTable(was, now *schema.Table) (bool, error) {
	if was == now || now == nil {
		return was == now, nil
	}
	a, err := json.Marshal(was)
	if err != nil {
		return false, err
	}
	b, err := json.Marshal(now)
	return bytes.Equal(a, b), err
}
