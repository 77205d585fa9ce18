package node

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/authz"
)

// Every RPC of a store has an explicit authorization rule. Package pd has the same test for the placement driver.
func TestEveryMethodHasRule(t *testing.T) {
	c, err := StartCluster(context.Background(), ClusterOptions{Dir: t.TempDir()})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	for service, info := range c.stores[0].grpc.GetServiceInfo() {
		for _, m := range info.Methods {
			require.True(t, authz.HasRule("/"+service+"/"+m.Name), "server/authz/methods.go has no rule for %s of %s", m.Name, service)
		}
	}
}
