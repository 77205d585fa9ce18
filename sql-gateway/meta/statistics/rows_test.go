package statistics

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// Rows are picked in proportion to their weight, stay within the size limits, and decode to the original values.
func TestDownsampleFollowsWeightsAndLimits(t *testing.T) {
	number := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	columns := []*tipb.ColumnInfo{{ColumnId: 7}, {ColumnId: 9}}
	var rows []sampledRow
	for i := range 10_000 {
		id, err := datum.AppendResponse(nil, datum.NewInt64(int64(i)), number)
		require.NoError(t, err)
		null, err := datum.AppendResponse(nil, datum.Datum{}, number)
		require.NoError(t, err)
		weight := 1.0
		if i >= 5000 {
			weight = 3
		}
		rows = append(rows, sampledRow{[][]byte{id, null}, weight})
	}
	kept := downsample(columns, rows)
	require.InDelta(t, storedRowsMax, kept.Count, 2)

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
	require.Equal(t, 2, versions, "the sample is decoded once per table version")

	require.Nil(t, downsample(columns, nil))
	wide := []sampledRow{{[][]byte{make([]byte, storedBytesMax), nil}, 1}, {[][]byte{make([]byte, storedBytesMax), nil}, 1}}
	require.Equal(t, 1, downsample(columns, wide).Count)
}
