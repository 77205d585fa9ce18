package pd_test

import (
	"strconv"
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

func coreOfVersion(t *testing.T, c *clock, v feature.Version) *pd.Core {
	return bootstrapVersion(t, pd.NewMemoryState(), c, v)
}

// Until the finalization, stores may return to the earlier release, and its placement drivers can read the state. It is refused
// while any member is older. Afterwards the earlier release is refused, also by a later leader.
func TestFinalizeUpgrade(t *testing.T) {
	ctx, state, c := t.Context(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := bootstrapVersion(t, state, c, 5)
	storedID := func() error {
		pairs, err := state.Load(ctx, clusterIDKey)
		require.NoError(t, err)
		_, err = strconv.ParseUint(string(pairs[0].Value), 10, 64)
		return err
	}
	require.ErrorContains(t, core.PutStore(ctx, storeOfVersion(2, 4)), "the cluster has version 0.5: use Scree 0.5.0 or later")
	for _, s := range []*metapb.Store{storeN(1), storeN(2), storeOfVersion(2, 5)} {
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
	u, err := core.Upgrade(ctx, nil)
	require.NoError(t, err)
	require.Equal(t, pdclient.Upgrade{Version: 5, Latest: feature.Latest(), Inactive: feature.Names(5, feature.Latest())}, u)
	require.NoError(t, storedID())

	id := core.ClusterID()
	for range 2 {
		u, err = core.FinalizeUpgrade(ctx, nil)
		require.NoError(t, err)
		require.Equal(t, pdclient.Upgrade{Version: feature.Latest(), Latest: feature.Latest(), Finalized: true}, u)
		core = openCore(t, state, c)
	}
	require.Equal(t, id, core.ClusterID())
	require.ErrorContains(t, core.PutStore(ctx, storeOfVersion(2, 5)), "supports only cluster version 0.5")
	require.ErrorContains(t, storedID(), "this cluster needs Scree")
}

// A cluster that has no recorded version gets that of its oldest store, and is never finalized by that.
func TestImplicitClusterVersion(t *testing.T) {
	for oldest := feature.Version(1); oldest <= feature.Latest(); oldest++ {
		state, c := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
		core := bootstrapVersion(t, state, c, 1)
		require.NoError(t, core.PutStore(t.Context(), storeN(1)))
		require.NoError(t, core.PutStore(t.Context(), storeOfVersion(2, oldest)))
		require.NoError(t, state.Save(t.Context(), pd.Pair{Key: versionKey}))
		require.NoError(t, openCore(t, state, c).PutStore(t.Context(), storeN(2)))
		require.Equal(t, min(oldest, feature.LastImplicit), openCore(t, state, c).Features().Version())
	}
}

// A state from before the finalization learns of it from a store. A version of a later release is refused.
func TestClusterVersionSurvivesRecovery(t *testing.T) {
	ctx, state, c := t.Context(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := bootstrapVersion(t, state, c, 5)
	require.NoError(t, core.Admit(ctx, storeN(1), &claim.Claim{ClusterVersion: 4}))
	require.Equal(t, feature.Version(5), core.Features().Version())
	require.NoError(t, core.ReportClaim(ctx, 1, claim.Claim{ClusterVersion: feature.Latest()}))
	require.Equal(t, feature.Latest(), openCore(t, state, c).Features().Version())
	err := core.Admit(ctx, storeN(2), &claim.Claim{ClusterVersion: feature.Latest() + 1})
	require.ErrorContains(t, err, "upgrade the placement driver")

	require.NoError(t, state.Save(ctx, pd.Pair{Key: clusterIDKey, Value: []byte("7 (this cluster needs Scree 0.99.0 or later)")}))
	_, err = pd.NewCore(ctx, pd.Config{}, state, pd.ClockOf(c.now), nil)
	require.ErrorContains(t, err, "use Scree 0.99.0 or later")
}
