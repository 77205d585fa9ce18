package node_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
)

// Regions that a split has left small become one again by themselves, replicated ones too, while rows are written and read.
func TestSmallRegionsMerge(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for background work of a cluster")
	}
	for _, stores := range []int{1, 3} {
		t.Run(fmt.Sprint(stores, " stores"), func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			c, err := node.StartCluster(ctx, node.ClusterOptions{
				Dir: t.TempDir(), Stores: stores, CacheBytes: 32 << 20, PD: pd.Config{SplitMergeInterval: 100 * time.Millisecond},
				Raft: raftstore.Config{TickInterval: 20 * time.Millisecond, PlacementInterval: 200 * time.Millisecond, HousekeepInterval: 50 * time.Millisecond},
			})
			require.NoError(t, err)
			defer func() { require.NoError(t, c.Close()) }()
			require.NoError(t, c.WaitReady(ctx))
			client := newClient(t, c, c.Dialer())
			defer func() { require.NoError(t, client.Close()) }()
			insert(t, client, 0, 100)
			for id := int64(10); id < 100; id += 10 {
				require.NoError(t, client.Split(ctx, [][]byte{rowKey(id)}))
			}
			for rows, merged := int64(110), false; !merged; rows += 10 {
				insert(t, client, rows-10, rows)
				require.Equal(t, wantRows(0, rows), selectAll(t, client))
				regions, err := c.Placement().ScanRegions(ctx, nil, nil, 0)
				require.NoError(t, err)
				merged = len(regions) == 1 && len(regions[0].Region.Peers) == stores
			}
			for _, s := range c.Stores() {
				require.Eventually(t, func() bool { return len(s.Status().Regions) == 1 }, limit, 10*time.Millisecond)
			}
		})
	}
}
