package expr

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// A list of signed and unsigned literals has the results of its comparisons, for an operand of either sign.
func TestIntegerListMatchesComparisons(t *testing.T) {
	input := []*tipb.FieldType{ft(t, "bigint"), ft(t, "ubigint")}
	b := column.Batch{Rows: 5, Cols: []arrow.Array{
		buildColumn(t, input[0], []string{"-9223372036854775808", "-1", "0", "9223372036854775807", "NULL"}),
		buildColumn(t, input[1], []string{"9223372036854775808", "18446744073709551615", "0", "9223372036854775807", "NULL"}),
	}}
	rapid.Check(t, func(r *rapid.T) {
		args := []*tipb.Expr{colRef(rapid.IntRange(0, 1).Draw(r, "column"))}
		for range rapid.IntRange(fewMembers, 2*fewMembers).Draw(r, "length") {
			n := rapid.SampledFrom([]int64{math.MinInt64, -1, 0, 1, 2, math.MaxInt64}).Draw(r, "bits")
			c := intConst(n)
			if c.FieldType = input[0]; rapid.Bool().Draw(r, "unsigned") {
				c = &tipb.Expr{Tp: tipb.ExprType_Uint64, Val: binary.BigEndian.AppendUint64(nil, uint64(n)), FieldType: input[1]}
			}
			args = append(args, c)
		}
		list := call(tipb.ScalarFuncSig_InInt, boolType, args...)
		require.True(r, isIntegerList(list))
		results := func(ctx *Context) (shown []string) {
			x, err := Compile(list, input, ctx)
			require.NoError(r, err)
			a, err := x.Eval(b)
			require.NoError(r, err)
			for k := range b.Len() {
				shown = append(shown, show(a, x.Type(), b.Row(k)))
			}
			return shown
		}
		require.Equal(r, results(&Context{Flags: optimization.Set{}.With(optimization.InListHashing).Flags}), results(&Context{}))
	})
}
