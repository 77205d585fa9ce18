package flightsql

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// resultsMax bounds the number of unread results of a client.
const resultsMax = 100

// client is one authenticated user on one gRPC connection. Its statements share a session, so that variables and temporary tables
// persist. A transaction occupies a session until it ends; statements outside it use another.
//
// The connection owns the client, and concurrent calls share it. mu guards the fields below it and login. Every session
// in txns is also in sessions.
type client struct {
	gateway Gateway
	login   *login
	life    context.Context // cancelled when the connection ends

	headerMu sync.Mutex // guards header, and is held while the database changes
	header   string     // the last databaseHeader that took effect

	mu       sync.Mutex
	sessions []*session
	txns     map[string]*session // by transaction handle
	prepared map[string]*prepared
	results  map[string]*result
}

func newClient(ctx, life context.Context, g Gateway, l *login) (*client, error) {
	s, err := openSession(ctx, g, l)
	if err != nil {
		return nil, err
	}
	return &client{
		gateway: g, login: l, life: life, header: l.database, sessions: []*session{s},
		txns: make(map[string]*session), prepared: make(map[string]*prepared), results: make(map[string]*result),
	}, nil
}

// close ends the client's sessions and discards its results and prepared statements. It is idempotent.
func (c *client) close() {
	c.mu.Lock()
	sessions, results := c.sessions, c.results
	c.sessions, c.results = nil, make(map[string]*result)
	clear(c.txns)
	clear(c.prepared)
	c.mu.Unlock()
	for _, s := range sessions {
		s.close()
	}
	for _, r := range results {
		r.close()
	}
}

// session returns the session of transaction txn. If txn is empty, it returns the first session that is not in a transaction.
func (c *client) session(ctx context.Context, txn string) (*session, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if txn != "" {
		if s := c.txns[txn]; s != nil {
			return s, nil
		}
		return nil, status.Error(codes.NotFound, "the transaction has ended, or was lost with its connection")
	}
	return c.freeSession(ctx)
}

// freeSession finds or opens a session without a transaction. The caller holds c.mu.
func (c *client) freeSession(ctx context.Context) (*session, error) {
	for _, s := range c.sessions {
		if !c.inTransaction(s) {
			return s, nil
		}
	}
	s, err := openSession(ctx, c.gateway, c.login)
	if err != nil {
		return nil, err
	}
	c.sessions = append(c.sessions, s)
	return s, nil
}

func (c *client) inTransaction(s *session) bool {
	for _, taken := range c.txns {
		if taken == s {
			return true
		}
	}
	return false
}

// dropSession removes a session whose connection has ended, for example after wait_timeout.
func (c *client) dropSession(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sessions = slices.DeleteFunc(c.sessions, func(other *session) bool { return other == s })
	for txn, taken := range c.txns {
		if taken == s {
			delete(c.txns, txn)
		}
	}
	go s.close()
}

// inSession calls do with the session for txn, which is empty outside a transaction. It retries with another session if a
// transaction has occupied the first in the meantime, and retries once if the session's connection had ended.
func (c *client) inSession(ctx context.Context, txn string, do func(*session) error) error {
	for lost := 0; ; {
		s, err := c.session(ctx, txn)
		if err != nil {
			return err
		}
		err = do(s)
		switch {
		case errors.Is(err, errTxnChanged):
			continue
		case !errors.Is(err, driver.ErrBadConn) && !errors.Is(err, sql.ErrConnDone):
			return err
		}
		c.dropSession(s)
		if lost++; lost > 1 {
			return status.Error(codes.Unavailable, "lost the connection to the gateway")
		}
	}
}

// run starts a statement whose result is read later.
func (c *client) run(ctx context.Context, txn string, execute execution) (r *result, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		r, err = s.run(ctx, c.life, txn, execute)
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
			"result not found: a ticket is valid for one DoGet, on the connection that requested it")
	}
	delete(c.results, string(name))
	return r, nil
}

// BeginTransaction implements flightsql.Server. It turns autocommit off instead of running START TRANSACTION. DDL commits
// implicitly, and drivers with autocommit off promise that the statements after it are in a transaction again.
func (s *Service) BeginTransaction(ctx context.Context, _ flightsql.ActionBeginTransactionRequest) ([]byte, error) {
	c, txn := clientOf(ctx), rand.Text()
	err := c.inSession(ctx, "", func(s *session) error {
		_, err := s.exec(ctx, "", func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			done, err := conn.ExecContext(ctx, "SET autocommit = 0")
			if err == nil {
				c.bind(s, txn)
			}
			return done, err
		})
		return err
	})
	return []byte(txn), err
}

// bind assigns a session to a transaction. The caller holds the session's lock.
func (c *client) bind(s *session, txn string) {
	s.txn = txn
	c.mu.Lock()
	defer c.mu.Unlock()
	c.txns[txn] = s
}

// release detaches a session from its transaction. The caller holds the session's lock.
func (c *client) release(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.txns, s.txn)
	s.txn = ""
}

// EndTransaction implements flightsql.Server.
func (s *Service) EndTransaction(ctx context.Context, req flightsql.ActionEndTransactionRequest) error {
	c, txn, text := clientOf(ctx), string(req.GetTransactionId()), "ROLLBACK"
	if txn == "" {
		return status.Error(codes.InvalidArgument, "missing transaction id")
	}
	if req.GetAction() == flightsql.EndTransactionCommit {
		text = "COMMIT"
	}
	return c.inSession(ctx, txn, func(s *session) error {
		_, err := s.exec(ctx, txn, func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			defer c.release(s) // the transaction has ended even if COMMIT fails
			done, err := conn.ExecContext(ctx, text)
			_, on := conn.ExecContext(ctx, "SET autocommit = 1")
			return done, errors.Join(err, on)
		})
		return err
	})
}

// CloseSession implements flightsql.Server.
func (s *Service) CloseSession(ctx context.Context, _ *flight.CloseSessionRequest) (*flight.CloseSessionResult, error) {
	c := clientOf(ctx)
	conn := ctx.Value(connectionKey{}).(*connection)
	conn.mu.Lock()
	for header, other := range conn.clients {
		if other == c {
			delete(conn.clients, header)
		}
	}
	conn.mu.Unlock()
	c.close()
	return &flight.CloseSessionResult{Status: flight.CloseSessionResultClosed}, nil
}
