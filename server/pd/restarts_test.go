package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
)

// Only an announced stop begins a restart. It survives a change of the leader, and ends with the store's return or after too long.
func TestRestartingStores(t *testing.T) {
	ctx, state, c := t.Context(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := openCore(t, state, c)
	require.NoError(t, core.Bootstrap(ctx, storeN(1), region(1, 101, 1)))
	start := func() {
		s := storeN(1)
		s.StartTimestamp = c.now().Unix()
		require.NoError(t, core.PutStore(ctx, s))
	}
	beat := func(stopping bool) {
		stats := &pdpb.StoreStats{StoreId: 1, IsStopping: stopping}
		_, err := core.StoreHeartbeat(stats)
		require.NoError(t, err)
		require.NoError(t, core.TrackRestart(ctx, stats))
	}
	restartsAfter := func(d time.Duration) bool {
		c.advance(d)
		return len(core.RestartingStores()) > 0
	}
	beat(false)
	require.False(t, restartsAfter(time.Minute), "a crash")

	start()
	beat(true)
	beat(false) // overtaken by the announcement
	core = openCore(t, state, c)
	require.True(t, restartsAfter(time.Minute))
	start()
	require.True(t, restartsAfter(time.Second))
	beat(false)
	require.True(t, restartsAfter(time.Second), "its peers may not have noticed the return")
	beat(false)
	require.False(t, restartsAfter(time.Minute), "a crash after a restart")
	require.Empty(t, openCore(t, state, c).RestartingStores())

	beat(true)
	require.True(t, restartsAfter(time.Minute))
	require.False(t, restartsAfter(time.Hour), "it stays away")
}
