package exec

import (
	"context"
	"io"
	"sync"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// sharedRows are the rows of a shared query in one run of a plan.
type sharedRows struct {
	mu      sync.Mutex
	loaded  bool
	outer   string // the values of the query's outer references for which it was loaded
	batches []executor.Batch
	held    int64 // bytes charged to the query
}

// load returns the rows of the query. It runs the query unless it has run for the current values of its outer references.
func (s *sharedRows) load(ctx context.Context, o *opener, q *physical.SharedPlan) ([]executor.Batch, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	outer := ""
	for _, c := range q.Outer {
		outer += o.bind(scalar.Ref(c)).Key()
	}
	if s.loaded && s.outer == outer {
		return s.batches, nil
	}
	s.release(o)
	s.loaded, s.outer = false, outer
	sub := *o
	sub.budget = nil // a fallback needs the rows too
	op, err := sub.open(q.Plan)
	if err != nil {
		return nil, err
	}
	in := o.once(op)
	err = s.drain(ctx, o, in)
	if cerr := in.Close(); err == nil {
		err = cerr
	}
	if s.loaded = err == nil; !s.loaded {
		s.release(o)
	}
	return s.batches, err
}

func (s *sharedRows) release(o *opener) {
	o.env.Memory.Shrink(s.held)
	s.batches, s.held = nil, 0
}

func (s *sharedRows) drain(ctx context.Context, o *opener, op executor.Operator) error {
	return executor.EachBatch(ctx, op, func(b executor.Batch) error {
		own := retain(op, b)
		size := column.Size(own)
		if err := o.env.Memory.Grow(size); err != nil {
			return err
		}
		s.held += size
		s.batches = append(s.batches, own)
		return nil
	})
}

// sharedOp is one reader of shared rows.
type sharedOp struct {
	executor.Operator      // no rows: fields and Close
	o                      *opener
	q                      *physical.SharedPlan
	rows                   *sharedRows
	loaded, acceptsMorsels bool
	unread                 []executor.Batch
}

func (o *opener) sharedReader(p *physical.Shared) executor.Operator {
	rows := o.shared[p.Q]
	if rows == nil {
		rows = &sharedRows{}
		o.shared[p.Q] = rows
	}
	return &sharedOp{Operator: executor.NewValues(p.Types()), o: o, q: p.Q, rows: rows}
}

func (s *sharedOp) AcceptMorsels() { s.acceptsMorsels = true }
func (s *sharedOp) Lasting() bool  { return true }

func (s *sharedOp) Next(ctx context.Context) (executor.Batch, error) {
	if !s.loaded {
		var err error
		if s.unread, err = s.rows.load(ctx, s.o, s.q); err != nil {
			return executor.Batch{}, err
		}
		if s.loaded = true; s.acceptsMorsels {
			if m := executor.MorselsOf(s.Fields(), s.unread, s.o.env); m != nil {
				s.unread = nil
				return executor.Batch{}, m
			}
		}
	}
	if len(s.unread) == 0 {
		return executor.Batch{}, io.EOF
	}
	b := s.unread[0]
	s.unread = s.unread[1:]
	return b, nil
}

// releaseOp gives the memory of shared rows back at the end of the run.
type releaseOp struct {
	executor.Operator
	o *opener
}

func (r *releaseOp) Close() error {
	r.o.releaseShared()
	return r.Operator.Close()
}

func (o *opener) releaseShared() {
	for _, rows := range o.shared {
		rows.release(o)
	}
	clear(o.shared)
}
