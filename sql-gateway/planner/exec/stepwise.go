package exec

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// stepwiseOp is a row-at-a-time filter and projection for expressions with side effects. It evaluates all expressions of one row
// before those of the next.
//
//	Stepwise[@n := @n + 1, x](input)
type stepwiseOp struct {
	executor.Operator
	fields []*tipb.FieldType
	// used lists the input columns that the expressions read. row holds their values for the current row.
	used  []int
	row   []*column.Builder
	cols  []arrow.Array
	conds []expr.Expr
	exprs []expr.Expr
	plain []int // for each expression, the input column that it passes through, or -1 if it is computed

	in   executor.Batch
	next int    // the position in that batch
	left uint64 // the result rows that are still wanted
	// oneByOne means that each row is returned before the next one is evaluated.
	oneByOne bool
}

// Buffer reads an operator to its end, closes it, and returns one with the same rows.
type Buffer func(context.Context, executor.Operator) (executor.Operator, error)

// Interleaved returns a query that returns each row before it evaluates the side effects for the next one, so that these can
// observe what the caller does with it. Their input goes through buffer, and does not observe that. It returns nil if the rows are
// sorted, joined, united or grouped after all side effects.
func (q *Query) Interleaved(buffer Buffer) *Query {
	if firstStep(q.Root) == nil {
		return nil
	}
	out := *q
	out.compiled = nil
	out.buffer = buffer
	if q.LowHandles != nil {
		fallback := *q.Fallback
		fallback.compiled = nil
		fallback.buffer, out.Fallback = buffer, &fallback
	}
	return &out
}

// firstStep returns the lowest Stepwise whose rows reach the output of p one by one. It returns nil if there is none, or if it has
// only one row.
func firstStep(p physical.Node) *physical.Stepwise {
	switch p := p.(type) {
	case *physical.Stepwise:
		if p.Count != 1 {
			return cmp.Or(firstStep(p.Child), p)
		}
	case *physical.Project, *physical.Select, *physical.Limit, *physical.Lock:
		return firstStep(p.Inputs()[0])
	}
	return nil
}

// interleavedStep returns the Stepwise whose input is buffered, or nil if the query is not interleaved.
func (o *opener) interleavedStep() *physical.Stepwise {
	if o.query.buffer == nil {
		return nil
	}
	return firstStep(o.query.Root)
}

func (o *opener) stepwise(p *physical.Stepwise) (_ executor.Operator, err error) {
	s := &stepwiseOp{fields: p.Types(), left: cmp.Or(p.Count, math.MaxUint64)}
	if err := s.compile(o.bindAll(p.Conds), o.bindAll(p.Exprs), p.Child.Basics().Cols, o.env.Expr); err != nil {
		return nil, err
	}
	if s.Operator, err = o.open(p.Child); err != nil {
		return nil, err
	}
	if s.oneByOne = o.interleavedStep() == p; s.oneByOne {
		if s.Operator, err = o.query.buffer(o.ctx, s.Operator); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// compile prepares the conditions and expressions for rows with the columns input.
func (s *stepwiseOp) compile(conds, exprs []*scalar.Expr, input []*scalar.Column, ctx *expr.Context) error {
	offsets := scalar.OffsetsOf(input)
	computed := slices.DeleteFunc(slices.Clone(exprs), (*scalar.Expr).IsCol)
	used := scalar.SortedColumns(scalar.ColumnSet{}.With(slices.Concat(conds, computed)...))
	for _, c := range used {
		s.used, s.row = append(s.used, offsets[c]), append(s.row, column.NewBuilder(c.Type, 1))
	}
	s.cols = make([]arrow.Array, len(used))
	at, types := scalar.OffsetsOf(used), physical.TypesOf(used)
	add := func(list *[]expr.Expr, e *scalar.Expr) error {
		pb, err := e.Pb(at)
		if err != nil {
			return err
		}
		compiled, err := expr.Compile(pb, types, ctx)
		*list = append(*list, compiled)
		return err
	}
	for _, e := range conds {
		if err := add(&s.conds, e); err != nil {
			return err
		}
	}
	for _, e := range exprs {
		if e.IsCol() {
			s.plain, s.exprs = append(s.plain, offsets[e.Col]), append(s.exprs, nil)
			continue
		}
		s.plain = append(s.plain, -1)
		if err := add(&s.exprs, e); err != nil {
			return err
		}
	}
	return nil
}

func (s *stepwiseOp) Fields() []*tipb.FieldType { return s.fields }

func (s *stepwiseOp) Next(ctx context.Context) (executor.Batch, error) {
	out, wanted := newRowSink(s.fields), s.left
	for s.left == wanted {
		if wanted == 0 {
			return executor.Batch{}, io.EOF
		}
		if s.next == s.in.Len() {
			b, err := s.Operator.Next(ctx)
			if err != nil {
				return b, err
			}
			s.in, s.next = b, 0
		}
		for ; s.next < s.in.Len() && s.left > 0 && (!s.oneByOne || s.left == wanted); s.next++ {
			if err := s.eval(out, s.in.Row(s.next)); err != nil {
				return executor.Batch{}, err
			}
		}
	}
	res := out.batch()
	res.Rows = int(wanted - s.left) // needed if there are no columns
	return res, nil
}

// eval appends the result for row i of the input to out, if the conditions hold.
func (s *stepwiseOp) eval(out *rowSink, i int) error {
	for k, at := range s.used {
		s.row[k].Reset()
		s.row[k].AppendFrom(s.in.Cols[at], i)
		s.cols[k] = s.row[k].Array()
	}
	row := column.Batch{Cols: s.cols, Rows: 1}
	for _, e := range s.conds {
		v, err := e.Eval(row)
		if err != nil {
			return err
		}
		if d := datum.FromColumn(v, 0, e.Type()); d.IsNull() || d.Int64() == 0 {
			return nil
		}
	}
	for k, e := range s.exprs {
		if e == nil {
			out.cols[k].AppendFrom(s.in.Cols[s.plain[k]], i)
			continue
		}
		v, err := e.Eval(row)
		if err != nil {
			return err
		}
		out.cols[k].AppendFrom(v, 0)
	}
	s.left--
	return nil
}
