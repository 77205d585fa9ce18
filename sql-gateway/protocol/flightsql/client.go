package flightsql

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// resultsMax bounds the number of unread results of a client.
const resultsMax = 100

var errStateLost = status.Error(codes.NotFound,
	"the session was lost with its state (USE, variables, temporary tables, locks or PREPARE): close the session, or connect again")

// client is one login. Its token names it on any connection, so it outlives a reconnect and can report what was lost then. Requests
// without a transaction id run in its main session, and thus in the transaction that is open there: drivers send no id with bulk
// ingestion, metadata requests and prepared statements. While the main session has a transaction, further transactions and ad hoc
// statements without an id get another session.
//
// Connections and concurrent calls share the client. mu guards the fields below it and login. main and every session in txns are
// also in sessions.
type client struct {
	gateway Gateway
	login   *login

	token      string
	knowsToken atomic.Bool               // the peer has asked for the token, or has sent one
	expires    atomic.Pointer[time.Time] // nil while the client has references

	// endFailed is set from a failed EndTransaction to the next BeginTransaction. ADBC begins no transaction after that failure,
	// though it keeps autocommit off, and sends no id with an ingestion, which would commit by itself.
	endFailed atomic.Bool

	headerMu sync.Mutex // is held while the database changes
	header   string     // the last databaseHeader that took effect; changing it requires headerMu and mu

	mu       sync.Mutex
	refs     int      // see ref
	main     *session // nil if it was lost and has not been replaced yet
	broken   error    // set if main was lost with state that a new session would not have
	insertID uint64   // LAST_INSERT_ID() of the main session that was lost last
	sessions []*session
	// lost has the transactions whose session was lost, and whether a request has failed for that. One stays until the client ends
	// it, or begins another after such a failure.
	lost     map[string]bool
	txns     map[string]*session // by transaction handle
	prepared map[string]*prepared
	results  map[string]*result
	uploads  map[*call]string // the transaction of each running upload
}

func newClient(g Gateway, l *login) *client {
	return &client{
		gateway: g, login: l, token: rand.Text(), header: l.database, lost: make(map[string]bool), txns: make(map[string]*session),
		prepared: make(map[string]*prepared), results: make(map[string]*result), uploads: make(map[*call]string),
	}
}

// close ends the client's sessions and discards its results and prepared statements. It is idempotent.
func (c *client) close() {
	c.mu.Lock()
	sessions, results := c.sessions, c.results
	c.main, c.sessions, c.results = nil, nil, make(map[string]*result)
	clear(c.txns)
	clear(c.lost)
	c.broken, c.insertID = nil, 0
	c.endFailed.Store(false)
	clear(c.prepared)
	c.mu.Unlock()
	for _, s := range sessions {
		s.close()
	}
	for _, r := range results {
		r.close()
	}
}

// session returns the session of transaction txn, or the main session if txn is empty.
func (c *client) session(ctx context.Context, txn string) (*session, error) {
	if txn == noTransaction {
		return c.freeSession(ctx, c.inTransaction)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.txns[txn]; s != nil {
		return s, nil
	}
	for lost := range c.lost {
		if txn == lost || txn == "" {
			c.lost[lost] = true
			return nil, errTxnLost
		}
	}
	if txn != "" {
		return nil, status.Error(codes.NotFound, "the transaction has ended, or was lost with its connection")
	}
	return c.mainSession(ctx)
}

// mainSession returns the main session, and replaces it if it was lost. The caller holds c.mu.
func (c *client) mainSession(ctx context.Context) (s *session, err error) {
	if c.broken != nil {
		return nil, c.broken
	}
	if c.main == nil {
		c.main, err = c.addSession(ctx, c.login, false)
	}
	return c.main, err
}

// addSession opens a session. The caller holds c.mu.
func (c *client) addSession(ctx context.Context, l *login, separate bool) (*session, error) {
	s, err := openSession(ctx, c.gateway, l)
	if err != nil {
		return nil, err
	}
	if s.separate = separate; separate {
		err = s.resetTransaction(ctx) // the global autocommit or init_connect may have turned autocommit off
	} else if c.insertID != 0 {
		_, err = s.conn.ExecContext(ctx, "DO LAST_INSERT_ID(?)", c.insertID)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	c.sessions = append(c.sessions, s)
	return s, nil
}

// dropSession removes a session whose connection has ended, for example after wait_timeout.
func (c *client) dropSession(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropSessionLocked(s)
}

// dropSessionLocked ends a session and records what is lost with it. The caller holds c.mu.
func (c *client) dropSessionLocked(s *session) {
	c.sessions = slices.DeleteFunc(c.sessions, func(other *session) bool { return other == s })
	if c.main == s {
		c.main, c.insertID = nil, s.state.Load().LastInsertID
		switch {
		case !c.inTransaction(s) && !s.autocommits():
			c.broken = errSQLTxnLost
		case !s.replaceable(c.login):
			c.broken = errStateLost
		}
	}
	for txn, taken := range c.txns {
		if taken == s {
			delete(c.txns, txn)
			c.lost[txn] = false
		}
	}
	go s.close()
}

// inSession calls do with the session of transaction txn, or with the main session if txn is empty.
func (c *client) inSession(ctx context.Context, txn string, do func(*session) error) error {
	return c.withSession(func() (*session, error) { return c.session(ctx, txn) }, do)
}

// withSession calls do with the session that choose returns. It chooses again if the session's transaction has changed in the
// meantime, and once if the session's connection had ended.
func (c *client) withSession(choose func() (*session, error), do func(*session) error) error {
	for lost := 0; ; {
		s, err := choose()
		if err != nil {
			return err
		}
		err = do(s)
		switch {
		case errors.Is(err, errTxnChanged):
			continue
		case !isConnectionLost(err):
			return err
		}
		c.dropSession(s)
		if lost++; lost > 1 {
			return status.Error(codes.Unavailable, "lost the connection to the gateway")
		}
	}
}

func isConnectionLost(err error) bool {
	return errors.Is(err, driver.ErrBadConn) || errors.Is(err, sql.ErrConnDone)
}

// run starts a statement whose result is read later.
func (c *client) run(ctx context.Context, txn string, execute execution) (r *result, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		r, err = s.run(ctx, context.WithoutCancel(ctx), txn, execute)
		return err
	})
	return r, err
}

// exec executes a statement and waits for it to finish.
func (c *client) exec(ctx context.Context, txn string, execute execution) (affected int64, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		affected, err = s.exec(ctx, txn, execute)
		return err
	})
	return affected, err
}

// addResult holds a result until it is read, and returns its handle.
func (c *client) addResult(r *result) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.results) >= resultsMax {
		go r.close()
		return nil, errTooManyResults
	}
	name := rand.Text()
	c.results[name] = r
	return []byte(name), nil
}

// popResult removes and returns the result with the given handle.
func (c *client) popResult(name []byte) (*result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.results[string(name)]
	if r == nil {
		return nil, status.Error(codes.NotFound,
			"result not found: a ticket is valid for one DoGet, until the connection that requested it ends")
	}
	delete(c.results, string(name))
	return r, nil
}

// CloseSession implements flightsql.Server. The token stays valid, and the next request starts a new session.
func (s *Service) CloseSession(ctx context.Context, _ *flight.CloseSessionRequest) (*flight.CloseSessionResult, error) {
	c := clientOf(ctx)
	c.close()
	c.forgetDatabase()
	return &flight.CloseSessionResult{Status: flight.CloseSessionResultClosed}, nil
}
