package statistics

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// Rows are kept in proportion to what they stand for, no more than there is room for, and read as they were.
func TestKeepRows(t *testing.T) {
	number := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	columns := []*tipb.ColumnInfo{{ColumnId: 7}, {ColumnId: 9}}
	var rows []sampledRow
	for i := range 10_000 {
		id, err := datum.AppendResponse(nil, datum.NewInt64(int64(i)), number)
		require.NoError(t, err)
		null, err := datum.AppendResponse(nil, datum.Datum{}, number)
		require.NoError(t, err)
		stands := 1.0
		if i >= 5000 {
			stands = 3
		}
		rows = append(rows, sampledRow{[][]byte{id, null}, stands})
	}
	kept := keepRows(columns, rows)
	require.InDelta(t, keptRows, kept.Count, 2)

	versions := 0
	types := func() map[int64]*tipb.FieldType {
		versions++
		return map[int64]*tipb.FieldType{7: number, 9: number}
	}
	read, err := kept.Read("one", types)
	require.NoError(t, err)
	ids := read[7].(*array.Int64)
	require.Equal(t, kept.Count, ids.Len())
	require.Equal(t, kept.Count, read[9].NullN())
	upper := 0
	for i := range ids.Len() {
		if ids.Value(i) >= 5000 {
			upper++
		}
	}
	require.InEpsilon(t, 3*kept.Count/4, upper, 0.02)
	_, err = kept.Read("one", types)
	require.NoError(t, err)
	_, err = kept.Read("two", types)
	require.NoError(t, err)
	require.Equal(t, 2, versions, "it is read once for each version of the table")

	require.Nil(t, keepRows(columns, nil))
	wide := []sampledRow{{[][]byte{make([]byte, keptBytes), nil}, 1}, {[][]byte{make([]byte, keptBytes), nil}, 1}}
	require.Equal(t, 1, keepRows(columns, wide).Count)
}
