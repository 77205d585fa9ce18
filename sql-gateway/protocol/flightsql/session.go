package flightsql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/go-sql-driver/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// session is a connection to the gateway, owned by a client. It runs one statement at a time: a statement holds lock until it has
// ended. lock also guards txn, typed and described. mu guards changes of current, so that kill never cancels a later statement.
type session struct {
	gateway Gateway
	id      uint64
	db      *sql.DB
	conn    *sql.Conn
	lock    sessionLock
	txn     string       // handle of the session's transaction, or empty
	typed   []wire.Param // typed parameters of the running statement; see splitArgs

	separate bool          // not the client's main session; immutable
	status   atomic.Uint32 // SERVER_STATUS_ flags after the last command
	managed  atomic.Bool   // txn is set
	sqlTxn   atomic.Bool   // the last execution left a transaction open that SQL statements have begun

	state   atomic.Pointer[wire.SessionState] // after the last command
	initial wire.SessionState                 // before the client's first statement; immutable
	login   *login                            // with which the session was opened; immutable

	// leader is the main session, from which a separate session copies settings; see follow. lock guards copied, the
	// leader's state at the last copy, and baseline, this session's state after it.
	leader           atomic.Pointer[session]
	copied, baseline wire.SessionState

	// txnLock keeps txn from changing between the statements of an ingestion. It is acquired before lock.
	txnLock sessionLock

	mu      sync.Mutex
	current *result // result of the running statement
	// described is the description of the statement prepared last.
	described description
}

// description describes the parameters and the result columns of a prepared statement.
type description struct {
	params     int
	paramTypes []*tipb.FieldType // nil where the type cannot be inferred
	columns    []wire.Column
	database   string // the default database at the time
	decimals   arrowtype.Narrowing
}

// openSession connects to the gateway and logs in.
func openSession(ctx context.Context, g Gateway, l *login) (*session, error) {
	s := &session{gateway: g, login: l}
	s.state.Store(new(wire.SessionState))
	cfg := mysql.NewConfig()
	cfg.User, cfg.Passwd, cfg.DBName = l.user, l.password, l.database
	cfg.Net, cfg.Addr, cfg.Logger = "relay", "gateway", &mysql.NopLogger{}
	cfg.ConnectionAttributes = "program_name:Flight SQL"
	cfg.DialFunc = func(context.Context, string, string) (conn net.Conn, err error) {
		conn, s.id = g.Relay(&wire.Relay{
			Addr: l.addr, TLS: l.tls, Results: s, Bind: s.bindTyped,
			Status: func(flags uint16) { s.status.Store(uint32(flags)) }, ManagesTransaction: s.managed.Load,
			State: func(state wire.SessionState) { s.state.Store(&state) },
		})
		return conn, nil
	}
	db, err := sqlclient.Statements.Open(cfg)
	if err != nil {
		return nil, err
	}
	s.db = db
	if s.conn, err = s.db.Conn(ctx); err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	if err := s.conn.PingContext(ctx); err != nil { // sets status
		s.close()
		return nil, err
	}
	s.initial = *s.state.Load()
	s.copied, s.baseline = s.initial, s.initial
	return s, nil
}

// replaceable reports whether a new session of login l would have the same state, apart from the transaction.
func (s *session) replaceable(l *login) bool {
	fresh := s.initial // init_connect may have chosen its database
	if l.database != s.login.database {
		fresh.Database = l.database
	}
	return !s.changedSince(fresh)
}

// changedSince reports whether the session has gained state since it had the given one.
func (s *session) changedSince(old wire.SessionState) bool {
	now := s.state.Load()
	return now.Changes != old.Changes || now.Holds && !old.Holds || now.Collation != old.Collation ||
		!strings.EqualFold(now.Database, old.Database)
}

// close kills the running statement and closes the session.
func (s *session) close() {
	s.gateway.Kill(s.id)
	s.conn.Close() // the error is irrelevant, as the connection is not used again
	s.db.Close()
}

// execution is a function that runs a statement on a session's connection.
type execution func(context.Context, *sql.Conn) (sql.Result, error)

// statement returns an execution that runs text with the given parameters.
func statement(text string, args ...any) execution {
	return func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
		return conn.ExecContext(ctx, text, args...)
	}
}

// errTxnChanged means that the session's transaction changed while the statement waited for the session.
var errTxnChanged = errors.New("the session is in another transaction")

// acquire locks the session for a statement of transaction txn. It returns errTxnChanged if the session is no longer in that
// transaction. If txn is empty, the statement joins whichever transaction the session is in.
func (s *session) acquire(ctx context.Context, txn string) (contended <-chan struct{}, err error) {
	if contended, err = s.lock.acquire(ctx); err != nil {
		return nil, err
	}
	if txn != "" && cmp.Or(s.txn, noTransaction) != txn {
		s.lock.release()
		return nil, errTxnChanged
	}
	return contended, nil
}

// run starts a statement. It returns when the result columns are known or the statement has ended. Cancelling ctx kills the
// statement until run returns; cancelling life kills it at any time.
func (s *session) run(ctx, life context.Context, txn string, execute execution) (*result, error) {
	decimals, err := narrowingOf(ctx)
	if err != nil {
		return nil, err
	}
	contended, err := s.acquire(ctx, txn)
	if err != nil {
		return nil, err
	}
	r := newResult(life, contended, decimals)
	s.setCurrent(r)
	defer context.AfterFunc(ctx, r.cancel)()
	go func() {
		defer s.lock.release()
		stop := context.AfterFunc(r.ctx, func() { s.kill(r) })
		var done sql.Result
		err := s.follow(context.WithoutCancel(life)) // the driver would close the connection on cancellation
		if err == nil {
			done, err = s.executeGuarded(context.WithoutCancel(life), execute)
		}
		stop()
		s.setCurrent(nil)
		err = s.settle(context.WithoutCancel(life), txn == noTransaction, err)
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

func (s *session) setCurrent(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = r
}

// kill kills the statement of r if it is still running.
func (s *session) kill(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == r {
		s.gateway.Kill(s.id)
	}
}

// exec executes a statement, waits for it to finish and discards its rows.
func (s *session) exec(ctx context.Context, txn string, execute execution) (affected int64, err error) {
	r, err := s.run(ctx, ctx, txn, execute)
	if err != nil {
		return 0, err
	}
	err = r.each(dropRecord)
	return r.affected, err
}

// prepare prepares a statement and returns its description.
func (s *session) prepare(ctx context.Context, txn, text string) (*sql.Stmt, description, error) {
	decimals, err := narrowingOf(ctx)
	if err != nil {
		return nil, description{}, err
	}
	if _, err := s.acquire(ctx, txn); err != nil {
		return nil, description{}, err
	}
	defer s.lock.release()
	st, err := s.conn.PrepareContext(context.WithoutCancel(ctx), text)
	s.described.decimals, s.described.database = decimals, s.state.Load().Database
	return st, s.described, err
}

// unprepare closes a prepared statement.
func (s *session) unprepare(ctx context.Context, st *sql.Stmt) error {
	if _, err := s.lock.acquire(ctx); err != nil {
		return err
	}
	defer s.lock.release()
	return st.Close()
}

// Prepared implements wire.Results.
func (s *session) Prepared(cols []wire.Column, params []*tipb.FieldType) {
	s.described = description{params: len(params), paramTypes: params, columns: cols}
}

// Columns implements wire.Results.
func (s *session) Columns(cols []wire.Column, buffer func() wire.RowBuffer) error {
	return s.current.begin(cols, buffer)
}

// Rows implements wire.Results.
func (s *session) Rows(b column.Batch) error { return s.current.add(b) }

// sessionLock is a mutex that can be awaited with a context and that notifies its holder of contention. mu guards the fields
// below it. The channels are replaced on each acquisition. Waiters are not served in order.
type sessionLock struct {
	waiters atomic.Int32 // the number of running calls of acquire

	mu        sync.Mutex
	held      bool
	notified  bool          // contended is closed
	contended chan struct{} // closed when another statement starts to wait
	released  chan struct{} // closed when the holder releases the lock
}

// acquire waits for the lock. The returned channel is closed when another statement starts to wait for it.
func (t *sessionLock) acquire(ctx context.Context) (contended <-chan struct{}, err error) {
	t.waiters.Add(1)
	defer t.waiters.Add(-1)
	for {
		t.mu.Lock()
		if !t.held {
			t.held, t.notified, t.contended, t.released = true, false, make(chan struct{}), make(chan struct{})
			defer t.mu.Unlock()
			return t.contended, nil
		}
		if !t.notified {
			t.notified = true
			close(t.contended)
		}
		released := t.released
		t.mu.Unlock()
		select {
		case <-released:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (t *sessionLock) release() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.held = false
	close(t.released)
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
