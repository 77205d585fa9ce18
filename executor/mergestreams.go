package executor

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// streamMerge merges sorted inputs, such as the results of the tasks of a stage.
//
//	Sort(a, b, ...)  =>  Merge(Sort(a), Sort(b), ...)
type streamMerge struct {
	merger
	fields   []*tipb.FieldType
	ctx      context.Context
	rows     int // of an output batch
	left     uint64
	anyOrder bool      // see NewUnorderedMerge
	merging  bool      // rows are compared one by one
	spent    *mergeRun // its whole batch was returned last; nil: none
}

// NewMerge returns the first limit rows of inputs, each of which is sorted by items. It reads no further than these rows need, and
// does not close the inputs.
func NewMerge(items []*tipb.ByItem, limit uint64, fields []*tipb.FieldType, inputs []Operator, env *Env) (Operator, error) {
	m := &streamMerge{fields: fields, left: limit, rows: batchRows(env.Expr)}
	r, err := newSortReader(items, NewValues(fields), env)
	if err != nil {
		return nil, err
	}
	m.types, m.places, m.specs = fields, r.places, r.specs
	for _, in := range inputs {
		m.addSource(mergeInput{in, r, m})
	}
	return m, nil
}

// NewUnorderedMerge returns the rows of NewMerge in any order. Only those near the limit are compared one by one and copied.
func NewUnorderedMerge(by []*tipb.ByItem, limit uint64, fields []*tipb.FieldType, inputs []Operator, env *Env) (Operator, error) {
	op, err := NewMerge(by, limit, fields, inputs, env)
	if m, ok := op.(*streamMerge); ok {
		m.anyOrder = true
	}
	return op, err
}

func (m *streamMerge) Fields() []*tipb.FieldType { return m.fields }
func (m *streamMerge) Close() error              { return m.close() }

// Lasting implements Lasting: merged rows are copies.
func (m *streamMerge) Lasting() bool { return !m.anyOrder }

func (m *streamMerge) Next(ctx context.Context) (Batch, error) {
	started := m.ctx != nil
	if m.ctx = ctx; !started {
		if err := m.start(); err != nil {
			return Batch{}, err
		}
	}
	if m.anyOrder && !m.merging {
		if b, err := m.nextWhole(); err != nil || b.Rows > 0 {
			m.left -= uint64(b.Rows)
			return b, err
		}
		m.merging = true
		m.heapify()
	}
	b, err := m.nextBatch(int(min(m.left, uint64(m.rows))))
	m.left -= uint64(b.Rows)
	return b, err
}

// nextWhole returns the current batch that ends first. Only rows of the other current batches can precede its last row, so it is
// within the limit if all of them together are. Otherwise nextWhole returns no rows.
func (m *streamMerge) nextWhole() (Batch, error) {
	if r := m.spent; r != nil && m.left > 0 {
		m.spent = nil
		more, err := m.load(r)
		if err != nil {
			return Batch{}, err
		}
		if !more {
			m.heap = slices.DeleteFunc(m.heap, func(other *mergeRun) bool { return other == r })
		}
	}
	rows := uint64(0)
	for _, r := range m.heap {
		rows += uint64(r.batch.Rows)
	}
	if rows == 0 || rows > m.left {
		return Batch{}, nil
	}
	for _, r := range m.heap {
		r.at = r.batch.Rows - 1
		if r.readHead(); m.spent == nil || m.before(r, m.spent) {
			m.spent = r
		}
	}
	for _, r := range m.heap {
		r.at = 0
		r.readHead()
	}
	return Batch{Cols: m.spent.batch.Cols[:len(m.fields)], Rows: m.spent.batch.Rows}, nil
}

// mergeInput is a sortedSource over an operator. All inputs share one reader, which appends the computed keys.
type mergeInput struct {
	in     Operator
	reader *sortReader
	m      *streamMerge
}

func (s mergeInput) Close() error { return nil }

func (s mergeInput) Next() (Batch, error) {
	s.reader.Operator = s.in
	b, err := s.reader.Next(s.m.ctx)
	if b.Sel != nil {
		return column.Compact(b), err
	}
	return ownColumns(b, min(len(s.m.fields), len(b.Cols))), err
}

// ownColumns returns a dense batch with copies of its columns from the given one on.
func ownColumns(b Batch, from int) Batch {
	b.Cols = slices.Concat(b.Cols[:from], column.Compact(Batch{Cols: b.Cols[from:], Rows: b.Rows}).Cols)
	return b
}
