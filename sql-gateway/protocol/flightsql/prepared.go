package flightsql

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"io"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// prepared is a prepared statement of a client. Concurrent calls may share it. mu guards the fields below it; the others are
// immutable.
type prepared struct {
	text string
	txn  string
	description

	mu      sync.Mutex
	session *session // where st is prepared; it is prepared again to run in another session
	st      *sql.Stmt
	args    []any // parameters of the next query
}

// CreatePreparedStatement implements flightsql.Server.
func (s *Service) CreatePreparedStatement(
	ctx context.Context, req flightsql.ActionCreatePreparedStatementRequest,
) (res flightsql.ActionCreatePreparedStatementResult, err error) {
	c := clientOf(ctx)
	if err := c.checkNamesTransaction(ctx, req.GetTransactionId()); err != nil {
		return res, err
	}
	p := &prepared{text: req.GetQuery(), txn: string(req.GetTransactionId())}
	err = c.inSession(ctx, p.txn, func(s *session) error {
		p.st, p.description, err = s.prepare(ctx, p.txn, p.text)
		p.session = s
		return err
	})
	if err != nil {
		return res, err
	}
	handle := rand.Text()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepared[handle] = p
	res.Handle, res.DatasetSchema, res.ParameterSchema = []byte(handle), p.schema(), p.parameters()
	return res, nil
}

// ClosePreparedStatement implements flightsql.Server.
func (s *Service) ClosePreparedStatement(ctx context.Context, req flightsql.ActionClosePreparedStatementRequest) error {
	c := clientOf(ctx)
	p, err := c.statement(req.GetPreparedStatementHandle())
	if err != nil {
		return err
	}
	c.mu.Lock()
	delete(c.prepared, string(req.GetPreparedStatementHandle()))
	c.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.session.unprepare(ctx, p.st)
}

func (c *client) statement(handle []byte) (*prepared, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.prepared[string(handle)]; p != nil {
		return p, nil
	}
	return nil, status.Error(codes.NotFound, "there is no such prepared statement in this session")
}

// execution returns a function that runs the statement with args in session s. It first prepares the statement there if necessary.
func (p *prepared) execution(s *session, args []any) execution {
	return func(ctx context.Context, _ *sql.Conn) (sql.Result, error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.session != s {
			st, err := p.prepareAgain(ctx, s)
			if err != nil {
				return nil, err
			}
			p.session, p.st = s, st
		}
		plain, typed := p.splitArgs(args)
		s.typed = typed
		defer func() { s.typed = nil }()
		return p.st.ExecContext(ctx, plain...)
	}
}

// prepareAgain prepares the statement in another session, with the default database of its first preparation. The caller holds the
// session's lock.
func (p *prepared) prepareAgain(ctx context.Context, s *session) (*sql.Stmt, error) {
	current := s.state.Load().Database
	switch {
	case p.database == "" || p.database == current:
		return s.conn.PrepareContext(ctx, p.text)
	case current == "": // USE could not be undone
		return nil, status.Errorf(codes.FailedPrecondition,
			"the statement was prepared in database %s, and this session has no database: prepare it again", p.database)
	}
	if _, err := s.conn.ExecContext(ctx, "USE "+sqlquote.Identifier(p.database)); err != nil {
		return nil, err
	}
	st, err := s.conn.PrepareContext(ctx, p.text)
	if _, failed := s.conn.ExecContext(ctx, "USE "+sqlquote.Identifier(current)); failed != nil {
		s.close() // it must not continue in the wrong database
		return nil, failed
	}
	return st, err
}

// transaction returns the transaction id with which p runs: that of its preparation until that transaction ends, and none
// afterwards. Drivers keep a statement across transactions, and the protocol has no id in the requests that execute it.
func (c *client) transaction(p *prepared) (string, error) {
	c.mu.Lock()
	_, lost := c.lost[p.txn]
	open := lost || c.txns[p.txn] != nil
	c.mu.Unlock()
	if open {
		return p.txn, nil
	}
	return c.transactionOf(nil)
}

// GetFlightInfoPreparedStatement implements flightsql.Server.
func (s *Service) GetFlightInfoPreparedStatement(
	ctx context.Context, q flightsql.PreparedStatementQuery, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	c := clientOf(ctx)
	p, err := c.statement(q.GetPreparedStatementHandle())
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	args := p.args
	p.mu.Unlock()
	if len(args) != p.params {
		return nil, p.paramCountError(len(args))
	}
	txn, err := c.transaction(p)
	if err != nil {
		return nil, err
	}
	var r *result
	err = c.inSession(ctx, txn, func(s *session) error {
		r, err = s.run(ctx, context.WithoutCancel(ctx), txn, p.execution(s, args))
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.flightInfo(r, d)
}

func (p *prepared) paramCountError(given int) error {
	return status.Errorf(codes.InvalidArgument, "the statement has %d parameters, but %d values were given", p.params, given)
}

// GetSchemaPreparedStatement implements flightsql.Server.
func (s *Service) GetSchemaPreparedStatement(
	ctx context.Context, q flightsql.PreparedStatementQuery, _ *flight.FlightDescriptor,
) (*flight.SchemaResult, error) {
	p, err := clientOf(ctx).statement(q.GetPreparedStatementHandle())
	if err != nil {
		return nil, err
	}
	return &flight.SchemaResult{Schema: flight.SerializeSchema(p.schema(), memory.DefaultAllocator)}, nil
}

// awaitBatchOnError delays the failure of a call with parameters. Arrow's Go client reports io.EOF instead of err if the call ends
// before it has sent its batch.
func awaitBatchOnError(ctx context.Context, r flight.MessageReader, err error) {
	if err != nil && callOf(ctx).occupies == nil {
		r.Next()
	}
}

// DoPutPreparedStatementQuery implements flightsql.Server. It binds the parameters of the next query.
func (s *Service) DoPutPreparedStatementQuery(
	ctx context.Context, q flightsql.PreparedStatementQuery, r flight.MessageReader, _ flight.MetadataWriter,
) (_ []byte, err error) {
	defer func() { awaitBatchOnError(ctx, r, err) }()
	p, err := clientOf(ctx).statement(q.GetPreparedStatementHandle())
	if err != nil {
		return nil, err
	}
	var all [][]any
	if err := eachRow(ctx, r, func(args []any) error {
		all = append(all, args)
		if len(all) > 1 {
			return status.Error(codes.Unimplemented, "a query with several rows of parameters is not supported: run it for each of them")
		}
		return nil
	}); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.args = nil
	if len(all) == 1 {
		p.args = all[0]
	}
	return q.GetPreparedStatementHandle(), nil
}

// DoPutPreparedStatementUpdate implements flightsql.Server. It executes the statement for each row of parameters, all in one
// transaction.
func (s *Service) DoPutPreparedStatementUpdate(
	ctx context.Context, q flightsql.PreparedStatementUpdate, r flight.MessageReader,
) (_ int64, err error) {
	defer func() { awaitBatchOnError(ctx, r, err) }()
	c := clientOf(ctx)
	p, err := c.statement(q.GetPreparedStatementHandle())
	if err != nil {
		return 0, err
	}
	if p.params == 0 {
		// Clients still send an empty batch. If the call ended before that, their write would fail although the statement has run.
		for r.Next() {
		}
		if err := r.Err(); err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		return c.executePrepared(ctx, p, func(do func([]any) error) error { return do(nil) })
	}
	return c.executePrepared(ctx, p, func(do func([]any) error) error { return eachRow(ctx, r, do) })
}

// executePrepared executes an update for each row of parameters that rows yields. All rows take effect, or none,
// unless it is a CALL.
func (c *client) executePrepared(
	ctx context.Context, p *prepared, rows func(do func([]any) error) error,
) (affected int64, err error) {
	txn, err := c.transaction(p)
	if err != nil {
		return 0, err
	}
	defer c.trackUpload(ctx, txn)()
	err = c.inSession(ctx, txn, func(s *session) error {
		callOf(ctx).occupies = s
		_, err := s.exec(ctx, txn, func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			if err := conn.PingContext(ctx); err != nil { // detects a lost session while the parameters are still unread
				return nil, err
			}
			m := &batchUpdate{ctx: ctx, conn: conn, p: p, s: s, isCall: syntax.Parts(p.text, 0).Word(0) == "call"}
			err := m.end(rows(m.add))
			affected = m.affected
			return nil, err
		})
		return err
	})
	return affected, err
}

// batchUpdate executes an update for successive rows of parameters. It delays each row until the next one arrives, because only a
// batch of several rows needs an atomicBlock.
type batchUpdate struct {
	ctx      context.Context
	conn     *sql.Conn
	p        *prepared
	s        *session
	block    *atomicBlock // nil until the second row arrives
	isCall   bool         // runs row by row: a procedure may control transactions itself, which would undo or commit a block
	next     []any
	pending  bool // next has not been executed yet
	affected int64
}

func (m *batchUpdate) add(args []any) error {
	if len(args) != m.p.params {
		return m.p.paramCountError(len(args))
	}
	if m.pending {
		if m.block == nil && !m.isCall {
			block, err := m.s.beginAtomic(m.ctx)
			if err != nil {
				return noRetry(err)
			}
			m.block = block
		}
		if err := m.execute(); err != nil {
			return err
		}
	}
	m.next, m.pending = args, true
	return nil
}

func (m *batchUpdate) execute() error {
	done, err := m.p.execution(m.s, m.next)(m.ctx, m.conn)
	if err != nil {
		return noRetry(err)
	}
	n, err := done.RowsAffected()
	m.affected += n
	return err
}

// end executes the last row unless err is set, and ends the atomic block if there is one.
func (m *batchUpdate) end(err error) error {
	if err == nil && m.pending {
		err = m.execute()
	}
	if m.block != nil {
		err = m.block.end(m.ctx, m.conn, err)
	}
	if err != nil {
		m.affected = 0
	}
	return err
}

// noRetry converts a lost connection to a status that inSession does not retry. The parameters have been consumed, so the statement
// cannot run again on another connection.
func noRetry(err error) error {
	if isConnectionLost(err) {
		return status.Error(codes.Unavailable, "lost the connection to the gateway")
	}
	return err
}
