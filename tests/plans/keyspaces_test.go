package plans

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage/kvclient"
)

// A plan sees the live pairs of its keyspace, without the keyspace's prefix.
func TestKeyspacesAndTTL(t *testing.T) {
	nodes, err := node.StartCluster(t.Context(), node.ClusterOptions{
		Dir: t.TempDir(), API: node.APIOptions{Version: kvrpcpb.APIVersion_V2}, PD: pd.Config{Keyspaces: []string{"shop", "other"}},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, nodes.Close()) }()
	require.NoError(t, nodes.WaitReady(t.Context()))
	client, err := kvclient.Open(t.Context(), nodes.PDAddr(), kvclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	var raw *kvclient.Raw
	for _, name := range []string{"other", "shop"} {
		id, err := client.Keyspace(t.Context(), name)
		require.NoError(t, err)
		raw = client.Raw(kvclient.RawOptions{API: kvrpcpb.APIVersion_V2, Keyspace: id})
		require.NoError(t, raw.BatchPut(t.Context(), []kvclient.Pair{
			{Key: []byte("a"), Value: []byte(name)}, {Key: []byte("b"), Value: []byte("hour"), TTL: time.Hour},
			{Key: []byte("c"), Value: []byte("second"), TTL: time.Second},
		}))
		prewriteAndCommit(t, client, []byte{'x', 0, 0, byte(id), 'k'}, []byte(name))
	}
	require.Eventually(t, func() bool {
		value, err := raw.Get(t.Context(), []byte("c"))
		return err == nil && value == nil
	}, time.Minute, 20*time.Millisecond)

	rows, err := run(t.Context(), client, `{"from": {"keyspace": "shop", "prefix": "", "raw": true}}`)
	require.NoError(t, err)
	require.Equal(t, []string{"a shop", "b hour"}, rows)
	rows, err = run(t.Context(), client, `{"from": {"keyspace": "shop", "prefix": ""}}`)
	require.NoError(t, err)
	require.Equal(t, []string{"k shop"}, rows)
	_, err = run(t.Context(), client, `{"from": {"prefix": "a", "raw": true}}`)
	require.ErrorContains(t, err, "Api version")
	_, err = run(t.Context(), client, `{"from": {"prefix": "a"}}`)
	require.ErrorContains(t, err, "Key mode mismatched")
	_, err = run(t.Context(), client, `{"from": {"keyspace": "missing", "prefix": ""}}`)
	require.ErrorContains(t, err, "field from.keyspace")
}

// prewriteAndCommit writes a transactional key of a keyspace in one phase, which kvclient.Txn does not offer.
func prewriteAndCommit(t *testing.T, client *kvclient.Client, key, value []byte) {
	ts, err := client.TS(t.Context())
	require.NoError(t, err)
	require.NoError(t, client.Do(t.Context(), key, func(st kvclient.Store, rpc *kvrpcpb.Context) (*errorpb.Error, error) {
		rpc.ApiVersion = kvrpcpb.APIVersion_V2
		resp, err := st.KvPrewrite(t.Context(), &kvrpcpb.PrewriteRequest{
			Context: rpc, PrimaryLock: key, StartVersion: ts, LockTtl: 1000, TryOnePc: true,
			Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: key, Value: value}},
		})
		require.Empty(t, resp.GetErrors())
		return resp.GetRegionError(), err
	}))
}
