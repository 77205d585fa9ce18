package wire

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeSliceEndsAtTheFirstCommandBeyondIt(t *testing.T) {
	for _, command := range []time.Duration{sliceDuration / 10, 3 * sliceDuration} {
		now := time.Unix(1000, 0)
		var served timeSlice
		for range 3 {
			begin := now
			for !served.expired(now) {
				now = now.Add(command)
			}
			require.Equal(t, max(command, sliceDuration), now.Sub(begin))
		}
	}
}

func TestTimeSliceRestartsAfterLongCommand(t *testing.T) {
	now := time.Unix(1000, 0)
	var served timeSlice
	for range 10 {
		require.False(t, served.expired(now))
		now = now.Add(blockedDuration)
	}
}
