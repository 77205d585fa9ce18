package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// After a jump of a sole machine's clock, only what had expired before is deleted, until the operator confirms the time.
func TestClockJumpOfSoleMachine(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), new(clockNode)
	var err error
	n.Cluster, err = node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir(), Stores: 1, Clock: n.Source()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, n.Close()) })
	require.NoError(t, n.WaitReady(ctx))
	n.gateway, err = sqlgateway.Start(n.Cluster, sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", GCTick: time.Hour})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, n.gateway.Close()) })
	g, db := n.gateway.SQL.Gateway(), sqltest.Open(t, fmt.Sprintf("root@tcp(%s)/test", n.gateway.SQL.Addr()))
	sqltest.Exec(t, db, "SET GLOBAL tidb_ttl_job_enable = OFF", "CREATE TABLE t (at TIMESTAMP) TTL = at + INTERVAL 7 DAY",
		"INSERT INTO t VALUES (NOW()), (NOW() - INTERVAL 6 DAY), (NOW() - INTERVAL 8 DAY)")
	require.NoError(t, g.Jumps.Note(ctx))
	before := time.Now()
	gc := gcworker.New(gcworker.Options{
		ID: g.Peers.Self.ID, Client: g.Client, SafePoints: n.PD(), OldestTS: g.Connections.OldestTS, Purge: g.Catalog.Purge,
		Apply: func(gcworker.Settings) {}, IsGone: g.Peers.Member.IsGone, Jumps: g.Jumps,
	})
	o := jobs.TTLOptions(g, g.Clock.Reached)
	o.Settings = func(time.Time) ttlworker.Settings { return ttlworker.Settings{Enable: true, Jobs: 1} }
	// A jump can make the gateway give up its locks at any moment. The worker then only misses a step.
	o.Leads = func(context.Context) (bool, error) { return true, nil }
	ttl := ttlworker.New(o)
	deleteByAge := func(skew time.Duration) (rows int, safePoint time.Time) {
		n.Set(skew)
		awaitSuccess(t, "a round of garbage collection", func(c *assert.CollectT) { require.NoError(c, gc.Step(ctx)) })
		require.NoError(t, ttl.Step(ctx))
		ttl.Wait()
		state, err := n.PD().GCState(ctx)
		require.NoError(t, err)
		return sqltest.Value[int](t, db, "SELECT COUNT(*) FROM t"), tso.Time(state.TxnSafePoint)
	}
	const month = 30 * 24 * time.Hour
	rows, safePoint := deleteByAge(month)
	require.Equal(t, 2, rows)
	require.WithinRange(t, safePoint, before.Add(-time.Hour), before)

	sqltest.Exec(t, db, "SET GLOBAL scree_clock_confirmed = UNIX_TIMESTAMP() + 7200")
	rows, safePoint = deleteByAge(month + 61*time.Minute)
	require.Zero(t, rows)
	require.True(t, safePoint.After(before.Add(month)))
}
