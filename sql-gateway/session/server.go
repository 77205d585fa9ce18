package session

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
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
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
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
	Files ServerFiles
	// Socket is a listener at a Unix socket, for clients that take localhost for one; nil: there is none. The server closes it.
	Socket net.Listener
	// Changes is the log of the cluster's changes, which readers of MySQL's binary log get; nil: there is none.
	Changes changes.Log
	// LogBin has the gateway write that log, and serve it: package sqlgateway opens it.
	LogBin bool
}

// Server is the SQL gateway: it accepts MySQL clients and executes their statements.
type Server struct {
	cfg      Config
	imports  importJobs
	log      *slog.Logger
	listener net.Listener
	client   *kvclient.Client
	catalog  *catalog.Catalog
	plans    sharedPlans
	// descriptions are those of prepared statements.
	descriptions shared[*description]
	globals      *sysvar.Globals
	insight      *insight.Recorder
	member       *coordination.Member
	lockers      tableLockers
	// deadlocks are for information_schema.DEADLOCKS.
	deadlocks deadlocks
	// replication runs channels from other servers.
	replication *replica.Manager
	locks       userlock.Locks
	changes     changes.Log        // nil: there is none
	peerKey     ed25519.PrivateKey // what this gateway logs in to others with
	quotas      quotas
	redact      atomic.Bool // logs have question marks in place of literals
	pending     pending
	exposure    string
	txns        *transaction.Gateway
	placement   placement.Sync
	governor    *resourcegroup.Governor
	started     time.Time
	queries     atomic.Uint64

	mu       sync.Mutex
	totals   totals
	sessions map[uint64]*Session   // of connections
	working  map[*Session]struct{} // these and the server's own
	quiet    map[uint64]struct{}   // connections, see Connect
	lastID   uint64                // the own part of the latest connection's id
	closing  bool
	// stop ends the catalog's background work and, through the connections' contexts, all statements.
	stop context.CancelCauseFunc
	ctx  context.Context
	// ending ends when statements are interrupted because the server closes: an ALTER TABLE is then left to other gateways.
	ending        context.Context
	endStatements context.CancelFunc
	wg            sync.WaitGroup
}

// NewServer opens the catalog and the listener. In a new cluster it creates the databases mysql and test.
func NewServer(cfg Config) (*Server, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Server{
		cfg: cfg, log: cfg.Logger, client: cfg.Client, listener: cfg.Listener, changes: cfg.Changes,
		sessions: make(map[uint64]*Session), working: make(map[*Session]struct{}), quiet: make(map[uint64]struct{}), started: time.Now(),
	}
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	s.ending, s.endStatements = context.WithCancel(s.ctx)
	var err error
	if s.insight, err = openInsight(cfg); err != nil {
		return nil, err
	}
	s.catalog, err = catalog.Open(s.ctx, catalog.FromClient(cfg.Client), catalog.Options{
		ID: cfg.GatewayID, Logger: cfg.Logger, Virtual: infoschema.Tables(), Copier: s.newCopier, CheckRows: s.checkForeignKeys,
		CheckPartition: s.checkPartitionRows, TypeExpr: planner.ExprType, Stopping: s.ending, Now: time.Now,
		RootPassword: cfg.RootPassword, Registered: s.isRegistered,
		Spread: s.hasSeveralStores, MySQLCollations: cfg.MySQLCollations,
	})
	if err != nil {
		return nil, err
	}
	if err := s.catalog.UnlockTables(s.ctx, func(l schema.TableLock) bool { return l.Gateway == cfg.GatewayID }); err != nil {
		return nil, err // they were those of connections to a process that has died
	}
	s.placement.Driver = cfg.Placement
	s.governor = resourcegroup.New(resourcegroup.Options{Now: time.Now, Sleep: clock.Sleep, Logger: s.log})
	s.txns = &transaction.Gateway{Client: cfg.Client, Catalog: s.catalog, SafePoints: cfg.SafePoints, Insight: s.insight, ReadOnly: s.readOnly}
	if s.listener == nil {
		if err := s.checkExposure(cfg.Addr); err != nil {
			return nil, err
		}
		if s.listener, err = net.Listen("tcp", cfg.Addr); err != nil {
			return nil, fmt.Errorf("listen for MySQL clients: %w", err)
		}
	}
	s.globals = sysvar.NewGlobals(sysvar.Options{Fixed: s.fixedVars(), Store: globalStore{s}, SetGC: s.setGC, Check: s.checkGlobal, Changed: s.setInsight})
	if err := s.join(); err != nil {
		return nil, errors.Join(err, s.listener.Close())
	}
	s.replication = s.newReplication()
	return s, nil
}

// hasSeveralStores reports whether the cluster has more than one store, or may have.
func (s *Server) hasSeveralStores(ctx context.Context) bool {
	if s.cfg.Cluster == nil {
		return true
	}
	stores, err := s.cfg.Cluster.StoreInfos(ctx)
	return err != nil || len(stores) != 1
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
		"long_query_time": sysvar.FormatSeconds(s.insight.SlowAfter()), "tidb_slow_log_threshold": strconv.FormatInt(s.insight.SlowAfter().Milliseconds(), 10),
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
	if s.changes != nil {
		maps.Copy(vars, logVars(s.changes))
	}
	if addr, ok := s.listener.Addr().(*net.TCPAddr); ok {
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
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Catalog is the server's catalog.
func (s *Server) Catalog() *catalog.Catalog { return s.catalog }

// Serve accepts connections until ctx ends or Close is called; it then returns nil.
func (s *Server) Serve(ctx context.Context) error {
	for _, work := range []func(context.Context){s.catalog.Run, s.autoAnalyze, s.runGC, s.runEvents, s.runTTL, s.replication.Run, s.keepPlacement, s.shareResourceGroups} {
		s.wg.Add(1)
		go func() {
			defer s.wg.Done()
			work(s.ctx)
		}()
	}
	defer context.AfterFunc(ctx, func() { _ = s.closeListeners() })() // Close reports its error
	if s.cfg.Socket != nil {
		s.wg.Add(1)
		go func() {
			defer s.wg.Done()
			s.accept(s.cfg.Socket, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}) // clients of a socket have no address
		}()
	}
	s.accept(s.listener, nil)
	return nil
}

// accept serves the clients of a listener until that is closed. They count as clients from an address, if there is one.
func (s *Server) accept(l net.Listener, from net.Addr) {
	for {
		nc, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			s.log.Warn("accept failed", "err", err)
			time.Sleep(acceptPause)
			continue
		}
		if from != nil {
			nc = &relayedConn{nc, from}
		}
		s.serveConn(nc, false, nil)
	}
}

func (s *Server) closeListeners() error {
	err := s.listener.Close()
	if s.cfg.Socket != nil {
		err = errors.Join(err, s.cfg.Socket.Close())
	}
	return err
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

// acceptPause keeps a full file table from turning into a busy loop.
const acceptPause = 10 * time.Millisecond

func (s *Server) serveConn(nc net.Conn, quiet bool, relay *wire.Relay) (id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		nc.Close()
		return 0
	}
	id = s.newConnID()
	if quiet {
		s.quiet[id] = struct{}{}
	}
	s.totals.connections.Add(1)
	s.pending.add(id, nc)
	conn := wire.NewConn(id, nc, s, s.log)
	if relay != nil {
		conn.Relay(relay)
	}
	s.wg.Add(1)
	go func() {
		defer s.wg.Done()
		if err := conn.Serve(s.ctx); err != nil {
			s.log.Info("connection ended", "id", conn.ID(), "client", nc.RemoteAddr(), "err", err)
		}
		s.pending.remove(id)
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.quiet, id)
	}()
	return id
}

// open enters a new session, if there is room for one.
func (s *Server) open(ctx context.Context, c *wire.Conn) (*Session, error) {
	s.pending.remove(c.ID())
	ses := newSession(s, c)
	if c.DB() != "" {
		if err := ses.Use(ctx, c.DB()); err != nil {
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return nil, mysql.NewErr(mysql.ErrServerShutdown)
	}
	if err := s.checkRoom(ses); err != nil {
		return nil, err
	}
	_, ses.quiet = s.quiet[ses.id]
	ses.quiet = ses.quiet || ses.isPeer()
	s.sessions[ses.id] = ses
	s.totals.mostConnected.Store(max(s.totals.mostConnected.Load(), uint64(len(s.sessions))))
	return ses, nil
}

// checkRoom refuses a session beyond max_connections or max_user_connections. The caller holds s.mu.
func (s *Server) checkRoom(ses *Session) error {
	if ses.isPeer() {
		return nil
	}
	if most := s.globals.Int("max_connections"); most > 0 && int64(len(s.sessions)) >= most {
		return errTooManyConnections
	}
	most, own := s.globals.Int("max_user_connections"), int64(0)
	if a := ses.access().Account; a != nil && a.MaxConnections > 0 {
		most = a.MaxConnections
	}
	if most == 0 {
		return nil
	}
	for _, other := range s.sessions {
		if other.account == ses.account {
			own++
		}
	}
	if own >= most {
		return errCode(mysql.ErrTooManyUserConnections, ses.user())
	}
	return nil
}

// enter and leave bracket the life of every session.
func (s *Server) enter(ses *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.working[ses] = struct{}{}
}

func (s *Server) leave(ses *Session) {
	s.forgetLocks(ses.id)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.working, ses)
	if s.sessions[ses.id] == ses {
		delete(s.sessions, ses.id)
		received, sent := ses.conn.Traffic()
		s.totals.received.Add(received)
		s.totals.sent.Add(sent)
	}
}

// all lists the sessions of the moment.
func (s *Server) all() []*Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]*Session, 0, len(s.sessions))
	for _, ses := range s.sessions {
		out = append(out, ses)
	}
	return out
}

// Kill ends the statement that a connection runs; one that is gone is left in peace.
func (s *Server) Kill(id uint64) {
	s.mu.Lock()
	ses := s.sessions[id]
	s.mu.Unlock()
	if ses != nil {
		ses.process.interrupt(errKilled)
	}
}

// kill ends a connection of any gateway, or only its statement. owner is whose it has to be, empty for anybody's.
func (s *Server) kill(id uint64, queryOnly bool, owner string) error {
	if number := id >> localIDBits; number != uint64(s.member.Number()) && number > 0 && number <= coordination.NumberMax {
		return s.killElsewhere(uint32(number), id, queryOnly, owner)
	}
	s.mu.Lock()
	ses := s.sessions[id]
	s.mu.Unlock()
	if ses == nil {
		return errNoSuchThread(id)
	}
	if err := mayKill(id, ses.user(), owner); err != nil {
		return err
	}
	ses.process.interrupt(errKilled)
	if queryOnly {
		return nil
	}
	if err := ses.conn.Interrupt(); !errors.Is(err, net.ErrClosed) { // it may be about to end
		return err
	}
	return nil
}
