package schema

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/feature"
)

// The superseded collation is stored as release 0.8.0 stores it, and the current one so that this release rejects the table.
func TestRecordsOfBothCollations(t *testing.T) {
	for _, c := range []struct {
		id     int32
		stored string
		needs  []feature.Feature
	}{
		{value.Superseded0900, `"collate":-255`, nil},
		{value.Current0900, `"collate":-65791`, []feature.Feature{feature.CurrentRules}},
	} {
		table := &Table{Columns: []*Column{{Type: &tipb.FieldType{Collate: c.id}}}}
		record := recordOf(t, table)
		require.Contains(t, string(record), c.stored)
		require.Equal(t, c.needs, table.Needs())
		require.Equal(t, table, decodeCanonical(record))
		var general TableRecord
		require.NoError(t, general.unmarshalAny(record))
		require.Equal(t, table, general.Table)
	}
}
