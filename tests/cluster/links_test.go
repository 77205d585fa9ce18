package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// These tests check that a cluster keeps serving while one network link is broken.

var cuts = []struct {
	name  string
	fault fault
	links func(c *cluster, r roles) []link
}{
	{"gateway to store", blackHole, func(c *cluster, _ roles) []link { return []link{{"gateway", c.storeAddr("s1")}} }},
	{"store to store, both ways", refused, func(c *cluster, _ roles) []link {
		return []link{{"s1", c.storeAddr("s2")}, {"s2", c.storeAddr("s1")}}
	}},
	{"store to store, one way", losesRequests, func(c *cluster, _ roles) []link { return []link{{"s3", c.storeAddr("s2")}} }},
	{"store to all placement drivers", losesReplies, func(c *cluster, _ roles) (links []link) {
		for _, d := range c.drivers {
			links = append(links, link{"s2", d.Addr()})
		}
		return links
	}},
	{"gateway to a following placement driver", blackHole, func(_ *cluster, r roles) []link {
		return []link{{"gateway", r.follower.addr}}
	}},
	{"stores and gateway to the leading placement driver", refused, func(c *cluster, r roles) (links []link) {
		for name := range c.nodes {
			links = append(links, link{name, r.leader.addr})
		}
		return links
	}},
	{"all processes to the leader's client port", blackHole, func(_ *cluster, r roles) []link { return []link{{to: r.leader.addr}} }},
	// etcd's leader opens the stream on which the other member sends, so that member still hears heartbeats.
	{"placement drivers, one way", losesReplies, func(_ *cluster, r roles) []link {
		return []link{{r.etcdLeader.id, r.etcdFollower.peerAddr}}
	}},
	{"placement drivers, both ways", blackHole, func(_ *cluster, r roles) []link {
		return []link{{r.etcdLeader.id, r.etcdFollower.peerAddr}, {r.etcdFollower.id, r.etcdLeader.peerAddr}}
	}},
}

const tableRows = 600

// TestBrokenLinks breaks one link after the other. Every service must return while the link is broken, and all connections must be
// direct again after its repair.
func TestBrokenLinks(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timeouts")
	}
	c := startCluster(t)
	_, err := c.db.Exec(fmt.Sprintf(`CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT);
		INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d) SELECT i, i, 0 FROM n;
		SPLIT TABLE t BETWEEN (0) AND (%[1]d) REGIONS 12; ANALYZE TABLE t`, tableRows))
	require.NoError(t, err)
	c.awaitService(t)
	for _, cut := range cuts {
		t.Run(cut.name, func(t *testing.T) {
			defer c.net.repair()
			c.net.cut(cut.fault, cut.links(c, c.roles(t)))
			begin := time.Now()
			c.awaitService(t)
			t.Log("all services worked after", time.Since(begin).Round(100*time.Millisecond))
			c.net.repair()
			awaitSuccess(t, "direct connections", c.checkDirect)
		})
	}
}

func awaitSuccess(t *testing.T, what string, check func(*assert.CollectT)) {
	t.Helper()
	require.EventuallyWithT(t, check, 2*time.Minute, 50*time.Millisecond, what)
}

// attemptTimeout bounds a request that may hang. It is then repeated.
const attemptTimeout = 3 * time.Second

func attempt() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(attemptTimeout, cancel)
	return ctx
}

func (c *cluster) awaitService(t *testing.T) {
	t.Helper()
	awaitSuccess(t, "etcd", c.checkEtcd)
	awaitSuccess(t, "placement driver", c.checkPlacementDriver)
	awaitSuccess(t, "stores", c.checkStores)
	awaitSuccess(t, "SQL", c.checkSQL)
	awaitSuccess(t, "exchange", c.checkExchange)
}

// checkEtcd needs consecutive successes, because the client sends its requests to the members in turn.
func (c *cluster) checkEtcd(t *assert.CollectT) {
	lease, err := c.etcd.Grant(attempt(), 60)
	require.NoError(t, err)
	for range c.drivers {
		_, err = c.etcd.KeepAliveOnce(attempt(), lease.ID)
		require.NoError(t, err)
	}
	var revision int64
	for range c.drivers {
		put, err := c.etcd.Put(attempt(), "key", "value", clientv3.WithLease(lease.ID))
		require.NoError(t, err)
		revision = put.Header.Revision
	}
	require.NotEmpty(t, (<-c.etcd.Watch(attempt(), "key", clientv3.WithRev(revision))).Events)
}

// checkPlacementDriver uses each of the protocols from each process. The IDs need a write of the leader.
func (c *cluster) checkPlacementDriver(t *assert.CollectT) {
	for name, n := range c.nodes {
		_, err := n.PD().TS(attempt())
		require.NoError(t, err, name)
		_, err = n.PD().AllocID(attempt(), 10_000)
		require.NoError(t, err, name)
		stores, err := n.PD().StoreInfos(attempt())
		require.NoError(t, err, name)
		require.Len(t, stores, 3, name)
	}
}

// checkStores has each store pass a call to each other one, which it does over its raft connection.
func (c *cluster) checkStores(t *assert.CollectT) {
	stores := []string{c.storeAddr("s1"), c.storeAddr("s2"), c.storeAddr("s3")}
	for _, from := range stores {
		conn, err := channel.Dial(from)
		require.NoError(t, err)
		defer conn.Close()
		for _, to := range stores {
			ctx := metadata.AppendToOutgoingContext(attempt(), "tikv-forwarded-host", to)
			_, err := tikvpb.NewTikvClient(conn).GetHealthFeedback(ctx, &kvrpcpb.GetHealthFeedbackRequest{})
			require.NoError(t, err, "%s to %s", from, to)
		}
	}
}

// checkSQL reads, locks, writes, scans and ingests in all regions.
func (c *cluster) checkSQL(t *assert.CollectT) {
	tx, err := c.db.Begin()
	require.NoError(t, err)
	defer func() { _ = tx.Rollback() }() // fails after the commit
	var before, after, sum int
	require.NoError(t, tx.QueryRow("SELECT MAX(v) FROM t FOR UPDATE").Scan(&before))
	_, err = tx.Exec("UPDATE t SET v = v + 1")
	require.NoError(t, err)
	require.NoError(t, tx.Commit())
	require.NoError(t, c.db.QueryRow("SELECT v FROM t WHERE id = 1").Scan(&after))
	require.Equal(t, before+1, after)
	require.NoError(t, c.db.QueryRow("SELECT SUM(v) FROM t").Scan(&sum))
	require.Equal(t, tableRows*after, sum)
	_, err = c.db.Exec("DROP INDEX IF EXISTS v ON t; CREATE INDEX v ON t (v); ADMIN CHECK TABLE t")
	require.NoError(t, err)
}

// checkExchange requires that several stores take part in a join. The gateway would hide a failure by running the join itself.
func (c *cluster) checkExchange(t *assert.CollectT) {
	r, err := sqltest.Read(c.db.Query(`SET tidb_allow_mpp = ON, tidb_enforce_mpp = ON;
		EXPLAIN ANALYZE FORMAT=ROW SELECT COUNT(*) FROM t a JOIN t b ON a.k = b.k`))
	require.NoError(t, err)
	plan := strings.Join(r.Lines("\t", ""), "\n")
	require.Regexp(t, `HashJoin.*stores:\{\d+: [1-9]\d* rows(; \d+: [1-9]\d* rows)+\}`, plan)
}

func (c *cluster) checkDirect(t *assert.CollectT) {
	for name, n := range c.nodes {
		registry := prometheus.NewRegistry()
		require.NoError(t, registry.Register(n.PD().Router()))
		relayed, err := registry.Gather()
		require.NoError(t, err)
		require.Empty(t, relayed, name)
	}
}
