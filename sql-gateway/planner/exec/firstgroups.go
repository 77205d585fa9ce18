package exec

import (
	"context"
	"errors"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// firstGroupsOp runs a physical.FirstGroups. It holds back the rows of the ordered plan until that has ended.
type firstGroupsOp struct {
	gatherer
	whole physical.Node
}

// errTooManyRows ends an ordered aggregation or a batched join that has exceeded its MaxRows.
var errTooManyRows = errors.New("planner: the first groups have too many rows")

func (o *opener) firstGroups(p *physical.FirstGroups) (executor.Operator, error) {
	ordered, err := o.open(p.Ordered)
	if err != nil {
		return nil, err
	}
	return &firstGroupsOp{gatherer{o: o, outer: &onceOp{Operator: ordered}, fields: p.Types()}, p.Whole}, nil
}

func (f *firstGroupsOp) Next(ctx context.Context) (executor.Batch, error) {
	if f.join == nil {
		if err := f.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	return f.join.Next(ctx)
}

// start chooses the plan whose rows are returned.
func (f *firstGroupsOp) start(ctx context.Context) error {
	switch _, err := f.gather(ctx, math.MaxInt, math.MaxInt64); {
	case err == nil:
		f.join = f.rest()
		return nil
	case !errors.Is(err, errTooManyRows):
		return err
	}
	f.batches = nil
	if err := f.Close(); err != nil {
		return err
	}
	whole, err := f.o.open(f.whole)
	if err == nil {
		f.join = whole
	}
	return err
}

// orderedAggregation returns each group of p as soon as the next one begins.
func (o *opener) orderedAggregation(p *physical.Aggregate, child *tipb.Executor) (*tipb.Executor, error) {
	groups, err := o.groups(p)
	if err != nil {
		return nil, err
	}
	return o.over(p, child, func(in executor.Operator, env *executor.Env) (executor.Operator, error) {
		return executor.NewOrderedAggregation(groups, &boundedOp{in, p.MaxRows}, env)
	}), nil
}

// boundedOp fails with errTooManyRows if it is asked for a batch after it has returned left rows.
type boundedOp struct {
	executor.Operator
	left int
}

func (b *boundedOp) Next(ctx context.Context) (executor.Batch, error) {
	if b.left <= 0 {
		return executor.Batch{}, errTooManyRows
	}
	batch, err := b.Operator.Next(ctx)
	b.left -= batch.Len()
	return batch, err
}
