package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// replicaLock is the name prefix of the lock that elects the gateway that runs a channel. It cannot collide with user-level locks,
// whose names are lower case.
const replicaLock = "REPLICA "

// replicaPartBytes is the size in the source's binary log at which a transaction is applied in several parts.
const replicaPartBytes = 16 << 20

// replication is the gateway's part in MySQL replication: as a source, with the binary log, and as a replica, with channels.
type replication struct {
	changes  changes.Log // nil if the binary log is disabled
	channels *replica.Manager
	catalog  *catalog.Catalog
	globals  *sysvar.Globals
	version  string // the server version in binary log events
}

// newReplication creates the replication state from the parts of s that it needs. The gateway must have joined the cluster.
func newReplication(s *Server) *replication {
	r := &replication{changes: s.cfg.Changes, catalog: s.catalog, globals: s.globals, version: s.Version()}
	election := s.cluster.member.NewLockElection()
	r.channels = replica.NewManager(replica.Options{
		ID: s.cfg.GatewayID, Cluster: s.cluster.member.Cluster, Client: s.client, Now: time.Now, Logger: s.log,
		Lead: func(ctx context.Context, channel string) (bool, error) {
			return election.Campaign(ctx, replicaLock+channel)
		},
		Leave:    func(_ context.Context, channel string) { election.Resign(replicaLock + channel) },
		Dial:     replica.DialSource(s.log, replicaPartBytes),
		Session:  s.newReplicaSession,
		Workers:  func() int { return int(max(r.globals.Int("replica_parallel_workers"), 1)) },
		Table:    r.replicaTable,
		Gateway:  s.ownClient,
		Variable: s.globals.Int, ResetVariables: globalStore{s.cluster}.ResetVariables,
		Failure: func(ctx context.Context, err error) (uint16, string) {
			e := toSQLError(ctx, err)
			return e.Code, e.Message
		},
		Passing: clienterr.IsTransient,
	})
	return r
}

// replicaTable returns the base table with the given name, or nil if there is none.
func (r *replication) replicaTable(db, name string) *schema.Table {
	t, err := r.catalog.Current().BaseTable(db, name)
	if err != nil {
		return nil
	}
	return t
}

// WarnOfChannel implements show.Source.
func (s source) WarnOfChannel(ctx context.Context, name string) error {
	messages, err := replica.Warnings(ctx, s.e.s.srv.client, name)
	for _, message := range messages {
		s.e.s.warn("Warning", mysql.ErrBinlogUnsafeStatement, message)
	}
	return err
}

// Replication implements show.Source.
func (s source) Replication(ctx context.Context) ([]replica.Status, error) {
	return s.e.s.srv.replication.channels.Statuses(ctx)
}
