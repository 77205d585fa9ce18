package wire

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTurnEndsBetweenTransactions(t *testing.T) {
	const command = turnTime / 10
	now := time.Unix(1000, 0)
	var served turn
	// after runs commands until the turn is over, and returns how long that took.
	after := func(free func(time.Duration) bool) time.Duration {
		begin := now
		for !served.over(now, free(now.Sub(begin))) {
			now = now.Add(command)
		}
		return now.Sub(begin)
	}
	require.Equal(t, turnTime, after(func(time.Duration) bool { return true }))
	require.Equal(t, 3*turnTime/2, after(func(d time.Duration) bool { return d >= 3*turnTime/2 }))
	require.Equal(t, turnTimeMax, after(func(time.Duration) bool { return false }))
}

func TestTurnBeginsAfterLongCommand(t *testing.T) {
	now := time.Unix(1000, 0)
	var served turn
	for range 10 {
		require.False(t, served.over(now, true))
		now = now.Add(turnTime)
	}
}
