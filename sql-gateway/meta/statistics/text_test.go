package statistics

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// A key with a descending column is shown by its values, also if it is truncated.
func TestTextOfDescendingKey(t *testing.T) {
	types := []*tipb.FieldType{{Tp: column.TypeVarchar}}
	key, err := datum.AppendKey(nil, datum.NewString("descending"), nil)
	require.NoError(t, err)
	datum.Invert(key)
	require.Equal(t, "descending", Text(key, types))
	require.Equal(t, "descendi…", Text(key[:10], types))
}
