package cluster

import (
	"database/sql"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"testing"

	_ "github.com/go-sql-driver/mysql"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/tests/lib/ports"
)

// cluster has three placement drivers, three stores and a gateway. They share the test's process, but no connections.
type cluster struct {
	net     *network
	drivers []pdMember
	nodes   map[string]*node.Cluster // s1, s2, s3 and gateway
	etcd    *clientv3.Client         // the gateway's
	db      *sql.DB
}

type pdMember struct {
	*pd.Server
	peerAddr string
}

func startCluster(t *testing.T) *cluster {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	c := &cluster{net: newNetwork(), nodes: map[string]*node.Cluster{}}
	var addrs []string
	for range 3 {
		peer := ports.Addr(t)
		s, err := pd.Start(t.Context(), pd.Options{
			Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: peer, AdvertisePeerAddr: c.net.proxyPeerPort(t, peer),
			Join: addrs[:min(1, len(addrs))], Dial: c.net.dialer("pd"), ServerOptions: channel.ServerKeepalive(),
		})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, s.Close()) })
		c.drivers, addrs = append(c.drivers, pdMember{s, peer}), append(addrs, s.Addr())
	}
	for _, name := range []string{"s1", "s2", "s3", "gateway"} {
		n, err := node.StartCluster(t.Context(), node.ClusterOptions{
			Dir: t.TempDir(), PDAddrs: addrs, NoStores: name == "gateway", Dial: c.net.dialer(name),
		})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		c.nodes[name] = n
	}
	front := c.nodes["gateway"]
	require.NoError(t, front.WaitServing(t.Context()))
	gateway, err := sqlgateway.Start(front, sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", GatewayID: "test"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, gateway.Close()) })
	c.etcd, err = front.PD().Etcd()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.etcd.Close()) })
	c.db, err = sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", gateway.SQL.Addr()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.db.Close()) })
	return c
}

func (c *cluster) storeAddr(name string) string { return c.nodes[name].Stores()[0].Addr() }

// member is a placement driver as links name it.
type member struct{ id, addr, peerAddr string }

// roles names the placement drivers. etcdFollower is the leader if that does not lead etcd too.
type roles struct{ leader, follower, etcdLeader, etcdFollower member }

func (c *cluster) roles(t *testing.T) (r roles) {
	awaitSuccess(t, "leaders", func(t *assert.CollectT) {
		i := slices.IndexFunc(c.drivers, func(d pdMember) bool { return d.Core() != nil })
		require.GreaterOrEqual(t, i, 0)
		conn, err := c.nodes["gateway"].PD().Router().Dial(c.drivers[i].Addr())
		require.NoError(t, err)
		defer conn.Close()
		resp, err := pdpb.NewPDClient(conn).GetMembers(attempt(), &pdpb.GetMembersRequest{})
		require.NoError(t, err)
		require.True(t, resp.Leader != nil && resp.EtcdLeader != nil)
		for _, m := range resp.Members {
			if m.MemberId != resp.Leader.MemberId {
				r.follower = c.member(m)
			}
		}
		r.leader, r.etcdLeader = c.member(resp.Leader), c.member(resp.EtcdLeader)
		if r.etcdFollower = r.leader; r.leader == r.etcdLeader {
			r.etcdFollower = r.follower
		}
	})
	return r
}

func (c *cluster) member(m *pdpb.Member) member {
	d := c.drivers[slices.IndexFunc(c.drivers, func(d pdMember) bool { return d.Addr() == m.Name })]
	return member{strconv.FormatUint(m.MemberId, 16), d.Addr(), d.peerAddr}
}
