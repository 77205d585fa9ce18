package node_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/server/node"
)

// The stores of a new cluster may start concurrently: one bootstraps the first region, and all of them join.
func TestStoresBootstrapConcurrently(t *testing.T) {
	ctx := testContext(t)
	driver, err := node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir(), NoStores: true})
	require.NoError(t, err)
	defer func() { require.NoError(t, driver.Close()) }()
	stores := make([]*node.Cluster, 4)
	var starting errgroup.Group
	for i := range stores {
		dir := t.TempDir()
		starting.Go(func() (err error) {
			stores[i], err = node.StartCluster(ctx, node.ClusterOptions{Dir: dir, Stores: 1, PDAddrs: []string{driver.PDAddr()}})
			return err
		})
	}
	err = starting.Wait()
	for _, s := range stores {
		if s != nil {
			defer func() { require.NoError(t, s.Close()) }()
		}
	}
	require.NoError(t, err)
	members, err := driver.PD().Stores(ctx)
	require.NoError(t, err)
	require.Len(t, members, len(stores))
	client := newClient(t, driver, stores[0].Dialer())
	defer func() { require.NoError(t, client.Close()) }()
	insert(t, client, 0, 10)
	require.Equal(t, wantRows(0, 10), selectAll(t, client))
}
