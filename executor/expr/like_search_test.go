package expr

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// The kernels that search a whole batch, or compare first characters, select the rows for which the expression is true.
func TestTextKernelsMatchEvaluation(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		collation := rapid.SampledFrom(append([]int32{-46, -63}, foldingCollations...)).Draw(r, "collation")
		text := &tipb.FieldType{Tp: column.TypeVarchar, Collate: collation}
		letter := rapid.SampledFrom([]string{`[aÁb ]`, `[еЁиЙ_]`, `[sßий\x{306}\x00的 ]`}).Draw(r, "letters")
		values, b := column.NewBuilder(text, 0), column.Batch{Rows: 60}
		for i, s := range rapid.SliceOfN(rapid.StringMatching(letter+`{0,9}`), b.Rows, b.Rows).Draw(r, "texts") {
			if i%11 == 0 {
				values.AppendNull()
			} else {
				values.AppendBytes([]byte(s))
			}
			if i%7 != 0 {
				b.Sel = append(b.Sel, int32(i))
			}
		}
		b.Cols = []arrow.Array{values.Array()}
		constant := func(form string) *tipb.Expr { return strConst(rapid.StringMatching(form).Draw(r, "constant"), text) }
		result, input := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 1, Collate: text.Collate}, []*tipb.FieldType{text}
		like := call(tipb.ScalarFuncSig_LikeSig, result, colRef(0), constant(`%(`+letter+`{1,3}[%_]){1,2}%`), intConst('\\'))
		for _, cond := range []*tipb.Expr{
			like, call(tipb.ScalarFuncSig_UnaryNotInt, boolType, like),
			call(tipb.ScalarFuncSig_NEString, result, colRef(0), constant(letter+`{0,2}`)),
			call(tipb.ScalarFuncSig_LEString, result, colRef(0), constant(letter+`{0,3}`)),
		} {
			f, err := NewFilter([]*tipb.Expr{cond}, input, &Context{})
			require.NoError(r, err)
			got, err := f.Apply(b)
			require.NoError(r, err)
			require.Equal(r, slowFilter(t, []*tipb.Expr{cond}, input, b), append([]int32{}, got...), cond.Sig)
		}
	})
}
