package clock

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSleepEndsWithItsTimerOrContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		killed, start := errors.New("killed"), time.Now()
		ctx, cancel := context.WithTimeoutCause(t.Context(), 3*time.Second, killed)
		defer cancel()
		require.NoError(t, Sleep(ctx, 2*time.Second))
		require.Equal(t, 2*time.Second, time.Since(start))
		require.ErrorIs(t, Sleep(ctx, 2*time.Second), killed)
		require.Equal(t, 3*time.Second, time.Since(start))
	})
}
