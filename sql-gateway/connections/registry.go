// Package connections tracks the client connections of a gateway.
//
// A Process is the part of a session that other goroutines may inspect and interrupt. The Registry holds all of them. It assigns
// connection IDs, enforces the limits on connections, and serves the process list, KILL and shutdown. Quotas counts what each
// account uses in an hour.
package connections

import (
	"cmp"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// A connection ID has 32 bits, which the protocol's greeting has room for: the gateway's number, then the connection's own.
const localIDBits = 21

// GatewayOf returns the number of the gateway that has assigned a connection ID.
func GatewayOf(id uint64) uint64 { return id >> localIDBits }

// PeerUser is the user as which gateways log in to each other.
const PeerUser = "scree-gateway"

// IsPeer reports whether the client of c, which may be nil, is another gateway.
func IsPeer(c *wire.Conn) bool { return c != nil && c.User() == PeerUser }

// Registry tracks the connections and sessions of a gateway. It is safe for concurrent use.
//
// A connection is pending from Accept until its client has logged in. Its session then needs Admit. Every session, including
// internal ones, is in live from Register until Unregister.
type Registry struct {
	log       *slog.Logger
	digests   *insight.Recorder
	pending   pendingConns
	deadlocks deadlockHistory
	Totals    Totals

	mu      sync.Mutex                    // guards the fields below
	clients map[uint64]*Process           // admitted sessions, by connection id
	logins  map[account.Name]int64        // the number of clients by account; never 0
	origins map[origin]*infoschema.Logins // the connections by user and host
	live    map[*Process]struct{}
	events  map[uint64]*eventRun // the running events
	quiet   map[uint64]struct{}  // connections whose statements are not recorded
	extra   *Process             // the client that has the place beyond max_connections, or nil
	lastID  uint64               // the local part of the latest connection id
	closing bool                 // new connections and logins are rejected
}

// Totals are the connection counters of the gateway. They are kept up to date, so that reading them visits no connection.
type Totals struct {
	Connections, MaxConnected atomic.Uint64
	running                   atomic.Int64 // the clients that are running a statement
	Traffic                   wire.Traffic
}

// NewRegistry returns an empty registry. digests computes the digests of running statements.
func NewRegistry(digests *insight.Recorder, log *slog.Logger) *Registry {
	return &Registry{
		log: log, digests: digests,
		clients: make(map[uint64]*Process), live: make(map[*Process]struct{}), quiet: make(map[uint64]struct{}),
		logins: make(map[account.Name]int64), origins: make(map[origin]*infoschema.Logins),
		events: make(map[uint64]*eventRun),
	}
}

// Accept registers a new connection of the gateway with the given number, and returns its id. It calls start under the lock, so
// that no connection starts after BeginClose has returned. Once the gateway is closing, it closes nc and returns 0.
func (r *Registry) Accept(nc net.Conn, gateway uint32, quiet bool, start func(id uint64)) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closing {
		nc.Close()
		return 0
	}
	id := r.newID(gateway)
	if quiet {
		r.quiet[id] = struct{}{}
	}
	r.Totals.Connections.Add(1)
	r.pending.add(id, nc)
	start(id)
	return id
}

// newID returns an id that no other connection of the cluster has. The caller holds mu.
func (r *Registry) newID(gateway uint32) uint64 {
	for {
		r.lastID = (r.lastID + 1) % (1 << localIDBits)
		id := uint64(gateway)<<localIDBits | r.lastID
		if _, running := r.events[id]; !running && r.clients[id] == nil {
			return id
		}
	}
}

// Disconnected undoes Accept.
func (r *Registry) Disconnected(id uint64) {
	r.pending.remove(id)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.quiet, id)
}

// IsQuiet reports whether a connection was accepted as quiet.
func (r *Registry) IsQuiet(id uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, quiet := r.quiet[id]
	return quiet
}

// LoggedIn ends the time in which a connection may be evicted by newer ones.
func (r *Registry) LoggedIn(id uint64) { r.pending.remove(id) }

// Login describes the account that a client has logged in to.
type Login struct {
	Account account.Name
	// Limit is its MAX_USER_CONNECTIONS, or 0.
	Limit int64
	// Administers is set if it has CONNECTION_ADMIN or SUPER.
	Administers bool
}

// Admit lists the process of a client that has logged in, unless that exceeds a connection limit.
//
// As in MySQL, an administrator may have one connection beyond max_connections. It is also available if the limit has been lowered
// below the number of clients, or other gateways have connected beyond it.
func (r *Registry) Admit(p *Process, l Login, globals *sysvar.Globals) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closing {
		return mysql.NewErr(mysql.ErrServerShutdown)
	}
	if err := r.takePlace(p, l, globals); err != nil {
		return err
	}
	p.admittedAs = l.Account
	r.clients[p.conn.ID()] = p
	p.countIn(&r.Totals.running)
	r.logins[p.admittedAs]++
	r.countLogin(p)
	r.Totals.MaxConnected.Store(max(r.Totals.MaxConnected.Load(), uint64(len(r.clients))))
	return nil
}

// Processes returns the process list of the clients whose user passes a filter. It omits other gateways.
func (r *Registry) Processes(include func(user string) bool) (list []infoschema.Process) {
	for _, p := range r.all() {
		if !IsPeer(p.conn) && include(p.conn.User()) {
			list = append(list, p.info(r.digests))
		}
	}
	return list
}

// Replicas returns the registered replicas that are reading the binary log.
func (r *Registry) Replicas() (list []binlog.Replica) {
	for _, p := range r.all() {
		if replica := p.dumpingReplica(); replica != nil {
			list = append(list, *replica)
		}
	}
	return list
}

// origin is a user and the host from which it connects.
type origin struct{ user, host string }

// originsMax limits the origins that are counted separately. Further ones share the zero origin.
const originsMax = 10_000

// countLogin counts a client's connection for its origin. The caller holds mu.
func (r *Registry) countLogin(p *Process) {
	if IsPeer(p.conn) {
		return
	}
	from := origin{p.conn.User(), p.conn.Host()}
	if r.origins[from] == nil && len(r.origins) >= originsMax {
		from = origin{}
	}
	if r.origins[from] == nil {
		r.origins[from] = &infoschema.Logins{User: from.user, Host: from.host}
	}
	p.counted = r.origins[from]
	p.counted.Current++
	p.counted.Total++
}

// countMemory includes the session's memory in the maximum of its origin. The caller holds Registry.mu.
func (p *Process) countMemory() { p.counted.MemoryMax = max(p.counted.MemoryMax, p.sessionMemoryMax()) }

// LoginCounts returns the numbers of connections by origin.
func (r *Registry) LoginCounts() (list []infoschema.Logins) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.clients {
		if p.counted != nil {
			p.countMemory()
		}
	}
	for _, l := range r.origins {
		list = append(list, *l)
	}
	return list
}

// takePlace rejects a session that would exceed max_connections or max_user_connections. The caller holds mu.
func (r *Registry) takePlace(p *Process, l Login, globals *sysvar.Globals) error {
	if IsPeer(p.conn) {
		return nil
	}
	limit, clients := globals.Int("max_connections"), int64(len(r.clients))
	full := limit > 0 && clients >= limit
	if full && (!l.Administers || r.extra != nil && clients > limit) {
		return mysql.NewErr(mysql.ErrConCount)
	}
	if limit = cmp.Or(l.Limit, globals.Int("max_user_connections")); limit > 0 && r.logins[l.Account] >= limit {
		return mysql.NewErr(mysql.ErrTooManyUserConnections, p.conn.User())
	}
	if full {
		r.extra = p
	}
	return nil
}

// Demote records that the client of p is no administrator any more. It then keeps none out.
func (r *Registry) Demote(p *Process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.extra == p {
		r.extra = nil
	}
}

// Register adds the process of a new session. conn is nil for the server's own work. startTS returns the start timestamp of the
// session's open transaction, or 0; any goroutine may call it.
func (r *Registry) Register(p *Process, conn *wire.Conn, startTS func() uint64) {
	p.conn, p.startTS, p.statement.Since = conn, startTS, time.Now()
	p.Waits.Clock = sinceEpoch
	r.mu.Lock()
	defer r.mu.Unlock()
	r.live[p] = struct{}{}
}

// Unregister undoes Register and Admit.
func (r *Registry) Unregister(p *Process) {
	r.Demote(p)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.live, p)
	p.countIn(nil)
	if p.conn != nil && r.clients[p.conn.ID()] == p {
		delete(r.clients, p.conn.ID())
		if p.counted != nil {
			p.counted.Current--
			p.countMemory()
		}
		if r.logins[p.admittedAs]--; r.logins[p.admittedAs] == 0 {
			delete(r.logins, p.admittedAs)
		}
	}
}

// find returns the process of a connection, or nil.
func (r *Registry) find(id uint64) *Process {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.clients[id]
}

// all returns the processes of all connected clients.
func (r *Registry) all() []*Process {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.clients))
}

// OldestTS returns the smallest start timestamp of an open transaction that is at least from, or 0 if there is none.
func (r *Registry) OldestTS(from uint64) (oldest uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p := range r.live {
		if ts := p.startTS(); ts != 0 && ts >= from && (oldest == 0 || ts < oldest) {
			oldest = ts
		}
	}
	return oldest
}

// Load returns the number of connected clients, and of those that are running a statement.
func (r *Registry) Load() (connected, running int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.clients), int(r.Totals.running.Load())
}

// Kill ends a connection, only its statement, or a run of an event. If owner is not empty, that must belong to this user.
func (r *Registry) Kill(id uint64, queryOnly bool, owner string) error {
	p := r.find(id)
	if p == nil {
		return r.killEvent(id, owner)
	}
	if err := CheckKillOwner(id, p.conn.User(), owner); err != nil {
		return err
	}
	p.Interrupt(sqlerr.ErrKilled)
	if queryOnly {
		return nil
	}
	if err := p.conn.Interrupt(); !errors.Is(err, net.ErrClosed) { // the connection may already be closing
		return err
	}
	return nil
}

// CloseAfterLeaseLoss ends the connections for which affected returns true, and their statements.
func (r *Registry) CloseAfterLeaseLoss(affected func(id uint64) bool) {
	for _, p := range r.all() {
		if affected(p.conn.ID()) {
			p.Interrupt(coordination.ErrLeaseLost)
			if err := p.conn.Interrupt(); err != nil {
				r.log.Debug("cannot close connection", "id", p.conn.ID(), "err", err)
			}
		}
	}
}

// BeginClose makes the registry reject all further connections and logins.
func (r *Registry) BeginClose() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closing = true
}

// IsClosing reports whether BeginClose was called.
func (r *Registry) IsClosing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closing
}

// stopWait is how long Drain waits in each phase after the graceful wait, such as for statements that are still running.
const stopWait = 3 * time.Second

// drainPoll is the interval at which Drain checks whether all connections have ended.
const drainPoll = 10 * time.Millisecond

// Drain closes all sessions in three phases. It first disconnects sessions once they are idle outside a transaction, then once they
// are idle at all, and finally interrupts their statements. These need CPU time to notice that and to send their errors, so the
// last wait stretches under overload.
func (r *Registry) Drain(gracefulWait time.Duration, beforeInterrupt func()) {
	stretched := func() time.Duration { return overload.Stretch(stopWait) }
	for _, step := range []struct {
		end  func(*Process)
		wait func() time.Duration
	}{
		{func(p *Process) { p.conn.Leave(); p.endDump(sqlerr.ErrShutdown) }, func() time.Duration { return gracefulWait }},
		{func(p *Process) { p.conn.Dismiss() }, func() time.Duration { return stopWait }},
		{func(p *Process) { beforeInterrupt(); p.Interrupt(sqlerr.ErrShutdown) }, stretched},
	} {
		all := r.all()
		for _, p := range all {
			step.end(p)
		}
		if len(all) > 0 && step.wait() > 0 {
			r.log.Info("waiting for connections to end", "connections", len(all), "for", step.wait())
		}
		for begin := time.Now(); len(r.all()) > 0 && time.Since(begin) < step.wait(); {
			time.Sleep(drainPoll)
		}
	}
}

// NoSuchThread returns the error for an unknown connection ID.
func NoSuchThread(id uint64) error {
	return sqlerr.Errorf(mysql.ErrNoSuchThread, "Unknown thread id: %d", id)
}

// CheckKillOwner returns an error unless owner may kill connection id, which belongs to user. An empty owner is an administrator,
// who may kill any connection.
func CheckKillOwner(id uint64, user, owner string) error {
	if owner != "" && owner != user {
		return sqlerr.Errorf(mysql.ErrKillDenied, "You are not owner of thread %d", id)
	}
	return nil
}
