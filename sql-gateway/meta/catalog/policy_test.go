package catalog

import (
	"context"
	"encoding/json"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Placement policies reach all gateways. While any exists, a guard record stops releases without policies from opening the cluster.
func TestPoliciesReachAllGateways(t *testing.T) {
	ctx := context.Background()
	all := newGateways(t, 2)
	keepsLease(t, all[1])
	guard := func() []byte {
		record, err := all[0].store.BeginAt(math.MaxUint64).Get(ctx, metaKey(tablePrefix, schema.PoliciesGuardID))
		require.NoError(t, err)
		return record
	}
	_, err := all[0].CreatePolicy(ctx, &schema.Policy{Name: "far", Followers: 4}, false, false)
	require.NoError(t, err)
	require.Equal(t, uint64(4), all[1].Current().Policy("FAR").Followers)
	require.Error(t, json.Unmarshal(guard(), new(schema.Table)))
	all[0].reopen(t)
	require.NotNil(t, all[0].Current().Policy("far"))
	_, err = all[0].DropPolicy(ctx, "far", false)
	require.NoError(t, err)
	require.Nil(t, all[1].Current().Policy("far"))
	require.Nil(t, guard())
}

// Creating a policy is rejected before cluster version 0.3.
func TestPolicyIsRejectedBeforeItsVersion(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	f.features = feature.NewGate(2, nil)
	_, err := f.CreatePolicy(t.Context(), &schema.Policy{Name: "far"}, false, false)
	require.ErrorContains(t, err, "cluster version 0.3 is required for placement policies")
	require.Empty(t, f.Current().Policies())
}
