package column_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/columntest"
)

// An encoded column yields the same values as the plain column, whether it is decoded fully, decoded for a selection, or gathered.
// Its codes are equal exactly where the values are.
func TestEncodedColumns(t *testing.T) {
	types := []*tipb.FieldType{
		{Tp: column.TypeLongLong}, {Tp: column.TypeDate}, {Tp: column.TypeDecimal, Flen: 15, Decimal: 2}, {Tp: column.TypeVarchar},
	}
	rapid.Check(t, func(t *rapid.T) {
		ft := rapid.SampledFrom(types).Draw(t, "type")
		b := column.NewBuilder(ft, 0)
		long := rapid.SampledFrom([]int{1, column.SlotBytes}).Draw(t, "longest")
		for _, v := range rapid.SliceOfN(rapid.IntRange(-1, 5), 1, 50).Draw(t, "values") {
			switch {
			case v < 0:
				b.AppendNull()
			case b.Kind == column.Bytes:
				b.AppendBytes([]byte(strings.Repeat(string(rune('a'+v)), 1+v%long)))
			case b.Kind == column.Uint64:
				b.AppendUint64(uint64(v))
			default:
				b.AppendInt64(int64(v) - 3)
			}
		}
		want := b.Array()
		got := columntest.Encode(want)
		require.True(t, column.IsEncoded(got))
		require.Equal(t, want.DataType(), got.DataType())
		require.Equal(t, want.NullN(), got.NullN())
		buf := new(column.Buffer)
		require.True(t, array.Equal(want, column.Plain(got, buf, nil)))

		rows := rapid.SliceOfN(rapid.Int32Range(0, int32(want.Len())-1), 1, 10).Draw(t, "rows")
		require.True(t, array.Equal(column.Gather(want, rows), column.Take(got, rows)))
		slices.Sort(rows)
		rows = slices.Compact(rows)
		some := column.Plain(got, buf, rows)
		require.True(t, array.Equal(column.Gather(want, rows), column.Gather(some, rows)))

		codes, n, ok := column.SmallCodes(got)
		require.True(t, ok)
		for _, i := range rows {
			require.Less(t, int(codes[i]), n)
			same := codes[i] == codes[rows[0]] && want.IsValid(int(i)) && want.IsValid(int(rows[0]))
			require.Equal(t, same, want.IsValid(int(i)) && want.IsValid(int(rows[0])) &&
				want.ValueStr(int(i)) == want.ValueStr(int(rows[0])))
		}
	})
}

// A Picked column has the same rows as an eager Gather, also when it is picked from another Picked. Negative row numbers yield
// NULL.
func TestPickedMatchesGather(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := column.NewBuilder(&tipb.FieldType{Tp: column.TypeVarchar}, 0)
		for _, v := range rapid.SliceOfN(rapid.StringN(-1, 5, -1), 1, 20).Draw(t, "values") {
			if v == "" {
				b.AppendNull()
			} else {
				b.AppendBytes([]byte(v))
			}
		}
		rowsOf := func(n int) []int32 { return rapid.SliceOfN(rapid.Int32Range(-1, int32(n)-1), 1, 20).Draw(t, "rows") }
		want := b.Array()
		rows := rowsOf(want.Len())
		got := column.NewPicked(want, rows)
		if want = column.Gather(want, rows); rapid.Bool().Draw(t, "again") {
			rows = rowsOf(len(rows))
			got, want = column.NewPicked(got, rows), column.Gather(want, rows)
		}
		require.Equal(t, want.NullN(), got.NullN())
		for i := range want.Len() {
			require.Equal(t, want.IsNull(i), got.IsNull(i))
		}
		require.True(t, array.Equal(want, column.Plain(got, nil, nil)))
		rows = rowsOf(want.Len())
		out := column.NewBuilder(&tipb.FieldType{Tp: column.TypeVarchar}, 0)
		out.AppendRows(got, rows)
		require.True(t, array.Equal(column.Gather(want, rows), out.Array()))
		require.True(t, array.Equal(column.Gather(want, rows), column.Take(got, rows)))
		out.AppendRows(got, nil)
		require.Equal(t, len(rows)+want.Len(), out.Len())
	})
}
