package process

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Only the time slice of a thread changes, and only if the kernel reports one.
func TestShortenTimeSlices(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	want, err := unix.SchedGetAttr(0, 0)
	require.NoError(t, err)
	if want.Policy == unix.SCHED_NORMAL && want.Runtime > 0 {
		want.Runtime = uint64(threadSlice)
	}
	shortenTimeSlices()
	got, err := unix.SchedGetAttr(0, 0)
	require.NoError(t, err)
	require.Equal(t, want, got)
}
