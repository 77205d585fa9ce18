package value

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every listed name exists in the time zone database and is found case-insensitively.
func TestLoadZone(t *testing.T) {
	for _, name := range zoneNames() {
		loc, err := LoadZone(strings.ToUpper(name))
		require.NoError(t, err)
		require.Equal(t, name, loc.String())
	}
	for _, name := range []string{"", "Europe/Nowhere", "../Europe/Berlin", "Local"} {
		_, err := LoadZone(name)
		require.Error(t, err, name)
	}
}
