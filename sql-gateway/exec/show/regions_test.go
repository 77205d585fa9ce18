package show

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func TestBoundsHideValuesOfOtherTables(t *testing.T) {
	bound := memcmp.AppendBytes(nil, tablekey.AppendRecordKey(nil, 7, tablekey.IntHandle(4711)))
	require.Equal(t, "t_7_r_4711", formatBound(&schema.Table{ID: 7}, bound))
	require.Equal(t, "t_7_", formatBound(&schema.Table{ID: 8}, bound))
	require.Empty(t, formatBound(&schema.Table{ID: 8}, nil))
}
