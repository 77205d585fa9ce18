package wire

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeSliceEndsBetweenTransactions(t *testing.T) {
	const command = sliceDuration / 10
	now := time.Unix(1000, 0)
	var served timeSlice
	// after runs commands until the time slice expires, and returns the elapsed time.
	after := func(free func(time.Duration) bool) time.Duration {
		begin := now
		for !served.expired(now, free(now.Sub(begin))) {
			now = now.Add(command)
		}
		return now.Sub(begin)
	}
	require.Equal(t, sliceDuration, after(func(time.Duration) bool { return true }))
	require.Equal(t, 3*sliceDuration/2, after(func(d time.Duration) bool { return d >= 3*sliceDuration/2 }))
	require.Equal(t, sliceDurationInTxn, after(func(time.Duration) bool { return false }))
}

func TestTimeSliceRestartsAfterLongCommand(t *testing.T) {
	now := time.Unix(1000, 0)
	var served timeSlice
	for range 10 {
		require.False(t, served.expired(now, true))
		now = now.Add(sliceDuration)
	}
}
