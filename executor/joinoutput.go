package executor

import (
	"io"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// joinOutput makes the columns that a join puts out: copies of rows, in memory that the next batch uses again, and blanks, zeros
// that all batches share, where nobody looks.
type joinOutput struct {
	need   neededColumns
	apart  bool // batches keep their memory
	lazy   bool // strings may be column.Picked
	types  []*tipb.FieldType
	cols   []*column.Builder             // made when a column is first copied
	blanks [column.Bytes + 1]arrow.Array // of each kind, as last asked for; nil: not yet
}

func newJoinOutput(types []*tipb.FieldType) joinOutput {
	return joinOutput{types: types, cols: make([]*column.Builder, len(types))}
}

// blank is n rows of column i.
func (o *joinOutput) blank(i, n int) arrow.Array {
	kind := column.KindOf(o.types[i])
	if last := o.blanks[kind]; last != nil && last.Len() == n {
		return last
	}
	o.blanks[kind] = zeroColumns.of(kind, n)
	return o.blanks[kind]
}

// constantColumns makes columns whose rows are all alike. Those of up to a batch share their memory.
type constantColumns struct {
	appendRow func(*column.Builder)
	batches   [column.Bytes + 1]func() arrow.Array // of each kind, made once for all
}

var zeroColumns, nullColumns = newConstantColumns((*column.Builder).AppendZero), newConstantColumns((*column.Builder).AppendNull)

func newConstantColumns(appendRow func(*column.Builder)) *constantColumns {
	c := &constantColumns{appendRow: appendRow}
	for k := range c.batches {
		c.batches[k] = sync.OnceValue(func() arrow.Array { return c.build(column.Kind(k), column.BatchSize) })
	}
	return c
}

func (c *constantColumns) of(k column.Kind, rows int) arrow.Array {
	if rows > column.BatchSize {
		return c.build(k, rows)
	}
	return array.NewSlice(c.batches[k](), 0, int64(rows))
}

func (c *constantColumns) build(k column.Kind, rows int) arrow.Array {
	b := &column.Builder{Kind: k}
	b.Reserve(rows)
	for range rows {
		c.appendRow(b)
	}
	return b.Array()
}

// sideColumns are the columns of the build side, which are lasting, or those of the current probe batch.
type sideColumns struct {
	cols       []arrow.Array
	generation column.Generation
	lasting    bool
}

func (t *joinTable) columns() sideColumns { return sideColumns{t.cols, t.generation, true} }
func (p *probeSide) columns() sideColumns { return sideColumns{p.batch.Cols, p.generation, false} }

// gather appends to out rows of a side's columns, which are the output's next columns.
func (o *joinOutput) gather(out []arrow.Array, side sideColumns, rows []int32) []arrow.Array {
	if o.lazy && o.apart {
		rows = slices.Clone(rows)
	}
	pick := column.Picker{Rows: rows, Lasting: side.lasting, Generation: side.generation}
	for _, c := range side.cols {
		at := len(out)
		if !o.need.needs(at) {
			out = append(out, o.blank(at, len(rows)))
			continue
		}
		if o.lazy && column.KindOf(o.types[at]) == column.Bytes {
			out = append(out, pick.Pick(c))
			continue
		}
		if o.cols[at] == nil {
			o.cols[at] = column.NewBuilder(o.types[at], 0)
		}
		o.cols[at].Reset()
		o.cols[at].AppendRows(c, rows)
		if o.apart {
			out = append(out, o.cols[at].Detach())
		} else {
			out = append(out, o.cols[at].Array())
		}
	}
	return out
}

// pairColumns appends a side's columns of the pairs at hand: those of the probe side as they are, where that is the same.
func (j *hashJoin) pairColumns(out []arrow.Array, left bool) []arrow.Array {
	switch {
	case left == j.buildLeft:
		return j.output.gather(out, j.build.columns(), j.probe.pairs.build)
	case j.probe.allPaired():
		return append(out, j.probe.batch.Cols...)
	}
	return j.output.gather(out, j.probe.columns(), j.probe.pairs.probe)
}

// probeRows puts out rows of the probe side's batch by their state: all with a mark, or those that the kind asks for.
func (j *hashJoin) probeRows() Batch {
	b := j.probe.batch
	if j.kind.mark {
		cols := append(slices.Clone(b.Cols), j.marks(j.probedState))
		return Batch{Cols: cols, Sel: b.Sel, Rows: b.Rows}
	}
	sel := j.probe.sel[:0]
	for i := range b.Len() {
		if r := b.Row(i); j.wanted(j.probedState[r]) {
			sel = append(sel, int32(r))
		}
	}
	if j.probe.sel = sel; len(sel) == 0 { // nil would select all
		return Batch{}
	}
	if !j.kind.pairs {
		return Batch{Cols: b.Cols, Sel: sel, Rows: b.Rows}
	}
	return j.padded(j.probe.columns(), sel, j.buildLeft)
}

// padded makes rows of an outer join whose other side, the left one if leftNull, is NULL.
func (j *hashJoin) padded(side sideColumns, rows []int32, leftNull bool) Batch {
	out := make([]arrow.Array, 0, len(j.fields))
	if leftNull {
		out = appendNulls(out, j.left.Fields(), len(rows))
	}
	out = j.output.gather(out, side, rows)
	if !leftNull {
		out = appendNulls(out, j.right.Fields(), len(rows))
	}
	return Batch{Cols: out, Rows: len(rows)}
}

func appendNulls(out []arrow.Array, types []*tipb.FieldType, rows int) []arrow.Array {
	for _, ft := range types {
		out = append(out, nullColumns.of(column.KindOf(ft), rows))
	}
	return out
}

// marks is the column that tells which rows matched.
func (j *hashJoin) marks(rows []rowState) arrow.Array {
	b := column.NewBuilder(j.fields[len(j.fields)-1], len(rows))
	for _, s := range rows {
		matched := s&rowMatched != 0
		switch {
		case !matched && s&rowUnknown != 0:
			b.AppendNull()
		case matched != j.kind.anti:
			b.AppendInt64(1)
		default:
			b.AppendInt64(0)
		}
	}
	return b.Detach()
}

// nextTail puts out the next rows of the build side by their state, up to the row end.
func (j *hashJoin) nextTail(end int) (Batch, error) {
	var rows []int32
	var states []rowState
	for most := batchRows(j.env.Expr); j.tail < end && len(rows) < most; j.tail++ {
		if s := j.builtState.of(int32(j.tail)); j.wanted(s) {
			if rows = append(rows, int32(j.tail)); j.kind.mark {
				states = append(states, s)
			}
		}
	}
	if len(rows) == 0 {
		return Batch{}, io.EOF
	}
	if j.kind.pairs {
		return j.padded(j.build.columns(), rows, !j.buildLeft), nil
	}
	cols := j.output.gather(make([]arrow.Array, 0, len(j.fields)), j.build.columns(), rows)
	if j.kind.mark {
		cols = append(cols, j.marks(states))
	}
	return Batch{Cols: cols, Rows: len(rows)}, nil
}

// encodes is an operator that can return encoded columns, such as column.Picked.
type encodes interface{ AllowEncoded() }

// AllowEncoded declares that the consumer of op accepts encoded columns. Call it before the first batch.
func AllowEncoded(op Operator) {
	if e, ok := op.(encodes); ok {
		e.AllowEncoded()
	}
}

func (s *selection) AllowEncoded() { AllowEncoded(s.Operator) }

// AllowEncoded leaves strings where they are. Those of a join below stay there, too, if its rows neither go to files nor to other goroutines.
func (j *hashJoin) AllowEncoded() {
	if !j.env.Expr.Enabled(optimization.LateMaterialization) {
		return
	}
	j.output.lazy = true
	if j.split == nil && !j.env.runsPipelines(optimization.ParallelJoin) && j.probe.scan == nil {
		AllowEncoded(j.probe.in)
	}
}
