package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
)

// sessionSettings override the global variables that would change what a connection reads or writes.
var sessionSettings = sqlclient.Settings{
	"time_zone": "'+00:00'", "sql_mode": "''", "sql_quote_show_create": "1",
	"sql_select_limit":     "18446744073709551615",
	"group_concat_max_len": "1048576",
	"net_write_timeout":    "3600", // the source waits while the cluster is slow to accept rows
}

// server is the source or the cluster.
type server struct {
	// Conn is for short statements that leave no lock or transaction behind.
	*sql.Conn
	// pool opens further connections. It keeps no idle ones, so closing a connection releases its locks and its transaction.
	pool *sql.DB
	// optional has assignments to session variables that only some servers have.
	optional []string
	// identity is set for the source. All its connections must reach that server.
	identity identity
}

func connect(ctx context.Context, config *mysql.Config, base sqlclient.Settings, optional ...string) (*server, error) {
	config = config.Clone()
	config.Params = base.With(config.Params).With(sessionSettings)
	if err := config.Apply(mysql.Charset("utf8mb4", "")); err != nil {
		return nil, err
	}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	s := &server{pool: sql.OpenDB(connector), optional: optional}
	s.pool.SetMaxIdleConns(0)
	if s.Conn, err = s.open(ctx); err != nil {
		return nil, errors.Join(err, s.pool.Close())
	}
	return s, nil
}

func (s *server) close() {
	s.Close()
	s.pool.Close()
}

// open returns a new connection that has executed the given statements.
func (s *server) open(ctx context.Context, statements ...string) (*sql.Conn, error) {
	conn, err := s.pool.Conn(ctx)
	if err != nil {
		return nil, err
	}
	if s.identity != (identity{}) {
		now, err := readIdentity(ctx, conn)
		if err == nil {
			err = s.identity.checkSame(now)
		}
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	for _, setting := range s.optional {
		if err := sqlclient.Exec(ctx, conn, "SET SESSION "+setting); err != nil && !sqlclient.IsCode(err, codeUnknownVariable) {
			return nil, errors.Join(err, conn.Close())
		}
	}
	if err := sqlclient.Exec(ctx, conn, statements...); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// undoTimeout bounds the statements that undo a failed or cancelled operation.
const undoTimeout = time.Minute

// undo executes statements even if ctx has ended. It uses a new connection, because cancellation breaks those in use.
func (s *server) undo(ctx context.Context, statements ...string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	conn, err := s.open(ctx, statements...)
	if err != nil {
		return err
	}
	return conn.Close()
}

// querier is a connection or a connection pool.
type querier = sqlclient.Querier

// queryRows returns the rows of a small result.
func queryRows(ctx context.Context, q querier, query string) ([][]string, error) {
	_, rows, err := sqlclient.Table(ctx, q, query)
	return rows, err
}

// queryStrings returns the first column of a small result.
func queryStrings(ctx context.Context, q querier, query string) (out []string, err error) {
	rows, err := queryRows(ctx, q, query)
	for _, row := range rows {
		out = append(out, row[0])
	}
	return out, err
}

// queryRow returns the first row of a result, keyed by column name. The map is empty if there are no rows.
func queryRow(ctx context.Context, q querier, query string) (map[string]string, error) {
	rows, err := sqlclient.Records(ctx, q, query)
	if err != nil || len(rows) == 0 {
		return map[string]string{}, err
	}
	return rows[0], nil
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

var textEscaper = strings.NewReplacer(`\`, `\\`, "'", "''", "\n", `\n`, "\x00", `\0`)

func quoteText(text string) string { return "'" + textEscaper.Replace(text) + "'" }
