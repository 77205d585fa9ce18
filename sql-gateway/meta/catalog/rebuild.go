package catalog

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// An ALTER TABLE that reads the rows of its table is a Job, with these steps. The table is held exclusively, which every other statement has
// to wait for, only where it says so.
//
//	start     exclusive   from now on writers note changed rows in the change log
//	copy                  rows as of then get their new form: in a table of its own, or as entries of new indexes.
//	                      The first batch is still exclusive: small tables are done with it, and go to the end at once
//	catch up  exclusive   writers begin a new segment of the log
//	                      the rows that the last one names are brought up to date; now and then while a large table is copied,
//	                      and then again until that takes no time
//	end       exclusive   the same for the rest, and the new form takes the place of the old one
//
// So writers never wait for the copy, nor fail for what the new form does not allow. At each step the copy is the table as of one
// timestamp, so that two rows with the same unique key are really two.
//
// Gateways of the first release know no change log. While one runs, the table is held from beginning to end, as they do it themselves.

const (
	// catchUpMax is how long the last change of a table may take to catch up with its writers.
	catchUpMax = 200 * time.Millisecond
	// copyBatchesMax is how many batches of rows are copied as of one time, some 30 million rows.
	copyBatchesMax = 4096
	// catchUpRounds bounds the attempts to come below it. Writers that are faster than a job wait for it in the end.
	catchUpRounds = 10
)

// rebuild runs a new job on a table that is held.
func (jr *jobRunner) rebuild(ctx context.Context, held *exclusive, job *Job) ([]schema.Warning, error) {
	if jr.newCopier == nil {
		return nil, schema.NotSupported("changing the rows of an existing table")
	}
	leave, err := jr.startJob(ctx, held, job)
	if err != nil {
		return nil, err
	}
	defer leave()
	warnings, err := jr.runJob(ctx, held, job)
	if err == nil || jr.leavesJob(err) {
		return warnings, err
	}
	held.release(ctx)
	ctx, cancel := afterwards(ctx)
	defer cancel()
	if undoErr := jr.undoJob(ctx, job, err); undoErr != nil {
		jr.log.Info("a failed DDL job is still to be removed", "job", job.ID, "err", undoErr)
	}
	return nil, err
}

// leavesJob reports whether a job that has ended with err is left as it is: to another gateway, or to whoever finds out what has become of it.
func (jr *jobRunner) leavesJob(err error) bool {
	return errors.Is(err, errJobLost) || isUndetermined(err) || jr.stopping != nil && jr.stopping.Err() != nil
}

// isUndetermined reports whether it is not known what has become of a transaction.
func isUndetermined(err error) bool {
	var unknown *kvclient.UndeterminedError
	return errors.As(err, &unknown)
}

// startJob gives a job and the table that it may make their ids, and has writers note what they change. The table stays held. The job runs
// here until leave is called.
func (jr *jobRunner) startJob(ctx context.Context, held *exclusive, job *Job) (leave func(), err error) {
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
		if rewrites {
			if err = e.identify(job.Table); err != nil {
				return err
			}
		} else if err = e.identifyNew(job.Table, job.Physical); err != nil {
			return err
		}
		e.needs = append(e.needs, job.Table.Needs()...) // refuse now what cannot be published in the end
		if job.Exclusive == "" {
			logged := now.Clone()
			logged.JobID, logged.ChangeLog = job.ID, 1
			err = e.putTable(logged)
		}
		return errors.Join(err, e.setJSON(metaKey(jobPrefix, job.ID), job))
	}
	if err = jr.changer.changeHere(ctx, held, start); isOlder(err) {
		job.Exclusive = err.Error()
		err = jr.changer.changeHere(ctx, held, start)
	}
	if err != nil {
		return nil, err
	}
	return jr.running.enter(job.ID), nil
}

// runJob takes a job from where it is to its end. held is the table of one that has just been started.
func (jr *jobRunner) runJob(ctx context.Context, held *exclusive, job *Job) (_ []schema.Warning, err error) {
	ctx, stop := jr.watchJob(ctx, job)
	defer stop()
	defer func() {
		switch {
		case err == nil || isUndetermined(err):
		case ctx.Err() != nil:
			err = context.Cause(ctx)
		case isRace(err): // with who ends the job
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
	var warnings []schema.Warning
	if held != nil {
		if done, err = copier.Copy(ctx, 1); err != nil {
			return nil, err
		}
		if !done && job.Exclusive != "" {
			warnings = append(warnings, schema.Warnf(mysql.ErrUnknown, "The table was locked while it was changed: %s", job.Exclusive))
			if done, err = copyHeld(ctx, copier); err != nil {
				return nil, err
			}
		}
	}
	if !done {
		held.release(ctx)
		if held, err = jr.copyOnline(ctx, job, copier); err != nil {
			return nil, err
		}
		defer held.release(ctx)
	}
	return append(warnings, copier.Warnings()...), jr.endJob(ctx, held, job)
}

// copyHeld copies the rest of a table that nobody else may use.
func copyHeld(ctx context.Context, copier Copier) (done bool, err error) {
	for !done && err == nil {
		done, err = copier.Copy(ctx, copyBatchesMax)
	}
	return done, err
}

// copyOnline copies the table while others use it. When it returns the table is held, and the copy complete.
func (jr *jobRunner) copyOnline(ctx context.Context, job *Job, copier Copier) (*exclusive, error) {
	if err := jr.leases.waitForVersion(ctx, jr.schemas.Current().Version); err != nil {
		return nil, err
	}
	for done := job.Copied; !done; {
		var err error
		if done, err = copier.Copy(ctx, copyBatchesMax); err != nil {
			return nil, err
		}
		if !done { // or else garbage collection would have to wait for the whole copy
			if _, err := jr.catchUp(ctx, job, copier); err != nil {
				return nil, err
			}
		}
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

// catchUp closes a segment of the change log and brings the copy to its end. It returns how long the latter took.
func (jr *jobRunner) catchUp(ctx context.Context, job *Job, copier Copier) (time.Duration, error) {
	if job.Closed == 0 {
		if err := jr.closeSegment(ctx, job); err != nil {
			return 0, err
		}
	}
	began, closed := jr.now(), job.Closed
	if err := copier.Apply(ctx, closed, job.ClosedAt); err != nil {
		return 0, err
	}
	took := jr.now().Sub(began)
	return took, jr.store.DeleteRange(ctx, ChangeLogRange(job.OldID, closed))
}

func (jr *jobRunner) closeSegment(ctx context.Context, job *Job) error {
	held, err := jr.leases.exclude(ctx, job.OldID)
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
		t := e.next.ByID(job.OldID).Clone()
		job.Closed, job.ClosedAt = t.ChangeLog, ts
		t.ChangeLog++
		return errors.Join(e.putTable(t), job.Save(ctx, e.txn))
	})
}

// endJob puts the new form in the place of the old one, and removes what nobody needs any more.
func (jr *jobRunner) endJob(ctx context.Context, held *exclusive, job *Job) error {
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
		if !job.Renumber {
			next, err := jr.ids.NextReserved(ctx, job.OldID)
			if err != nil {
				return err
			}
			fresh.AutoIncStart = max(fresh.AutoIncStart, next)
		}
		if err := renumber(ctx, jr.store, fresh); err != nil {
			return err
		}
	}
	err = jr.changer.change(ctx, held, func(e *edit) error {
		if e.logged = job.Logged; job.Loads {
			e.logged = &changes.SchemaChange{Filled: fresh.ID}
		}
		return errors.Join(job.Save(ctx, e.txn), e.replaceTable(job, fresh), e.endJob(job, JobSynced, jr.now()))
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
	if err := jr.sweepJob(ctx, job); err != nil {
		jr.log.Warn("cannot delete what an ALTER TABLE has replaced; retrying", "job", job.ID, "table", fresh.Name, "err", err)
	}
	return nil
}

// checkNewKeys checks the foreign keys that a job adds: parents may have changed since it began, and rows may have none.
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

// replaceTable publishes a table in its new form.
func (e *edit) replaceTable(job *Job, fresh *schema.Table) error {
	old := e.next.ByID(job.OldID)
	if old == nil {
		return schema.NoSuchTable(fresh.DB, fresh.Name)
	}
	if job.Rewrites() {
		if err := e.keepRowIDs(job, fresh); err != nil {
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
	e.next.PutTable(fresh)
	e.next.FollowAltered(old, fresh)
	if n := job.Rename; n != nil {
		if _, err := e.next.Rename(fresh.DB, fresh.Name, n.DB, n.Table); err != nil {
			return err
		}
	}
	return e.putTable(e.next.ByID(fresh.ID))
}

// undoJob ends a job that has failed: the table goes on without it. Nobody goes on with the job from the first moment on, whatever this one
// has to wait for.
func (jr *jobRunner) undoJob(ctx context.Context, job *Job, cause error) error {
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
		return e.endJob(job, JobCancelled, jr.now())
	})
	if err != nil {
		return err
	}
	return jr.sweepJob(ctx, job)
}

// failJob notes why a job has failed.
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
			return setJSON(txn, metaKey(jobPrefix, job.ID), job)
		})
		if !isRace(err) {
			return err
		}
	}
}

// endJob writes the last state of a job.
func (e *edit) endJob(job *Job, state JobState, now time.Time) error {
	ended := *job
	ended.State, ended.Ended = state, now.UnixMilli()
	return e.setJSON(metaKey(jobPrefix, job.ID), &ended)
}

// sweepJob deletes the keys that a job which has ended leaves over, and moves its record to the history.
func (jr *jobRunner) sweepJob(ctx context.Context, job *Job) error {
	var ended *Job
	err := inTxn(ctx, jr.store, func(txn Txn) (err error) {
		ended, err = readJob(ctx, txn, job.ID)
		return err
	})
	if err != nil || ended == nil {
		return err
	}
	useless, left := []kvclient.KeyRange{changeLogs(ended.OldID)}, ended.replaced()
	if ended.State == JobCancelled {
		useless, left = append(useless, ended.written()...), garbage{}
	}
	for _, r := range useless {
		if err := jr.store.DeleteRange(ctx, r); err != nil {
			return err
		}
	}
	return inTxn(ctx, jr.store, func(txn Txn) error {
		return errors.Join(jr.deletes.leave(ctx, txn, ended.ID, left), txn.Delete(metaKey(jobPrefix, ended.ID)), addHistory(ctx, txn, ended))
	})
}
