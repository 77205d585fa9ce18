// Package apply applies the events of a replication source to the cluster. It implements replica.Session on top of a SQL session.
//
// Row events become prepared statements that find rows by their keys (rows.go). Schema and account changes run as the source's
// statements, with the source's session variables (statement.go) and with database names rewritten by the filter (rename.go).
// Table definitions are adjusted to the meaning that they had at the source (definition.go). Unless an ALTER TABLE is known
// to preserve values, the channel is asked to compare the table with the source's (alteration.go).
package apply

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/storage/kvclient"
)

// Session is the SQL session in which an Applier runs statements. It must be able to write while super_read_only is on, and must
// not fire triggers: their changes come from the source.
type Session interface {
	// Txn returns the session's transaction state.
	Txn() *transaction.State
	// SQLMode returns the current sql_mode, both as the variable's text and parsed.
	SQLMode() (string, mysql.SQLMode)
	// Configure sets session variables without checking them, and the time zone.
	Configure(vars map[string]string, zone *time.Location)
	// SetDatabase sets the default database, which need not exist.
	SetDatabase(name string)
	// Prepare prepares an INSERT, UPDATE or DELETE.
	Prepare(text string) (Prepared, error)
	// Parse parses a statement. It returns nil if text does not hold exactly one.
	Parse(text string) (Statement, error)
	// HasRows reports whether a query has a result.
	HasRows(ctx context.Context, query string) (bool, error)
	// SQLError returns err as clients would see it.
	SQLError(ctx context.Context, err error) *mysql.SQLError
	// Retryable reports whether a transaction failed only because of concurrent transactions or schema changes.
	Retryable(err error) bool
	Close()
}

// Prepared executes a prepared statement and returns the number of rows that it matched.
type Prepared func(ctx context.Context, params []wire.Param) (uint64, error)

// Statement is a statement that a Session has parsed.
type Statement interface {
	// Node returns the syntax tree, which the caller may modify before Run.
	Node() ast.StmtNode
	Kind() Kind
	// Run executes the syntax tree. text is recorded for it in this cluster's binary log.
	Run(ctx context.Context, text string) error
	// Redacted returns the text of the last Run without passwords.
	Redacted() string
}

// Kind classifies a statement by what it changes.
type Kind uint8

// The kinds of statements.
const (
	Other Kind = iota
	ChangesRows
	ChangesSchema
	ChangesAccounts
)

// Applier applies transactions and statements for one worker of a replication channel. It is not safe for concurrent use.
type Applier struct {
	ses        Session
	catalog    *catalog.Catalog
	log        *slog.Logger
	statements map[rowsKey]*rowsStatement
	checks     bool // foreign_key_checks
}

var _ replica.Session = (*Applier)(nil)

// New returns an Applier, which takes ownership of ses.
func New(ses Session, c *catalog.Catalog, log *slog.Logger) *Applier {
	a := &Applier{ses: ses, catalog: c, log: log, statements: make(map[rowsKey]*rowsStatement), checks: true}
	a.configureForRows()
	return a
}

// Schema implements replica.Session.
func (a *Applier) Schema() *schema.Snapshot { return a.catalog.Current() }

// Close implements replica.Session.
func (a *Applier) Close() { a.ses.Close() }

func sqlError(code uint16, format string, args ...any) error {
	return mysql.NewErrf(code, format, nil, args...)
}

func isUndetermined(err error) bool {
	_, ok := errors.AsType[*kvclient.UndeterminedError](err)
	return ok
}

func onOff(on bool) string {
	if on {
		return "ON"
	}
	return "OFF"
}
