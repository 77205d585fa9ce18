package catalog

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// An ALTER TABLE that must read the rows of its table runs as a Job: an online schema change with the following steps. The table is
// locked exclusively, which blocks all other statements, only where noted.
//
//	start     exclusive   writers begin to record changed rows in the change log
//	copy                  a snapshot of the rows is backfilled into a new table or into new indexes;
//	                      the first batch still holds the lock, so a small table goes straight to the end
//	catch up  exclusive   writers switch to a new segment of the change log
//	                      the rows in the closed segment are updated in the copy; this happens periodically
//	                      while a large table is copied, and afterwards until a round is fast
//	verify                the complete copy is compared with the table by checksum, and again after each later catch-up
//	end       exclusive   the last segment is applied and the new definition replaces the old one
//
// Writers therefore never wait for the backfill, and never fail on a constraint of the new definition. After each step the copy
// matches the table at a single timestamp, so a duplicate unique key in the copy is a real violation.
//
// A job whose copy cannot catch up locks the table for its whole duration; see Copier.NeedsLock.

const (
	// catchUpMax is the duration below which a catch-up round is fast enough to start the final, exclusive step.
	catchUpMax = 200 * time.Millisecond
	// copyBatchesMax is the number of batches that are copied from one snapshot, about 30 million rows.
	copyBatchesMax = 4096
	// catchUpRounds limits the attempts to get below catchUpMax. Writers that outpace the job then wait during the final step.
	catchUpRounds = 10
)

// rebuild creates and runs a job. The caller holds the exclusive metadata lock of the table.
func (jr *jobRunner) rebuild(ctx context.Context, held *exclusive, job *Job) ([]schema.Warning, error) {
	if jr.newCopier == nil {
		return nil, schema.NotSupported("changing the rows of an existing table")
	}
	unregister, err := jr.startJob(ctx, held, job)
	if err != nil {
		return nil, err
	}
	defer unregister()
	warnings, err := jr.runJob(ctx, held, job)
	lost := errors.Is(err, errJobLost)
	if !lost && (err == nil || jr.skipsRollback(err)) {
		return warnings, err
	}
	held.release(ctx)
	if !lost {
		undoing, cancel := afterwards(ctx)
		defer cancel()
		undoErr := jr.rollbackJob(undoing, job, err)
		if lost = errors.Is(undoErr, errJobLost); undoErr != nil && !lost {
			jr.log.Info("rollback of a failed DDL job continues in the background", "job", job.ID, "err", undoErr)
		}
	}
	if lost {
		err = jr.awaitNewOwner(ctx, job, err)
	}
	return nil, err
}

// skipsRollback reports whether a job that stopped with err must be left unchanged for adoptOrphans or its new owner: it was taken
// over, the outcome of a commit is undetermined, or this gateway is shutting down.
func (jr *jobRunner) skipsRollback(err error) bool {
	return errors.Is(err, errJobLost) || kvutil.IsUndetermined(err) || jr.stopping != nil && jr.stopping.Err() != nil
}

// startJob assigns ids to a job and to the table that it may create, stores the job, and enables the change log. The table stays
// locked. The job counts as running on this gateway until unregister is called.
func (jr *jobRunner) startJob(ctx context.Context, held *exclusive, job *Job) (unregister func(), err error) {
	if err := jr.running.starting.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer jr.running.starting.Release(1)
	job.State, job.Created = JobRunning, jr.now().UnixMilli()
	job.Owner = jr.gateway
	rewrites := job.Table.ID == 0
	job.Logged = changes.ChangeOf(ctx)
	start := func(e *edit) (err error) {
		e.logged = nil
		now := e.next.ByID(job.OldID)
		if now == nil {
			return schema.NoSuchTable(job.Table.DB, job.Table.Name)
		}
		if job.ID, err = e.newID(); err != nil {
			return err
		}
		if r, _ := ctx.Value(repetitionKey{}).(Repetition); r.Started != nil {
			r.Started(job.ID)
		}
		job.FirstSegment = firstSegment(job.ID)
		if rewrites {
			if err = e.assignIDs(job.Table); err != nil {
				return err
			}
		} else if err = e.assignNewPartitionIDs(job.Table, job.Physical); err != nil {
			return err
		}
		e.needs = append(e.needs, job.Table.Needs()...) // reject now what could not be published at the end
		during := now.Clone()
		// No later job gets the ids of this one's indexes, because the cleanup of a rollback may delete their ranges at any time.
		during.MaxIndexID = max(during.MaxIndexID, job.Table.MaxIndexID)
		during.JobID, during.ChangeLog = job.ID, job.FirstSegment
		return errors.Join(e.putTable(during), kvutil.SetJSON(e.txn, metaKey(jobPrefix, job.ID), job))
	}
	if err := jr.changer.changeLocal(ctx, held, start); err != nil {
		return nil, err
	}
	return jr.running.register(job.ID), nil
}

// runJob runs a job from its checkpoint to completion. held is the lock of a job that has just started, or nil for a resumed one.
func (jr *jobRunner) runJob(ctx context.Context, held *exclusive, job *Job) (_ []schema.Warning, err error) {
	ctx, stop := jr.watchJob(ctx, job)
	defer stop()
	defer func() {
		switch {
		case err == nil || kvutil.IsUndetermined(err):
		case ctx.Err() != nil:
			err = context.Cause(ctx)
		case kvutil.IsRace(err): // the conflict may be with a cancellation or takeover
			if ended := inTxn(ctx, jr.store, func(txn Txn) error { return job.check(ctx, txn) }); ended != nil {
				err = ended
			}
		}
	}()
	done := false
	if held != nil {
		if job.AsOf, err = jr.store.TS(ctx); err != nil {
			return nil, err
		}
	}
	copier, err := jr.newCopier(ctx, job)
	if err != nil {
		return nil, err
	}
	defer copier.Close()
	if job.Exclusive = cmp.Or(job.Exclusive, copier.NeedsLock()); job.Exclusive != "" && held == nil {
		return nil, errAbandoned
	}
	var warnings []schema.Warning
	if held != nil {
		if done, err = copier.Copy(ctx, 1); err != nil {
			return nil, err
		}
		if !done && job.Exclusive != "" {
			warnings = append(warnings, schema.Warnf(mysql.ErrUnknown, "The table was locked while it was changed: %s", job.Exclusive))
			if done, err = copyLocked(ctx, copier); err != nil {
				return nil, err
			}
		}
	}
	if done {
		if err := copier.Verify(ctx); err != nil {
			return nil, err
		}
	} else {
		held.release(ctx)
		if held, err = jr.copyOnline(ctx, job, copier); err != nil {
			return nil, err
		}
		defer held.release(ctx)
	}
	return append(warnings, copier.Warnings()...), jr.finishJob(ctx, held, job)
}

// copyLocked backfills the rest of a table that stays locked exclusively.
func copyLocked(ctx context.Context, copier Copier) (done bool, err error) {
	for !done && err == nil {
		done, err = copier.Copy(ctx, copyBatchesMax)
	}
	return done, err
}

// copyOnline backfills the table while transactions use it. On success the copy is complete and verified, and the table is
// locked exclusively.
func (jr *jobRunner) copyOnline(ctx context.Context, job *Job, copier Copier) (*exclusive, error) {
	if err := jr.leases.waitForVersion(ctx, jr.schemas.Current().Version); err != nil {
		return nil, err
	}
	for done := job.Copied; !done; {
		var err error
		if done, err = copier.Copy(ctx, copyBatchesMax); err != nil {
			return nil, err
		}
		if !done { // advance the snapshot, or it would hold back garbage collection for the whole backfill
			if _, err := jr.catchUp(ctx, job, copier); err != nil {
				return nil, err
			}
		}
	}
	if err := copier.Verify(ctx); err != nil {
		return nil, err
	}
	for range catchUpRounds {
		took, err := jr.catchUp(ctx, job, copier)
		if err != nil {
			return nil, err
		}
		if took < catchUpMax {
			break
		}
	}
	held, err := jr.leases.exclude(ctx, job.Scope...)
	if err != nil {
		return nil, err
	}
	now, err := jr.store.TS(ctx)
	if err == nil {
		err = copier.Apply(ctx, jr.schemas.Current().ByID(job.OldID).ChangeLog, now)
	}
	if err != nil {
		held.release(ctx)
		return nil, err
	}
	return held, nil
}

// catchUp closes a segment of the change log and applies it to the copy. It returns how long applying and deleting it took.
func (jr *jobRunner) catchUp(ctx context.Context, job *Job, copier Copier) (time.Duration, error) {
	if job.Closed == 0 {
		if err := jr.closeSegment(ctx, job.OldID, func(*edit, *schema.Table) (*Job, error) { return job, nil }); err != nil {
			return 0, err
		}
	}
	began, closed := jr.now(), job.Closed
	if err := copier.Apply(ctx, closed, job.ClosedAt); err != nil {
		return 0, err
	}
	err := jr.deleteLog(ctx, ChangeLogRange(job.OldID, closed))
	return jr.now().Sub(began), err
}

// closeSegment switches the writers of a table to the next segment of its change log. prepare runs in the schema change. It may
// edit the draft of the table, and returns the job in which the closed segment is to be recorded.
func (jr *jobRunner) closeSegment(ctx context.Context, table int64, prepare func(*edit, *schema.Table) (*Job, error)) error {
	held, err := jr.leases.exclude(ctx, table)
	if err != nil {
		return err
	}
	defer held.release(ctx)
	ts, err := jr.store.TS(ctx)
	if err != nil {
		return err
	}
	return jr.changer.change(ctx, held, func(e *edit) error {
		e.logged = nil
		t := e.next.ByID(table)
		if t == nil { // another owner has completed the job
			return errJobLost
		}
		t = t.Clone()
		job, err := prepare(e, t)
		if err != nil {
			return err
		}
		job.Closed, job.ClosedAt = t.ChangeLog, ts
		t.ChangeLog++
		if err := jr.fenceSegment(ctx, ChangeLogRange(t.ID, t.ChangeLog)); err != nil {
			return err
		}
		return errors.Join(e.putTable(t), job.Save(ctx, e.txn))
	})
}

// finishJob publishes the new definition and cleans up after the job.
func (jr *jobRunner) finishJob(ctx context.Context, held *exclusive, job *Job) error {
	fresh := job.Table.Clone()
	ts, err := jr.store.TS(ctx)
	if err != nil {
		return err
	}
	fresh.SchemaTS = ts
	if err := jr.checkNewKeys(ctx, job, fresh); err != nil {
		return err
	}
	if fresh.AutoColumn() != nil && (job.Renumber || job.Rewrites()) {
		if old := jr.schemas.Current().ByID(job.OldID); old != nil && !job.Renumber { // the values of deleted rows stay used
			next, err := jr.ids.PeekAutoInc(ctx, old)
			if err != nil {
				return err
			}
			fresh.AutoIncStart = max(fresh.AutoIncStart, next)
		}
		if err := rebaseAutoInc(ctx, jr.store, fresh); err != nil {
			return err
		}
	}
	err = jr.changer.change(ctx, held, func(e *edit) error {
		if e.logged = job.Logged; job.Loads {
			e.logged = &changes.SchemaChange{Filled: fresh.ID}
		}
		return errors.Join(job.Save(ctx, e.txn), e.replaceTable(job, fresh), e.storeFinalState(job, JobSynced, jr.now()))
	})
	if err != nil {
		return err
	}
	if job.Rewrites() {
		jr.ids.Forget(job.OldID)
		jr.stats.dropStats(job.OldID)
		jr.stats.AddRows(map[int64]int64{fresh.ID: job.Rows})
	}
	jr.stats.AddRows(job.Counts)
	if err := jr.cleanUpJob(ctx, job); err != nil {
		jr.log.Warn("cannot clean up after a DDL job; retrying", "job", job.ID, "table", fresh.Name, "err", err)
	}
	return nil
}

// checkNewKeys validates the foreign keys that a job adds. The parent tables may have changed since the job started, and rows may
// lack a parent row.
func (jr *jobRunner) checkNewKeys(ctx context.Context, job *Job, fresh *schema.Table) error {
	var keys []*schema.ForeignKey
	for _, name := range job.CheckKeys {
		f := fresh.ForeignKey(name)
		if err := jr.schemas.Current().CheckForeignKey(fresh, f, true, true); err != nil {
			return err
		}
		keys = append(keys, f)
	}
	return jr.checkRows(ctx, fresh, keys)
}

// replaceTable replaces the job's table with its new definition.
func (e *edit) replaceTable(job *Job, fresh *schema.Table) error {
	old := e.next.ByID(job.OldID)
	if old == nil {
		return schema.NoSuchTable(fresh.DB, fresh.Name)
	}
	if job.Rewrites() {
		if err := e.carryOverRowIDs(job, fresh); err != nil {
			return err
		}
		if err := e.dropTable(old); err != nil {
			return err
		}
	} else if fresh.AutoIncEra != old.AutoIncEra {
		if err := e.txn.Delete(metaKey(autoIncPrefix, fresh.ID)); err != nil {
			return err
		}
	}
	fresh.Locks = old.Locks // they may have changed while the job ran
	e.next.PutTable(fresh)
	e.next.FollowAltered(old, fresh)
	if n := job.Rename; n != nil {
		if _, err := e.next.Rename(fresh.DB, fresh.Name, n.DB, n.Table); err != nil {
			return err
		}
	}
	return e.putTable(e.next.ByID(fresh.ID))
}

// rollbackJob rolls back a failed job and leaves the table as it was. It marks the job as cancelling first, so that no gateway
// resumes the job while the rollback waits for the metadata lock.
func (jr *jobRunner) rollbackJob(ctx context.Context, job *Job, cause error) error {
	if err := jr.failJob(ctx, job, cause); err != nil {
		return err
	}
	held, err := jr.leases.exclude(ctx, job.OldID)
	if err != nil {
		return err
	}
	defer held.release(ctx)
	err = jr.changer.change(ctx, held, func(e *edit) error {
		e.logged = nil
		if t := e.next.ByID(job.OldID); t != nil && t.JobID == job.ID {
			t = t.Clone()
			t.JobID, t.ChangeLog = 0, 0
			if err := e.putTable(t); err != nil {
				return err
			}
		}
		return e.storeFinalState(job, JobCancelled, jr.now())
	})
	if err != nil {
		return err
	}
	return jr.cleanUpJob(ctx, job)
}

// failJob marks a job as cancelling and records the cause.
func (jr *jobRunner) failJob(ctx context.Context, job *Job, cause error) error {
	for {
		err := inTxn(ctx, jr.store, func(txn Txn) error {
			now, err := readJob(ctx, txn, job.ID)
			if err != nil {
				return err
			}
			if now == nil || now.Owner != job.Owner || now.Ended != 0 {
				return errJobLost
			}
			job.State, job.Error = JobCancelling, cause.Error()
			return kvutil.SetJSON(txn, metaKey(jobPrefix, job.ID), job)
		})
		if !kvutil.IsRace(err) {
			return err
		}
	}
}

// storeFinalState writes the final state of a job.
func (e *edit) storeFinalState(job *Job, state JobState, now time.Time) error {
	ended := *job
	ended.State, ended.Ended = state, now.UnixMilli()
	return kvutil.SetJSON(e.txn, metaKey(jobPrefix, job.ID), &ended)
}

// cleanUpJob deletes the change log of a finished job and moves its record to the history. It deletes the output of a cancelled job
// immediately, and schedules the data that a completed job has replaced for deletion.
func (jr *jobRunner) cleanUpJob(ctx context.Context, job *Job) error {
	var ended *Job
	err := inTxn(ctx, jr.store, func(txn Txn) (err error) {
		ended, err = readJob(ctx, txn, job.ID)
		return err
	})
	if err != nil || ended == nil {
		return err
	}
	var useless []kvclient.KeyRange
	left := ended.obsoleteData()
	if ended.State == JobCancelled {
		useless, left = ended.WrittenRanges(), deleteRange{}
	}
	for _, r := range useless {
		if err := jr.store.DeleteRange(ctx, r); err != nil {
			return err
		}
	}
	for _, r := range ended.changeLogs() {
		if err := jr.deleteLog(ctx, r); err != nil {
			return err
		}
	}
	return inTxn(ctx, jr.store, func(txn Txn) error {
		return errors.Join(jr.deletes.scheduleDelete(ctx, txn, ended.ID, left),
			txn.Delete(metaKey(jobPrefix, ended.ID)),
			addHistory(ctx, txn, ended))
	})
}
