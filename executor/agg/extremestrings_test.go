package agg

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/columntest"
)

// drawStrings returns a column of strings that share prefixes and have spaces, zero bytes and control characters at any position.
func drawStrings(t *rapid.T, ft *tipb.FieldType, rows int, nulls bool) arrow.Array {
	letters := rapid.SliceOfN(rapid.SampledFrom([]byte{0, '\t', ' ', ' ', 'a', 'A'}), 0, 3)
	b := column.NewBuilder(ft, rows)
	for range rows {
		if nulls && rapid.IntRange(0, 4).Draw(t, "null") == 0 {
			b.AppendNull()
			continue
		}
		prefix := rapid.SampledFrom([]string{"", "a", "a     ", "abcdef", "abcdefghijklmnopq", "Á", "я", "中", "丰"}).Draw(t, "prefix")
		b.AppendBytes(append([]byte(prefix), letters.Draw(t, "letters")...))
	}
	return b.Detach()
}

// MIN and MAX over runs of encoded strings return the bytes that a comparison of every row does.
func TestStringExtremeRunsMatchRows(t *testing.T) {
	binaryType := &tipb.FieldType{Tp: column.TypeVarchar, Collate: -63}
	rapid.Check(t, func(t *rapid.T) {
		for _, tp := range []tipb.ExprType{tipb.ExprType_Min, tipb.ExprType_Max} {
			ft := rapid.SampledFrom([]*tipb.FieldType{binType, binType, binaryType, foldedType}).Draw(t, "type")
			newMinMax := func() *extremeBytes {
				acc, err := New(&tipb.Expr{Tp: tp, FieldType: ft}, []*tipb.FieldType{ft}, nil)
				require.NoError(t, err)
				acc.Resize(1)
				return acc.(*extremeBytes)
			}
			byRuns, byRows, plain := newMinMax(), newMinMax(), newMinMax()
			plain.prefix = nil
			for range 2 {
				a := drawStrings(t, ft, rapid.IntRange(1, 8).Draw(t, "rows"), true)
				if rapid.Bool().Draw(t, "dictionary") {
					a = columntest.Encode(a)
				}
				if rapid.Bool().Draw(t, "picked") {
					a = column.NewPicked(a, rapid.SliceOfN(rapid.Int32Range(-1, int32(a.Len()-1)), 1, 40).Draw(t, "picks"))
				}
				run, rows := Run{N: a.Len()}, column.Ascending(a.Len())
				if rapid.Bool().Draw(t, "selection") {
					rows = rows[a.Len()/2:]
					run = Run{Rows: rows, N: len(rows)}
				}
				require.NoError(t, byRuns.UpdateRun(run, []arrow.Array{a}))
				for _, e := range []*extremeBytes{byRows, plain} {
					require.NoError(t, e.Update(make([]uint32, len(rows)), []arrow.Array{column.Take(a, rows)}))
					require.Equal(t, e.best, byRuns.best)
				}
			}
		}
	})
}

// Skipping the rows of a join's input that a group has seen gives the results of offering all.
func TestMaxOfPickedStringsAcrossBatches(t *testing.T) {
	ft := &tipb.FieldType{Tp: column.TypeVarchar, Collate: -255}
	rapid.Check(t, func(t *rapid.T) {
		var accs [2]*extremeBytes
		var sources [2]arrow.Array
		for i := range accs {
			acc, err := New(&tipb.Expr{Tp: tipb.ExprType_Max, FieldType: ft}, []*tipb.FieldType{ft}, nil)
			require.NoError(t, err)
			acc.Resize(3)
			values := column.NewBuilder(ft, 0)
			for range 3 {
				values.AppendBytes([]byte(rapid.StringMatching(`[aÁя]{0,3}`).Draw(t, "text")))
			}
			accs[i], sources[i] = acc.(*extremeBytes), values.Array()
		}
		for range 10 {
			rows, group := rapid.SliceOfN(rapid.Int32Range(-1, 2), 1, 30).Draw(t, "rows"), rapid.Uint32Max(2).Draw(t, "group")
			picker := column.Picker{Rows: rows, Lasting: rapid.Bool().Draw(t, "lasting"), Generation: 1}
			a := picker.Pick(sources[rapid.IntRange(0, 1).Draw(t, "source")])
			require.NoError(t, accs[0].UpdateRun(Run{Group: group, N: len(rows)}, []arrow.Array{a}))
			require.NoError(t, accs[1].Update(slices.Repeat([]uint32{group}, len(rows)), []arrow.Array{a.Plain(nil, nil)}))
			require.Equal(t, accs[1].best, accs[0].best)
		}
	})
}
