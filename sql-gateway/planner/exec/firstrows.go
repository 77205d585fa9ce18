package exec

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// firstRowsOp runs a physical.FirstRows. It holds back the rows of the ordered plan until that has ended, and also gives up if
// memory is short for them.
type firstRowsOp struct {
	gatherer
	p *physical.FirstRows
}

func (f *firstRowsOp) Next(ctx context.Context) (executor.Batch, error) {
	if f.join == nil {
		if err := f.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	return f.join.Next(ctx)
}

// start chooses the plan whose rows are returned.
func (f *firstRowsOp) start(ctx context.Context) error {
	warnings := cmp.Or(f.o.env.Expr.Warnings, new(expr.Warnings))
	before := *warnings
	switch all, err := f.tryOrdered(ctx); {
	case all:
		f.join = f.rest()
		return nil
	case err != nil && !errors.Is(err, errOverBudget):
		return err
	}
	f.batches = nil
	if err := f.Close(); err != nil {
		return err
	}
	*warnings = before
	whole, err := f.o.open(f.p.Whole)
	if err == nil {
		f.join = whole
	}
	return err
}

// tryOrdered gathers the rows of the ordered plan within its budget, and reports whether it has all of them.
func (f *firstRowsOp) tryOrdered(ctx context.Context) (all bool, err error) {
	sub := *f.o
	sub.budget = &budget{outer: f.o.budget}
	sub.budget.left.Store(int64(min(f.p.Budget, maxBudget)))
	ordered, err := sub.open(f.p.Ordered)
	if err != nil {
		return false, err
	}
	f.outer = sub.once(ordered)
	return f.gather(ctx, math.MaxInt, math.MaxInt64)
}

// budget is the cost that a plan may still spend, in the units of physical.Work. A nil budget is unbounded.
// Safe for concurrent use.
type budget struct {
	left  atomic.Int64
	outer *budget // pays too. If it is exhausted, the fallback of the inner plan fails at its first read.
}

// maxBudget keeps estimates within the range of budget.left.
const maxBudget = 1 << 50

var errOverBudget = errors.New("planner: the first rows cost more than all rows")

// spend returns errOverBudget if the work exceeds what is left.
func (b *budget) spend(work float64) (err error) {
	for ; b != nil; b = b.outer {
		if b.left.Add(-int64(min(work, maxBudget))) < 0 {
			err = errOverBudget
		}
	}
	return err
}

// beginRead pays for what a request for plan costs whether or not its rows are read, and returns the cost of each row. keys are the
// ranges that are looked up, or nil for those of the reader's path.
func (b *budget) beginRead(p *physical.Reader, plan physical.Node, keys []kvclient.KeyRange) (perRow float64, err error) {
	entry := cost.IndexCost(1, true)
	switch {
	case b == nil:
		return 0, nil
	case p.IsLookedUp(): // lookupOp pays for the keys
		return cost.SendCost, b.spend(cost.RequestCost)
	case keys == nil && p.Order == nil:
		return cost.SendCost, b.spend(cost.RequestCost + physical.Work(plan))
	case keys == nil && endsInLimit(plan):
		return cost.SendCost, b.spend(cost.RequestCost + entry*plan.Basics().Rows)
	}
	return cost.SendCost + entry, b.spend(cost.RequestCost + cost.LookupCost*float64(len(keys)))
}

// meter returns op with a cost for each of its rows.
func (b *budget) meter(op executor.Operator, perRow float64) executor.Operator {
	if b == nil {
		return op
	}
	return &meteredOp{op, b, perRow}
}

// meteredOp pays for each batch, and fails if it is asked for another one after the budget is spent.
type meteredOp struct {
	executor.Operator
	budget *budget
	perRow float64
}

func (m *meteredOp) Next(ctx context.Context) (executor.Batch, error) {
	if err := m.budget.spend(0); err != nil {
		return executor.Batch{}, err
	}
	b, err := m.Operator.Next(ctx)
	_ = m.budget.spend(m.perRow * float64(b.Len())) // this batch may be the last one that is needed
	return b, err
}

// orderedAggregation returns each group of p as soon as it is complete.
func (o *opener) orderedAggregation(p *physical.Aggregate, child *tipb.Executor) (*tipb.Executor, error) {
	groups, err := o.groups(p)
	if err != nil {
		return nil, err
	}
	return o.over(p, child, func(in executor.Operator, env *executor.Env) (executor.Operator, error) {
		if p.Unordered {
			return executor.NewStreamDistinct(groups, in, env)
		}
		return executor.NewOrderedAggregation(groups, in, env)
	}), nil
}
