package access

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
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

// The ranges of a IN (...) AND b NOT IN (...) do not grow with the product of the two lists.
func TestExcludedValuesAreBounded(t *testing.T) {
	var list []*scalar.Expr
	for i := range int64(keyrange.ExceptMax) {
		list = append(list, scalar.IntConst(2*i))
	}
	for points, want := range map[int]int{1: len(list) + 1, len(list): len(list)} {
		parts := []Part{
			{Restriction: keyrange.Restriction{Points: list[:points]}},
			{Restriction: keyrange.Restriction{Bounds: []*scalar.Expr{}, Except: list}},
		}
		ranges, _ := rangesOf([]byte("t"), stepsOf(parts, nil), func(Part) keyrange.Form { return keyrange.Form{Type: scalar.IntType()} })
		require.Len(t, ranges, want)
	}
}
