package sqlserver

import (
	"context"
	"math/rand/v2"
	"net"

	driver "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// replicaLock is the name prefix of the lock that elects the gateway that runs a channel. It cannot collide with user-level locks,
// whose names are lower case.
const replicaLock = "REPLICA "

// replicaPartBytes is the size in the source's binary log at which a transaction is applied in several parts.
const replicaPartBytes = 16 << 20

// newChannels returns the manager of the channels that replicate from other servers. The gateway must have joined the cluster.
func (s *Server) newChannels() *replica.Manager {
	g := s.gw
	election := g.Peers.Member.NewLockElection()
	return replica.NewManager(replica.Options{
		ID: s.cfg.GatewayID, Cluster: g.Peers.Member.Cluster, Client: g.Client, Now: g.Clock.Now, Logger: g.Log,
		Lead: func(ctx context.Context, channel string) (bool, error) {
			return election.Campaign(ctx, replicaLock+channel)
		},
		Leave:   func(_ context.Context, channel string) { election.Resign(replicaLock + channel) },
		Dial:    replica.DialSource(g.Log, replicaPartBytes, rand.Uint32()),
		Session: func() replica.Session { return apply.New(g) },
		Workers: func() int { return int(max(g.Globals.Int("replica_parallel_workers"), 1)) },
		Table: func(db, name string) *schema.Table {
			t, _ := g.Catalog.Current().BaseTable(db, name) // nil if there is none
			return t
		},
		Gateway: s.ownClient, Variable: g.Globals.Int, ResetVariables: g.Peers.ResetVariables,
		Purged: func() string { return g.Globals.All()["gtid_purged"] },
		Failure: func(ctx context.Context, err error) (uint16, string) {
			e := clienterr.Of(ctx, err)
			return e.Code, e.Message
		},
		Passing: clienterr.IsTransient,
	})
}

// ownClient returns the configuration with which this gateway connects to itself, within the process.
func (s *Server) ownClient() *driver.Config {
	cfg := driver.NewConfig()
	cfg.User, cfg.Passwd = connections.PeerUser, s.gw.Peers.Password(s.gw.Peers.Self.Addr)
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		conn, _ := s.Connect(true, nil)
		return conn, nil
	}
	return cfg
}

// LogSettings returns the retention settings of the binary log.
func (s *Server) LogSettings() changes.Settings { return binlog.Retention(s.gw.Globals) }

// BeginLogExpiry reports whether files of the binary log may expire, which LOCK INSTANCE FOR BACKUP at any gateway prevents. If so,
// that statement waits until end is called.
func (s *Server) BeginLogExpiry() (end func(), ok bool) {
	return (&tablelock.Instance{Catalog: s.gw.Catalog}).TryShare()
}
