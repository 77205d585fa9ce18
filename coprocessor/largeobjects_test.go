package coprocessor_test

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/row"
)

// An announcement builds a JSON column if the rows are short, or if the leader has it.
func TestAnnouncementBuildsJSONOfShortRows(t *testing.T) {
	for _, test := range []struct {
		rowBytes int
		flags    uint64
		columns  int
	}{
		{900, 0, 4}, {1100, 0, 3}, {900, dag.ColumnsInUse, 4}, {1100, dag.ColumnsInUse, 3},
		{1100, dag.ColumnsInUse | dag.ColumnsFromLeader, 4},
	} {
		withTimedTable(t, 0, 0, func(t *testing.T, c *columnTable) {
			var enc row.Encoder
			enc.AppendInt64(2, 0)
			enc.AppendBytes(3, make([]byte, test.rowBytes))
			var keys [][]byte
			for id := range int64(200) {
				keys = append(keys, key(id))
			}
			c.put(&enc, keys...)
			plan := scan(false)
			leaf := plan.Executors[0].TblScan
			plan.Flags, leaf.Columns = test.flags, append(leaf.Columns, &tipb.ColumnInfo{ColumnId: 4, Tp: column.TypeJSON})
			c.announce(plan)
			require.Len(t, c.segments.Segments(key(0), key(200))[0].Columns, test.columns, "%v", test)
		})
	}
}
