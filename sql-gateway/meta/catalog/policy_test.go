package catalog

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Placement policies reach all gateways.
func TestPoliciesReachAllGateways(t *testing.T) {
	ctx := context.Background()
	all := newGateways(t, 2)
	keepsLease(t, all[1])
	_, err := all[0].CreatePolicy(ctx, &schema.Policy{Name: "far", Followers: 4}, false, false)
	require.NoError(t, err)
	require.Equal(t, uint64(4), all[1].Current().Policy("FAR").Followers)
	all[0].reopen(t)
	require.NotNil(t, all[0].Current().Policy("far"))
	_, err = all[0].DropPolicy(ctx, "far", false)
	require.NoError(t, err)
	require.Nil(t, all[1].Current().Policy("far"))
}
