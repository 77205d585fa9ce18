package executor

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
)

// InAnyOrder returns the frame that marks a Window as a hash window: its functions aggregate whole partitions, and its input need
// not be sorted. The output keeps the input order. The marker is an unbounded GROUPS frame, which no SQL statement can request.
func InAnyOrder() *tipb.WindowFrame {
	return &tipb.WindowFrame{
		Type:  tipb.WindowFrameType_Groups,
		Start: &tipb.WindowFrameBound{Type: tipb.WindowBoundType_Preceding, Unbounded: true},
		End:   &tipb.WindowFrameBound{Type: tipb.WindowBoundType_Following, Unbounded: true},
	}
}

func isInAnyOrder(f *tipb.WindowFrame) bool {
	return f.GetType() == tipb.WindowFrameType_Groups && f.Start.GetUnbounded() && f.End.GetUnbounded() &&
		f.Start.GetType() == tipb.WindowBoundType_Preceding && f.End.GetType() == tipb.WindowBoundType_Following
}

// hashWindow computes whole-partition window aggregates by hashing instead of sorting.
//
//	Window[SUM(v) OVER (PARTITION BY k)](Sort[k](x))  =>  hashWindow(x)
//
// Precondition: the window has a PARTITION BY and the frame InAnyOrder. Each partition is a group of a hash aggregation. The rows
// are buffered with their partition numbers in a log, which can spill. When the input ends, they are replayed with the results
// appended.
type hashWindow struct {
	in         Operator
	fields     []*tipb.FieldType
	eval       *windowColumns
	keys       []int // indexes of the partition columns
	partitions *agg.Grouper
	numbers    []uint32 // partition number of each row of the batch
	totals     []windowTotal
	log        rowLog // the input columns, then the partition number
	rows       *cursor
	next       int64
	ready      bool
	account
}

// windowTotal is the state of one window aggregate.
type windowTotal struct {
	args []int // indexes of the argument columns
	acc  agg.Accumulator
	out  arrow.Array // the result per partition, set when the input ends
}

func newHashWindow(d *tipb.Window, in Operator, env *Env) (*hashWindow, error) {
	inputs := in.Fields()
	w := &hashWindow{
		in: in, account: newAccount(env),
		eval: &windowColumns{inputs: len(inputs), in: inputs, exprs: exprSet{input: inputs, env: env}},
	}
	types := make([]*tipb.FieldType, len(d.PartitionBy))
	for i, item := range d.PartitionBy {
		index, ft, err := w.eval.add(item.GetExpr())
		if err != nil {
			return nil, err
		}
		w.keys, types[i] = append(w.keys, index), ft
	}
	var err error
	if w.partitions, err = agg.NewGrouperFor(types, env.Expr); err != nil {
		return nil, err
	}
	w.fields = append(w.fields, inputs...)
	for _, f := range d.FuncDesc {
		if f.GetFieldType() == nil {
			return nil, &UnsupportedError{What: "window function without a type"}
		}
		if err := w.add(f, env); err != nil {
			return nil, err
		}
	}
	number := &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagUnsigned | column.FlagNotNull}
	w.log.types, w.log.dir = append(inputs[:len(inputs):len(inputs)], number), w.dir
	w.rows = w.log.newCursor()
	return w, nil
}

func (w *hashWindow) add(f *tipb.Expr, env *Env) (err error) {
	plain := *f
	plain.AggFuncMode = nil
	var t windowTotal
	types := make([]*tipb.FieldType, len(f.Children))
	for i, arg := range f.Children {
		index, ft, err := w.eval.add(arg)
		if err != nil {
			return err
		}
		t.args, types[i] = append(t.args, index), ft
	}
	t.acc, err = agg.New(&plain, types, env.Expr)
	w.totals, w.fields = append(w.totals, t), append(w.fields, f.FieldType)
	return err
}

func (w *hashWindow) Fields() []*tipb.FieldType { return w.fields }

func (w *hashWindow) Close() error {
	w.account.close()
	return errors.Join(w.in.Close(), w.log.close())
}

func (w *hashWindow) Next(ctx context.Context) (Batch, error) {
	if !w.ready {
		if err := w.consume(ctx); err != nil {
			return Batch{}, err
		}
	}
	if w.next == w.log.end {
		return Batch{}, io.EOF
	}
	b, _, err := w.rows.at(w.next)
	if err != nil {
		return Batch{}, err
	}
	inputs := len(b.Cols) - 1
	of := make([]int32, b.Rows)
	for i, n := range b.Cols[inputs].(*array.Uint64).Uint64Values() {
		of[i] = int32(n)
	}
	out := Batch{Cols: b.Cols[:inputs:inputs], Rows: b.Rows}
	for _, t := range w.totals {
		out.Cols = append(out.Cols, column.Gather(t.out, of))
	}
	w.next += int64(b.Rows)
	w.rows.forget(w.next)
	return out, w.log.forget(w.next)
}

// consume reads all input and finalizes the aggregates.
func (w *hashWindow) consume(ctx context.Context) error {
	for {
		b, err := w.in.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if err := w.addBatch(b); err != nil {
			return err
		}
	}
	w.ready = true
	for i := range w.totals {
		t := &w.totals[i]
		var err error
		if t.out, err = t.acc.Final(0, w.partitions.Len()); err != nil {
			return err
		}
	}
	return nil
}

// addBatch aggregates b and appends it to the log, which spills if memory runs low.
func (w *hashWindow) addBatch(b Batch) error {
	b, err := w.eval.dense(b, hasStableBatches(w.in))
	if err != nil || b.Rows == 0 {
		return err
	}
	w.numbers = w.partitions.Group(pickColumns(b.Cols, w.keys), b.Rows, w.numbers)
	size := w.partitions.Bytes()
	for _, t := range w.totals {
		t.acc.Resize(w.partitions.Len())
		if err := t.acc.Update(w.numbers, pickColumns(b.Cols, t.args)); err != nil {
			return err
		}
		size += t.acc.Bytes()
	}
	numbers := make([]uint64, b.Rows)
	for i, n := range w.numbers {
		numbers[i] = uint64(n)
	}
	number := column.Primitive(column.Uint64, b.Rows, arrow.Uint64Traits.CastToBytes(numbers), nil, 0)
	w.log.append(Batch{Cols: append(b.Cols[:w.eval.inputs:w.eval.inputs], number), Rows: b.Rows})
	tight, err := w.resize(size + w.log.bytes)
	if !tight {
		return err
	}
	if err := w.log.spill(); err != nil {
		return err
	}
	return w.set(size)
}

// pickColumns returns the columns at the given indexes.
func pickColumns(cols []arrow.Array, indexes []int) []arrow.Array {
	out := make([]arrow.Array, len(indexes))
	for i, p := range indexes {
		out[i] = cols[p]
	}
	return out
}

var _ Operator = (*hashWindow)(nil)
