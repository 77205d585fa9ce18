package sqlserver

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// Config configures a Server.
type Config struct {
	// Addr is where to listen, unless Listener is given.
	Addr     string
	Listener net.Listener
	// AdvertiseAddr is where other gateways reach this one; empty: where it listens.
	AdvertiseAddr string
	// Client is the transaction client. It stays the caller's, and must outlive the Server.
	Client *kvclient.Client
	// Version is this program's, such as "v0.1.0".
	Version string
	// SafePoints are the placement driver's, for the garbage collection; nil: this gateway has no part in it.
	SafePoints gcworker.SafePoints
	// Etcd is the placement driver's: gateways share user-level locks, global variables and the numbers in connection ids there. It
	// stays the caller's, and must outlive the Server.
	Etcd *clientv3.Client
	// SharedRegionStores is the number of stores up to which a new table gets no region of its own; 0 means 1.
	SharedRegionStores int
	// ClusterID is the placement driver's number of the cluster, which its backups have.
	ClusterID uint64
	// Keyspaces gives the numbers of the cluster's keyspaces by their names, for backups; nil: there are none.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	// BackupOrigin gives backups their timelines. It is required together with SafePoints.
	BackupOrigin backup.Origin
	// GatewayID distinguishes this gateway from the cluster's others; empty: it is the only one.
	GatewayID string
	// Clock is the cluster's time; nil: this machine's.
	Clock *clusterclock.Clock
	// GCTick is how often this gateway looks after the garbage collection; 0: gcworker's default.
	GCTick time.Duration
	Logger *slog.Logger
	// DataDir is shown as @@datadir.
	DataDir string
	// Memory is the budget of all statements, perhaps with others of the process; nil: there is no such bound.
	Memory *executor.Memory
	// Spill is where statements put rows that exceed their share of memory; nil: they fail then.
	Spill *spill.Dir
	// Scheduler runs the parallel work of statements; nil: the gateway has its own.
	Scheduler *scheduler.Scheduler
	// Modules holds compiled WebAssembly modules, perhaps for the stores of the process too; nil: the server has its own.
	Modules *wasm.Cache
	// Compatibility is stored in a new cluster. An existing one keeps its own; see Server.IgnoredSettings.
	Compatibility compat.Settings
	// ServerVersion, unless it is empty, is the version of MySQL that this gateway reports; see compat.CheckVersion.
	ServerVersion string
	// RootPassword guards the user root as long as no account was changed; empty is no password.
	RootPassword string
	// TLS configures encrypted connections of clients with the operator's certificate; nil: there is none.
	TLS *tls.Config
	// AutoTLS, unless it is nil, stands in for a missing TLS while the variable scree_auto_tls is ON.
	AutoTLS *tls.Config
	// Proxies are the networks from which the main listener accepts headers of the PROXY protocol.
	Proxies []netip.Prefix
	// SkipGrantTables admits only clients on this machine, and gives them all privileges.
	SkipGrantTables bool
	// Insecure admits clients on other machines while their account, or root, has no password.
	Insecure bool
	// IsOwnAddress reports whether a client with an address is on this machine. If it is nil, only those on loopback are.
	IsOwnAddress func(net.IP) bool
	// DialPeer is peers.Cluster.Dial. The other end passes the connection to ServePeer.
	DialPeer func(ctx context.Context, statusAddr string) (net.Conn, error)
	// Cluster knows of stores and regions, for the tables about them; nil: those are empty.
	Cluster infoschema.Cluster
	// Instances reaches the processes of the cluster. If it is nil, SHOW CONFIG and SET CONFIG are not supported.
	Instances *instances.Client
	// Placement moves regions and replicas to where they are to be; nil: they stay where they are.
	Placement placement.Driver
	// StatusAddr and Revision are shown as this gateway's.
	StatusAddr, Revision string
	// SlowLog is where statements that took SlowAfter or longer are written down; without a path they are not.
	SlowLog   insight.LogFile
	SlowAfter time.Duration
	// History is that of the process, which runs it. If it is nil, the server keeps its recent history in memory.
	History *history.Recorder
	// Audit has logins and what changes users, schema and server; nil: it is not written down.
	Audit *audit.Log
	// GracefulWait is how long Close lets clients end their transactions.
	GracefulWait time.Duration
	// ConnectionsMax bounds the connections at one time; 0 is no bound.
	ConnectionsMax int
	// Files are those that statements may read on this machine; nil: none.
	Files serverfiles.Directory
	// Backups lets the stores do the work of BACKUP and RESTORE; nil: the gateway does it.
	Backups *backuptask.Cluster
	// Backfill lets the stores build the indexes and table copies of DDL jobs; nil: the gateway does it.
	Backfill *backfill.Stores
	// LocalBackfill is backfill.Stores.UseLocal, for the assembly that sets Backfill.
	LocalBackfill bool
	// AutoIncrement reaches the owner of the AUTO_INCREMENT counters; nil: this gateway is the only one.
	AutoIncrement autoid.Owner
	// S3 restricts the endpoints of the s3:// URLs in statements.
	S3 objectstore.Policy
	// Socket is a listener at a Unix socket, for clients that take localhost for one; nil: there is none. The server closes it.
	Socket net.Listener
	// Changes is the log of the cluster's changes, which readers of MySQL's binary log get; nil: there is none.
	Changes changes.Log
	// LogBin has the gateway write that log, and serve it: package sqlgateway opens it.
	LogBin bool
}
