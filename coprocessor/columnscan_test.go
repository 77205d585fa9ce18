package coprocessor_test

import (
	"testing"
	"time"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
)

// One request may scan several partitions of a region, in either direction. Each has its own segments.
func TestColumnsOfSeveralPartitions(t *testing.T) {
	for _, desc := range []bool{false, true} {
		withTimedTable(t, 0, 0, func(t *testing.T, c *columnTable) {
			var ranges []*copb.KeyRange
			for partition := int64(tableID); partition < tableID+3; partition++ {
				var keys [][]byte
				for id := range 200 * (partition - tableID + 1) {
					keys = append(keys, tablekey.AppendRecordKey(nil, partition, tablekey.IntHandle(id)))
				}
				var enc row.Encoder
				enc.AppendInt64(2, partition)
				c.put(&enc, keys...)
				all := tablekey.RecordRange(partition)
				ranges = append(ranges, &copb.KeyRange{Start: all.Start, End: all.End})
			}
			want := c.answer(c.rows, scan(desc), c.ts, ranges...)
			require.True(t, want == c.answer(c.cop, scan(desc), c.ts, ranges...))
			before := c.pass(time.Second)
			require.Len(t, c.cop.Replicas().List(), 3, "descending: %t", desc)

			// The scan attaches the segment of the right partition.
			c.keepBusy()
			c.segments.Detach(ranges[0].Start, ranges[0].End)
			require.True(t, want == c.answer(c.cop, scan(desc), c.ts, ranges...))
			after := c.cop.Columns()
			require.EqualValues(t, 1200, after.RowsFromColumns-before.RowsFromColumns)
			require.Equal(t, before.RowsFromRows, after.RowsFromRows)
		})
	}
}
