package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// streamMerge merges sorted inputs, such as the results of the tasks of a stage.
//
//	Sort(a, b, ...)  =>  Merge(Sort(a), Sort(b), ...)
type streamMerge struct {
	merger
	fields   []*tipb.FieldType
	computed []expr.Expr // the sort keys that are not columns of the inputs
	ctx      context.Context
	rows     int // of an output batch
	left     uint64
}

// NewMerge returns the first limit rows of inputs, each of which is sorted by items. It reads no further than these rows need, and
// does not close the inputs.
func NewMerge(items []*tipb.ByItem, limit uint64, fields []*tipb.FieldType, inputs []Operator, env *Env) (Operator, error) {
	keys, err := itemExprs(items)
	if err != nil {
		return nil, err
	}
	compiled, err := compileAll(keys, fields, env)
	if err != nil {
		return nil, err
	}
	m := &streamMerge{fields: fields, left: limit, rows: batchRows(env.Expr)}
	m.types, m.places = fields, columnRefs(keys, len(fields))
	if m.specs, err = newSortSpecs(items, typesOf(compiled)); err != nil {
		return nil, err
	}
	for i, at := range m.places {
		if at < 0 {
			m.places[i], m.computed = len(fields)+len(m.computed), append(m.computed, compiled[i])
		}
	}
	for _, in := range inputs {
		m.addSource(mergeInput{in, m})
	}
	return m, nil
}

func (m *streamMerge) Fields() []*tipb.FieldType { return m.fields }
func (m *streamMerge) Close() error              { return m.close() }

// Lasting implements Lasting: the rows are copies.
func (m *streamMerge) Lasting() bool { return true }

func (m *streamMerge) Next(ctx context.Context) (Batch, error) {
	started := m.ctx != nil
	if m.ctx = ctx; !started {
		if err := m.start(); err != nil {
			return Batch{}, err
		}
	}
	b, err := m.nextBatch(int(min(m.left, uint64(m.rows))))
	m.left -= uint64(b.Rows)
	return b, err
}

// mergeInput is a sortedSource that appends the computed keys to the columns of an operator.
type mergeInput struct {
	in Operator
	m  *streamMerge
}

func (s mergeInput) Close() error { return nil }

func (s mergeInput) Next() (Batch, error) {
	b, err := s.in.Next(s.m.ctx)
	if err != nil {
		return Batch{}, err
	}
	if b.Sel != nil {
		b = column.Compact(b)
	}
	keys := Batch{Cols: make([]arrow.Array, len(s.m.computed)), Rows: b.Rows}
	if err := evalAll(s.m.computed, b, keys.Cols); err != nil {
		return Batch{}, err
	}
	b.Cols = slices.Concat(b.Cols, column.Compact(keys).Cols)
	return b, nil
}
