package spill

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Files on a shared disk take half of its room, which is available again when they are removed.
func TestShare(t *testing.T) {
	const room = 20 << 20
	dir, written := NewDir(&MemFS{}, "/spill", 0), int64(0)
	dir.Share(func() (int64, error) { return room - written, nil })
	for range 2 {
		file, w, err := dir.Create()
		require.NoError(t, err)
		block := make([]byte, 64<<10)
		for written = 0; err == nil && written < room; written = dir.Used() {
			_, err = w.Write(block)
		}
		require.ErrorContains(t, err, "temporary files in /spill: they have reached their limit of 10 MiB")
		require.InDelta(t, room/2, dir.Used(), roomInterval)
		require.NoError(t, w.Close())
		require.NoError(t, file.Remove())
	}
}
