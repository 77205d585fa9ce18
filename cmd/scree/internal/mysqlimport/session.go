package mysqlimport

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// operation is a sequence of statements to the source and the cluster. It keeps its first failure. After that, its sessions send
// nothing and return empty results, so a step needs to check err only before it waits or uses a result outside the operation.
//
// One goroutine owns an operation.
type operation struct {
	ctx context.Context
	err error
}

// fail records err, unless it is nil or the operation has failed before.
func (o *operation) fail(err error) { o.err = cmp.Or(o.err, err) }

func (o *operation) failf(format string, args ...any) { o.fail(fmt.Errorf(format, args...)) }

// step calls run unless the operation has failed, and puts what before a failure of run.
func (o *operation) step(what string, run func()) {
	if o.err != nil {
		return
	}
	if run(); o.err != nil {
		o.err = fmt.Errorf("%s: %w", what, o.err)
	}
}

// try calls run unless the operation has failed. If a server refuses a statement of run, try returns that refusal, and the
// operation continues. If codes are given, a refusal with another code remains a failure.
func (o *operation) try(run func(), codes ...uint16) error {
	if o.err != nil {
		return nil
	}
	run()
	refusal, ok := errors.AsType[*mysql.MySQLError](o.err)
	if !ok || len(codes) > 0 && !slices.Contains(codes, refusal.Number) {
		return nil
	}
	o.err = nil
	return refusal
}

// within calls run with a time limit. If that expires, the operation fails with cause.
func (o *operation) within(limit time.Duration, cause error, run func()) {
	outer := o.ctx
	ctx, cancel := context.WithTimeoutCause(outer, limit, cause)
	defer cancel()
	o.ctx = ctx
	if run(); errors.Is(o.err, context.DeadlineExceeded) {
		o.err = cmp.Or(context.Cause(ctx), o.err)
	}
	o.ctx = outer
}

// sleep pauses, and reports whether the operation can continue.
func (o *operation) sleep(d time.Duration) bool {
	if o.err == nil {
		o.err = clock.Sleep(o.ctx, d)
	}
	return o.err == nil
}

// server is the source or the cluster.
type server struct {
	// pool keeps no idle connections, so closing a session releases its locks and its transaction.
	pool *sql.DB
	// optional has assignments to session variables that only some servers have.
	optional []string
	// isSource is set for the source. All its connections must reach the server with this identity and version.
	isSource bool
	identity identity
	version  string
}

func (s *server) isScree() bool { return strings.Contains(s.version, "-Scree") }

// session is a connection of an operation. conn is nil if the operation had failed before it was open.
type session struct {
	*operation
	*server
	conn *sql.Conn
}

// sessionSettings override the global variables that would change what a connection reads or writes.
var sessionSettings = sqlclient.Settings{
	"time_zone": "'+00:00'", "sql_mode": "''", "sql_quote_show_create": "1",
	"sql_select_limit":     "18446744073709551615",
	"group_concat_max_len": "1048576",
	"net_write_timeout":    "3600", // the source waits while the cluster is slow to accept rows
}

// connect returns the first session of a server. The caller disconnects it.
func (o *operation) connect(to *server, config *mysql.Config, base sqlclient.Settings) *session {
	config = config.Clone()
	config.Params = base.With(config.Params).With(sessionSettings)
	o.fail(config.Apply(mysql.Charset("utf8mb4", "")))
	s := &session{operation: o, server: to}
	s.do(func() (err error) {
		if to.pool, err = base.Open(config); err == nil {
			to.pool.SetMaxIdleConns(0)
		}
		return err
	})
	return s.open()
}

// disconnect closes the session and its server's pool.
func (s *session) disconnect() {
	if s.close(); s.pool != nil {
		s.pool.Close()
	}
}

// open returns another session of the same server, which has executed the given statements.
func (s *session) open(statements ...string) *session {
	s = &session{operation: s.operation, server: s.server}
	s.do(func() (err error) {
		s.conn, err = s.pool.Conn(s.ctx)
		return err
	})
	if s.isSource {
		s.checkIdentity()
	}
	for _, setting := range s.optional {
		s.refuses("SET SESSION "+setting, codeUnknownVariable)
	}
	s.exec(statements...)
	return s
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.Close()
	}
}

// in returns the connection as a session of another operation.
func (s *session) in(o *operation) *session { return &session{o, s.server, s.conn} }

// undoTimeout bounds the statements that undo a failed or cancelled operation.
const undoTimeout = time.Minute

// undo calls run although the operation has failed. It uses a new connection, because cancellation breaks those in use.
func (s *session) undo(run func(*session)) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), undoTimeout)
	defer cancel()
	o := &operation{ctx: ctx}
	s = s.in(o).open()
	defer s.close()
	run(s)
	return o.err
}

// do calls send unless the operation has failed, and records its error. An error of the source is marked as such.
func (s *session) do(send func() error) {
	if s.err != nil {
		return
	}
	if err := send(); err != nil && s.isSource {
		s.failf("source: %w", err)
	} else {
		s.fail(err)
	}
}

func (s *session) exec(statements ...string) {
	s.do(func() error { return sqlclient.Exec(s.ctx, s.conn, statements...) })
}

// refuses executes a statement, and reports whether the server has refused it; see operation.try.
func (s *session) refuses(statement string, codes ...uint16) bool {
	return s.try(func() { s.exec(statement) }, codes...) != nil
}

// each calls visit for each row of a result; see sqlclient.ScanRows.
func (s *session) each(query string, visit func(row []sql.RawBytes) error) {
	s.do(func() error { return sqlclient.Query(s.ctx, s.conn, query, visit) })
}

// table returns the column names and the rows of a small result.
func (s *session) table(query string) (names []string, rows [][]string) {
	s.do(func() (err error) {
		names, rows, err = sqlclient.Table(s.ctx, s.conn, query)
		return err
	})
	return names, rows
}

// rows returns the rows of a small result.
func (s *session) rows(query string) [][]string {
	_, rows := s.table(query)
	return rows
}

// list returns the first column of a small result.
func (s *session) list(query string) (values []string) {
	for _, row := range s.rows(query) {
		values = append(values, row[0])
	}
	return values
}

// value returns the first value of a result, or "".
func (s *session) value(query string) string { return cmp.Or(s.list(query)...) }

// records returns the rows of a small result by column name.
func (s *session) records(query string) (records []map[string]string) {
	s.do(func() (err error) {
		records, err = sqlclient.Records(s.ctx, s.conn, query)
		return err
	})
	return records
}

// record returns the first row of a result by column name, or nil.
func (s *session) record(query string) map[string]string {
	if records := s.records(query); len(records) > 0 {
		return records[0]
	}
	return nil
}

// globals returns the values of those global variables that the server has.
func (s *session) globals(names ...string) map[string]string {
	values := map[string]string{}
	for _, row := range s.rows("SHOW GLOBAL VARIABLES WHERE variable_name IN (" + quoteTexts(names) + ")") {
		values[row[0]] = row[1]
	}
	return values
}

// MySQL error codes.
const (
	codeDatabaseExists       = 1007
	codeDatabaseAccessDenied = 1044
	codeAccessDenied         = 1045
	codeUnknownColumn        = 1054
	codeParse                = 1064
	codeNoSuchTable          = 1146
	codeSyntax               = 1149
	codeUnknownVariable      = 1193
	codeLockWaitTimeout      = 1205
	codeDeadlock             = 1213
	codeSpecificAccessDenied = 1227
	codeNotSupported         = 1235
	codeNoSuchRoutine        = 1305
	codeXAResourceManager    = 1401
	codeUnknownPrivilege     = 3929
)

func quoteText(text string) string { return sqlquote.Text(text) }

// quoteTexts returns a list of string literals.
func quoteTexts(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = quoteText(text)
	}
	return strings.Join(quoted, ", ")
}
