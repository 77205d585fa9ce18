package cluster

import (
	"database/sql"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clusterclock/clusterclocktest"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/tests/lib/ports"
)

// clockNode is a node whose clock can be set.
type clockNode struct {
	clusterclocktest.Machine
	*node.Cluster
	gateway *sqlgateway.Gateway
	db      *sql.DB
}

func startClockNodes(t *testing.T) []*clockNode {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	nodes, options, join := make([]*clockNode, 3), make([]node.ClusterOptions, 3), make([]string, 3)
	for i := range nodes {
		nodes[i] = new(clockNode)
		p := node.DefaultPorts(ports.Offset(t))
		join[i] = fmt.Sprintf("127.0.0.1:%d", p.PDClient)
		options[i] = node.ClusterOptions{Dir: t.TempDir(), Node: true, Stores: 1, Ports: p, JoinPD: join, Clock: nodes[i].Source()}
	}
	var starting errgroup.Group
	for i, n := range nodes {
		starting.Go(func() (err error) {
			if n.Cluster, err = node.StartCluster(t.Context(), options[i]); err == nil {
				t.Cleanup(func() { assert.NoError(t, n.Close()) })
			}
			return err
		})
	}
	require.NoError(t, starting.Wait())
	for i, n := range nodes {
		require.NoError(t, n.WaitServing(t.Context()))
		var err error
		config := sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", GatewayID: join[i], GCTick: 200 * time.Millisecond}
		n.gateway, err = sqlgateway.Start(n.Cluster, config)
		require.NoError(t, err)
		n.db, err = sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", n.gateway.SQL.Addr()))
		require.NoError(t, err)
		t.Cleanup(func() {
			assert.NoError(t, n.db.Close())
			assert.NoError(t, n.gateway.Close())
		})
	}
	return nodes
}

// leads reports whether the node's placement driver issues timestamps.
func (n *clockNode) leads(t *testing.T) bool {
	_, ok, err := n.PD().LocalTS(t.Context())
	return ok && err == nil
}

// runTTL runs a round of row TTL, and reports whether the node may run jobs.
func (n *clockNode) runTTL(t *testing.T) bool {
	g := n.gateway.SQL.Gateway()
	o := jobs.TTLOptions(g, g.Clock.Reached)
	settings := o.Settings
	o.Settings = func(now time.Time) ttlworker.Settings {
		s := settings(now)
		s.Enable = true
		return s
	}
	w := ttlworker.New(o)
	require.NoError(t, w.Step(t.Context()))
	w.Wait()
	leads, err := o.Leads(t.Context())
	require.NoError(t, err)
	return leads
}

// The leader's clock steps by a month, forward and then back. The node gives up the leadership and its jobs, and is not ready until
// its clock is corrected. Timestamps, the rows that it writes, and a dropped table are unaffected.
func TestWrongClockOfLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	nodes := startClockNodes(t)
	exec := func(n *clockNode, text string) {
		_, err := n.db.ExecContext(t.Context(), text)
		require.NoError(t, err, text)
	}
	exec(nodes[0], `SET GLOBAL tidb_ttl_job_enable = OFF;
		CREATE TABLE t (at TIMESTAMP DEFAULT CURRENT_TIMESTAMP) TTL = at + INTERVAL 1 DAY;
		INSERT INTO t VALUES (NOW()), (NOW() - INTERVAL 2 DAY);
		CREATE TABLE dropped (id INT); INSERT INTO dropped VALUES (7); DROP TABLE dropped`)
	const month = 30 * 24 * time.Hour
	for _, skew := range []time.Duration{month, -month} {
		var odd *clockNode
		awaitSuccess(t, "a leader", func(c *assert.CollectT) {
			at := slices.IndexFunc(nodes, func(n *clockNode) bool { return n.leads(t) })
			require.GreaterOrEqual(c, at, 0)
			odd = nodes[at]
		})
		odd.Set(skew)
		exec(odd, "INSERT INTO t VALUES ()")
		awaitSuccess(t, "another leader", func(c *assert.CollectT) {
			require.ErrorContains(c, odd.NodeReady(t.Context()), "clock is 720h0m0s")
			require.True(c, slices.ContainsFunc(nodes, func(n *clockNode) bool { return n != odd && n.leads(t) }))
		})
		exec(odd, "INSERT INTO t VALUES ()")
		require.False(t, odd.runTTL(t))
		ts, err := odd.PD().TS(t.Context())
		require.NoError(t, err)
		require.WithinDuration(t, time.Now(), tso.Time(ts), time.Hour)
		odd.Set(0)
		awaitSuccess(t, "readiness", func(c *assert.CollectT) { require.NoError(c, odd.NodeReady(t.Context())) })
	}
	require.True(t, nodes[0].runTTL(t))
	exec(nodes[0], "RECOVER TABLE dropped")
	var rows, current, recovered int
	const query = "SELECT COUNT(*), SUM(ABS(TIMESTAMPDIFF(HOUR, at, NOW())) < 2), (SELECT id FROM dropped) FROM t"
	require.NoError(t, nodes[0].db.QueryRowContext(t.Context(), query).Scan(&rows, &current, &recovered))
	require.Equal(t, []int{5, 5, 7}, []int{rows, current, recovered})
}
