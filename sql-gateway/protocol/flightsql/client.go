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

// resultsMax bounds the results of a client that wait to be read.
const resultsMax = 100

// client is a user on a connection. Its statements run in one session, so that variables and temporary tables stay, unless they belong to
// another transaction than the session.
type client struct {
	gateway Gateway
	login   *login
	life    context.Context // ends with the connection

	mu       sync.Mutex
	sessions []*session
	txns     map[string]*session // by the handle of their transaction
	prepared map[string]*prepared
	results  map[string]*result
}

func newClient(ctx, life context.Context, g Gateway, l *login) (*client, error) {
	s, err := openSession(ctx, g, l)
	if err != nil {
		return nil, err
	}
	return &client{
		gateway: g, login: l, life: life, sessions: []*session{s},
		txns: make(map[string]*session), prepared: make(map[string]*prepared), results: make(map[string]*result),
	}, nil
}

// close ends all that the client has here. It may be called again.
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

// session is that of a transaction. Without one it is the first that has none.
func (c *client) session(ctx context.Context, txn string) (*session, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if txn != "" {
		if s := c.txns[txn]; s != nil {
			return s, nil
		}
		return nil, status.Error(codes.NotFound, "the transaction is over, or was lost with its connection")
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

// lost forgets a session whose connection has ended, such as one that was idle for wait_timeout.
func (c *client) lost(s *session) {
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

// inSession calls do with a session for a statement of a transaction, or of none, and again with another one if the first had ended before.
func (c *client) inSession(ctx context.Context, txn string, do func(*session) error) error {
	for lost := 0; ; {
		s, err := c.session(ctx, txn)
		if err != nil {
			return err
		}
		err = do(s)
		switch {
		case errors.Is(err, errTaken):
			continue
		case !errors.Is(err, driver.ErrBadConn) && !errors.Is(err, sql.ErrConnDone):
			return err
		}
		c.lost(s)
		if lost++; lost > 1 {
			return status.Error(codes.Unavailable, "the connection to the gateway has ended")
		}
	}
}

// run executes a statement whose result is read later.
func (c *client) run(ctx context.Context, txn string, execute execution) (r *result, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		r, err = s.run(ctx, c.life, txn, execute)
		return err
	})
	return r, err
}

// do executes a statement and waits until it is over.
func (c *client) do(ctx context.Context, txn string, execute execution) (affected int64, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		affected, err = s.do(ctx, txn, execute)
		return err
	})
	return affected, err
}

// keep holds a result until it is read, and returns its name.
func (c *client) keep(r *result) ([]byte, error) {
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

func (c *client) take(name []byte) (*result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.results[string(name)]
	if r == nil {
		return nil, status.Error(codes.NotFound, "there is no such result: a ticket is good for one DoGet, on the connection that asked for it")
	}
	delete(c.results, string(name))
	return r, nil
}

// BeginTransaction implements flightsql.Server. DDL commits, and the statements behind it are in a transaction again, as drivers promise that have
// autocommit off: START TRANSACTION would leave them outside of one.
func (s *Service) BeginTransaction(ctx context.Context, _ flightsql.ActionBeginTransactionRequest) ([]byte, error) {
	c, txn := clientOf(ctx), rand.Text()
	err := c.inSession(ctx, "", func(s *session) error {
		_, err := s.do(ctx, "", func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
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

// bind has a session be that of a transaction. The caller has the session's turn.
func (c *client) bind(s *session, txn string) {
	s.txn = txn
	c.mu.Lock()
	defer c.mu.Unlock()
	c.txns[txn] = s
}

// release frees a session of its transaction. The caller has the session's turn.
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
		return status.Error(codes.InvalidArgument, "the transaction is missing")
	}
	if req.GetAction() == flightsql.EndTransactionCommit {
		text = "COMMIT"
	}
	return c.inSession(ctx, txn, func(s *session) error {
		_, err := s.do(ctx, txn, func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			defer c.release(s) // it is over also if COMMIT has failed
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
