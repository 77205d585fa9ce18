package expr

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Rounding in 64-bit arithmetic agrees with the reference implementation in package value.
func TestNarrowRoundingMatchesReference(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		precision := rapid.SampledFrom([]int{4, 18, 19, 40}).Draw(r, "precision")
		scale := rapid.IntRange(0, min(precision, 20)).Draw(r, "scale")
		digits := rapid.IntRange(-4, scale).Draw(r, "digits")
		from := ft(t, fmt.Sprintf("decimal(%d,%d)", precision, scale))
		kept := ft(t, fmt.Sprintf("decimal(%d,%d)", precision+5, max(digits, 0)))
		whole, arg := ft(t, "decimal(41,0)"), colRef(0)
		cells := numberColumn(r, from, "x", 30)
		for e, reference := range map[*tipb.Expr]func(value.Decimal) value.Decimal{
			call(tipb.ScalarFuncSig_FloorDecToDec, whole, arg): value.Decimal.Floor,
			call(tipb.ScalarFuncSig_CeilDecToDec, whole, arg):  value.Decimal.Ceil,
			call(tipb.ScalarFuncSig_RoundDec, whole, arg): func(d value.Decimal) value.Decimal {
				return d.Round(0)
			},
			call(tipb.ScalarFuncSig_RoundWithFracDec, kept, arg, intConst(int64(digits))): func(d value.Decimal) value.Decimal {
				return d.Round(digits)
			},
			call(tipb.ScalarFuncSig_TruncateDecimal, kept, arg, intConst(int64(digits))): func(d value.Decimal) value.Decimal {
				return d.Truncate(digits)
			},
			call(tipb.ScalarFuncSig_CastDecimalAsDecimal, kept, arg): func(d value.Decimal) value.Decimal { return d },
		} {
			x, err := Compile(e, []*tipb.FieldType{from}, &Context{})
			require.NoError(r, err)
			got, err := x.Eval(column.Batch{Rows: len(cells), Cols: []arrow.Array{buildColumn(t, from, cells)}})
			require.NoError(r, err)
			for i, want := range cells {
				if want != "NULL" {
					d, _, err := value.ParseDecimal([]byte(want))
					require.NoError(r, err)
					want = reference(d).Rescale(scaleOf(e.FieldType)).String()
				}
				require.Equal(r, want, show(got, e.FieldType, i), "%s of %s to %d", e.Sig, cells[i], digits)
			}
		}
	})
}
