package session

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// connRegistry tracks the connections and sessions of a gateway. It is safe for concurrent use.
//
// A connection is pending from accept until admit, which follows its login. Every session, including internal ones, is in live from
// its creation until its Close.
type connRegistry struct {
	log     *slog.Logger
	pending pendingConns
	totals  totals

	mu      sync.Mutex                    // guards the fields below
	clients map[uint64]*Session           // admitted sessions, by connection id
	logins  map[account.Name]int64        // the number of clients by account; never 0
	origins map[origin]*infoschema.Logins // the connections by user and host
	live    map[*Session]struct{}
	quiet   map[uint64]struct{} // connections whose statements are not recorded, see Server.Connect
	lastID  uint64              // the local part of the latest connection id
	closing bool                // new connections and logins are rejected
}

// totals are the connection counters of the gateway. They are kept up to date, so that reading them visits no connection.
type totals struct {
	connections, maxConnected atomic.Uint64
	running                   atomic.Int64 // the clients that are running a statement
	traffic                   wire.Traffic
}

func newConnRegistry(log *slog.Logger) *connRegistry {
	return &connRegistry{
		log: log, clients: make(map[uint64]*Session), live: make(map[*Session]struct{}), quiet: make(map[uint64]struct{}),
		logins: make(map[account.Name]int64), origins: make(map[origin]*infoschema.Logins),
	}
}

// accept registers a new connection of the gateway with the given number, and returns its id. It calls start under the lock, so
// that no connection starts after beginClose has returned. Once the gateway is closing, it closes nc and returns 0.
func (r *connRegistry) accept(nc net.Conn, gateway uint32, quiet bool, start func(id uint64)) uint64 {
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
	r.totals.connections.Add(1)
	r.pending.add(id, nc)
	start(id)
	return id
}

// newID returns an id that no other connection of the cluster has. The caller holds mu.
func (r *connRegistry) newID(gateway uint32) uint64 {
	for {
		r.lastID = (r.lastID + 1) % (1 << localIDBits)
		id := uint64(gateway)<<localIDBits | r.lastID
		if _, used := r.clients[id]; !used {
			return id
		}
	}
}

// disconnected undoes accept.
func (r *connRegistry) disconnected(id uint64) {
	r.pending.remove(id)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.quiet, id)
}

// isQuiet reports whether a connection was accepted as quiet.
func (r *connRegistry) isQuiet(id uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, quiet := r.quiet[id]
	return quiet
}

// admit registers the session of a client that has logged in, unless that exceeds a connection limit.
func (r *connRegistry) admit(ses *Session, globals *sysvar.Globals) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closing {
		return mysql.NewErr(mysql.ErrServerShutdown)
	}
	if err := r.checkLimits(ses, globals); err != nil {
		return err
	}
	_, ses.quiet = r.quiet[ses.id]
	ses.quiet = ses.quiet || ses.isPeer()
	ses.admittedAs = ses.account
	r.clients[ses.id] = ses
	ses.process.countIn(&r.totals.running)
	r.logins[ses.admittedAs]++
	r.countLogin(ses)
	r.totals.maxConnected.Store(max(r.totals.maxConnected.Load(), uint64(len(r.clients))))
	return nil
}

// origin is a user and the host from which it connects.
type origin struct{ user, host string }

// originsMax limits the origins that are counted separately. Further ones share the zero origin.
const originsMax = 10_000

// countLogin counts a client's connection for its origin. The caller holds mu.
func (r *connRegistry) countLogin(ses *Session) {
	if ses.isPeer() {
		return
	}
	from := origin{ses.user(), ses.addr}
	if r.origins[from] == nil && len(r.origins) >= originsMax {
		from = origin{}
	}
	if r.origins[from] == nil {
		r.origins[from] = &infoschema.Logins{User: from.user, Host: from.host}
	}
	ses.counted = r.origins[from]
	ses.counted.Current++
	ses.counted.Total++
}

// loginCounts returns the numbers of connections by origin.
func (r *connRegistry) loginCounts() (list []infoschema.Logins) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.origins {
		list = append(list, *l)
	}
	return list
}

// checkLimits rejects a session that would exceed max_connections or max_user_connections. The caller holds mu.
func (r *connRegistry) checkLimits(ses *Session, globals *sysvar.Globals) error {
	if ses.isPeer() {
		return nil
	}
	if limit := globals.Int("max_connections"); limit > 0 && int64(len(r.clients)) >= limit {
		return errTooManyConnections
	}
	limit := globals.Int("max_user_connections")
	if a := ses.access().Account; a != nil && a.MaxConnections > 0 {
		limit = a.MaxConnections
	}
	if limit > 0 && r.logins[ses.account] >= limit {
		return errCode(mysql.ErrTooManyUserConnections, ses.user())
	}
	return nil
}

// register adds a new session to live.
func (r *connRegistry) register(ses *Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.live[ses] = struct{}{}
}

// unregister undoes register and admit.
func (r *connRegistry) unregister(ses *Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.live, ses)
	ses.process.countIn(nil)
	if r.clients[ses.id] == ses {
		delete(r.clients, ses.id)
		if ses.counted != nil {
			ses.counted.Current--
		}
		if r.logins[ses.admittedAs]--; r.logins[ses.admittedAs] == 0 {
			delete(r.logins, ses.admittedAs)
		}
	}
}

// find returns the session of a connection, or nil.
func (r *connRegistry) find(id uint64) *Session {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.clients[id]
}

// all returns the sessions of all connected clients.
func (r *connRegistry) all() []*Session {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]*Session, 0, len(r.clients))
	for _, ses := range r.clients {
		out = append(out, ses)
	}
	return out
}

// oldestTS returns the smallest start timestamp of an open transaction that is at least from, or 0 if there is none.
func (r *connRegistry) oldestTS(from uint64) (oldest uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for ses := range r.live {
		if ts := ses.txn.StartTS(); ts != 0 && ts >= from && (oldest == 0 || ts < oldest) {
			oldest = ts
		}
	}
	return oldest
}

// load returns the number of connected clients, and of those that are running a statement.
func (r *connRegistry) load() (connected, running int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.clients), int(r.totals.running.Load())
}

// kill ends a connection, or only its statement. If owner is not empty, the connection must belong to that user.
func (r *connRegistry) kill(id uint64, queryOnly bool, owner string) error {
	ses := r.find(id)
	if ses == nil {
		return errNoSuchThread(id)
	}
	if err := checkKillOwner(id, ses.user(), owner); err != nil {
		return err
	}
	ses.process.interrupt(sqlerr.ErrKilled)
	if queryOnly {
		return nil
	}
	if err := ses.conn.Interrupt(); !errors.Is(err, net.ErrClosed) { // the connection may already be closing
		return err
	}
	return nil
}

// closeAfterLeaseLoss ends the connections for which affected returns true, and their statements.
func (r *connRegistry) closeAfterLeaseLoss(affected func(id uint64) bool) {
	for _, ses := range r.all() {
		if affected(ses.id) {
			ses.process.interrupt(coordination.ErrLeaseLost)
			if err := ses.conn.Interrupt(); err != nil {
				r.log.Debug("cannot close connection", "id", ses.id, "err", err)
			}
		}
	}
}

// beginClose makes the registry reject all further connections and logins.
func (r *connRegistry) beginClose() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closing = true
}

// isClosing reports whether beginClose was called.
func (r *connRegistry) isClosing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closing
}
