package ports

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestOffset checks that two clusters never share a port, and that an offset with a port in use is not free.
func TestOffset(t *testing.T) {
	seen := make(map[int]int)
	for i := range 5 {
		offset := Offset(t)
		for _, port := range defaultPorts {
			other, taken := seen[port+offset]
			require.Falsef(t, taken, "port %d is in offset %d and in that of cluster %d", port+offset, offset, other)
			seen[port+offset] = i
		}
	}
	l, err := net.Listen("tcp", Addr(t))
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	require.False(t, free(l.Addr().(*net.TCPAddr).Port-4000))
}

// The test uses the last slots, for which other test processes do not compete.
func TestOffsetIsReleasedAfterTest(t *testing.T) {
	var first int
	t.Run("first", func(t *testing.T) { first = offsetFrom(t, slots-5) })
	require.Equal(t, first, offsetFrom(t, slots-5))
}
