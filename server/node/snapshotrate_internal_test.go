package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
)

// endlessSnapshot yields chunks of 1 MiB.
type endlessSnapshot struct{ raftstore.SnapshotSource }

func (endlessSnapshot) Next() ([]byte, error) { return make([]byte, 1<<20), nil }

func TestSnapshotPacing(t *testing.T) {
	now, rate, onSleep := time.Unix(1_700_000_000, 0), int64(0), func() {}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	paced := &pacedTransport{
		ctx: ctx, rate: func() int64 { return rate }, now: func() time.Time { return now },
		sleep: func(ctx context.Context, d time.Duration) error { now = now.Add(d); onSleep(); return ctx.Err() },
	}
	// send returns the simulated seconds that the chunks take, each from another snapshot.
	send := func(chunks int) float64 {
		begin := now
		for range chunks {
			_, err := pacedSource{endlessSnapshot{}, paced}.Next()
			require.NoError(t, err)
		}
		return now.Sub(begin).Seconds()
	}
	require.Zero(t, send(20), "without a limit")
	rate = 2 << 20
	require.InDelta(t, 10, send(20), 0.11)

	rate, onSleep = 1<<10, func() { rate = 0 }
	require.Equal(t, pacingStep.Seconds(), send(1), "a new rate ends a wait of 17 minutes")

	rate, onSleep = 1<<10, cancel
	_, err := pacedSource{endlessSnapshot{}, paced}.Next()
	require.ErrorIs(t, err, context.Canceled)
}
