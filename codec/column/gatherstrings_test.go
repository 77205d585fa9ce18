package column

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Gathered strings of lengths around shortCopyBytes arrive unchanged, also at the ends of the source and the destination.
func TestGatherStrings(t *testing.T) {
	ft := &tipb.FieldType{Tp: TypeVarchar}
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 0, 2*shortCopyBytes), 1, 6).Draw(t, "values")
		source := NewBuilder(ft, 0)
		for _, v := range values {
			source.AppendBytes(v)
		}
		rows := rapid.SliceOfN(rapid.Int32Range(-1, int32(len(values)-1)), 1, 12).Draw(t, "rows")
		appended := NewBuilder(ft, 0)
		appended.AppendRows(source.Array(), rows[:1])
		appended.AppendRows(source.Array(), append([]int32{}, rows[1:]...))
		for _, got := range []arrow.Array{Gather(source.Array(), rows), appended.Array()} {
			for i, r := range rows {
				if require.Equal(t, r < 0, got.IsNull(i)); r >= 0 {
					require.Equal(t, string(values[r]), string(got.(*array.Binary).Value(i)))
				}
			}
		}
	})
}
