// Package testcluster starts whole clusters with a MySQL gateway in the test's process, on free loopback ports. Its gateways are
// assembled by package sqlgateway, like those of production.
package testcluster

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql" // the client of all tests that speak MySQL
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Options describe a cluster; the zero value is one store in a directory that ends with the test.
type Options struct {
	Dir    string
	Stores int
	Raft   raftstore.Config
	GC     garbage.Options
	GCTick time.Duration // see sqlserver.Config
	// ColumnsRowsMin is how many rows a scan must read for a store to copy them by columns, see replicas.Options.
	ColumnsRowsMin int64
	// Memory is what all statements draw on, in the gateway and in the stores; with it, they use files where there is too little.
	Memory *executor.Memory
	// StoreMemory is what the stores draw on, where that is not Memory.
	StoreMemory *executor.Memory
	// Changes is the binary log that the gateway serves; see sqlserver.Config.
	Changes changes.Log
	// LogBin has the gateway write and serve its own.
	LogBin bool
	// TLS has the nodes prove who they are to each other.
	TLS *certificate.Mutual
	// Access has the rights of clients.
	Access authz.Config
	// Backfill replaces sqlgateway.ServeBackfill, to observe or disturb it.
	Backfill func(node.TaskHost)
	// LocalBackfill has the stores build indexes for the cluster's own gateway too, as on a large machine.
	LocalBackfill bool
	// Files is the secure-file-priv directory of the gateways, or "".
	Files string
	// Adjust, if set, changes the options of the stores and the placement driver.
	Adjust func(*node.ClusterOptions)
}

// The placement driver's client is talkative, and logs to the process's standard error otherwise.
var quiet = sync.OnceFunc(func() { zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler)) })

// anyEndpoint admits the S3 servers that tests start after their cluster.
var anyEndpoint = objectstore.Policy{AllowUnlisted: true}

// Cluster is a running cluster.
type Cluster struct {
	t       testing.TB
	options node.ClusterOptions
	joined  []*node.Cluster
	files   serverfiles.Directory
	Nodes   *node.Cluster
	Client  *kvclient.Client
	Etcd    *clientv3.Client
	Gateway *sqlserver.Server
	DB      *sql.DB
	gateway *sqlgateway.Gateway
}

// Start starts a cluster, which ends with the test if nobody calls Stop before.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	quiet()
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	if o.Backfill == nil {
		o.Backfill = sqlgateway.ServeBackfill
	}
	ctx := context.Background()
	options := node.ClusterOptions{Dir: o.Dir, Stores: max(1, o.Stores), Raft: o.Raft, GC: o.GC, TLS: o.TLS,
		Access: o.Access, Plans: sqlgateway.CompilePlans, Functions: sqlgateway.Functions, Backfill: o.Backfill,
		Files:       sqlgateway.ScanFiles,
		Coprocessor: coprocessor.Options{Memory: cmp.Or(o.StoreMemory, o.Memory), Columnar: replicas.Options{RowsMin: o.ColumnsRowsMin}}}
	options.BackupLocations.S3 = anyEndpoint
	if o.Adjust != nil {
		o.Adjust(&options)
	}
	nodes, err := node.StartCluster(ctx, options)
	require.NoError(t, err)
	require.NoError(t, nodes.WaitReady(ctx))
	var files serverfiles.Directory
	if o.Files != "" {
		dir, err := sqlgateway.OpenFiles(o.Files)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, dir.Close()) })
		files = dir
	}
	g, err := sqlgateway.Start(nodes, sqlserver.Config{
		Addr: "127.0.0.1:0", Version: "test", GatewayID: "test", GCTick: o.GCTick, Changes: o.Changes, Memory: o.Memory,
		LocalBackfill: o.LocalBackfill, LogBin: o.LogBin, Files: files, S3: anyEndpoint,
	})
	require.NoError(t, err)
	c := &Cluster{t: t, options: options, Nodes: nodes, Client: g.Client, Etcd: g.Config.Etcd, Gateway: g.SQL, gateway: g, files: files}
	c.DB, err = sql.Open("mysql", c.DSN("test"))
	require.NoError(t, err)
	t.Cleanup(c.Stop)
	return c
}

// DSN is what go-sql-driver connects with.
func (c *Cluster) DSN(database string) string {
	return fmt.Sprintf("root@tcp(%s)/%s?multiStatements=true", c.Gateway.Addr(), database)
}

// Remote starts another gateway, which reaches the stores as one in another process does, and ends with the test. It returns a
// connection pool like DB.
func (c *Cluster) Remote() *sql.DB {
	c.t.Helper()
	return c.RemoteThrough(func(d kvclient.Dialer) kvclient.Dialer { return d })
}

// RemoteThrough is Remote for a gateway that reaches the stores through a wrapper of its dialer, which can inject faults.
func (c *Cluster) RemoteThrough(wrap func(kvclient.Dialer) kvclient.Dialer) *sql.DB {
	c.t.Helper()
	db, _ := c.StartRemote("remote", func(client *sqlgateway.ClientConfig) { client.Dialer = wrap(client.Dialer) })
	return db
}

// StartRemote is Remote for a gateway with a name and an adjusted client. stop ends it before the test does.
func (c *Cluster) StartRemote(id string, adjust ...func(*sqlgateway.ClientConfig)) (db *sql.DB, stop func()) {
	c.t.Helper()
	dialer := node.NewDialer()
	dialer.UseTLS(c.options.TLS)
	remote := func(client *sqlgateway.ClientConfig) {
		client.Dialer, client.LocalStore = dialer, kvclient.LocalStore{}
	}
	cfg := sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", GatewayID: id, Memory: executor.NewMemory(0), Files: c.files}
	cfg.S3 = anyEndpoint
	g, err := sqlgateway.Start(c.Nodes, cfg, slices.Insert(adjust, 0, remote)...)
	require.NoError(c.t, err)
	db, err = sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", g.SQL.Addr()))
	require.NoError(c.t, err)
	stop = sync.OnceFunc(func() { require.NoError(c.t, errors.Join(g.Close(), dialer.Close())) })
	c.t.Cleanup(func() {
		require.NoError(c.t, db.Close())
		stop()
	})
	return db, stop
}

// JoinStore adds a store that the gateway reaches as one in another process, until the test ends. With one store of its own, the
// gateway then has a local and a remote store, like that of a node.
func (c *Cluster) JoinStore() *node.Cluster {
	c.t.Helper()
	o := c.options
	o.Dir, o.Stores, o.PDAddrs = c.t.TempDir(), 1, []string{c.Nodes.PDAddr()}
	joined, err := node.StartCluster(context.Background(), o)
	require.NoError(c.t, err)
	c.joined = append(c.joined, joined)
	c.t.Cleanup(c.Stop) // before the directory is removed
	return joined
}

// WaitColumns waits for the columns that past queries have the stores make.
func (c *Cluster) WaitColumns() {
	c.t.Helper()
	require.Eventually(c.t, func() bool { return c.Columns().Pending == 0 }, time.Minute, time.Millisecond, "columns are not made")
}

// Columns sums up what the stores tell of columns.
func (c *Cluster) Columns() (sum replicas.Status) {
	for _, s := range c.Nodes.Stores() {
		st := s.Status().Columns
		sum.Pending += st.Pending
		sum.Segments += st.Segments
		sum.RowsFromColumns += st.RowsFromColumns
		sum.RowsSkipped += st.RowsSkipped
	}
	return sum
}

// Stop ends the cluster in order. A second call does nothing.
func (c *Cluster) Stop() {
	if c.DB == nil {
		return
	}
	err := errors.Join(c.DB.Close(), c.gateway.Close())
	for _, joined := range c.joined {
		err = errors.Join(err, joined.Close())
	}
	c.DB = nil
	require.NoError(c.t, errors.Join(err, c.Nodes.Close()))
}

// Exec runs statements that must succeed.
func (c *Cluster) Exec(statements ...string) {
	c.t.Helper()
	sqltest.Exec(c.t, c.DB, statements...)
}
