package coprocessor

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
)

// StreamFrom is Stream for a plan that reads no region: scan returns the operator of its leaf, which releases the slot of env
// while it waits. Aggregations return partial results, as they do for a region.
func (e *Endpoint) StreamFrom(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast,
	scan func(leaf *tipb.Executor, env *executor.Env) (executor.Operator, error), sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	return e.answer(ctx, req, func(ctx context.Context) (resp *coprocessor.Response, err error) {
		t, err := e.newTask(ctx, req, sink)
		if err != nil {
			return nil, err
		}
		defer t.slot.Release()
		t.env.Partial, t.env.Repeats = true, true
		leaf := func(e *tipb.Executor) (executor.Operator, error) { return scan(e, t.env) }
		if t.op, err = executor.BuildOutput(t.root, t.offsets, executor.WithGiven(given, leaf), t.env); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, t.op.Close()) }()
		if err := checkOffsets(t.offsets, len(t.op.Fields())); err != nil {
			return nil, err
		}
		return t.run(ctx)
	})
}
