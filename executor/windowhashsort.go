package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
)

// bySorting returns the rows of a hashWindow whose totals do not fit in memory. It numbers the rows of the log, so that a second
// sort can restore their order:
//
//	Sort[number](Window(Sort[keys, number](log)))
func (w *hashWindow) bySorting(log Operator) (Operator, error) {
	number := len(w.log.types)
	types := append(slices.Clip(w.log.types), &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull})
	byNumber := []*tipb.ByItem{{Expr: columnRef(types, number)}}
	d := &tipb.Window{FuncDesc: w.funcs}
	for _, at := range w.keys {
		d.PartitionBy = append(d.PartitionBy, &tipb.ByItem{Expr: columnRef(types, at)})
	}
	env := w.innerEnv()
	env.Expr = w.env.forWorker().Expr // with warnings of its own, because the first pass has reported those of the arguments
	partitioned, err := newSorted(slices.Concat(d.PartitionBy, byNumber), &withRowNumbers{Operator: log, fields: types}, env)
	if err != nil {
		return nil, err
	}
	totals, err := newSortedWindow(d, sortOp{partitioned}, env)
	if err != nil {
		return nil, err
	}
	restored, err := newSorted(byNumber, totals, env)
	if err != nil {
		return nil, err
	}
	return &withoutColumns{sortOp{restored}, w.fields, len(w.fields) - len(w.funcs), len(types)}, nil
}

func columnRef(types []*tipb.FieldType, at int) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_ColumnRef, FieldType: types[at], Val: memcmp.AppendInt64(nil, int64(at))}
}

// withRowNumbers appends a column with the numbers of the rows to dense batches.
type withRowNumbers struct {
	Operator
	fields []*tipb.FieldType
	next   int64
}

func (n *withRowNumbers) Fields() []*tipb.FieldType { return n.fields }

func (n *withRowNumbers) Next(ctx context.Context) (Batch, error) {
	b, err := n.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	numbers := column.NewBuilder(n.fields[len(b.Cols)], b.Rows)
	for range b.Rows {
		numbers.AppendInt64(n.next)
		n.next++
	}
	b.Cols = slices.Concat(b.Cols, []arrow.Array{numbers.Detach()})
	return b, nil
}

// withoutColumns removes the columns [from, to). Its batches are lasting.
type withoutColumns struct {
	Operator
	fields   []*tipb.FieldType
	from, to int
}

func (c *withoutColumns) Fields() []*tipb.FieldType { return c.fields }

func (c *withoutColumns) Next(ctx context.Context) (Batch, error) {
	b, err := c.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	b.Cols = slices.Concat(b.Cols[:c.from], b.Cols[c.to:])
	return retain(b, c.Operator), nil
}
