// Package sqlserver is the MySQL server of a gateway. It accepts clients, authenticates them and hands them to package session.
//
// New assembles the parts that sessions share (session.Gateway), joins the cluster, and creates the background jobs (package jobs)
// and the replication channels. Serve starts those and accepts connections; Close drains the connections and stops everything.
package sqlserver

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/clockjump"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/cluster/peers"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Server accepts MySQL clients and has sessions execute their statements. It assembles parts that each guard their own state, and
// has no lock itself: its fields are set by New.
type Server struct {
	cfg       Config
	gw        *session.Gateway
	lease     *liveness.Lease
	listeners listeners
	spooler   wire.Spooler
	jobs      *jobs.Jobs
	sessions  sync.Map // *session.Session by connection ID; see Administer
	// interrupted is cancelled before the context of the gateway's tasks, when shutdown interrupts the remaining statements.
	// Another gateway then takes over a running ALTER TABLE.
	interrupted context.Context
	interrupt   context.CancelFunc
}

// spoolShare gives commands on their way 1/8 as much memory as operators have.
const spoolShare = 8

// New opens the catalog and the listener, and joins the cluster. In a new cluster it creates the databases mysql and test.
func New(cfg Config) (_ *Server, err error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Modules == nil {
		cfg.Modules = new(wasm.Cache)
	}
	g, err := newGateway(cfg)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil { // a node repeats a start that has failed
			err = errors.Join(err, g.Insight.Close())
		}
	}()
	s := &Server{cfg: cfg, gw: g, listeners: listeners{main: cfg.Listener, socket: cfg.Socket, log: g.Log}}
	s.spooler.Dir, s.spooler.Limit = cfg.Spill, func() int64 { return cfg.Memory.Limit() / spoolShare }
	s.interrupted, s.interrupt = context.WithCancel(g.Tasks.Context())
	if s.lease, err = peers.AcquireLease(g.Tasks.Context(), cfg.Etcd, g.Client, g.Log); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.lease.Close()
		}
	}()
	g.Client.WatchLeases(s.lease.Ended)
	if err := s.openCatalog(); err != nil {
		return nil, err
	}
	if err := s.listen(); err != nil {
		return nil, err
	}
	g.Globals = sysvar.NewGlobals(sysvar.Options{
		Fixed: s.fixedVars(), Store: g.Peers, Check: s.checkGlobal, Changed: s.applyVariable, Derive: s.describeTLS,
		SetGC:      func(ctx context.Context, name, val string) error { return jobs.SetGC(ctx, g, name, val) },
		Collations: g.Catalog,
	})
	s.followCompatibility()
	if err := s.joinCluster(); err != nil {
		return nil, errors.Join(err, s.listeners.main.Close())
	}
	if warning := s.IgnoredSettings(); warning != "" {
		g.Log.Warn(warning)
	}
	g.Peers.Member.FollowSchemaChanges(g.Catalog.Wake)
	s.addServices()
	s.jobs = jobs.New(g, cfg.SafePoints, cfg.GCTick)
	return s, nil
}

// newGateway creates the parts that need neither the catalog nor the cluster, and opens the slow log.
func newGateway(cfg Config) (*session.Gateway, error) {
	redacts := new(atomic.Bool)
	redacts.Store(true) // until tidb_redact_log is loaded
	log := redact.Logger(cfg.Logger, redacts.Load)
	recorder, err := insight.New(insight.Options{
		SlowLog: cfg.SlowLog, SlowAfter: cfg.SlowAfter, Failed: func(err error) { log.Warn("cannot write the slow log", "err", err) },
	})
	if err != nil {
		return nil, err
	}
	return &session.Gateway{
		Release: cfg.Version, Started: time.Now(), Clock: cfg.Clock,
		SkipGrantTables: cfg.SkipGrantTables, Log: log, Redact: redacts, Tasks: taskgroup.New(),
		Client: cfg.Client, Views: session.NewViewRegistry(cfg.Client.Features()),
		Scheduler: cmp.Or(cfg.Scheduler, scheduler.New(scheduler.Options{})),
		Memory:    cfg.Memory, Spill: cfg.Spill, Modules: cfg.Modules, Admission: admission.NewQueue(cfg.Memory),
		Slots:       admission.NewSlots(runtime.GOMAXPROCS(0), overload.Measure),
		Packets:     admission.NewPackets(runtime.GOMAXPROCS(0), cfg.Memory, overload.IsShortOfMemory),
		HeapLimit:   func() int64 { return debug.SetMemoryLimit(-1) },
		Governor:    resourcegroup.New(resourcegroup.Options{Now: time.Now, Sleep: clock.Sleep, Logger: log}),
		Connections: connections.NewRegistry(recorder, log), Insight: recorder, Audit: cfg.Audit,
		Peers: &peers.Cluster{Clock: cfg.Clock, Dial: cfg.DialPeer}, Etcd: cfg.Etcd, Cluster: cfg.Cluster, Instances: cfg.Instances,
		Placement: &placement.Sync{Driver: cfg.Placement}, Changes: cfg.Changes,
		Files: serverfiles.Access{Local: cfg.Files, S3: cfg.S3, Spill: cfg.Spill},
	}, nil
}

// addServices creates the parts that need the catalog or the gateway's membership in the cluster.
func (s *Server) addServices() {
	g, cfg := s.gw, s.cfg
	g.ReadModule = g.Catalog.Module
	g.Tables.Exists = func(table int64) bool { return g.Catalog.Current().EntryByID(table) != nil }
	g.Reads = &read.Gateway{
		Client: g.Client, Catalog: g.Catalog, Usage: &g.Tables, Files: g.Files, SignForStores: g.Peers.Password, Stores: cfg.Backups,
	}
	g.Transactions = &transaction.Gateway{
		Client: g.Client, Catalog: g.Catalog, SafePoints: cfg.SafePoints, Insight: g.Insight, ReadOnly: g.ReadOnly,
	}
	g.TableLocks = tablelock.NewHolders(g.Catalog, g.Tasks, g.Log)
	g.Watches = &resourcegroup.Watches{Catalog: g.Catalog, Tasks: g.Tasks, Source: g.Peers.Self.Addr, Clock: g.Clock, Log: g.Log}
	g.Jumps = &clockjump.Guard{
		Client: g.Client, Clock: g.Clock, Confirmed: func() int64 { return g.Globals.Int(clockjump.Variable) }, Log: g.Log,
	}
	g.Backups = &backup.Gateway{
		Client: g.Client, Catalog: g.Catalog, Etcd: g.Etcd, SafePoints: cfg.SafePoints, Keyspaces: cfg.Keyspaces,
		ClusterID: cfg.ClusterID, Release: g.Release, Origin: cfg.BackupOrigin, Stores: cfg.Backups, Files: g.Files, Log: g.Log,
		Clock: g.Clock, Jumps: g.Jumps,
	}
	g.Channels, g.History = s.newChannels(), s.newHistory()
}

// openCatalog opens the catalog, and releases the table locks that an earlier process of this gateway has left.
func (s *Server) openCatalog() (err error) {
	bootstrapped, err := peers.HadGateway(s.gw.Tasks.Context(), s.cfg.Etcd)
	if err != nil {
		return err
	}
	ddl := &jobs.DDLRunner{Gateway: s.gw, Stores: s.cfg.Backfill}
	s.gw.Catalog, err = catalog.Open(s.gw.Tasks.Context(), catalog.FromClient(s.gw.Client), catalog.Options{
		ID: s.cfg.GatewayID, Lease: s.lease, Logger: s.gw.Log, Virtual: infoschema.Tables(),
		Copier: ddl.NewCopier, CheckRows: ddl.CheckForeignKeys, CheckPartition: ddl.CheckPartition,
		TypeExpr: bind.ExprType, Stopping: s.interrupted, Now: s.gw.Clock.Now,
		RootPassword: s.cfg.RootPassword, Features: s.gw.Client.Features(), Bootstrapped: bootstrapped,
		Spread: s.spreadsTables, Compatibility: s.cfg.Compatibility, AutoIncrement: s.cfg.AutoIncrement,
		CheckViews: s.gw.Views.CheckAlteration, Notify: s.gw.Peers.NotifySchemaChange, HistogramBytes: s.cfg.Memory.Limit() / 4,
		RecoveryEpoch: func(ctx context.Context) (recoveryepoch.Epoch, error) {
			return coordination.RecoveryEpoch(ctx, s.cfg.Etcd)
		},
	})
	if err != nil {
		return err
	}
	return s.gw.Catalog.UnlockTables(s.gw.Tasks.Context(), func(l schema.TableLock) bool { return l.Gateway == s.cfg.GatewayID })
}

// joinCluster registers this gateway with the placement driver.
func (s *Server) joinCluster() error {
	return s.gw.Peers.Join(s.gw.Tasks.Context(), coordination.Options{
		Etcd: s.cfg.Etcd, Lease: s.lease, Logger: s.gw.Log, InitialVariables: s.initialVariables(),
		Gateway: coordination.Gateway{
			ID: s.cfg.GatewayID, Addr: cmp.Or(s.cfg.AdvertiseAddr, s.Addr().String()),
			StatusAddr: s.cfg.StatusAddr, Version: s.Version(), Revision: s.cfg.Revision, Started: s.gw.Started,
		},
		LocksLost:  func() { s.gw.Connections.CloseAfterLeaseLoss(s.gw.HasLocks) },
		NumberLost: func() { s.gw.Connections.CloseAfterLeaseLoss(func(uint64) bool { return true }) },
	}, s.gw.Globals.Follow)
}

// spreadsTables reports whether the cluster has more stores than Config.SharedRegionStores, or may have.
func (s *Server) spreadsTables(ctx context.Context) bool {
	if s.cfg.Cluster == nil {
		return true
	}
	stores, err := s.cfg.Cluster.StoreInfos(ctx)
	return err != nil || len(stores) == 0 || len(stores) > max(s.cfg.SharedRegionStores, 1)
}

// Addr is where the server listens.
func (s *Server) Addr() net.Addr { return s.listeners.main.Addr() }

// Gateway returns the parts that the server's sessions share.
func (s *Server) Gateway() *session.Gateway { return s.gw }

// Catalog is the server's catalog.
func (s *Server) Catalog() *catalog.Catalog { return s.gw.Catalog }

// Serve accepts connections until ctx ends or Close is called; it then returns nil.
func (s *Server) Serve(ctx context.Context) error {
	s.gw.Tasks.Start(s.gw.Catalog.Run, s.gw.Channels.Run)
	s.jobs.Start()
	s.startRecording()
	defer context.AfterFunc(ctx, func() { _ = s.listeners.close() })() // Close reports its error
	s.listeners.serve(s.gw.Tasks, func(nc net.Conn) { s.serveConn(nc, false, nil) })
	return nil
}

// Kill ends the statement that a connection of this gateway runs, if any.
func (s *Server) Kill(id uint64) {
	_ = s.gw.Connections.Kill(id, true, "") // it fails only if the connection has ended
}

// Administer runs an action that has no SQL statement for the user of a connection; see session.Session.Administer.
func (s *Server) Administer(ctx context.Context, conn uint64, description string, action func() error) error {
	ses, ok := s.sessions.Load(conn)
	if !ok {
		return connections.NoSuchThread(conn)
	}
	return ses.(*session.Session).Administer(ctx, description, action)
}

// saveWait is how long Close waits for the catalog to save its state.
const saveWait = 3 * time.Second

// Stopping reports whether Close was called. New clients must then connect to another gateway.
func (s *Server) Stopping() bool { return s.gw.Connections.IsClosing() }

// Close stops accepting clients, and returns when all connections have closed and the row counts are saved. Clients outside a
// transaction are disconnected after their current statement. The others have Config.GracefulWait to end their transaction.
// Statements that are still running after that fail with error 1053.
func (s *Server) Close() error {
	s.gw.Connections.BeginClose()
	err := s.listeners.close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	s.gw.Connections.Drain(s.cfg.GracefulWait, s.interrupt)
	s.gw.Tasks.Stop(sqlerr.ErrShutdown)
	s.gw.Peers.Member.Close()
	s.lease.Close()
	ctx, cancel := context.WithTimeout(context.Background(), saveWait)
	defer cancel()
	if err := s.gw.Catalog.FlushStats(ctx); err != nil { // as when all nodes of a cluster stop at once
		s.cfg.Logger.Warn("cannot save row counts", "err", err)
	}
	return errors.Join(err, s.gw.Insight.Close(), s.cfg.Audit.Close())
}
