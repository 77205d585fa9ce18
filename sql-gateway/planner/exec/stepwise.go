package exec

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// stepwiseOp is a row-at-a-time projection for expressions with side effects. It evaluates all expressions of one row before those
// of the next.
//
//	Stepwise[@n := @n + 1, x](input)
type stepwiseOp struct {
	executor.Operator
	fields []*tipb.FieldType
	// used lists the input columns that the expressions read. row holds their values for the current row.
	used  []int
	row   []*column.Builder
	cols  []arrow.Array
	exprs []expr.Expr
	plain []int // for each expression, the input column that it passes through, or -1 if it is computed
}

func (o *opener) stepwise(p *physical.Stepwise) (executor.Operator, error) {
	input := p.Child.Basics().Cols
	s := &stepwiseOp{fields: p.Types()}
	offsets, at := scalar.OffsetsOf(input), map[*scalar.Column]int{}
	var types []*tipb.FieldType
	for _, e := range p.Exprs {
		e = o.bind(e)
		if e.IsCol() {
			s.plain, s.exprs = append(s.plain, offsets[e.Col]), append(s.exprs, nil)
			continue
		}
		used := scalar.ColumnSet{}
		used.AddColumns(e)
		for _, c := range scalar.SortedColumns(used) {
			if _, ok := at[c]; !ok {
				at[c] = len(at)
				types = append(types, c.Type)
				s.used = append(s.used, offsets[c])
				s.row = append(s.row, column.NewBuilder(c.Type, 1))
			}
		}
		pb, err := e.Pb(at)
		if err != nil {
			return nil, err
		}
		compiled, err := expr.Compile(pb, types, o.env.Expr)
		if err != nil {
			return nil, err
		}
		s.plain, s.exprs = append(s.plain, -1), append(s.exprs, compiled)
	}
	s.cols = make([]arrow.Array, len(s.used))
	var err error
	s.Operator, err = o.open(p.Child)
	return s, err
}

func (s *stepwiseOp) Fields() []*tipb.FieldType { return s.fields }

func (s *stepwiseOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := s.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	out := newRowSink(s.fields)
	for i := range b.Len() {
		if err := s.eval(out, b, b.Row(i)); err != nil {
			return executor.Batch{}, err
		}
	}
	res := out.batch()
	res.Rows = b.Len() // needed if there are no columns
	return res, nil
}

// eval appends the result for row i of b to out.
func (s *stepwiseOp) eval(out *rowSink, b executor.Batch, i int) error {
	for k, at := range s.used {
		s.row[k].Reset()
		s.row[k].AppendFrom(b.Cols[at], i)
		s.cols[k] = s.row[k].Array()
	}
	for k, e := range s.exprs {
		if e == nil {
			out.cols[k].AppendFrom(b.Cols[s.plain[k]], i)
			continue
		}
		v, err := e.Eval(column.Batch{Cols: s.cols, Rows: 1})
		if err != nil {
			return err
		}
		out.cols[k].AppendFrom(v, 0)
	}
	return nil
}
