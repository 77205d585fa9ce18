package exec

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// precomputeOp implements logical.Precompute.
type precomputeOp struct {
	executor.Operator
	fields   []*tipb.FieldType
	expr     expr.Expr
	warnings *expr.Warnings // of expr alone
	operands []int          // their positions in the input
}

func (o *opener) precompute(p *physical.Precompute) (executor.Operator, error) {
	input := p.Child.Basics().Cols
	pb, err := o.exprs([]*scalar.Expr{p.Node.Expr}, input)
	if err != nil {
		return nil, err
	}
	op := &precomputeOp{fields: p.Types(), warnings: new(expr.Warnings)}
	for _, c := range p.Node.Operands {
		op.operands = append(op.operands, slices.Index(input, c))
	}
	quiet := *o.env.Expr
	quiet.Warnings = op.warnings
	if op.expr, err = expr.Compile(pb[0], op.fields[:len(input)], &quiet); err != nil {
		return nil, err
	}
	if op.Operator, err = o.open(p.Child); err != nil {
		return nil, err
	}
	return op, nil
}

func (p *precomputeOp) Fields() []*tipb.FieldType { return p.fields }

func (p *precomputeOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := p.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	out, all := newRowSink(p.fields[len(b.Cols):]), p.try(b)
	value, failed, copies := out.cols[0], out.cols[1], out.cols[2:]
	for k := range b.Len() {
		i, results := b.Row(k), all
		out.padTo(i)
		if all == nil {
			if err := overload.Checkpoint(ctx); err != nil {
				return executor.Batch{}, err
			}
			results = p.try(executor.Batch{Cols: b.Cols, Rows: b.Rows, Sel: []int32{int32(i)}})
		}
		if results != nil {
			value.AppendFrom(results, i)
			continue
		}
		if err := datum.NewInt64(1).AppendTo(failed); err != nil {
			return executor.Batch{}, err
		}
		for n, at := range p.operands {
			copies[n].AppendFrom(b.Cols[at], i)
		}
	}
	out.padTo(b.Rows)
	b.Cols = slices.Concat(b.Cols, out.batch().Cols)
	return b, nil
}

// try returns the results for b, or nil if a row has an error or a warning. The operator that uses the result raises those.
func (p *precomputeOp) try(b executor.Batch) arrow.Array {
	before := p.warnings.Count
	results, err := p.expr.Eval(b)
	if err != nil || p.warnings.Count > before {
		return nil
	}
	return results
}
