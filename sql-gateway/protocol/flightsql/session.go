package flightsql

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/go-sql-driver/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// session is a connection to the gateway. It runs one statement at a time; others wait for their turn.
type session struct {
	gateway Gateway
	id      uint64
	db      *sql.DB
	conn    *sql.Conn
	turn    turn
	txn     string // handle of the transaction that it is in, or empty; belongs to the turn

	mu      sync.Mutex
	current *result // of the statement that runs
	// described is what the last statement to be prepared returns.
	described description
}

// description is what a prepared statement takes and returns.
type description struct {
	params     int
	paramTypes []*tipb.FieldType // nil where the statement does not tell
	columns    []wire.Column
}

// openSession logs in.
func openSession(ctx context.Context, g Gateway, l *login) (*session, error) {
	s := &session{gateway: g}
	cfg := mysql.NewConfig()
	cfg.User, cfg.Passwd, cfg.DBName = l.user, l.password, l.database
	cfg.Net, cfg.Addr, cfg.Logger = "relay", "gateway", &mysql.NopLogger{}
	cfg.ConnectionAttributes = "program_name:Flight SQL"
	cfg.DialFunc = func(context.Context, string, string) (conn net.Conn, err error) {
		conn, s.id = g.Relay(&wire.Relay{Addr: l.addr, TLS: l.tls, Results: s})
		return conn, nil
	}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return nil, err
	}
	s.db = sql.OpenDB(connector)
	if s.conn, err = s.db.Conn(ctx); err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	return s, nil
}

// close ends what the session runs, and the session.
func (s *session) close() {
	s.gateway.Kill(s.id)
	s.conn.Close() // whatever it says: it is not used again
	s.db.Close()
}

// execution is a statement as a call on a session's connection.
type execution func(context.Context, *sql.Conn) (sql.Result, error)

// statement executes a text with values for its parameters.
func statement(text string, args ...any) execution {
	return func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
		return conn.ExecContext(ctx, text, args...)
	}
}

// errTaken says that the session is in another transaction by now.
var errTaken = errors.New("the session is in another transaction")

// take waits for the turn of a statement of a transaction, or of none.
func (s *session) take(ctx context.Context, txn string) (wanted <-chan struct{}, err error) {
	if wanted, err = s.turn.take(ctx); err != nil {
		return nil, err
	}
	if s.txn != txn {
		s.turn.leave()
		return nil, errTaken
	}
	return wanted, nil
}

// run executes a statement. It returns once the columns of the result are known, or the statement is over. Until then ctx ends the statement, and
// life does at any time.
func (s *session) run(ctx, life context.Context, txn string, execute execution) (*result, error) {
	wanted, err := s.take(ctx, txn)
	if err != nil {
		return nil, err
	}
	r := newResult(life, wanted)
	s.set(r)
	defer context.AfterFunc(ctx, r.cancel)()
	go func() {
		defer s.turn.leave()
		stop := context.AfterFunc(r.ctx, func() { s.kill(r) })
		done, err := execute(context.WithoutCancel(life), s.conn) // the driver would close the connection when a context ends
		stop()
		s.set(nil)
		var affected int64
		if err == nil && done != nil {
			affected, err = done.RowsAffected()
		}
		r.end(affected, err)
	}()
	<-r.begun
	if r.columns != nil {
		return r, nil
	}
	defer r.cancel()
	return r, r.err
}

func (s *session) set(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = r
}

// kill ends the statement of r, if it is not over.
func (s *session) kill(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == r {
		s.gateway.Kill(s.id)
	}
}

// do executes a statement and waits until it is over. Rows are dropped.
func (s *session) do(ctx context.Context, txn string, execute execution) (affected int64, err error) {
	r, err := s.run(ctx, ctx, txn, execute)
	if err != nil {
		return 0, err
	}
	err = r.each(dropRecord)
	return r.affected, err
}

// prepare prepares a statement.
func (s *session) prepare(ctx context.Context, txn, text string) (*sql.Stmt, description, error) {
	if _, err := s.take(ctx, txn); err != nil {
		return nil, description{}, err
	}
	defer s.turn.leave()
	st, err := s.conn.PrepareContext(context.WithoutCancel(ctx), text)
	return st, s.described, err
}

// unprepare forgets a prepared statement.
func (s *session) unprepare(ctx context.Context, st *sql.Stmt) error {
	if _, err := s.turn.take(ctx); err != nil {
		return err
	}
	defer s.turn.leave()
	return st.Close()
}

// Prepared implements wire.Results.
func (s *session) Prepared(cols []wire.Column, params []*tipb.FieldType) {
	s.described = description{len(params), params, cols}
}

// Columns implements wire.Results.
func (s *session) Columns(cols []wire.Column, buffer func() wire.RowBuffer) error {
	return s.current.begin(cols, buffer)
}

// Rows implements wire.Results.
func (s *session) Rows(b column.Batch) error { return s.current.add(b) }

// turn passes a session from one statement to the next.
type turn struct {
	mu     sync.Mutex
	taken  bool
	asked  bool          // wanted is closed
	wanted chan struct{} // closed when somebody waits
	left   chan struct{} // closed when the turn is over
}

// take waits until nobody else has the turn. The channel is closed when the next one waits for it.
func (t *turn) take(ctx context.Context) (wanted <-chan struct{}, err error) {
	for {
		t.mu.Lock()
		if !t.taken {
			t.taken, t.asked, t.wanted, t.left = true, false, make(chan struct{}), make(chan struct{})
			defer t.mu.Unlock()
			return t.wanted, nil
		}
		if !t.asked {
			t.asked = true
			close(t.wanted)
		}
		left := t.left
		t.mu.Unlock()
		select {
		case <-left:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (t *turn) leave() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.taken = false
	close(t.left)
}

func typesOf(cols []wire.Column) []*tipb.FieldType {
	types := make([]*tipb.FieldType, len(cols))
	for i := range cols {
		types[i] = cols[i].Type
	}
	return types
}

var _ wire.Results = (*session)(nil)

func dropRecord(arrow.Record) error { return nil }
