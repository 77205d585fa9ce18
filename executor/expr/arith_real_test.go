package expr

import (
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// One expression is evaluated for batches on both sides of repeatMinRows, and compared with Go's operators.
func TestRealArithmeticWithConstant(t *testing.T) {
	double := ft(t, "double")
	nonZero := rapid.Float64Range(-1e9, 1e9).Filter(func(x float64) bool { return x < -1e-9 || x > 1e-9 })
	text := func(x float64) string { return strconv.FormatFloat(x, 'g', -1, 64) }
	for sig, op := range map[tipb.ScalarFuncSig]func(x, y float64) float64{
		tipb.ScalarFuncSig_PlusReal:     func(x, y float64) float64 { return x + y },
		tipb.ScalarFuncSig_MinusReal:    func(x, y float64) float64 { return x - y },
		tipb.ScalarFuncSig_MultiplyReal: func(x, y float64) float64 { return x * y },
		tipb.ScalarFuncSig_DivideReal:   func(x, y float64) float64 { return x / y },
	} {
		t.Run(sig.String(), func(t *testing.T) {
			rapid.Check(t, func(r *rapid.T) {
				constant, side := nonZero.Draw(r, "constant"), rapid.IntRange(0, 1).Draw(r, "side")
				args := []*tipb.Expr{colRef(0), colRef(0)}
				args[side] = realConst(t, text(constant))
				x, err := Compile(call(sig, double, args...), []*tipb.FieldType{double}, &Context{})
				require.NoError(r, err)
				for range 3 {
					rows := rapid.IntRange(1, 4*repeatMinRows).Draw(r, "rows")
					var cells []string
					var want []float64
					for _, v := range rapid.SliceOfN(nonZero, rows, rows).Draw(r, "values") {
						operands := [2]float64{v, v}
						operands[side] = constant
						cells, want = append(cells, text(v)), append(want, op(operands[0], operands[1]))
					}
					got, err := x.Eval(column.Batch{Rows: rows, Cols: []arrow.Array{buildColumn(t, double, cells)}})
					require.NoError(r, err)
					reals, ok := got.(*array.Float64)
					require.True(r, ok)
					require.Equal(r, want, reals.Float64Values())
				}
			})
		})
	}
}
