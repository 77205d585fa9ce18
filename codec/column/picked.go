package column

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

// Picked is rows of another column, as often as they are listed and in that order: what a join makes of the strings of its sides. They are copied
// only when somebody looks at them, who may need few.
type Picked struct {
	encoded
	of      arrow.Array
	rows    []int32 // of of; a negative one is NULL
	lasting bool
	counted bool // valid and nulls are known
}

// NewPicked makes a column of rows of another one. It aliases both.
func NewPicked(of arrow.Array, rows []int32) *Picked { return (&Picker{Rows: rows}).Pick(of) }

// Picker picks the same rows of several columns.
type Picker struct {
	Rows []int32
	// Lasting tells columns that stay as they are for as long as somebody has them. Others are those of a batch.
	Lasting bool

	below, picked []int32 // the rows of a picked column, and what Rows are of these
}

// Pick gives the rows of a column.
func (p *Picker) Pick(of arrow.Array) *Picked {
	out := &Picked{of: of, rows: p.Rows, lasting: p.Lasting}
	if inner, ok := of.(*Picked); ok {
		if p.picked == nil || !SameRows(p.below, inner.rows) {
			p.below, p.picked = inner.rows, inner.pick(p.Rows)
		}
		out.of, out.rows, out.lasting = inner.of, p.picked, inner.lasting
	}
	out.encoded = encoded{kind: Bytes, rows: len(p.Rows), self: out}
	return out
}

// SameRows tells lists that are one in memory.
func SameRows(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// Source is the column that the rows are of, and which they are; a negative one is NULL.
func (p *Picked) Source() (of arrow.Array, rows []int32) { return p.of, p.rows }

// IsLasting tells whether the source stays as it is.
func (p *Picked) IsLasting() bool { return p.lasting }

// pick are the rows of the column below.
func (p *Picked) pick(rows []int32) []int32 {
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
	if sel == nil || fewPicked*len(sel) >= len(p.rows) {
		return Take(p.of, p.rows)
	}
	rows := slices.Repeat([]int32{-1}, len(p.rows))
	for _, r := range sel {
		rows[r] = p.rows[r]
	}
	return Take(p.of, rows)
}

// fewPicked is how many times more rows there must be than are wanted for the others to be left NULL.
const fewPicked = 16

// count finds the NULLs, which not everybody asks for.
func (p *Picked) count() *encoded {
	if !p.counted {
		if p.counted = true; p.of.NullN() > 0 || anyNegative(p.rows) {
			p.valid, p.nulls = gatherValid(p.of, p.rows)
		}
	}
	return &p.encoded
}

func (p *Picked) NullN() int              { return p.count().NullN() }
func (p *Picked) NullBitmapBytes() []byte { return p.count().NullBitmapBytes() }
func (p *Picked) IsValid(i int) bool      { return p.count().IsValid(i) }
func (p *Picked) IsNull(i int) bool       { return p.count().IsNull(i) }
