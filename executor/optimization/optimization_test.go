package optimization

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Each name selects exactly its own optimization, and no flag overlaps those of the protocol.
func TestNamesRoundTrip(t *testing.T) {
	ids := append(All(), SizeThresholds)
	for _, id := range ids {
		require.Less(t, id, maxIDs)
		s, err := Parse(id.String())
		require.NoError(t, err)
		require.Equal(t, id.String(), s.String())
		require.Zero(t, s.Flags&(1<<firstFlag-1))
		for _, other := range ids {
			require.Equal(t, other == id, s.Has(other), "%s in the set of %s", other, id)
		}
	}
}

func TestParseNormalizesAndRejectsUnknownNames(t *testing.T) {
	s, err := Parse(" Join_Reorder,, eager_aggregation ")
	require.NoError(t, err)
	require.Equal(t, "eager_aggregation,join_reorder", s.String())

	s, err = Parse("all")
	require.NoError(t, err)
	require.Equal(t, Set{}.With(All()...), s)
	require.False(t, s.Has(SizeThresholds))

	_, err = Parse("join_reorder,nothing")
	require.Equal(t, &UnknownError{"nothing"}, err)
}
