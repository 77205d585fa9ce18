package executor

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/scree-db/scree/executor/expr"
)

// team does the work of an operator in several goroutines, each of which takes one job after another. Results come in the order of the jobs, as if one
// goroutine had made them.
type team struct {
	next    func(context.Context) (teamJob, error) // in the reader's goroutine; io.EOF: there is no job now
	jobs    chan *givenJob
	order   []*givenJob // that are under way
	ended   bool        // there are no more jobs
	outputs int         // how many results of a job wait for the reader
	cancel  context.CancelFunc
	done    sync.WaitGroup
}

// teamJob is a piece of work, for the goroutine with a number. What it puts out must stay as it is.
type teamJob func(ctx context.Context, member int, put func(Batch) error) error

// givenJob is a job and what comes of it.
type givenJob struct {
	run teamJob
	out chan Batch // closed at the end; err is set before
	err error
}

const (
	// teamAfter is how many rows an operator does alone before others help.
	teamAfter = 32 << 10
	// teamAhead is how many jobs each goroutine has waiting.
	teamAhead = 2
)

// teamThreshold returns teamAfter, or its lowered value.
func teamThreshold(x *expr.Context) int { return expr.Threshold(x, teamAfter, loweredBatchRows) }

func newTeam(ctx context.Context, members, outputs int, next func(context.Context) (teamJob, error)) *team {
	t := &team{next: next, jobs: make(chan *givenJob, members*teamAhead), outputs: outputs}
	ctx, t.cancel = context.WithCancel(ctx)
	for member := range members {
		t.done.Go(func() { t.work(ctx, member) })
	}
	return t
}

// work does jobs until there are no more.
func (t *team) work(ctx context.Context, member int) {
	for job := range t.jobs {
		put := func(b Batch) error {
			select {
			case job.out <- b:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		job.err = Guarded(func() error { return job.run(ctx, member, put) })
		close(job.out)
	}
}

// nextBatch gives the next results. Before it waits for them it sees to it that the goroutines have something to do. After io.EOF it asks for jobs again.
func (t *team) nextBatch(ctx context.Context) (Batch, error) {
	for {
		for !t.ended && len(t.order) < cap(t.jobs) {
			if err := t.feed(ctx); err != nil {
				return Batch{}, err
			}
		}
		if len(t.order) == 0 {
			t.ended = false
			return Batch{}, io.EOF
		}
		select {
		case b, ok := <-t.order[0].out:
			if ok {
				return b, nil
			}
			if err := t.order[0].err; err != nil {
				return Batch{}, err
			}
			t.order[0], t.order = nil, t.order[1:]
		case <-ctx.Done():
			return Batch{}, context.Cause(ctx)
		}
	}
}

// feed hands on the next job.
func (t *team) feed(ctx context.Context) error {
	run, err := t.next(ctx)
	if errors.Is(err, io.EOF) {
		t.ended = true
		return nil
	}
	if err != nil {
		return err
	}
	job := &givenJob{run: run, out: make(chan Batch, t.outputs)}
	t.order = append(t.order, job)
	t.jobs <- job
	return nil
}

// stop ends the goroutines; nil has none.
func (t *team) stop() {
	if t != nil {
		t.cancel()
		close(t.jobs)
		t.done.Wait()
	}
}

// forMember is the environment of operators in a team's goroutine: they work alone, in memory, and have warnings of their own.
func (e *Env) forMember() *Env {
	env, x := *e, *e.Expr
	x.Warnings = &expr.Warnings{}
	if e.Expr.Warnings != nil {
		x.Warnings.Limit = e.Expr.Warnings.Limit
	}
	env.Expr, env.Workers, env.Spill, env.Stats = &x, 0, nil, nil
	return &env
}

// collectWarnings moves the warnings of a worker, which must be idle, to those of the statement.
func collectWarnings(to *expr.Warnings, worker *Env) {
	from := worker.Expr.Warnings
	to.Merge(from)
	from.List, from.Count = nil, 0
}

// Lasting is an operator whose batches stay valid after the next one. Others' have to be copied for another goroutine.
type Lasting interface{ Lasting() bool }

func lasts(op Operator) bool {
	if o, ok := op.(*observed); ok {
		op = o.Operator
	}
	l, ok := op.(Lasting)
	return ok && l.Lasting()
}

// putAll puts out what an operator gives, as keep has made it last.
func putAll(ctx context.Context, op Operator, keep func(Batch) Batch, put func(Batch) error) error {
	for {
		b, err := op.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = put(keep(b))
		}
		if err != nil {
			return err
		}
	}
}
