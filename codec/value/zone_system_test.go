package value

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A zone is identified by its rules, also where its name is unknown or misleading.
func TestIdentifyZone(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "Australia/Lord_Howe", "America/Sao_Paulo"} {
		local, err := LoadZone(name)
		require.NoError(t, err)
		require.Equal(t, name, identifyZone(local, "Local", name).String())

		found := identifyZone(local, "Local", "Asia/Tokyo")
		require.NotEmpty(t, found.String())
		for at := time.Unix(0, 0); at.Year() < 2038; at = at.Add(100 * time.Hour) {
			require.Equal(t, at.In(local).Format(time.RFC3339), at.In(found).Format(time.RFC3339), name)
		}
	}
	require.Same(t, time.UTC, identifyZone(time.FixedZone("Local", 0)))

	fixed := identifyZone(time.FixedZone("Local", 9*3600))
	_, offset := time.Unix(0, 0).In(fixed).Zone()
	require.Equal(t, 9*3600, offset)
	require.Empty(t, fixed.String(), "requests carry the offset of a zone without a name")
}
