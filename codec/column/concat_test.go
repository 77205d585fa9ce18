package column

import (
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A concatenation has the rows that a builder would have, also of slices and with NULLs.
func TestConcatenationMatchesBuilder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ft := rapid.SampledFrom([]*tipb.FieldType{{Tp: TypeLongLong}, {Tp: TypeVarchar}}).Draw(t, "type")
		want := NewBuilder(ft, 0)
		var parts []arrow.Array
		for _, rows := range rapid.SliceOfN(rapid.IntRange(0, 900), 0, 6).Draw(t, "rows") {
			b, nullEvery := NewBuilder(ft, 0), rapid.IntRange(1, 1000).Draw(t, "NULL every")
			for i := range rows {
				switch {
				case (i+1)%nullEvery == 0:
					b.AppendNull()
				case b.Kind == Bytes:
					b.AppendBytes([]byte(strconv.Itoa(i)))
				default:
					b.AppendInt64(int64(i))
				}
			}
			part := array.NewSlice(b.Array(), int64(rapid.IntRange(0, rows).Draw(t, "from")), int64(rows))
			for i := range part.Len() {
				want.AppendFrom(part, i)
			}
			parts = append(parts, part)
		}
		all := NewConcatenation(want.Kind, parts)
		for i := range parts {
			all.Copy(len(parts) - 1 - i)
		}
		require.True(t, array.Equal(want.Array(), all.Array()))
	})
}
