package session

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"runtime"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/backuptask"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/importinto"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/kv/userlock"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Config of a Server.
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
	// GatewayID tells this gateway from the cluster's others; empty: it is the only one.
	GatewayID string
	// GCTick is how often this gateway looks after the garbage collection; 0: gcworker's default.
	GCTick time.Duration
	Logger *slog.Logger
	// DataDir is shown as @@datadir.
	DataDir string
	// Memory is what all statements draw on, perhaps with others of the process; nil: there is no such bound.
	Memory *executor.Memory
	// Spill is where statements put rows that exceed their share of memory; nil: they fail then.
	Spill *spill.Dir
	// Modules holds compiled WebAssembly modules, perhaps for the stores of the process too; nil: the server has its own.
	Modules *wasm.Cache
	// MySQLCollations has a new cluster give the character sets MySQL's own default collations, in place of the binary ones.
	MySQLCollations bool
	// RootPassword guards the user root as long as no account was changed; empty is no password.
	RootPassword string
	// TLS configures encrypted connections of clients; nil: there are none.
	TLS *tls.Config
	// SkipGrantTables lets everybody on this machine do everything, and nobody else in.
	SkipGrantTables bool
	// InsecureListen says what happens if users without a password can connect from other machines; empty is ListenWarn.
	InsecureListen string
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
	// S3 restricts the endpoints of the s3:// URLs in statements.
	S3 objectstore.Policy
	// Socket is a listener at a Unix socket, for clients that take localhost for one; nil: there is none. The server closes it.
	Socket net.Listener
	// Changes is the log of the cluster's changes, which readers of MySQL's binary log get; nil: there is none.
	Changes changes.Log
	// LogBin has the gateway write that log, and serve it: package sqlgateway opens it.
	LogBin bool
}

// Server is the SQL gateway: it accepts MySQL clients and executes their statements. It assembles parts that each guard their own
// state, and has no lock itself: its fields are set by NewServer.
type Server struct {
	cfg      Config
	log      *slog.Logger
	exposure string // see Exposure

	// What statements work on.
	client  *kvclient.Client
	catalog *catalog.Catalog
	// readModule is catalog.Module, bound once rather than for each statement.
	readModule wasm.Source
	globals    *sysvar.Globals
	txns       *transaction.Gateway
	reads      *read.Gateway
	views      *materialize.Registry

	// Connections.
	listeners listeners
	conns     *connRegistry
	auth      *authenticator

	// What sessions share.
	caches     statementCaches
	stats      *statementStats
	governor   *resourcegroup.Governor
	admission  *admission.Queue
	tableLocks *tablelock.Holders
	locks      userlock.Locks
	imports    importinto.Jobs
	files      serverfiles.Access
	backups    *backup.Gateway
	watches    *resourcegroup.Watches

	// The cluster, and work in the background.
	cluster     *membership
	replication *replication
	jobs        *backgroundJobs
	splitter    *tableSplitter
	tasks       *taskgroup.Group
	// interrupted is cancelled before the context of tasks, when shutdown interrupts the remaining statements. Another gateway then
	// takes over a running ALTER TABLE.
	interrupted context.Context
	interrupt   context.CancelFunc
}

// NewServer opens the catalog and the listener. In a new cluster it creates the databases mysql and test.
func NewServer(cfg Config) (*Server, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Modules == nil {
		cfg.Modules = new(wasm.Cache)
	}
	s := &Server{
		cfg: cfg, log: cfg.Logger, client: cfg.Client, tasks: taskgroup.New(),
		listeners: listeners{main: cfg.Listener, socket: cfg.Socket, log: cfg.Logger},
		conns:     newConnRegistry(cfg.Logger), cluster: &membership{log: cfg.Logger},
		splitter: newTableSplitter(cfg.Client, cfg.Logger), admission: admission.NewQueue(cfg.Memory),
	}
	s.views = newViewRegistry()
	s.interrupted, s.interrupt = context.WithCancel(s.tasks.Context())
	var err error
	if s.stats, err = newStatementStats(cfg); err != nil {
		return nil, err
	}
	if err := s.openCatalog(); err != nil {
		return nil, err
	}
	s.readModule = s.catalog.Module
	s.stats.tables.Exists = func(table int64) bool { return s.catalog.Current().EntryByID(table) != nil }
	s.tableLocks = tablelock.NewHolders(s.catalog, s.tasks, s.log)
	s.governor = resourcegroup.New(resourcegroup.Options{Now: time.Now, Sleep: clock.Sleep, Logger: s.log})
	s.reads = &read.Gateway{Client: cfg.Client, Catalog: s.catalog, Usage: &s.stats.tables, NoteScan: s.splitter.note}
	s.txns = &transaction.Gateway{
		Client: cfg.Client, Catalog: s.catalog, SafePoints: cfg.SafePoints, Insight: s.stats.insight, ReadOnly: s.readOnly,
	}
	if s.listeners.main == nil {
		if err := s.checkExposure(cfg.Addr); err != nil {
			return nil, err
		}
		if s.listeners.main, err = net.Listen("tcp", cfg.Addr); err != nil {
			return nil, fmt.Errorf("listen for MySQL clients: %w", err)
		}
	}
	s.globals = sysvar.NewGlobals(sysvar.Options{
		Fixed: s.fixedVars(), Store: globalStore{s.cluster}, Check: s.checkGlobal,
		SetGC:   func(ctx context.Context, name, val string) error { return s.jobs.gc.setGC(ctx, name, val) },
		Changed: func(name, val string) { s.stats.applyVariable(s.globals, name, val) },
	})
	if err := s.joinCluster(); err != nil {
		return nil, errors.Join(err, s.listeners.main.Close())
	}
	s.cluster.member.FollowSchemaChanges(s.catalog.Wake)
	s.auth = &authenticator{
		ctx: s.tasks.Context(), tls: cfg.TLS, skipGrantTables: cfg.SkipGrantTables, audit: cfg.Audit,
		catalog: s.catalog, globals: s.globals, cluster: s.cluster, conns: s.conns,
	}
	s.files = serverfiles.Access{Local: cfg.Files, S3: cfg.S3, Spill: cfg.Spill}
	s.backups = &backup.Gateway{
		Client: cfg.Client, Catalog: s.catalog, Etcd: cfg.Etcd, SafePoints: cfg.SafePoints, Keyspaces: cfg.Keyspaces,
		ClusterID: cfg.ClusterID, Release: cfg.Version, Stores: cfg.Backups, Files: s.files, Log: s.log,
	}
	s.watches = &resourcegroup.Watches{Catalog: s.catalog, Tasks: s.tasks, Source: s.cluster.addr, Log: s.log}
	s.replication = newReplication(s)
	s.jobs = newBackgroundJobs(s)
	return s, nil
}

// openCatalog opens the catalog, and releases the table locks that an earlier process of this gateway has left.
func (s *Server) openCatalog() (err error) {
	bootstrapped, err := hadGateway(s.tasks.Context(), s.cfg.Etcd)
	if err != nil {
		return err
	}
	ddl := &ddlRunner{newSession: s.newInternalSession}
	s.catalog, err = catalog.Open(s.tasks.Context(), catalog.FromClient(s.client), catalog.Options{
		ID: s.cfg.GatewayID, Logger: s.log, Virtual: infoschema.Tables(), Copier: ddl.newCopier, CheckRows: ddl.checkForeignKeys,
		CheckPartition: ddl.checkPartitionRows, TypeExpr: planner.ExprType, Stopping: s.interrupted, Now: time.Now,
		RootPassword: s.cfg.RootPassword, Registered: s.cluster.isRegistered, Bootstrapped: bootstrapped,
		Spread: s.spreadsTables, MySQLCollations: s.cfg.MySQLCollations, ScansDescending: s.client.CanScanDescendingKeys,
		ComputesVectors: s.client.CanScanDescendingKeys, // stores got both in one release
		CheckViews:      s.views.CheckAlteration, Notify: s.cluster.notifySchemaChange, HistogramBytes: s.cfg.Memory.Limit() / 4,
		RecoveryEpoch: func(ctx context.Context) (recoveryepoch.Epoch, error) {
			return coordination.RecoveryEpoch(ctx, s.cfg.Etcd)
		},
	})
	if err != nil {
		return err
	}
	return s.catalog.UnlockTables(s.tasks.Context(), func(l schema.TableLock) bool { return l.Gateway == s.cfg.GatewayID })
}

// joinCluster registers this gateway with the placement driver.
func (s *Server) joinCluster() error {
	return s.cluster.join(s.tasks.Context(), coordination.Options{
		Etcd: s.cfg.Etcd, Logger: s.log,
		Gateway: coordination.Gateway{
			ID: s.cfg.GatewayID, Addr: cmp.Or(s.cfg.AdvertiseAddr, s.Addr().String()),
			StatusAddr: s.cfg.StatusAddr, Version: s.Version(), Revision: s.cfg.Revision, Started: s.stats.started,
		},
		LocksLost:  func() { s.conns.closeAfterLeaseLoss(s.locks.Held) },
		NumberLost: func() { s.conns.closeAfterLeaseLoss(func(uint64) bool { return true }) },
	}, s.globals.Follow)
}

// newInternalSession returns a session for the server's own work.
func (s *Server) newInternalSession() *Session {
	ses := newSession(s, nil)
	ses.pinInternalDefaults()
	return ses
}

// spreadsTables reports whether the cluster has more stores than Config.SharedRegionStores, or may have.
func (s *Server) spreadsTables(ctx context.Context) bool {
	if s.cfg.Cluster == nil {
		return true
	}
	stores, err := s.cfg.Cluster.StoreInfos(ctx)
	return err != nil || len(stores) == 0 || len(stores) > max(s.cfg.SharedRegionStores, 1)
}

// fixedVars are the variables whose values are this server's alone.
func (s *Server) fixedVars() map[string]string {
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	zone, _ := time.Now().Zone()
	vars := map[string]string{
		"version": s.Version(), "hostname": host, "datadir": s.cfg.DataDir, "system_time_zone": zone,
		"version_compile_os": runtime.GOOS, "version_compile_machine": runtime.GOARCH, "server_id": "1",
		"max_connections": strconv.Itoa(s.cfg.ConnectionsMax), "slow_query_log_file": s.cfg.SlowLog.Path,
		"slow_query_log": onIf(s.cfg.SlowLog.Path != ""), "tidb_enable_slow_log": onIf(s.cfg.SlowLog.Path != ""),
		"long_query_time": sysvar.FormatSeconds(s.stats.insight.SlowAfter()), "tidb_slow_log_threshold": strconv.FormatInt(s.stats.insight.SlowAfter().Milliseconds(), 10),
	}
	if limit := s.cfg.Memory.Limit(); limit > sysvar.MemQuotaDefault {
		vars["tidb_mem_quota_query"] = strconv.FormatInt(limit, 10)
	}
	if s.cfg.Files != nil {
		vars["secure_file_priv"] = s.cfg.Files.Dir()
	}
	if s.catalog.Current().MySQLCollations {
		maps.Copy(vars, schema.MySQLCollations())
	} else if s.cfg.MySQLCollations {
		s.log.Warn("the cluster keeps the default collations that it was created with", "default-collations", "binary")
	}
	if s.cfg.TLS != nil {
		vars["have_ssl"], vars["have_openssl"], vars["tls_version"] = "YES", "YES", "TLSv1.2,TLSv1.3"
	}
	if s.cfg.Changes != nil {
		maps.Copy(vars, binlog.Variables(s.cfg.Changes))
	}
	if addr, ok := s.listeners.main.Addr().(*net.TCPAddr); ok {
		vars["port"] = strconv.Itoa(addr.Port)
	}
	if s.cfg.Socket != nil {
		vars["socket"] = s.cfg.Socket.Addr().String()
	}
	return vars
}

func onIf(yes bool) string {
	if yes {
		return "ON"
	}
	return "OFF"
}

// mysqlVersion is the MySQL whose behaviour clients may assume.
const mysqlVersion = "8.0.11"

// Version is the version of the protocol's greeting and of VERSION().
func (s *Server) Version() string { return mysqlVersion + "-Scree-" + s.cfg.Version }

// Addr is where the server listens.
func (s *Server) Addr() net.Addr { return s.listeners.main.Addr() }

// TLS returns the configuration for encrypted client connections, or nil if there is none.
func (s *Server) TLS() *tls.Config { return s.cfg.TLS }

// Catalog is the server's catalog.
func (s *Server) Catalog() *catalog.Catalog { return s.catalog }

// Serve accepts connections until ctx ends or Close is called; it then returns nil.
func (s *Server) Serve(ctx context.Context) error {
	s.tasks.Start(s.catalog.Run, s.replication.channels.Run)
	s.jobs.start(s.tasks)
	defer context.AfterFunc(ctx, func() { _ = s.listeners.close() })() // Close reports its error
	s.listeners.serve(s.tasks, func(nc net.Conn) { s.serveConn(nc, false, nil) })
	return nil
}

// Connect makes a connection within the process, which speaks MySQL like one that comes over the network, and returns its id.
// What a quiet one executes is not recorded: it is for looking on.
func (s *Server) Connect(quiet bool, from net.Addr) (client net.Conn, id uint64) {
	client, served := net.Pipe()
	if from != nil {
		served = &relayedConn{served, from}
	}
	return client, s.serveConn(served, quiet, nil)
}

// Relay makes a connection within the process for a client of another protocol, and returns its id.
func (s *Server) Relay(r *wire.Relay) (client net.Conn, id uint64) {
	client, served := net.Pipe()
	return client, s.serveConn(&relayedConn{served, r.Addr}, false, r)
}

// relayedConn is a connection that counts as one from a client's address.
type relayedConn struct {
	net.Conn
	client net.Addr
}

// RemoteAddr implements net.Conn.
func (c *relayedConn) RemoteAddr() net.Addr { return c.client }

// serveConn serves a connection in a new goroutine, and returns its id, or 0 if the server is closing.
func (s *Server) serveConn(nc net.Conn, quiet bool, relay *wire.Relay) uint64 {
	return s.conns.accept(nc, s.cluster.member.Number(), quiet, func(id uint64) {
		conn := wire.NewConn(id, nc, wireBackend{s.auth, s}, s.log)
		conn.CountIn(&s.conns.totals.traffic)
		if relay != nil {
			conn.Relay(relay)
		}
		s.tasks.Go(func() {
			if err := conn.Serve(s.tasks.Context()); err != nil {
				s.log.Info("connection ended", "id", conn.ID(), "client", nc.RemoteAddr(), "err", err)
			}
			s.conns.disconnected(id)
		})
	})
}

// Kill ends the statement that a connection runs; one that is gone is left in peace.
func (s *Server) Kill(id uint64) {
	if ses := s.conns.find(id); ses != nil {
		ses.process.interrupt(sqlerr.ErrKilled)
	}
}

// kill ends a connection of any gateway, or only its statement. owner is whose it has to be, empty for anybody's.
func (s *Server) kill(id uint64, queryOnly bool, owner string) error {
	if number := id >> localIDBits; number != uint64(s.cluster.member.Number()) && number > 0 && number <= coordination.NumberMax {
		return s.cluster.killElsewhere(s.tasks.Context(), uint32(number), id, queryOnly, owner)
	}
	return s.conns.kill(id, queryOnly, owner)
}
