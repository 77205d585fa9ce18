package expr

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/columntest"
	"github.com/scree-db/scree/codec/dag"
)

// Dictionary evaluation returns the same results and warnings as evaluation over a plain column.
func TestDictionaryEvaluationMatchesPlainColumn(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	text, number := ft(t, "varchar"), ft(t, "bigint")
	cells, sel := make([]string, 500), []int32{}
	for i := range cells {
		if cells[i] = []string{"Air", "RAIL", "12", "", "NULL"}[rng.IntN(5)]; i%3 > 0 {
			sel = append(sel, int32(i))
		}
	}
	plain := buildColumn(t, text, cells)
	coded := columntest.Encode(plain)
	require.IsType(t, &column.Coded{}, coded)
	lower := call(tipb.ScalarFuncSig_LowerUTF8, text, colRef(0))
	for name, e := range map[string]*tipb.Expr{
		"a text":        lower,
		"a condition":   call(tipb.ScalarFuncSig_InString, number, lower, strConst("air", text), strConst("rail", text)),
		"not NULL":      call(tipb.ScalarFuncSig_IfNullString, text, lower, strConst("none", text)),
		"with warnings": call(tipb.ScalarFuncSig_CastStringAsReal, ft(t, "double"), colRef(0)),
	} {
		eval := func(a arrow.Array) (results []string, w Warnings, byEntries bool) {
			x, err := Compile(e, []*tipb.FieldType{text}, &Context{Warnings: &w, Flags: dag.FlagTruncateAsWarning})
			require.NoError(t, err)
			got, err := x.Eval(column.Batch{Cols: []arrow.Array{a}, Rows: len(cells), Sel: sel})
			require.NoError(t, err)
			for _, r := range sel {
				results = append(results, show(got, x.Type(), int(r)))
			}
			n := x.(*program).root.(*dictionaryNode)
			return results, w, n.entries != nil && !n.disabled
		}
		want, wanted, _ := eval(plain)
		got, warned, byEntries := eval(coded)
		require.Equal(t, want, got, name)
		require.Equal(t, wanted, warned, name)
		require.Equal(t, wanted.Count == 0, byEntries, name)
	}
}

// A condition selects the same rows by dictionary codes as over a plain column, also if it holds for NULL.
func TestDictionarySelectionMatchesPlainColumn(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	text, number := ft(t, "varchar"), ft(t, "bigint")
	cells := make([]string, 500)
	for i := range cells {
		cells[i] = []string{"Air", "RAIL", "", "NULL"}[rng.IntN(4)]
	}
	plain := buildColumn(t, text, cells)
	lower := call(tipb.ScalarFuncSig_LowerUTF8, text, colRef(0))
	for _, arg := range []*tipb.Expr{lower, call(tipb.ScalarFuncSig_IfNullString, text, lower, strConst("air", text))} {
		for _, sel := range [][]int32{nil, column.Ascending(400)[100:]} {
			selected := func(a arrow.Array) []int32 {
				cond := call(tipb.ScalarFuncSig_InString, number, arg, strConst("air", text), strConst("", text))
				f, err := NewFilter([]*tipb.Expr{cond}, []*tipb.FieldType{text}, &Context{})
				require.NoError(t, err)
				rows, err := f.Apply(column.Batch{Cols: []arrow.Array{a}, Rows: len(cells), Sel: sel})
				require.NoError(t, err)
				return rows
			}
			require.NotEmpty(t, selected(plain))
			require.Equal(t, selected(plain), selected(columntest.Encode(plain)))
		}
	}
}

// A function of a dictionary-encoded column keeps the codes, unless a result is NULL or too long for a dictionary.
func TestDictionaryResultsStayEncoded(t *testing.T) {
	text, cells := ft(t, "varchar"), make([]string, 100)
	for i := range cells {
		cells[i] = []string{"Été", "éTÉ", "41", ""}[i%4]
	}
	plain := buildColumn(t, text, cells)
	for e, encoded := range map[*tipb.Expr]bool{
		call(tipb.ScalarFuncSig_LowerUTF8, text, colRef(0)):           true,
		call(tipb.ScalarFuncSig_Repeat, text, colRef(0), intConst(7)): false,
		call(tipb.ScalarFuncSig_FromBase64, text, colRef(0)):          false,
	} {
		eval := func(a arrow.Array) arrow.Array {
			x, err := Compile(e, []*tipb.FieldType{text}, &Context{})
			require.NoError(t, err)
			got, err := x.EvalEncoded(column.Batch{Cols: []arrow.Array{a}, Rows: len(cells)})
			require.NoError(t, err)
			return got
		}
		got := eval(columntest.Encode(plain))
		require.Equal(t, encoded, column.IsEncoded(got), e.Sig)
		require.Equal(t, eval(plain).String(), got.String(), e.Sig)
	}
}
