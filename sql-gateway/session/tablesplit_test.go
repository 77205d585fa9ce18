package session

import (
	"context"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/storage/kvclient"
)

func largeScan(table int64) *planner.ReadRequest {
	return &planner.ReadRequest{Table: &schema.Table{ID: table}, Scanned: cost.SpreadRows}
}

// Only large scans of the records of unpartitioned tables queue a table, and only once. One that finds the queue full is
// queued later.
func TestTableSplitterQueue(t *testing.T) {
	t.Parallel()
	s := newTableSplitter(nil, nil)
	small, index, partitioned := largeScan(1), largeScan(1), largeScan(1)
	small.Scanned--
	index.Index = new(schema.Index)
	partitioned.Table.Partitioning = new(schema.Partitioning)
	for _, req := range []*planner.ReadRequest{small, index, partitioned} {
		s.note(req)
	}
	require.Empty(t, s.queue)
	last := int64(cap(s.queue))
	for id := range last + 1 {
		s.note(largeScan(id))
		s.note(largeScan(id))
	}
	for id := range last {
		require.Equal(t, id, <-s.queue)
	}
	require.Empty(t, s.queue)
	s.note(largeScan(0))
	s.note(largeScan(last))
	require.Len(t, s.queue, 1)
	require.Equal(t, last, <-s.queue)
}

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

	require.False(t, newTableSplitter(local, log).split(ctx, 100))
	require.Equal(t, 2, missingBounds(100))
	s := newTableSplitter(remote, log)
	require.True(t, s.split(ctx, 200))
	require.Zero(t, missingBounds(200))
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	require.False(t, s.split(canceled, 300))
}
