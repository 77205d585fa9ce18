package expr

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// TestPackedPairsMatchDecodedComparison compares the range test on differences with a comparison of the decoded values.
func TestPackedPairsMatchDecodedComparison(t *testing.T) {
	const n = 150
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...uint64) uint64 { return choices[r.IntN(len(choices))] }
	// pack returns a column with the given position of its base in the sort order, and its decoded values.
	pack := func(position, flip uint64, shift int) (*column.Packed, []int64) {
		base := min(position, math.MaxUint64-math.MaxUint16<<shift) ^ flip
		numbers, values := make([]uint16, n), make([]int64, n)
		for i := range numbers {
			numbers[i] = uint16(pick(0, 1, 2, math.MaxUint16-1, math.MaxUint16, r.Uint64()))
			values[i] = int64(base + uint64(numbers[i])<<shift)
		}
		kind := column.Int64
		if flip == 0 {
			kind = column.Uint64
		}
		return column.NewPacked(kind, n, base, shift, 2, arrow.Uint16Traits.CastToBytes(numbers), nil, 0), values
	}
	for range 2000 {
		flip, shift, position := pick(0, 1<<63), int(pick(0, 1, 41)), pick(0, 1<<63-2, math.MaxUint64, r.Uint64())
		distance := pick(0, 1, 2, math.MaxUint16, math.MaxUint16+1, 1<<31, 1<<32, r.Uint64())<<shift + pick(0, 0, 0, 1)
		p, x := pack(position, flip, shift)
		q, y := pack(position+pick(distance, -distance), flip, shift+int(pick(0, 0, 0, 1)))
		rows := rowset{n: n}
		if r.IntN(2) == 0 {
			rows.sel = column.Ascending(n)[r.IntN(n):]
		}
		for _, op := range []compareOp{opLT, opLE, opEQ, opNE, opGE, opGT} {
			want := choosePairs(x, y, [2]uint64{}, [2]int{}, flip, op, rows, make([]int32, n))
			require.Equal(t, want, choosePackedPairs(p, q, flip, op, rows, make([]int32, n)))
		}
	}
}

// TestDecimalPairsMatchRationals filters by a comparison of two decimal columns, with equal and with different scales.
func TestDecimalPairsMatchRationals(t *testing.T) {
	for _, w := range comparisons() {
		t.Run(w.name, func(t *testing.T) {
			rapid.Check(t, func(r *rapid.T) {
				const rows = 40
				b := column.Batch{Rows: rows}
				var types []*tipb.FieldType
				var cells [][]string
				for _, name := range []string{"a", "b"} {
					precision := rapid.SampledFrom([]int{2, 18, 19}).Draw(r, name+" precision")
					typ := ft(t, fmt.Sprintf("decimal(%d,%d)", precision, rapid.IntRange(1, 2).Draw(r, name+" scale")))
					texts := numberColumn(r, typ, name, rows)
					types, cells, b.Cols = append(types, typ), append(cells, texts), append(b.Cols, buildColumn(t, typ, texts))
				}
				var want []int32
				for i := range int32(rows) {
					if p, q, ok := parseRats(cells[0][i], cells[1][i]); ok {
						if holds, _ := w.op(p, q); holds.Sign() != 0 {
							want = append(want, i)
						}
					}
				}
				sig := tipb.ScalarFuncSig(tipb.ScalarFuncSig_value[w.name+"Decimal"])
				f, err := NewFilter([]*tipb.Expr{call(sig, boolType, colRef(0), colRef(1))}, types, &Context{})
				require.NoError(r, err)
				got, err := f.Apply(b)
				require.NoError(r, err)
				if got == nil {
					got = column.Ascending(rows)
				}
				require.Equal(r, want, append([]int32(nil), got...))
			})
		})
	}
}
