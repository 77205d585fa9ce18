package pd_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/server/pd"
)

// The epoch advances, and the plan waits for the schema leases, only if the catalog may be rolled back.
// An old copy advances it too. History tokens are revoked in any case.
func TestRecoveryEpoch(t *testing.T) {
	for _, catalogStore := range []uint64{1, 2} {
		state, c, ctx := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}, t.Context()
		m := &members{t, openCore(t, state, c), c}
		recoveries := func() int64 {
			pairs, err := state.Load(ctx, recoveryepoch.Key)
			require.NoError(t, err)
			var epoch recoveryepoch.Epoch
			if len(pairs) > 0 {
				require.NoError(t, json.Unmarshal(pairs[0].Value, &epoch))
			}
			return epoch.Count
		}
		holdToken := func() (requireRevoked func()) {
			require.NoError(t, state.Save(ctx, pd.Pair{Key: historytoken.Prefix + "1", Value: []byte("token")}))
			return func() {
				tokens, err := state.Load(ctx, historytoken.Prefix)
				require.NoError(t, err)
				require.Empty(t, tokens)
			}
		}
		require.NoError(t, m.Bootstrap(ctx, storeN(1), region(1, 101, 1)))
		require.NoError(t, m.PutStore(ctx, storeN(2)))
		first := region(1, 102, catalogStore)
		m.heartbeat(changed(first, func(r *metapb.Region) { r.EndKey, r.RegionEpoch.Version = []byte("t"), 2 }))
		m.heartbeat(changed(region(2, 103, 2), func(r *metapb.Region) { r.StartKey, r.RegionEpoch.Version = []byte("t"), 2 }))
		m.report(time.Second, 1, 2)
		m.report(21*time.Second, 1)
		requireRevoked := holdToken()
		_, err := m.GiveUpStores(ctx, []uint64{2})
		require.NoError(t, err)
		requireRevoked()

		rolledBack := catalogStore == 2
		require.Equal(t, rolledBack, recoveries() == 1)
		require.Equal(t, rolledBack, m.RescueStatus().AwaitsLeases)
		require.Equal(t, rolledBack, m.RescuePlan(1).GetForceLeader() == nil)
		m.report(9*time.Second, 1)
		require.NotNil(t, m.RescuePlan(1).GetForceLeader())

		before, accepted := recoveries(), starting(10, 4)
		accepted.AcceptOld = true
		m.report(time.Minute)
		requireRevoked = holdToken()
		require.NoError(t, m.Admit(ctx, storeN(1), accepted))
		requireRevoked()
		require.Equal(t, before+1, recoveries())
	}
}
