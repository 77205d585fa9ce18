package schema

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A stored two-digit bound keeps its meaning, and the placement then counts as different from MySQL's.
func TestStoredYearBound(t *testing.T) {
	table := func(bound string) *Table {
		return &Table{
			Columns: []*Column{{ID: 1, Name: "a", Type: &tipb.FieldType{Tp: column.TypeYear, Flag: column.FlagUnsigned}}},
			Partitioning: &Partitioning{
				Method: PartitionByRange, Columns: []int64{1},
				Partitions: []*Partition{{Name: "p", Values: []PartitionValues{{{Text: bound}}}}},
			},
		}
	}
	short, full := table("1"), table("2001")
	require.NoError(t, short.compilePartitions().err)
	require.Equal(t, full.compilePartitions().bounds, short.compilePartitions().bounds)
	require.True(t, short.hasUnportablePlacement())
	require.False(t, full.hasUnportablePlacement())
}
