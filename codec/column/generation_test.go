package column_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// An array that comes again with another value matches only within its generation, where the change is a violated invariant.
func TestSourceKeyMatchesOnlyItsGeneration(t *testing.T) {
	data := []byte("a")
	source := column.Binary(1, []int32{0, 1}, data, nil, 0)
	pick := func(g column.Generation) *column.Picked {
		return (&column.Picker{Rows: []int32{0, -1}, Generation: g}).Pick(source)
	}
	first := column.NewGeneration()
	key, unknown := pick(first).SourceKey(), pick(0).SourceKey()
	require.True(t, key.Matches(pick(first)))
	require.True(t, key.Matches(column.NewPicked(pick(first), []int32{0})), "picking again keeps the generation")
	require.False(t, unknown.Matches(pick(0)))

	data[0] = 'b'
	require.False(t, key.Matches(pick(column.NewGeneration())))
	require.Panics(t, func() { key.Matches(pick(first)) })
}
