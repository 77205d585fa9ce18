package node_test

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/storage/mvcc"
)

// startReplicated starts three stores, and waits until each has a replica of the only region.
func startReplicated(t *testing.T) (*node.Cluster, *kvclient.Client) {
	c := startCluster(t, t.TempDir(), 3)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	for _, s := range c.Stores() {
		require.Eventually(t, func() bool {
			r, ok := s.Raft().RegionAt(nil)
			return ok && len(r.Region.GetPeers()) == 3
		}, limit, 10*time.Millisecond)
	}
	return c, newClient(t, c, c.Dialer())
}

func set(t *testing.T, c *kvclient.Client, key, value []byte) {
	require.NoError(t, c.Update(t.Context(), func(txn *kvclient.Txn) error { return txn.Set(key, value) }))
}

func get(t *testing.T, c *kvclient.Client, key []byte) ([]byte, error) {
	ts, err := c.TS(t.Context())
	require.NoError(t, err)
	return c.Snapshot(ts).Get(t.Context(), key)
}

// When any store reports success, the range is gone, whether or not the store leads the region.
func TestUnsafeDestroyRangeAtFollowers(t *testing.T) {
	t.Parallel()
	c, client := startReplicated(t)
	for _, s := range c.Stores() {
		set(t, client, []byte("b"), []byte("v"))
		resp, err := clientOf(t, s).UnsafeDestroyRange(t.Context(), &kvrpcpb.UnsafeDestroyRangeRequest{
			StartKey: []byte("a"), EndKey: []byte("c"),
		})
		require.NoError(t, err)
		require.Empty(t, resp.Error)
		value, err := get(t, client, []byte("b"))
		require.NoError(t, err)
		require.Nil(t, value)
	}
}

// Reads and backups name a key whose long value is missing, without retries, and a new value repairs it.
func TestUnreadableKey(t *testing.T) {
	t.Parallel()
	c, client := startReplicated(t)
	key, value := []byte("key"), bytes.Repeat([]byte("v"), 20<<10)
	set(t, client, key, value)
	require.Eventually(t, func() bool {
		for _, s := range c.Stores() {
			r, _ := s.Raft().RegionAt(nil)
			values := storage.Modify{Op: storage.OpDeleteRange, CF: storage.CFDefault, Key: mvcc.EncodeKey(key)}
			at := storage.Region{ID: r.Region.Id, Epoch: r.Region.RegionEpoch}
			if s.Raft().Write(t.Context(), at, []storage.Modify{values}, storage.WriteOptions{}) == nil {
				return true
			}
		}
		return false
	}, limit, 10*time.Millisecond)
	const want = "key 6b6579 is unreadable"
	_, err := get(t, client, key)
	require.ErrorContains(t, err, want)
	require.NotErrorAs(t, err, new(*kvclient.RegionUnavailableError))

	ts, err := client.TS(t.Context())
	require.NoError(t, err)
	export := backuptask.Task{Export: &backuptask.Export{Name: "file", TS: ts, Ranges: []backuptask.Range{{}}}}
	_, err = export.Run(t.Context(), client, backuptask.Job{Location: discard{}, Progress: func(int64, int64) {}})
	require.ErrorContains(t, err, want)
	require.NotContains(t, err.Error(), "gave up")

	set(t, client, key, value)
	repaired, err := get(t, client, key)
	require.NoError(t, err)
	require.Equal(t, value, repaired)
}

// discard is a location that keeps no files.
type discard struct{ backuptask.Location }

func (discard) Put(_ context.Context, _ string, write func(io.Writer) error) error {
	return write(io.Discard)
}
