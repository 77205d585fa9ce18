package access

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// An isolated record gets a range that contains only its key. Adjacent records share one range.
func TestRecordRangesMergeAdjacentKeys(t *testing.T) {
	key := func(text string) []byte { return []byte(text) }
	require.Equal(t, []kvclient.KeyRange{
		{Start: key("b"), End: key("d")},
		{Start: key("f\x01"), End: key("f\x01\x00")},
		{Start: key("g\xff"), End: key("g\xff\x00")},
	}, RecordRanges([][]byte{key("g\xff"), key("c"), key("f\x01"), key("b")}))
}
