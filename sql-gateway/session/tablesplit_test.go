package session_test

import (
	"context"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/storage/kvclient"
)

// A table's records get their own region if there are several stores in other processes.
func TestTableSplitterSplits(t *testing.T) {
	t.Parallel()
	ctx, log := t.Context(), slog.New(slog.DiscardHandler)
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir(), Stores: 2})
	require.NoError(t, err)
	defer func() { require.NoError(t, cluster.Close()) }()
	require.NoError(t, cluster.WaitReady(ctx))
	network := node.NewDialer()
	defer func() { require.NoError(t, network.Close()) }()
	local := kvclient.New(cluster.Placement(), cluster.Dialer(), kvclient.Options{Logger: log})
	defer func() { require.NoError(t, local.Close()) }()
	remote := kvclient.New(cluster.Placement(), network, kvclient.Options{Logger: log})
	defer func() { require.NoError(t, remote.Close()) }()
	missingBounds := func(table int64) int {
		records := tablekey.RecordRange(table)
		_, made, err := remote.SplitRegions(ctx, [][]byte{records.Start, records.End})
		require.NoError(t, err)
		return made
	}

	require.False(t, jobs.NewTableSplitter(local, log).Split(ctx, 100))
	require.Equal(t, 2, missingBounds(100))
	s := jobs.NewTableSplitter(remote, log)
	require.True(t, s.Split(ctx, 200))
	require.Zero(t, missingBounds(200))
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	require.False(t, s.Split(canceled, 300))
}
