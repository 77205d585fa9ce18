package kvclient_test

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/kvclient" //nolint:staticcheck // the subject of the test
)

// connect creates a client as programs written for the former import path do.
func connect(placement kvclient.Placement, dialer kvclient.Dialer) *kvclient.Client {
	return kvclient.New(placement, dialer, kvclient.Options{
		TxnBytesMax: 1 << 20, FlushBytes: 1 << 20, Concurrency: 4, ReadBudget: time.Second, WriteBudget: time.Second,
		Logger: slog.Default(),
	})
}

// A program written for the former import path still compiles and behaves as before.
func TestDeprecatedImportPathStillWorks(t *testing.T) {
	ctx := t.Context()
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir()})
	require.NoError(t, err)
	defer func() { require.NoError(t, cluster.Close()) }()
	require.NoError(t, cluster.WaitReady(ctx))
	client := connect(cluster.Placement(), cluster.Dialer())
	defer func() { require.NoError(t, client.Close()) }()
	txn := lockAndWrite(ctx, t, client)
	it := client.Snapshot(txn.StartTS()).From(kvclient.FromLeader).Scan(ctx, kvclient.KeyRange{}, false)
	require.Equal(t, []string{"a=1", "b=2"}, scan(t, it))
	value, err := client.Snapshot(math.MaxUint64).Get(ctx, []byte("c"))
	require.NoError(t, err)
	require.Equal(t, "3", string(value))
	require.NoError(t, client.Split(ctx, [][]byte{[]byte("b")}))
	tasks, err := client.Tasks(ctx, client.NewBackoff(), []kvclient.KeyRange{{Start: []byte("a")}})
	require.NoError(t, err)
	require.Len(t, tasks, 2)
	require.NoError(t, client.DeleteRange(ctx, kvclient.KeyRange{Start: []byte("a"), End: []byte("b")}))
	require.NoError(t, client.Do(ctx, []byte("a"), func(st kvclient.Store, rpc *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.KvGet(ctx, &kvrpcpb.GetRequest{Context: rpc, Key: []byte("a"), Version: math.MaxUint64})
		require.True(t, resp.GetNotFound())
		return resp.GetRegionError(), err
	}))
}

// lockAndWrite commits a and b, checks that a pessimistic insert of b fails, and then commits c. It returns the transaction that
// wrote c.
func lockAndWrite(ctx context.Context, t *testing.T, client *kvclient.Client) *kvclient.Txn {
	first, err := client.Begin(ctx)
	require.NoError(t, err)
	require.NoError(t, errors.Join(first.Set([]byte("a"), []byte("1")), first.Insert([]byte("b"), []byte("2"))))
	require.ErrorIs(t, first.Set([]byte("a"), nil), kvclient.ErrEmptyValue)
	require.NoError(t, first.Commit(ctx))
	second, err := client.BeginPessimistic(ctx)
	require.NoError(t, err)
	require.NoError(t, second.Lock(ctx, [][]byte{[]byte("c")}, kvclient.NoWait))
	var exists *kvclient.KeyExistsError
	require.NoError(t, second.Insert([]byte("b"), []byte("9")))
	require.ErrorAs(t, second.Lock(ctx, [][]byte{[]byte("b")}, time.Second), &exists)
	second.Rollback()
	second, err = client.Begin(ctx)
	require.NoError(t, err)
	require.NoError(t, second.Set([]byte("c"), []byte("3")))
	require.NoError(t, second.Commit(ctx))
	return second
}

func scan(t *testing.T, it kvclient.Iterator) (pairs []string) {
	defer it.Close()
	for {
		key, value, ok, err := it.Next()
		require.NoError(t, err)
		if !ok {
			return pairs
		}
		pairs = append(pairs, string(key)+"="+string(value))
	}
}
