package exec

import (
	"context"
	"errors"
	"io"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// grandTotalOp runs a physical.GrandTotal. It passes its input through, and returns the grand total rows if the input is empty.
//
//	GrandTotal(Aggregate(Expand(t)))
type grandTotalOp struct {
	executor.Operator
	total func(context.Context) (executor.Batch, error)
	done  bool
}

// Next implements executor.Operator.
func (g *grandTotalOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := g.Operator.Next(ctx)
	if g.done || !errors.Is(err, io.EOF) {
		g.done = g.done || b.Len() > 0
		return b, err
	}
	g.done = true
	return g.total(ctx)
}

func (o *opener) grandTotal(p *physical.GrandTotal) (executor.Operator, error) {
	groups, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	total := func(ctx context.Context) (executor.Batch, error) { return o.emptyInputTotals(ctx, p) }
	return &grandTotalOp{Operator: groups, total: total}, nil
}

// emptyInputTotals returns one row for each grouping set without keys, with the aggregates of no rows. The key columns are NULL.
func (o *opener) emptyInputTotals(ctx context.Context, p *physical.GrandTotal) (executor.Batch, error) {
	op, err := o.open(p.Total)
	if err != nil {
		return executor.Batch{}, err
	}
	total, err := op.Next(ctx)
	if err != nil {
		return executor.Batch{}, errors.Join(err, op.Close())
	}
	out := newRowSink(p.Types())
	at := scalar.OffsetsOf(p.Total.Cols)
	for _, place := range p.Places {
		for i, c := range p.Cols {
			switch k, isAggregate := at[c]; {
			case isAggregate:
				out.cols[i].AppendFrom(total.Cols[k], total.Row(0))
			case c == p.Level:
				out.cols[i].AppendInt64(int64(place))
			default:
				out.cols[i].AppendNull()
			}
		}
	}
	return out.batch(), op.Close()
}
