package exec

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// sharedRows are the rows of a shared query in one run of a plan.
type sharedRows struct {
	mu    sync.Mutex
	outer string             // the values of the query's outer references for which it was loaded
	store *executor.RowStore // nil unless it is loaded
}

// open returns a reader of the rows. It runs the query unless that has run for the current values of its outer references.
func (s *sharedRows) open(ctx context.Context, o *opener, q *physical.SharedPlan) (r executor.RowReader, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	outer := ""
	for _, c := range q.Outer {
		outer += o.bind(scalar.Ref(c)).Key()
	}
	if s.store == nil || s.outer != outer {
		if err := s.release(); err != nil {
			return r, err
		}
		if err := s.load(ctx, o, q); err != nil {
			return r, errors.Join(err, s.release())
		}
		s.outer = outer
	}
	return s.store.Reader(), nil
}

func (s *sharedRows) load(ctx context.Context, o *opener, q *physical.SharedPlan) error {
	sub := *o
	sub.budget = nil // a fallback needs the rows too
	op, err := sub.open(q.Plan)
	if err != nil {
		return err
	}
	in := o.once(op)
	s.store = executor.NewRowStore(in.Fields(), o.env)
	err = executor.EachBatch(ctx, in, func(b executor.Batch) error { return s.store.Append(retain(in, b)) })
	if err = cmp.Or(err, in.Close()); err != nil {
		return err
	}
	return s.store.Finish()
}

func (s *sharedRows) release() error {
	store := s.store
	if s.store = nil; store == nil {
		return nil
	}
	return store.Clear()
}

// sharedOp is one reader of shared rows.
type sharedOp struct {
	fields                 []*tipb.FieldType
	o                      *opener
	q                      *physical.SharedPlan
	rows                   *sharedRows
	loaded, acceptsMorsels bool
	reader                 executor.RowReader
}

func (o *opener) sharedReader(p *physical.Shared) executor.Operator {
	rows := o.shared[p.Q]
	if rows == nil {
		rows = &sharedRows{}
		o.shared[p.Q] = rows
	}
	return &sharedOp{fields: p.Types(), o: o, q: p.Q, rows: rows}
}

func (s *sharedOp) Fields() []*tipb.FieldType { return s.fields }
func (s *sharedOp) Close() error              { return s.reader.Close() }
func (s *sharedOp) AcceptMorsels()            { s.acceptsMorsels = true }
func (s *sharedOp) Lasting() bool             { return true }

func (s *sharedOp) Next(ctx context.Context) (executor.Batch, error) {
	if !s.loaded {
		var err error
		if s.reader, err = s.rows.open(ctx, s.o, s.q); err != nil {
			return executor.Batch{}, err
		}
		if s.loaded = true; s.acceptsMorsels {
			if m := s.reader.Morsels(s.o.env); m != nil {
				return executor.Batch{}, m
			}
		}
	}
	return s.reader.Next(ctx)
}

// releaseOp discards the shared rows at the end of the run.
type releaseOp struct {
	executor.Operator
	o *opener
}

func (r *releaseOp) Close() error { return errors.Join(r.Operator.Close(), r.o.releaseShared()) }

func (o *opener) releaseShared() (err error) {
	for _, rows := range o.shared {
		err = errors.Join(err, rows.release())
	}
	clear(o.shared)
	return err
}
