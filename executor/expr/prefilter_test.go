package expr

import (
	"strings"
	"testing"
	"unicode/utf8"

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
		letter := rapid.SampledFrom([]string{
			`[aÁb ]`, `[a \x{a0}\x{3000}]`, `[еЁиЙ_]`, `[sßий\x{306}\x00的 ]`, `[あアー中丰اآ\x{653}😀]`,
		}).Draw(r, "letters")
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
		pattern := constant(`%(` + letter + `{1,3}[%_]){0,2}` + letter + `{0,2}%?`)
		like := call(tipb.ScalarFuncSig_LikeSig, result, colRef(0), pattern, intConst('\\'))
		prefix := call(tipb.ScalarFuncSig_LikeSig, result, colRef(0), constant(letter+`{1,2}%?`), intConst('\\'))
		y := constant(letter + `{0,2}`)
		in := call(tipb.ScalarFuncSig_InString, result, colRef(0), y, constant(letter+`{0,3}`))
		positive := func(e *tipb.Expr) *tipb.Expr { return call(tipb.ScalarFuncSig_GTInt, boolType, e, intConst(0)) }
		for _, cond := range []*tipb.Expr{
			like, call(tipb.ScalarFuncSig_UnaryNotInt, boolType, like), in, call(tipb.ScalarFuncSig_UnaryNotInt, boolType, in),
			prefix, call(tipb.ScalarFuncSig_UnaryNotInt, boolType, prefix),
			positive(call(tipb.ScalarFuncSig_Locate2ArgsUTF8, result, y, colRef(0))),
			positive(call(tipb.ScalarFuncSig_InstrUTF8, result, colRef(0), y)),
			call(tipb.ScalarFuncSig_EQString, result, colRef(0), y),
			call(tipb.ScalarFuncSig_NEString, result, colRef(0), constant(letter+`{0,2}`)),
			call(tipb.ScalarFuncSig_LEString, result, colRef(0), constant(letter+`{0,3}`)),
		} {
			f, err := NewFilter([]*tipb.Expr{cond}, input, &Context{})
			require.NoError(r, err)
			got, err := f.Apply(b)
			require.NoError(r, err)
			want := slowFilter(t, []*tipb.Expr{withoutConstantText(cond)}, input, b)
			require.Equal(r, want, append([]int32{}, got...), cond.Sig)
			require.Equal(r, want, slowFilter(t, []*tipb.Expr{cond}, input, b), cond.Sig)
		}
	})
}

// withoutConstantText makes the strings of e depend on the row, so that no kernel for a constant applies.
func withoutConstantText(e *tipb.Expr) *tipb.Expr {
	if e.Tp == tipb.ExprType_String {
		return call(tipb.ScalarFuncSig_Concat, e.FieldType, e, call(tipb.ScalarFuncSig_Left, e.FieldType, colRef(0), intConst(0)))
	}
	copied := *e
	copied.Children = nil
	for _, child := range e.Children {
		copied.Children = append(copied.Children, withoutConstantText(child))
	}
	return &copied
}

func TestRuneCountMatchesStandardLibrary(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		parts := []string{"a", "abcdefgh", "é", "中", "😀", "\x80", "\xe4"}[:rapid.IntRange(1, 7).Draw(r, "kinds")]
		s := strings.Join(rapid.SliceOf(rapid.SampledFrom(parts)).Draw(r, "parts"), "")
		require.Equal(r, utf8.RuneCountInString(s), runeCount([]byte(s)))
	})
}
