package flightsql

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/go-sql-driver/mysql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/sqlquote"
)

// These match MySQL errors by their codes.
var (
	errTableExists = &mysql.MySQLError{Number: 1050}
	errNoSuchTable = &mysql.MySQLError{Number: 1146}
	errTableDenied = &mysql.MySQLError{Number: 1142}
)

// errNextReadOnly refuses an ingestion whose preparatory statements would use up a pending SET TRANSACTION READ ONLY.
var errNextReadOnly = &mysql.MySQLError{
	Number: 1792, SQLState: [5]byte{'2', '5', '0', '0', '6'},
	Message: "Cannot execute statement in a READ ONLY transaction: SET TRANSACTION has made the next transaction read-only",
}

// ingestion is one bulk ingestion. Either all of its rows arrive, or the table stays as it was.
type ingestion struct {
	c         *client
	txn       string
	database  string // quoted and followed by a dot; empty for the default one
	temporary bool
	schema    *arrow.Schema
	rows      flight.MessageReader
}

// DoPutCommandStatementIngest implements flightsql.Server.
func (s *Service) DoPutCommandStatementIngest(
	ctx context.Context, q flightsql.StatementIngest, r flight.MessageReader,
) (int64, error) {
	schema := r.Schema()
	if err := r.Err(); err != nil {
		return 0, readError("columns", err)
	}
	c := clientOf(ctx)
	if err := c.checkNamesTransaction(ctx, q.GetTransactionId()); err != nil {
		return 0, err
	}
	txn, err := c.transactionOf(q.GetTransactionId())
	if err != nil {
		return 0, err
	}
	defer c.trackUpload(ctx, txn)()
	in := &ingestion{c: c, txn: txn, temporary: q.GetTemporary(), schema: schema, rows: r}
	switch {
	case in.schema == nil || in.schema.NumFields() == 0:
		return 0, status.Error(codes.InvalidArgument, "the data has no columns")
	case q.GetCatalog() != "" && q.GetCatalog() != catalogName:
		return 0, status.Errorf(codes.NotFound, "unknown catalog %s: the only one is %s", q.GetCatalog(), catalogName)
	case len(q.GetOptions()) > 0:
		return 0, status.Error(codes.Unimplemented, "options of bulk ingestion are not supported")
	}
	if err := checkMetadata(in.schema); err != nil {
		return 0, err
	}
	if q.GetSchema() != "" {
		in.database = sqlquote.Identifier(q.GetSchema()) + "."
	}
	table, options := in.database+sqlquote.Identifier(q.GetTable()), q.GetTableDefinitionOptions()
	sess, err := c.session(ctx, txn)
	if err != nil {
		return 0, err
	}
	if _, err := sess.txnLock.acquire(ctx); err != nil {
		return 0, err
	}
	defer sess.txnLock.release()
	if c.endFailed.Load() && sess.autocommits() {
		return 0, errIngestionAfterFailure
	}
	if !in.temporary && sess.state.Load().NextReadOnly {
		return 0, errNextReadOnly
	}
	exists, err := in.exists(ctx, table)
	switch {
	case err != nil:
		return 0, err
	case !exists && options.GetIfNotExist() == flightsql.TableDefinitionOptionsTableNotExistOptionCreate:
		return in.create(ctx, table)
	case !exists:
		return 0, status.Errorf(codes.NotFound, "table %s does not exist", table)
	case options.GetIfExists() == flightsql.TableDefinitionOptionsTableExistsOptionAppend:
		return in.appendRows(ctx, table)
	case options.GetIfExists() == flightsql.TableDefinitionOptionsTableExistsOptionReplace:
		return in.replace(ctx, table)
	}
	return 0, status.Errorf(codes.AlreadyExists, "table %s already exists", table)
}

func (in *ingestion) exec(ctx context.Context, text string) error {
	_, err := in.c.exec(ctx, in.txn, statement(text))
	return err
}

// kind returns the keywords for the table in CREATE and DROP.
func (in *ingestion) kind() string {
	if in.temporary {
		return "TEMPORARY TABLE "
	}
	return "TABLE "
}

// drop runs even after the client has cancelled the call.
func (in *ingestion) drop(ctx context.Context, table string) error {
	return in.exec(context.WithoutCancel(ctx), "DROP "+in.kind()+table)
}

// exists reports whether the table exists, without committing the client's transaction.
func (in *ingestion) exists(ctx context.Context, table string) (bool, error) {
	if in.temporary { // no statement lists these, and a permanent table of the same name does not count
		err := in.exec(ctx, "CREATE TEMPORARY TABLE "+table+" (a INT PRIMARY KEY)")
		if errors.Is(err, errTableExists) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		return false, in.drop(ctx, table)
	}
	err := in.exec(ctx, "SHOW COLUMNS FROM "+table)
	if errors.Is(err, errNoSuchTable) {
		return false, nil
	}
	return true, err
}

// definedAs reports whether the definition of the table begins with prefix. It reports false if the user may not see the
// definition, which never applies to a temporary table.
func (in *ingestion) definedAs(ctx context.Context, table, prefix string) (found bool, err error) {
	err = in.c.queryRowsIn(ctx, in.txn, func(row []string) error {
		found = strings.HasPrefix(row[1], prefix)
		return nil
	}, "SHOW CREATE TABLE "+table)
	if errors.Is(err, errTableDenied) {
		return false, nil
	}
	return found, err
}

// appendRows adds the rows to an existing table. It refuses a temporary table unless the request asks for one.
func (in *ingestion) appendRows(ctx context.Context, table string) (int64, error) {
	if !in.temporary {
		hidden, err := in.definedAs(ctx, table, "CREATE TEMPORARY ")
		if err != nil {
			return 0, err
		}
		if hidden {
			return 0, status.Errorf(codes.FailedPrecondition,
				"%s is a temporary table, but the ingestion is not temporary: set the temporary option, or drop that table", table)
		}
	}
	return in.insert(ctx, table, nil)
}

// create creates and fills a table, and drops it again if that fails.
func (in *ingestion) create(ctx context.Context, table string) (int64, error) {
	columns, err := columnDefinitions(in.schema)
	if err != nil {
		return 0, err
	}
	if err := in.exec(ctx, "CREATE "+in.kind()+table+" ("+columns+")"); err != nil {
		return 0, err
	}
	dropped := false
	n, err := in.insert(ctx, table, func(ctx context.Context, conn *sql.Conn) {
		_, err := conn.ExecContext(ctx, "DROP "+in.kind()+table) // now, or it would commit a statement that waits for the session
		dropped = err == nil
	})
	if err != nil && !dropped {
		return 0, errors.Join(err, in.drop(ctx, table))
	}
	return n, err
}

// replace fills a new table, which takes the place of the old one once it is complete.
func (in *ingestion) replace(ctx context.Context, table string) (int64, error) {
	if !in.temporary {
		view, err := in.definedAs(ctx, table, "CREATE ALGORITHM")
		if err != nil {
			return 0, err
		}
		if view {
			return 0, status.Errorf(codes.FailedPrecondition, "%s is a view, and an ingestion can replace only a table", table)
		}
	}
	name := in.database + "_ingest_" + strings.ToLower(rand.Text())
	staged, old := name+"_new", name+"_old"
	n, err := in.create(ctx, staged)
	if err != nil {
		return 0, err
	}
	if in.temporary { // RENAME TABLE does not apply to these
		if err := in.drop(ctx, table); err != nil {
			return 0, errors.Join(err, in.drop(ctx, staged))
		}
		return n, in.renameTemporary(context.WithoutCancel(ctx), staged, table)
	}
	if err := in.exec(ctx, "RENAME TABLE "+table+" TO "+old+", "+staged+" TO "+table); err != nil {
		return 0, errors.Join(err, in.drop(ctx, staged))
	}
	if err := in.drop(ctx, old); err != nil { // for example because of a foreign key
		if undone := in.exec(context.WithoutCancel(ctx), "RENAME TABLE "+table+" TO "+staged+", "+old+" TO "+table); undone != nil {
			return 0, errors.Join(err, undone)
		}
		return 0, errors.Join(err, in.drop(ctx, staged))
	}
	return n, nil
}

// renameTemporary renames a temporary table. ALTER TABLE commits implicitly, so in a transaction it copies the table instead.
func (in *ingestion) renameTemporary(ctx context.Context, from, to string) error {
	return in.c.inSession(ctx, in.txn, func(s *session) error {
		_, err := s.exec(ctx, in.txn, func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			if s.autocommits() {
				return conn.ExecContext(ctx, "ALTER TABLE "+from+" RENAME TO "+to)
			}
			_, err := conn.ExecContext(ctx, "CREATE TEMPORARY TABLE "+to+" LIKE "+from)
			if err == nil {
				_, err = conn.ExecContext(ctx, "INSERT INTO "+to+" SELECT * FROM "+from)
			}
			_, dropped := conn.ExecContext(ctx, "DROP TEMPORARY TABLE "+from)
			return nil, errors.Join(err, dropped)
		})
		return err
	})
}

// insert inserts all rows or none: in a transaction of their own, or after a savepoint in that of the client. If it has undone
// them, it calls cleanup, unless that is nil, while it still has the session.
func (in *ingestion) insert(ctx context.Context, table string, cleanup func(context.Context, *sql.Conn)) (n int64, err error) {
	t, err := in.describe(ctx, table)
	if err != nil {
		return 0, err
	}
	err = in.c.inSession(ctx, in.txn, func(s *session) error {
		callOf(ctx).occupies = s
		_, err := s.exec(ctx, in.txn, func(uncancelled context.Context, conn *sql.Conn) (sql.Result, error) {
			block, err := s.beginAtomic(uncancelled)
			if err != nil {
				return nil, err
			}
			n, err = t.insertRows(ctx, conn, in.rows)
			if err = block.end(uncancelled, conn, err); err != nil && cleanup != nil {
				cleanup(uncancelled, conn)
			}
			return nil, err
		})
		return err
	})
	if err != nil {
		return 0, err
	}
	return n, nil
}
