package column

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

// Picked is a deferred gather (late materialization): a list of rows of a source column, in any order and with repetitions. Joins
// output the string columns of their inputs this way. The strings are copied only when a consumer reads them, and it may need only
// a few.
type Picked struct {
	encoded
	source     arrow.Array
	rows       []int32 // rows of source; a negative row is NULL
	generation Generation
	lasting    bool
	nullsKnown bool // valid and nulls have been computed
}

// NewPicked returns the given rows of the column of. It aliases both arguments.
func NewPicked(of arrow.Array, rows []int32) *Picked { return (&Picker{Rows: rows}).Pick(of) }

// Picker picks the same rows of several columns.
type Picker struct {
	Rows []int32
	// Lasting indicates that the source columns stay unchanged for as long as they are referenced. Otherwise they are valid only as
	// long as their batch.
	Lasting bool
	// Generation is that of the source columns. Without one, consumers cache nothing for them.
	Generation Generation

	innerRows, composedRows []int32 // cache: the rows of the last Picked source, and Rows mapped through them
}

// Pick returns p.Rows of a column. If that column is itself a Picked, the result refers directly to its source.
func (p *Picker) Pick(of arrow.Array) *Picked {
	out := &Picked{source: of, rows: p.Rows, generation: p.Generation, lasting: p.Lasting}
	if inner, ok := of.(*Picked); ok {
		if p.composedRows == nil || !SameRows(p.innerRows, inner.rows) {
			p.innerRows, p.composedRows = inner.rows, inner.sourceRows(p.Rows)
		}
		out.source, out.rows, out.generation, out.lasting = inner.source, p.composedRows, inner.generation, inner.lasting
	}
	out.encoded = encoded{kind: Bytes, rows: len(p.Rows), self: out}
	return out
}

// SameRows reports whether a and b are the same slice in memory.
func SameRows(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// Source returns the source column and the picked rows. A negative row is NULL.
func (p *Picked) Source() (of arrow.Array, rows []int32) { return p.source, p.rows }

// IsLasting reports whether the source column outlives its batch unchanged. See Picker.Lasting.
func (p *Picked) IsLasting() bool { return p.lasting }

// sourceRows maps rows of p to rows of its source column.
func (p *Picked) sourceRows(rows []int32) []int32 {
	out := make([]int32, len(rows))
	for i, r := range rows {
		if out[i] = -1; r >= 0 {
			out[i] = p.rows[r]
		}
	}
	return out
}

// Plain implements Encoded.
func (p *Picked) Plain(_ *Buffer, sel []int32) arrow.Array {
	if sel == nil || sparsePickRatio*len(sel) >= len(p.rows) {
		return Take(p.source, p.rows)
	}
	rows := slices.Repeat([]int32{-1}, len(p.rows))
	for _, r := range sel {
		rows[r] = p.rows[r]
	}
	return Take(p.source, rows)
}

// sparsePickRatio is the ratio of all rows to selected rows above which Plain leaves unselected rows NULL instead of copying them.
const sparsePickRatio = 16

// withNulls computes the validity bitmap and the NULL count on first use, because many consumers never need them.
func (p *Picked) withNulls() *encoded {
	if !p.nullsKnown {
		if p.nullsKnown = true; p.source.NullN() > 0 || anyNegative(p.rows) {
			p.valid, p.nulls = gatherValid(p.source, p.rows)
		}
	}
	return &p.encoded
}

func (p *Picked) NullN() int              { return p.withNulls().NullN() }
func (p *Picked) NullBitmapBytes() []byte { return p.withNulls().NullBitmapBytes() }
func (p *Picked) IsValid(i int) bool      { return p.withNulls().IsValid(i) }
func (p *Picked) IsNull(i int) bool       { return p.withNulls().IsNull(i) }
