package node

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// In tests, neither the placement driver nor the engines of a store see the free space of the host.
func TestStoresDoNotSeeHostDisk(t *testing.T) {
	c, err := StartCluster(t.Context(), ClusterOptions{Dir: t.TempDir()})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	want, err := ampleFS{vfs.Default}.GetDiskUsage("")
	require.NoError(t, err)
	s := c.Stores()[0]

	space, _, err := s.data.Space()
	require.NoError(t, err)
	require.Equal(t, want.AvailBytes, space.Free)

	require.Eventually(t, func() bool {
		_, stats, err := c.pd.current().Core().Store(s.ID())
		return err == nil && stats.GetCapacity() == want.TotalBytes && stats.GetAvailable() == want.AvailBytes
	}, time.Minute, readyPoll)
}
