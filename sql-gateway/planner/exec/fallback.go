package exec

import (
	"context"
	"errors"

	"github.com/scree-db/scree/executor"
)

// fallbackOp is the root of an optimistic plan, which joins subqueries that some rows skip. If the plan fails before its first
// row, the error may belong to a skipped subquery, so the fallback plan runs in its place. A join reads or groups the rows of a
// subquery before it returns any, so such errors come first.
type fallbackOp struct {
	executor.Operator
	query   *Query
	rt      Runtime
	started bool
}

func (f *fallbackOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := f.Operator.Next(ctx)
	if f.started {
		return b, err
	}
	f.started = true
	if _, ok := evaluationCode(err); !ok {
		return b, err
	}
	failed := f.Operator
	f.Operator, f.query.found = executor.NewValues(failed.Fields()), nil
	if cerr := failed.Close(); cerr != nil {
		return executor.Batch{}, errors.Join(err, cerr)
	}
	op, err := f.query.Fallback.Open(ctx, f.rt)
	if err != nil {
		return executor.Batch{}, err
	}
	f.Operator = op
	return op.Next(ctx)
}
