package pd_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
)

// No call moves a safe point past a barrier of either kind.
func TestSafePointsStopAtBarriers(t *testing.T) {
	core, _ := newCore(t, 1)
	ctx := t.Context()
	_, err := core.SetGCBarrier(ctx, "backup", 200, 60, false)
	require.NoError(t, err)
	_, _, _, err = core.UpdateServiceGCSafePoint(ctx, "cdc", 300, 60)
	require.NoError(t, err)
	for _, want := range []uint64{200, 300} {
		_, _, least, err := core.UpdateServiceGCSafePoint(ctx, "gc_worker", 1000, math.MaxInt64)
		require.NoError(t, err)
		require.Equal(t, want, least)
		_, ts, err := core.UpdateGCSafePoint(ctx, 1000)
		require.NoError(t, err)
		require.Equal(t, want, ts)
		require.Equal(t, want, core.GCState(false).TxnSafePoint)
		_, err = core.DeleteGCBarrier(ctx, "backup", false)
		require.NoError(t, err)
	}
}

// A service's safe point is kept exactly if the result is not above it, whatever other barriers there are.
func TestServiceSafePointIsKeptOrRefused(t *testing.T) {
	for _, others := range []bool{false, true} {
		core, _ := newCore(t, 1)
		ctx := t.Context()
		_, _, err := core.UpdateGCSafePoint(ctx, 100)
		require.NoError(t, err)
		if others {
			_, err = core.SetGCBarrier(ctx, "binary log", 500, 60, false)
			require.NoError(t, err)
		}
		kept := func() (ts uint64) {
			for _, b := range core.GCState(true).GcBarriers {
				if b.BarrierId == "dump" {
					ts = b.BarrierTs
				}
			}
			return ts
		}
		for _, step := range []struct{ ts, kept uint64 }{{99, 0}, {300, 300}, {600, 600}, {100, 100}, {50, 100}} {
			_, _, least, err := core.UpdateServiceGCSafePoint(ctx, "dump", step.ts, 60)
			require.NoError(t, err)
			require.Equal(t, step.kept, kept(), step)
			require.Equal(t, step.ts == step.kept, least <= step.ts, "%v: the result is %d", step, least)
		}
	}
}

// The name gc_worker is never a barrier, not even where an earlier release has stored one.
func TestGCWorkerIsNoBarrier(t *testing.T) {
	state, ctx := pd.NewMemoryState(), t.Context()
	stored := pd.Pair{Key: "/scree/pd/gc/barrier/gc_worker", Value: []byte(`{"ts":50,"expires":0,"service":true}`)}
	other := pd.Pair{Key: "/scree/pd/gc/barrier/cdc", Value: []byte(`{"ts":400,"expires":0,"service":true}`)}
	require.NoError(t, state.Save(ctx, stored, other))
	core := openCore(t, state, &clock{time.Unix(1_700_000_000, 0)})
	_, err := core.SetGCBarrier(ctx, "gc_worker", 100, 60, false)
	require.ErrorContains(t, err, "reserved")
	_, _, _, err = core.UpdateServiceGCSafePoint(ctx, "gc_worker", 100, 60)
	require.ErrorContains(t, err, "reserved")
	service, _, least, err := core.UpdateServiceGCSafePoint(ctx, "gc_worker", 100, math.MaxInt64)
	require.NoError(t, err)
	require.Equal(t, "gc_worker", service)
	require.EqualValues(t, 100, least)
	_, ts, _, err := core.AdvanceTxnSafePoint(ctx, 1000)
	require.NoError(t, err)
	require.EqualValues(t, 400, ts)
}
