package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

func TestZoneWithOffsets(t *testing.T) {
	sample := func(zone *time.Location) []int {
		offsets := make([]int, 52*50)
		for i := range offsets {
			_, offsets[i] = firstSample.Add(time.Duration(i) * week).In(zone).Zone()
		}
		return offsets
	}
	sydney, err := value.LoadZone("Australia/Sydney")
	require.NoError(t, err)
	require.Equal(t, "SYSTEM", zoneWithOffsets(sample(sydney), sydney))
	require.Equal(t, "Australia/ACT", zoneWithOffsets(sample(sydney), time.UTC), "an alias")
	require.Equal(t, "+00:00", zoneWithOffsets(sample(time.UTC), sydney))
	require.Equal(t, "-03:30", zoneWithOffsets(sample(time.FixedZone("", -12600)), sydney))
	require.Empty(t, zoneWithOffsets([]int{0, 1}, sydney))
}
