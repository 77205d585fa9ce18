package replica

import "context"

// runStatement runs a statement of the source, and then the changes of rows that came with it. Nothing else is under way.
func (a *applier) runStatement(ctx context.Context, j *job) error {
	w := a.workers[0]
	accepted := w.accepted == j.ID
	if accepted {
		ended, err := w.session.Await(ctx, j.Statement)
		if err != nil {
			return err
		}
		accepted = ended
	}
	if !accepted {
		w.written = w.stored
		if err := w.session.Execute(ctx, j.Statement, &a.ch.Filter, w.record(func(p *progress) { p.Accepted = j.ID })); err != nil {
			return err
		}
		w.stored = w.written
	}
	if len(j.Changes) == 0 {
		return a.finish(ctx, j)
	}
	a.schedule(j, nil)
	return a.drained(ctx)
}

// save stores how far everything is applied. Nothing may be under way.
func (a *applier) save(ctx context.Context, edit func(func(*Edit) error) error) error {
	w := a.workers[0]
	err := edit(func(e *Edit) error { return w.record(done(nil))(ctx, e.txn) })
	if err == nil {
		w.stored = w.written
	}
	return err
}
