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
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Stage is a hidden table id into which a bulk load writes the rows of an empty table. Publish atomically replaces the table with
// it. The rows therefore need no locks, their keys can be written in any order, and a failed load leaves nothing behind.
//
// A Stage is recorded as a Job in the cancelling state, which this gateway does not roll back while the Stage is in use. If the
// gateway dies, another one rolls the job back and so deletes the rows. Job.OldID is set only by Publish; until then the target
// table is unaffected.
type Stage struct {
	jobs       *jobRunner
	table      *schema.Table // definition at the start of the load
	job        *Job
	unregister func()
}

// errUnfinished is the failure reason in the job record of an unpublished Stage.
const errUnfinished = "the load has not come to its end"

// errStaged reports that another load already has a Stage for the table. Only one of several concurrent loads can replace the
// table.
var errStaged = errors.New("another load has a stage for the table")

// Stage creates a Stage for t. It returns nil if t has rows, already has a Stage, or cannot be replaced: it is partitioned,
// temporary, locked, part of a foreign key or under a DDL job.
func (jr *jobRunner) Stage(ctx context.Context, t *schema.Table, conn uint64, query string) (*Stage, error) {
	fixed := t.Partitioning != nil || len(t.ForeignKeys) > 0 || len(t.ReferencedBy) > 0 || t.JobID != 0 || len(t.Locks) > 0
	if fixed || jr.schemas.Current().ByID(t.ID) == nil { // temporary tables are not in this schema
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
		err := inTxn(ctx, jr.store, func(txn Txn) error {
			if err := jr.leases.repair.guard(ctx, txn); err != nil {
				return err
			}
			return (&edit{ctx: ctx, txn: txn}).addStage(job)
		})
		switch {
		case err == nil:
			return &Stage{jobs: jr, table: t, job: job, unregister: jr.running.register(job.ID)}, nil
		case errors.Is(err, errStaged):
			return nil, nil
		case !kvutil.IsRace(err):
			return nil, err
		}
	}
}

// addStage assigns ids to the job of a Stage and stores it.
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
	if err = e.assignIDs(job.Table); err != nil {
		return err
	}
	return kvutil.SetJSON(e.txn, metaKey(jobPrefix, job.ID), job)
}

// Table returns the table's definition with the ids under which the rows must be written.
func (s *Stage) Table() *schema.Table { return s.job.Table }

// publishWait bounds how long Publish waits for transactions that use the table.
const publishWait = 10 * time.Second

// Publish replaces the table with the staged rows. It returns false if the table has gained rows meanwhile or stays in use. The
// caller must not hold a metadata lock on the table.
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
	if err := jr.finishJob(ctx, held, s.job); err != nil {
		return false, err
	}
	s.unregister()
	return true, nil
}

// Discard deletes the rows of an unpublished Stage. If that fails, they are deleted in the background.
func (s *Stage) Discard(ctx context.Context) {
	defer s.unregister()
	ctx, cancel := afterwards(ctx)
	defer cancel()
	if err := s.jobs.rollbackJob(ctx, s.job, errors.New(errUnfinished)); err != nil {
		s.jobs.log.Info("rollback of an unfinished load continues in the background", "job", s.job.ID, "err", err)
	}
}

// hasRows reports whether a table currently has any row.
func hasRows(ctx context.Context, store Store, t *schema.Table) (bool, error) {
	ts, err := store.TS(ctx)
	if err != nil {
		return false, err
	}
	txn := store.BeginAt(ts)
	defer txn.Rollback()
	return HasRows(ctx, t, txn.Scan)
}

// sameTable reports whether two definitions are equal. now may be nil.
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

// Scanner is the Scan method of a transaction or a snapshot.
type Scanner func(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator

// HasRows reports whether scan finds a row in the table.
func HasRows(ctx context.Context, t *schema.Table, scan Scanner) (bool, error) {
	for _, id := range t.PhysicalIDs() {
		rows := scan(ctx, kvclient.KeyRange(tablekey.RecordRange(id)), false)
		_, _, found, err := rows.Next()
		rows.Close()
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}
