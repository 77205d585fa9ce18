package column

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// A view shows the builder's current row, and makes a new array only when the row's size or address changes.
func TestRowViewFollowsBuilder(t *testing.T) {
	b := NewBuilder(&tipb.FieldType{Tp: TypeVarString}, 1)
	var v RowView
	set := func(s string) *array.Binary {
		b.Reset()
		b.AppendBytes([]byte(s))
		a := v.Of(b).(*array.Binary)
		require.Equal(t, s, a.ValueString(0))
		return a
	}
	first := set("abc")
	require.Same(t, first, set("xyz"))
	require.NotSame(t, first, set("longer than before"))
	set("")

	b.Reset()
	b.AppendNull()
	require.True(t, v.Of(b).IsNull(0))
	set("abc")
}
