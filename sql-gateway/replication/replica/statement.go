package replica

import (
	"context"
	"errors"
)

// runStatement executes a statement from the source, followed by the row changes of the same transaction. Nothing else may be in
// flight. If an earlier run has already submitted the DDL job, runStatement waits for that job instead.
func (a *applier) runStatement(ctx context.Context, j *job) error {
	w := a.workers[0]
	accepted := w.accepted == j.ID
	if accepted {
		j.Statement.Job = w.acceptedJob
		ended, err := w.session.Await(ctx, j.Statement)
		if err != nil {
			return err
		}
		accepted = ended
	}
	if !accepted {
		w.written = w.stored
		recorded, record := false, w.record(func(p *progress) {
			p.Accepted, p.Job, p.Low.Reloading = j.ID, j.Statement.Job, j.End.Reloading
			p.Low.Last.advance(j.End.Last)
		})
		warned, warn := 0, func(ctx context.Context, txn KV) error { return storeFindings(ctx, txn, a.ch.Name, j.Transaction) }
		err := w.session.Execute(ctx, j.Statement, &a.ch.Filter, func(ctx context.Context, txn KV) error {
			recorded, warned = true, len(j.Statement.Warnings)
			if err := record(ctx, txn); err != nil {
				return err
			}
			return warn(ctx, txn)
		})
		if err != nil {
			if stored := w.diagnose(ctx, err); !recorded || !errors.Is(stored, ErrTakenOver) { // else its own record is in the way
				return stored
			}
			return err
		}
		w.stored = w.written
		if len(j.Statement.Warnings) > warned || j.Statement.Unverified && !recorded { // no commit has stored them
			if err := w.session.Apply(ctx, new(Transaction), warn); err != nil {
				return err
			}
		}
	}
	if len(j.Changes) == 0 {
		return a.addNoop(ctx, j)
	}
	a.schedule(j, writeSet{})
	return a.drain(ctx)
}

// save stores the low-water mark. Nothing may be in flight.
func (a *applier) save(ctx context.Context, edit func(func(*Edit) error) error) error {
	w := a.workers[0]
	err := edit(func(e *Edit) error { return w.record(markDone(nil))(ctx, e.txn) })
	if err == nil {
		w.stored = w.written
	}
	return err
}
