package distsql

import (
	"errors"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/kvclient"
)

// joinHere answers a task whose store has no room for the rows that are given: the store is asked for what is below the joins, and
// the rest of the task's plan runs here.
func (s *selector) joinHere(t kvclient.Task, out *stream) error {
	below, above := splitBelowJoins(s.req.DAG.Executors)
	req, stats := s.localRequest(), new(Stats)
	x := req.Env.Expr
	plan := &Prepared{dag: &tipb.DAGRequest{Executors: above}}
	op, err := buildLocally(req, plan, func(*tipb.Executor) (executor.Operator, error) { return s.selectBelow(t, below, x, stats) })
	if err != nil {
		return err
	}
	if err := s.deliverAll(op, x, out); err != nil {
		return err
	}
	if s.req.Stats != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.req.Stats.addBelow(stats, len(s.req.DAG.Executors))
	}
	return nil
}

// localRequest returns the request with an Env for the goroutine of a task.
func (s *selector) localRequest() *Request {
	req, c := *s.req, *s.req.Env.Expr
	c.Random, c.Err = nil, s.ctx.Err
	c.Warnings = &expr.Warnings{Limit: c.Warnings.Limit}
	req.Env = &executor.Env{Memory: req.Env.Memory, Spill: req.Env.Spill, Expr: &c}
	return &req
}

// splitBelowJoins splits a list of executors before its first receiver. In the upper list a scan stands for the lower one.
func splitBelowJoins(list []*tipb.Executor) (below, above []*tipb.Executor) {
	n := slices.IndexFunc(list, func(e *tipb.Executor) bool { return e.Tp == tipb.ExecType_TypeExchangeReceiver })
	below = slices.Clone(list[:n])
	top := *list[n-1]
	top.ParentIdx = nil
	below[n-1] = &top
	above = append(above, &tipb.Executor{Tp: list[0].Tp, ParentIdx: list[n-1].ParentIdx})
	above = append(above, list[n:]...)
	for i, e := range above {
		if e.ParentIdx != nil {
			moved, parent := *e, *e.ParentIdx-uint32(n-1)
			moved.ParentIdx = &parent
			above[i] = &moved
		}
	}
	return below, above
}

// selectBelow asks for what the lower list gives of a task.
func (s *selector) selectBelow(t kvclient.Task, below []*tipb.Executor, ctx *expr.Context, stats *Stats) (executor.Operator, error) {
	fields, err := fieldsOf(below, ctx)
	if err != nil {
		return nil, err
	}
	dag := *s.req.DAG
	dag.Executors, dag.OutputOffsets = below, nil
	for i := range fields {
		dag.OutputOffsets = append(dag.OutputOffsets, uint32(i))
	}
	req := *s.req
	req.DAG, req.Fields, req.Given, req.Ranges, req.Concurrency, req.Stats = &dag, fields, nil, t.Ranges, 1, stats
	req.Warn, req.Keyed = s.warn, nil
	return Select(s.ctx, s.client, &req)
}

// fieldsOf are the columns of a list of executors, whose operators are built over nothing and asked.
func fieldsOf(list []*tipb.Executor, ctx *expr.Context) ([]*tipb.FieldType, error) {
	root, err := executor.Tree(list)
	if err != nil {
		return nil, err
	}
	leaf := func(scan *tipb.Executor) (executor.Operator, error) { return newScan(scan, nil, ctx) }
	op, err := executor.Build(root, leaf, &executor.Env{Partial: true, Expr: ctx})
	if err != nil {
		return nil, err
	}
	return op.Fields(), op.Close()
}

// deliverAll puts the batches of op into a stream, reports the warnings of x, and closes op.
func (s *selector) deliverAll(op executor.Operator, x *expr.Context, out *stream) (err error) {
	defer func() { err = errors.Join(err, op.Close()) }()
	if err = executor.EachBatch(s.ctx, op, func(b executor.Batch) error { return s.enqueue(column.Compact(b), out) }); err == nil {
		s.warn(x.Warnings.List)
	}
	return err
}
