package expr

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A memoized function returns the same results and warnings as one that is compiled for each batch, at high and low hit rates.
func TestMemoizationPreservesResultsAndWarnings(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	day := func(n int) string { return fmt.Sprintf("%d-%02d-%02d", 2000+n/100%7000, n/10%10, n%10) } // some have month 0
	number := func(n int) string { return fmt.Sprint(n - 5) }
	wide := func(n int) string { // some equal others in their lowest 64 bits
		return new(big.Int).Add(big.NewInt(int64(n/2)), new(big.Int).Lsh(big.NewInt(int64(n%50/49)), 64)).String()
	}
	for _, c := range []struct {
		call *tipb.Expr
		arg  string
		cell func(int) string
	}{
		{call(tipb.ScalarFuncSig_DayName, ft(t, "varchar"), colRef(0)), "date", day},
		{call(tipb.ScalarFuncSig_DateFormatSig, ft(t, "varchar"), colRef(0), strConst("%W %M %Y", ft(t, "varchar"))), "date", day},
		{call(tipb.ScalarFuncSig_WeekWithMode, ft(t, "bigint"), colRef(0), intConst(3)), "date", day},
		{call(tipb.ScalarFuncSig_Log1Arg, ft(t, "double"), colRef(0)), "double", number},
		{call(tipb.ScalarFuncSig_FromUnixTime1Arg, ft(t, "datetime"), colRef(0)), "decimal(30,0)", wide},
		{call(tipb.ScalarFuncSig_FromUnixTime1Arg, ft(t, "datetime"), colRef(0)), "decimal(60,0)", wide},
		{call(tipb.ScalarFuncSig_IntDivideInt, ft(t, "bigint"), intConst(1000), colRef(0)), "bigint", number},
		{call(tipb.ScalarFuncSig_Left, ft(t, "varchar"), strConst(fmt.Sprintf("%099d", 1), ft(t, "varchar")), colRef(0)),
			"bigint", number},
	} {
		types := []*tipb.FieldType{ft(t, c.arg)}
		compile := func(w *Warnings) Expr {
			x, err := Compile(c.call, types, &Context{Warnings: w})
			require.NoError(t, err)
			return x
		}
		var warned, wanted Warnings
		memoized := compile(&warned)
		for _, values := range []int{300, 300, 300, 9000, 1 << 20, 1 << 20, 1 << 20, 1 << 20, 300} {
			cells, sel := make([]string, column.BatchSize), []int32{}
			for i := range cells {
				if cells[i] = c.cell(rng.IntN(values)); i%50 == 0 {
					cells[i] = "NULL"
				}
				if i%7 > 0 {
					sel = append(sel, int32(i))
				}
			}
			b := column.Batch{Cols: []arrow.Array{buildColumn(t, types[0], cells)}, Rows: len(cells), Sel: sel}
			got, err := memoized.Eval(b)
			require.NoError(t, err)
			want, err := compile(&wanted).Eval(b)
			require.NoError(t, err)
			for _, r := range sel {
				require.Equal(t, show(want, c.call.FieldType, int(r)), show(got, c.call.FieldType, int(r)), "%s of %s", c.call.Sig, cells[r])
			}
		}
		require.Equal(t, wanted, warned, c.call.Sig)
	}
}
