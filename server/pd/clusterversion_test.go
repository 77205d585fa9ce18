package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

const versionKey, clusterIDKey = "/scree/pd/min_store_version", "/scree/pd/cluster_id"

// storeOfVersion is a store of the release that introduced a cluster version.
func storeOfVersion(id uint64, v feature.Version) *metapb.Store {
	s := storeN(id)
	s.Version = v.TiKV()
	return s
}

func bootstrapVersion(t *testing.T, state pd.State, c *clock, v feature.Version) *pd.Core {
	core := openCore(t, state, c)
	require.NoError(t, core.Bootstrap(t.Context(), storeOfVersion(1, v), region(1, 101, 1)))
	require.Equal(t, v, core.Features().Version())
	return core
}

// Until the finalization, stores may return to the earlier release, and its placement drivers can read the state. It is refused
// while any member is older. Afterwards the earlier release is refused, also by a later leader.
func TestFinalizeUpgrade(t *testing.T) {
	ctx, state, c := t.Context(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := bootstrapVersion(t, state, c, feature.Floor)
	storedID := func() string {
		pairs, err := state.Load(ctx, clusterIDKey)
		require.NoError(t, err)
		return string(pairs[0].Value)
	}
	require.ErrorContains(t, core.PutStore(ctx, storeOfVersion(2, 7)), "use Scree 0.8.0 or later")
	for _, s := range []*metapb.Store{storeN(1), storeN(2), storeOfVersion(2, feature.Floor)} {
		require.NoError(t, core.PutStore(ctx, s))
	}
	gateway := pd.Pair{Key: "/scree/sql/gateway/1", Value: []byte(`{"addr":"g:4000"}`)}
	require.NoError(t, state.Save(ctx, gateway))
	driver := pdclient.Blocker{Process: "placement driver", Address: "p:2379", Reason: "does not answer"}
	_, err := core.FinalizeUpgrade(ctx, []pdclient.Blocker{driver})
	require.ErrorContains(t, err, "placement driver at p:2379 does not answer; "+
		"store 2 at 127.0.0.1:20162 runs an earlier release; gateway at g:4000 runs an earlier release")

	require.NoError(t, core.PutStore(ctx, storeN(2)))
	gateway.Value = []byte(`{"addr":"g:4000","supported_version":"` + feature.Latest().String() + `"}`)
	require.NoError(t, state.Save(ctx, gateway))
	core = openCore(t, state, c)
	inactive := feature.Names(feature.Floor, feature.Latest())
	u, err := core.Upgrade(ctx, nil)
	require.NoError(t, err)
	require.Equal(t, pdclient.Upgrade{Version: feature.Floor, Latest: feature.Latest(), Inactive: inactive}, u)
	require.Contains(t, storedID(), "this cluster needs Scree 0.8.0")

	id := core.ClusterID()
	for range 2 {
		u, err = core.FinalizeUpgrade(ctx, nil)
		require.NoError(t, err)
		require.Equal(t, pdclient.Upgrade{Version: feature.Latest(), Latest: feature.Latest(), Finalized: true}, u)
		core = openCore(t, state, c)
	}
	require.Equal(t, id, core.ClusterID())
	require.ErrorContains(t, core.PutStore(ctx, storeOfVersion(2, feature.Floor)), "does not support cluster version 0.9")
	require.Contains(t, storedID(), "this cluster needs Scree 0.9.0")
}

// A cluster with no recorded version, or an older one, gets the floor, and is not finalized by that.
func TestVersionRisesToFloor(t *testing.T) {
	for _, stored := range [][]byte{nil, []byte("8.5.6"), []byte("8.5.8")} {
		state, c := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
		bootstrapVersion(t, state, c, feature.Latest())
		require.NoError(t, state.Save(t.Context(), pd.Pair{Key: versionKey, Value: stored}))
		require.Equal(t, feature.Floor, openCore(t, state, c).Features().Version())
		pairs, err := state.Load(t.Context(), versionKey)
		require.NoError(t, err)
		require.Equal(t, feature.Floor.TiKV(), string(pairs[0].Value))
	}
}

// A state from before the finalization learns of it from a store. A version of a later release is refused.
func TestClusterVersionSurvivesRecovery(t *testing.T) {
	ctx, state, c := t.Context(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := bootstrapVersion(t, state, c, feature.Floor)
	require.NoError(t, core.Admit(ctx, storeN(1), &claim.Claim{ClusterVersion: 4}))
	require.Equal(t, feature.Floor, core.Features().Version())
	require.NoError(t, core.ReportClaim(ctx, 1, claim.Claim{ClusterVersion: feature.Latest()}))
	require.Equal(t, feature.Latest(), openCore(t, state, c).Features().Version())
	err := core.Admit(ctx, storeN(2), &claim.Claim{ClusterVersion: feature.Latest() + 1})
	require.ErrorContains(t, err, "upgrade the placement driver")

	require.NoError(t, state.Save(ctx, pd.Pair{Key: clusterIDKey, Value: []byte("7 (this cluster needs Scree 0.99.0 or later)")}))
	_, err = pd.NewCore(ctx, pd.Config{}, state, pd.ClockOf(c.now), nil)
	require.ErrorContains(t, err, "use Scree 0.99.0 or later")
}
