package exec

import (
	"context"
	"errors"

	"github.com/scree-db/scree/executor"
)

// fallbackOp is the root of an optimistic plan: one that has decorrelated subqueries that the statement evaluates only for some
// rows. If the plan raises an evaluation error before its first row, the error may come from a row that should have skipped the
// subquery. The operator then runs the row-by-row fallback plan instead. Such errors precede all rows, because a join reads or
// aggregates the subquery's rows before it returns any.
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
