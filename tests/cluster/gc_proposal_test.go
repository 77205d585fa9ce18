package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	pd "github.com/tikv/pd/client"
	"github.com/tikv/pd/client/constants"
	"github.com/tikv/pd/client/opt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/gcquery"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// A client's proposal passes neither an SQL transaction that is too young to have a barrier, nor a life time that was raised.
func TestGatewaysLimitProposals(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := testcluster.Start(t, testcluster.Options{GCTick: time.Hour})
	client, err := pd.NewClientWithContext(ctx, "test", []string{c.Nodes.PDAddr()}, pd.SecurityOption{},
		opt.WithCustomTimeoutOption(limit), opt.WithInitMetricsOption(false))
	require.NoError(t, err)
	defer client.Close()
	eventually(t, "the gateway answers queries", func() bool {
		resp, err := c.Etcd.Get(ctx, gcquery.AnswerPrefix, clientv3.WithPrefix())
		return err == nil && resp.Count == 1
	})
	now := func() uint64 {
		ts, err := c.Client.TS(ctx)
		require.NoError(t, err)
		return ts
	}
	propose := func(ts uint64) uint64 {
		reached, err := client.UpdateGCSafePoint(ctx, ts) //nolint:staticcheck // TiKV's client sends it
		require.NoError(t, err)
		return reached
	}
	c.Exec("CREATE TABLE t (id BIGINT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 1)", "SET GLOBAL tidb_gc_life_time = '24h'")
	require.Less(t, propose(now()), tso.Sub(now(), 9*time.Minute), "the gateway's first run may have moved it that far")
	c.Exec("SET GLOBAL tidb_gc_life_time = DEFAULT")

	tx, err := c.DB.Begin()
	require.NoError(t, err)
	require.Equal(t, 1, sum(t, tx))
	var start uint64
	require.NoError(t, tx.QueryRow("SELECT @@tidb_current_ts").Scan(&start))
	c.Exec("UPDATE t SET v = 2")
	require.LessOrEqual(t, propose(now()), start)
	advanced, err := client.GetGCInternalController(constants.NullKeyspaceID).AdvanceTxnSafePoint(ctx, now())
	require.NoError(t, err)
	require.LessOrEqual(t, advanced.NewTxnSafePoint, start)
	require.Contains(t, advanced.BlockerDescription, "gateway")
	require.Equal(t, 1, sum(t, tx))
	require.NoError(t, tx.Commit())

	ts := now()
	eventually(t, "nothing holds the safe point", func() bool { return propose(ts) == ts })
}
