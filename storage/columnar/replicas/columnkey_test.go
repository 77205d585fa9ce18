package replicas

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// UNIX_TIMESTAMP reads a TIMESTAMP column as a DATETIME in a zone with daylight saving time. It must not wait for a second copy.
func TestTimestampInUTCSharesItsColumn(t *testing.T) {
	keys, ok := ColumnKeys(&tipb.Executor{TblScan: &tipb.TableScan{Columns: []*tipb.ColumnInfo{
		{ColumnId: 2, Tp: column.TypeTimestamp}, {ColumnId: 2, Tp: column.TypeDatetime}, {ColumnId: 3, Tp: column.TypeTimestamp},
	}}})
	require.True(t, ok)
	require.Equal(t, keys[0], keys[1])
	require.NotEqual(t, keys[0], keys[2])
}
