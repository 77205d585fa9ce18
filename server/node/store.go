package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	arrowflight "github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/cockroachdb/pebble/v2/vfs"
	deadlockpb "github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/debugpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/reflection"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/internal/capacity"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/server/admission"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/consistency"
	"github.com/scree-db/scree/server/deadlock"
	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/importer"
	"github.com/scree-db/scree/server/kvservice"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/resolvedts"
	"github.com/scree-db/scree/server/status"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/server/transport"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/cachebudget"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/engine/encryption"
	"github.com/scree-db/scree/storage/raw"
	"github.com/scree-db/scree/storage/txn"
	"github.com/scree-db/scree/storage/txnrpc"
)

// StoreOptions describe a storage node.
type StoreOptions struct {
	Dir string
	// PD is shared with the owner, who closes it after the store.
	PD *pdclient.Client
	// Embedded is set if the process is a whole cluster, with its placement driver.
	Embedded bool
	// Refused, if not nil, is called when the running store stops serving because it was removed or replaced, or has failed. It
	// must not block.
	Refused func(error)
	// Waiting, if not nil, lets the start wait for other stores after a recovery, and is told for what.
	Waiting func(what string)
	// Addr serves gRPC and StatusAddr HTTP: host:port, port 0 takes a free one.
	Addr, StatusAddr string
	Labels           map[string]string
	// AdvertiseAddr and AdvertiseStatusAddr are what others dial; empty: the address listened on.
	AdvertiseAddr, AdvertiseStatusAddr string
	// FS is what the databases are on; nil: the operating system's.
	FS vfs.FS
	// Keys encrypt the files; nil: they are plain.
	Keys *encryption.Keyring
	// MemoryBytes is the budget of the store's caches, memtables and deltas; 0: each has its default size.
	MemoryBytes int64
	// CacheBytes fixes the size of the data database's caches, as Columns.CacheMax does for columns; 0: they share the budget.
	CacheBytes int64
	// RaftClock drives the raft groups; nil: the operating system's.
	RaftClock raftstore.Clock
	// Clock is the cluster's time.
	Clock *clusterclock.Clock
	// Raft tunes replication; its ids are filled in.
	Raft        raftstore.Config
	Coprocessor coprocessor.Options
	// Load says when a region is split for its load.
	Load hotspot.Options
	// Columns bounds columnar segments; where they are is filled in. With NoColumns there are none.
	Columns   columnar.Options
	NoColumns bool
	// NoFollowerColumns stops the store from having the followers of its regions build columnar replicas.
	NoFollowerColumns bool
	// Consistency configures the comparison of replicas in the background.
	Consistency consistency.Options
	// GC tunes the collection of old versions.
	GC  garbage.Options
	API APIOptions
	// ResolveInterval is how often stale reads at followers are let closer to the present, see resolvedts.
	ResolveInterval time.Duration
	// AheadMax is by how much timestamps of clients may be ahead of the placement driver's; 0: a minute.
	AheadMax time.Duration
	// BackupLocations are those that the store may read and write itself.
	BackupLocations backuptask.Locations
	// Backfill registers the service that builds indexes and table copies for gateways; nil: they do that themselves.
	Backfill func(TaskHost)
	// AdminPages is status.Options.Admin.
	AdminPages http.Handler
	// Release is the version of this binary. The store registers it beside a TiKV version; see feature.Version.TiKV.
	Release string
	TLS     *certificate.Mutual // nil: plain text
	Access  authz.Config
	Hosts   []string // the names of the process, for its status port
	Logger  *slog.Logger

	demand   *demandMeter       // nil unless the store is part of a node
	stop     *stopcheck.Process // nil unless the store is part of a Cluster
	borrowed func() int64       // memory in the process that this store's caches make room for; nil: none
}

// logCacheBytes is small, as the log is read from memory, and from disk only by peers far behind.
const logCacheBytes = 8 << 20

// sidesMax bounds the build sides, in bytes, that gateways in other processes have put on one store for joins there.
const sidesMax = 1 << 30

// Store is a running storage node.
type Store struct {
	opts  StoreOptions
	sizes capacity.Sizes // fixed at the start
	log   *slog.Logger

	id, clusterID uint64
	member        *admission.Member
	raftLog       *raftlog.Log

	listener net.Listener
	disk     *engine.Disk
	files    vfs.FS // on disk, encrypted if there are keys
	// columnFiles are those of columnar segments, whose space is not watched.
	columnFiles vfs.FS
	data, logs  *engine.Engine
	columns     *columnar.Store
	scans       *coprocessor.ScanPriority
	budget      *cachebudget.Budget
	crowded     chan struct{}
	locks       *txn.Concurrency
	manager     *txn.Manager
	deadlocks   *deadlock.Detector
	raw         *raw.Service
	raft        *raftstore.Store
	transport   *transport.Transport
	beats       *pdclient.Heartbeats
	safe        *resolvedts.Tracker
	load        *hotspot.Recorder
	reported    time.Time // last heartbeat with the load; heartbeats' own
	service     *kvservice.Service
	importer    *importer.Service
	collector   *garbage.Collector
	endpoint    *coprocessor.Endpoint
	flight      *flight.Service
	peers       channel.Pool // connections for the rows of exchanges
	guard       *authz.Guard
	grpc        *grpc.Server
	mux         *mux.Server
	inFlight    *inFlight
	health      *health.Server
	status      *status.Server
	limits      storeLimits
	readiness   readiness

	ctx     context.Context // done when the store begins to stop
	cancel  context.CancelFunc
	running sync.WaitGroup
	// closers undo what is open, last first.
	closers []func() error
	once    sync.Once
	err     error // of the first Close
}

// prepareStore opens everything that needs nobody else, so that several stores can do it at the same time.
func prepareStore(ctx context.Context, o StoreOptions) (*Store, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.FS == nil {
		o.FS = hostFS()
	}
	if o.borrowed == nil {
		o.borrowed = func() int64 { return 0 }
	}
	s := &Store{
		opts: o, sizes: capacity.OfProcess(o.MemoryBytes), log: o.Logger, inFlight: newInFlight(), crowded: make(chan struct{}, 1),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.scans = coprocessor.NewScanPriority(runtime.GOMAXPROCS(0), time.Now, clock.Sleep)
	for _, step := range []func(context.Context) error{
		s.listen, s.identify, s.openEngines, s.openColumns, s.openBudget, s.openRaft, s.checkAPI,
	} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(explainDamage(err, o.Dir), s.Close())
		}
	}
	return s, nil
}

// explainDamage says what becomes of a store that cannot read its own records.
func explainDamage(err error, dir string) error {
	if engine.IsDamaged(err) || errors.Is(err, raftlog.ErrCorrupt) {
		return fmt.Errorf("files of the store in %s are damaged, it cannot start; if there are enough other stores, "+
			"its replicas are rebuilt there after pd.max-store-down-time: %w", dir, err)
	}
	return err
}

// opened notes how to undo a step.
func (s *Store) opened(closer func() error) { s.closers = append(s.closers, closer) }

func (s *Store) listen(context.Context) error {
	l, err := channel.Listen(s.opts.Addr)
	if err != nil {
		return fmt.Errorf("store: %w", err)
	}
	s.listener = l
	if s.opts.AdvertiseAddr == "" {
		s.opts.AdvertiseAddr = l.Addr().String()
	}
	s.opened(func() error {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) { // the gRPC server closes it too
			return err
		}
		return nil
	})
	return nil
}

func (s *Store) openEngines(ctx context.Context) error {
	err := engine.AwaitRoom(ctx, s.opts.FS, s.log, s.opts.Dir)
	if err != nil {
		return err
	}
	s.disk, err = engine.NewDisk(s.opts.FS, s.opts.Dir, s.diskReserve(), s.log)
	if err != nil {
		return err
	}
	s.opened(s.disk.Close)
	s.files = s.opts.Keys.FS(s.disk)
	m := s.opts.memory()
	s.data, err = engine.Open(filepath.Join(s.opts.Dir, "data"), engine.Options{
		CacheBytes: m.blocks + m.versions + maxMemTables*m.dataMemTable, VersionCacheBytes: m.versions, MemTableBytes: m.dataMemTable,
		FS: s.files, OpenTables: tableFiles(), DisableWAL: true, LateCompactions: true, Pace: s.scans.PauseEngine, Logger: s.log,
		Compactions: s.sizes.Compactions,
	})
	if err != nil {
		return err
	}
	s.opened(s.data.Close)
	s.logs, err = engine.Open(filepath.Join(s.opts.Dir, "raft"), engine.Options{
		FS: s.files, CacheBytes: logCacheBytes, MemTableBytes: m.logMemTable, Uncompressed: true,
		LateCompactions: true, Pace: s.scans.PauseEngine, Logger: s.log,
	})
	if err != nil {
		return err
	}
	s.opened(s.logs.Close)
	return nil
}

func (s *Store) diskReserve() uint64 {
	return cmp.Or(s.opts.Raft.DiskReserveBytes, engine.DefaultReserveBytes)
}

// columnsReserve is how many times what replication wants to have free is left free by columnar segments.
const columnsReserve = 2

// openColumns makes the place for columnar segments, beside the engine that they are copies of.
func (s *Store) openColumns(context.Context) error {
	o, m := s.opts.Columns, s.opts.memory()
	o.CacheMax, o.DeltaMax = m.columns, m.deltas
	s.columnFiles = s.opts.Keys.FS(s.opts.FS)
	o.FS, o.Dir, o.Logger = s.columnFiles, filepath.Join(s.opts.Dir, "columns"), s.log
	o.NewDecoder, o.Flush, o.Get = coprocessor.NewColumnDecoder, s.data.AsyncFlush, s.data.Get
	o.Sync = func() error { return s.raft.SyncCommitted() } // no base is built before raft is open
	o.DiskReserve, o.Discard = columnsReserve*s.diskReserve(), s.opts.NoColumns
	var err error
	if s.columns, err = columnar.Open(o); err != nil {
		return err
	}
	s.opened(s.columns.Close)
	return nil
}

// openRaft builds what stands on the engines.
func (s *Store) openRaft(context.Context) error {
	s.locks = txn.NewConcurrency()
	s.beats = s.opts.PD.Heartbeats(s.onOrder)
	s.opened(func() error { s.beats.Close(); return nil })
	s.transport = transport.New(s.resolve, transport.Options{
		ClusterID: s.clusterID, TLS: s.opts.TLS, Router: s.opts.PD.Router(), Logger: s.log,
	})
	s.opened(s.transport.Close)
	observer := &observer{ctx: s.ctx, pd: s.opts.PD, locks: s.locks, columns: s.columns, log: s.log}
	cfg := s.opts.Raft
	cfg.StoreID, cfg.ClusterID = s.id, s.clusterID
	cfg.ApplyLoops, cfg.Workers = cmp.Or(cfg.ApplyLoops, s.sizes.ApplyLoops), cmp.Or(cfg.Workers, s.sizes.RaftWorkers)
	locks := txn.NewLockCollector(s.locks, s.data)
	s.raftLog = raftlog.New(s.logs)
	raft, err := raftstore.Open(cfg, raftstore.Deps{
		Data: s.data, Log: s.raftLog, Transport: s.paceSnapshots(s.transport),
		Placement:  &placement{s.opts.PD, s.beats, s.log},
		Observer:   observer,
		Gate:       s.member.Witness(),
		Guard:      txn.NewReplicaGuard(s.locks),
		Writes:     locks,
		EvictsSlow: s.opts.PD.EvictsSlowStores,
		Clock:      s.opts.RaftClock,
		Rand:       rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), Logger: s.log,

		KnowsLowSpace: func() bool { return s.opts.PD.Features().Active(feature.LowDiskSpace) },
	})
	if err != nil {
		return fmt.Errorf("open store %d: %w", s.id, err)
	}
	s.raft = raft
	s.opened(raft.Stop)
	if err := s.member.Bind(raft); err != nil {
		return err
	}
	s.deadlocks = deadlock.New(deadlock.Options{
		StoreID: s.id, Roles: &detectorRoles{raft, s.opts.PD}, Dial: s.dial, Logger: s.log,
	})
	s.opened(s.deadlocks.Close)
	s.raw = raw.New(s.raft, raw.Options{API: s.opts.API.Version, Now: s.opts.Clock.Now, Reached: s.opts.Clock.Reached})
	s.endpoint = coprocessor.NewEndpoint(raft, s.locks, s.coprocessorOptions())
	s.opened(s.endpoint.Close)
	s.manager = txn.NewManager(raft, s.locks, txn.ManagerOptions{
		Detector: s.deadlocks, Logger: s.log, Defer: s.scans.AdmitCommit, AfterLargeWrite: s.endpoint.AfterLargeWrite,
	})
	observer.txn = s.manager
	if s.guard, err = authz.New(s.opts.Access, s.opts.PD.Keyspace, s.log); err != nil {
		return err
	}
	s.flight = flight.New(flight.Deps{
		ClusterID: s.clusterID, Coprocessor: s.endpoint, Placement: s.opts.PD, Sides: s.opts.Coprocessor.Memory.Query(sidesMax),
		Guard: s.guard, TLS: s.opts.TLS != nil, StoreID: s.id, Peer: s.peer,
	})
	s.peers.TLS, s.peers.Router = s.opts.TLS, s.opts.PD.Router()
	s.opened(s.peers.Close)
	s.safe = resolvedts.New(resolvedts.Deps{
		StoreID: s.id, Regions: raft, Locks: s.locks, TS: s.opts.PD.TS, Tell: s.checkLeader,
		Interval: s.opts.ResolveInterval, Logger: s.log,
	})
	s.load, s.reported = hotspot.New(s.opts.Load), time.Now()
	history := historytoken.Revoker{Etcd: s.opts.PD.SharedEtcd}
	s.service = kvservice.New(kvservice.Deps{
		ClusterID: s.clusterID, StoreID: s.id, API: s.opts.API.Version, Txn: s.manager, Locks: locks, Raw: s.raw,
		Coprocessor: s.endpoint, Splitter: raft, SafeTimestamps: s.safe, Raft: s.transport, Load: s.load, Oracle: s.opts.PD, AheadMax: s.opts.AheadMax,
		LocalTS: s.opts.PD.LocalTS,
		Guard:   s.guard, History: history, Peer: s.transport.Conn, Logger: s.log,
	})
	s.importer = importer.New(raft, history, s.endpoint.Replicas(), time.Now, s.log)
	s.collector = garbage.New(garbage.Deps{
		SafePoint: s.opts.PD.GCSafePoint, Refuse: s.locks.RaiseSafePoint, Regions: raft.Regions,
		Collect: s.manager.GC, Data: s.data, Logger: s.log,
	}, s.opts.GC)
	return nil
}

// resolve finds the address of another store.
func (s *Store) resolve(ctx context.Context, storeID uint64) (string, error) {
	meta, err := s.opts.PD.Store(ctx, storeID)
	if err != nil {
		return "", err
	}
	if meta.PeerAddress != "" {
		return meta.PeerAddress, nil
	}
	return meta.Address, nil
}

// dial connects to another store.
func (s *Store) dial(ctx context.Context, storeID uint64) (*grpc.ClientConn, error) {
	addr, err := s.resolve(ctx, storeID)
	if err != nil {
		return nil, fmt.Errorf("address of store %d: %w", storeID, err)
	}
	return s.opts.PD.Router().Dial(addr, grpc.WithTransportCredentials(s.opts.TLS.Credentials()))
}

// peer is the connection over which rows of exchanges go to another store. Replication has its own, which need not wait for them.
func (s *Store) peer(ctx context.Context, storeID uint64) (grpc.ClientConnInterface, error) {
	meta, err := s.opts.PD.Store(ctx, storeID)
	if err != nil {
		return nil, fmt.Errorf("address of store %d: %w", storeID, err)
	}
	return s.peers.Conn(meta.Address)
}

// checkLeader tells another store what of its regions may be read there.
func (s *Store) checkLeader(ctx context.Context, storeID uint64, req *kvrpcpb.CheckLeaderRequest) error {
	conn, err := s.transport.Conn(ctx, storeID)
	if err != nil {
		return err
	}
	_, err = tikvpb.NewTikvClient(conn).CheckLeader(ctx, req)
	return err
}

func (s *Store) describe() *metapb.Store {
	return &metapb.Store{
		Id: s.id, Address: s.opts.AdvertiseAddr, PeerAddress: s.opts.AdvertiseAddr,
		StatusAddress: cmp.Or(s.opts.AdvertiseStatusAddr, s.opts.StatusAddr), GitHash: s.opts.Release,
		Version:        feature.Latest().TiKV(),
		StartTimestamp: time.Now().Unix(), DeployPath: s.opts.Dir, Labels: pd.Labels(s.opts.Labels),
	}
}

// serve starts raft, gRPC, heartbeats and the status server.
func (s *Store) serve() error {
	if err := s.raft.Start(); err != nil {
		return fmt.Errorf("start store %d: %w", s.id, err)
	}
	s.beats.OnReopen(s.onReconnect)
	s.announce()
	forwarder := transport.NewForwarder(s.opts.AdvertiseAddr, newPeers(s.opts.PD, s.transport).conn)
	s.mux = s.newMux()
	callers := []grpc.ServerOption{
		grpc.Creds(s.mux.Credentials(s.opts.TLS.Credentials(), s.guard.AdmitMember)), channel.RequireCluster(s.clusterID),
	}
	untilDone := []grpc.ServerOption{grpc.WaitForHandlers(true)} // the engines close afterwards
	s.grpc = grpc.NewServer(slices.Concat(channel.ServerOptions(), callers, untilDone, s.guard.ServerOptions(), forwarder.ServerOptions(), s.inFlight.serverOptions())...)
	tikvpb.RegisterTikvServer(s.grpc, s.service)
	import_sstpb.RegisterImportSSTServer(s.grpc, s.importer)
	s.serveTasks()
	checker := s.newChecker()
	checkrpc.Register(s.grpc, checker)
	txnrpc.Register(s.grpc, s.mux, s.service)
	debugpb.RegisterDebugServer(s.grpc, &debugService{s: s})
	deadlockpb.RegisterDeadlockServer(s.grpc, deadlock.NewService(s.deadlocks, s.manager.LockWaits))
	arrowflight.RegisterFlightServiceServer(s.grpc, s.flight)
	(&channel.Relay{Router: s.opts.PD.Router(), IsMember: s.opts.PD.IsMember}).Register(s.grpc)
	reflection.Register(s.grpc)
	s.health = health.NewServer()
	grpc_health_v1.RegisterHealthServer(s.grpc, s.health)
	s.spawn(func() {
		if err := s.grpc.Serve(s.listener); err != nil {
			s.log.Error("gRPC server failed", "err", err)
		}
	})
	s.opened(func() error { s.stopServing(); return nil })
	s.spawn(s.heartbeats)
	s.spawn(s.watchRaft)
	s.runOnData(s.keepStamping)
	s.runOnData(s.keepComplete)
	s.runOnData(s.maintainDisk)
	s.runOnData(s.balanceCaches)
	s.runOnData(s.collector.Run)
	s.runOnData(checker.Run)
	s.runOnData(s.rewriteStale)
	s.runOnData(s.splitHotRegions)
	if s.opts.API.Version != kvrpcpb.APIVersion_V1 {
		s.sweep()
	}
	s.runOnData(s.safe.Run)
	var err error
	s.status, err = status.Start(status.Options{
		Addr: s.opts.StatusAddr, Status: func() any { return s.Status() }, TLS: s.opts.TLS, Guard: s.guard, Logger: s.log,
		Ready: s.Ready, StopCheck: s.opts.stop, Admin: s.opts.AdminPages, Hosts: s.opts.Hosts,
		Metrics: []prometheus.Collector{
			s.service, s.endpoint, s.manager, s.raft, &engines{s.data, s.logs, s.budget}, encryptionCollector{s}, checker,
			s.opts.PD.Router(), s.opts.Clock,
		},
	})
	if err != nil {
		return err
	}
	s.opened(s.status.Close)
	return nil
}

func (s *Store) spawn(run func()) {
	s.running.Add(1)
	go func() {
		defer s.running.Done()
		run()
	}()
}

// runOnData runs what reads the store's data in the background: it ends before replication and engines do.
func (s *Store) runOnData(run func(ctx context.Context)) {
	done := make(chan struct{})
	s.spawn(func() {
		defer close(done)
		run(s.ctx)
	})
	s.opened(func() error { <-done; return nil })
}

// Close stops the store: first what takes in work, then replication, then the engines.
func (s *Store) Close() error {
	s.once.Do(func() {
		s.cancel()
		s.err = closeUnlessFull(s.disk, func() (err error) {
			for _, closer := range slices.Backward(s.closers) {
				err = errors.Join(err, closer())
			}
			s.running.Wait()
			return err
		})
	})
	return s.err
}

// ID is the store's id.
func (s *Store) ID() uint64 { return s.id }

// Addr is the address that others dial.
func (s *Store) Addr() string { return s.opts.AdvertiseAddr }

// StatusAddr is the address of the status server.
func (s *Store) StatusAddr() string { return s.status.Addr() }

// Service is the store for callers in the same process.
func (s *Store) Service() *kvservice.Service { return s.service }
