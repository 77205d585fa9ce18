package ddl

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Statement is a DDL statement together with the session state that it needs.
type Statement struct {
	Session
	Node      ast.StmtNode
	Text      string
	Catalog   *catalog.Catalog
	Txn       *transaction.State
	Temporary *TemporaryTables
	Vars      sysvar.Values
	Mode      mysql.SQLMode
	DB        string    // the current database
	Now       time.Time // in the session's time zone
	Conn      uint64
	User      account.Name
	// Privileges checks the statement for User.
	Privileges *privilege.Checker
	Log        *slog.Logger
	Wasm       *wasm.Env
	Views      Materializer
}

// Session provides the operations that a DDL statement needs from its session.
type Session interface {
	// Warn adds a warning to the statement's warnings.
	Warn(w schema.Warning)
	// SetDB changes the current database. An empty name selects none.
	SetDB(name string)
	// Table looks up a table that the statement has been authorized to read.
	Table(db, name string) (*schema.Table, error)
	// Plan plans a query. If star is not nil, Plan calls it with the columns that each wildcard expands to.
	Plan(query ast.ResultSetNode, star func(star *ast.WildCardField, columns []*ast.ColumnName)) (*planner.Plan, error)
	// Insert runs an INSERT ... SELECT as part of the statement.
	Insert(i Insert) (wire.OK, error)
	// Eval evaluates a constant expression. Timestamp evaluates one as a point in time and returns its TSO timestamp.
	Eval(x ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
	Timestamp(x ast.ExprNode) (uint64, error)
	// GrantRoutine grants the session's account the privileges on a routine that it has created. RevokeRoutine revokes the
	// privileges on a dropped routine from all accounts. Both do nothing if automatic_sp_privileges is off.
	GrantRoutine(ctx context.Context, r *schema.Routine)
	RevokeRoutine(ctx context.Context, r *schema.Routine)
}

// Insert is an INSERT ... SELECT with which a DDL statement copies rows.
type Insert struct {
	*ast.InsertStmt
	// Unlisted is a table that is not in any schema and is visible only to this INSERT. It may be nil.
	Unlisted *schema.Table
	// Unpublished says that Unlisted is the target, that it is empty, and that its rows are deleted if the statement fails.
	Unpublished bool
	// KeepZero stores 0 in an AUTO_INCREMENT column as it is, instead of generating a value.
	KeepZero bool
}

// Resolve decides which of the statement's names denote temporary tables, and checks the privileges for all other names. It returns
// the function that executes the statement with that decision. shared is false if it changes only temporary tables.
//
// CREATE and DROP TEMPORARY TABLE do not commit the open transaction.
func (s *Statement) Resolve() (run func(context.Context) (wire.OK, error), shared bool, err error) {
	if err := s.checkDBSelected(); err != nil {
		return nil, false, err
	}
	change, temporary := s.temporaryChange()
	if shared = change == nil; shared {
		change = s.permanentChange
	}
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		shared = stmt.TemporaryKeyword != ast.TemporaryLocal
	case *ast.DropTableStmt:
		shared = len(temporary) < len(stmt.Tables)
	}
	if err := s.Privileges.CheckDDL(s.Node, temporary); err != nil {
		return nil, false, err
	}
	return func(ctx context.Context) (wire.OK, error) {
		if err := s.foldPartitionValues(); err != nil {
			return wire.OK{}, err
		}
		ctx = schema.Session{
			Lenient: !s.Mode.HasStrictMode(), ZeroDates: !s.Mode.HasStrictMode() || !s.Mode.HasNoZeroDateMode(),
			Collation: s.Vars.Text("collation_connection"), Zone: s.Now.Location(), ExprCollation: s.exprCollation,
		}.In(ctx)
		return change(ctx)
	}, shared, nil
}

// permanentChange executes a statement that changes no temporary table.
func (s *Statement) permanentChange(ctx context.Context) (wire.OK, error) {
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		if stmt.Select != nil {
			return s.createSelect(ctx, stmt)
		}
	case *ast.DropProcedureStmt:
		return s.dropRoutine(ctx, &dialect.DropRoutineStmt{DropProcedureStmt: stmt, Kind: "PROCEDURE"})
	case *dialect.DropRoutineStmt:
		return s.dropRoutine(ctx, stmt)
	case *dialect.AlterRoutineStmt:
		return s.alterRoutine(ctx, stmt)
	case *program.CreateStmt:
		return s.createProgram(ctx, stmt)
	case *dialect.AlterViewStmt:
		return s.alterView(ctx, stmt)
	case *dialect.CreateMaterializedViewStmt:
		return s.createMaterializedView(ctx, stmt.CreateViewStmt)
	case *dialect.DropMaterializedViewStmt:
		return s.dropMaterializedViews(ctx, stmt.DropTableStmt)
	case *dialect.RefreshViewStmt:
		return s.refreshView(ctx, stmt)
	case *ast.CreateViewStmt:
		if name := s.findTemporary(stmt.Select); name != nil {
			return wire.OK{}, schema.NewError(mysql.ErrViewSelectTmptable, name.Name.O)
		}
	}
	return s.change(ctx)
}

// with returns a copy of s that executes node instead of the client's statement.
func (s *Statement) with(node ast.StmtNode) *Statement {
	out := *s
	out.Node = node
	return &out
}

// dbOf returns the database of name, which defaults to the current one.
func (s *Statement) dbOf(name *ast.TableName) string { return cmp.Or(name.Schema.O, s.DB) }

func (s *Statement) warn(warnings []schema.Warning) {
	for _, w := range warnings {
		s.Warn(w)
	}
}

// commitAndRun commits the open transaction and then runs a schema change.
func (s *Statement) commitAndRun(ctx context.Context, change func(context.Context) error) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	return wire.OK{}, change(s.changeContext(ctx))
}

// changeContext returns the context for a schema change. It limits the catalog's wait for metadata locks to lock_wait_timeout, and
// carries the statement to record in the change log.
func (s *Statement) changeContext(ctx context.Context) context.Context {
	ctx = changes.WithChange(ctx, &changes.SchemaChange{Statement: &changes.Statement{
		DB: s.loggedDB(), Text: s.Text, User: s.User.User, Host: s.User.Host,
		SQLMode: s.Vars.Text("sql_mode"), TimeZone: s.Vars.Text("time_zone"),
		Collation: s.Vars.Text("collation_connection"), ServerCollation: s.Vars.Text("collation_server"),
		UTF8MB4Collation: s.Vars.Text("default_collation_for_utf8mb4"), NoForeignKeyWork: !s.Vars.At(sysvar.ForeignKeyChecks).On,
	}})
	return catalog.WithLockWait(ctx, s.Conn, s.Vars.At(sysvar.LockWaitTimeout).Seconds())
}

// loggedDB returns the database that replicas match against their filters: the one that a database statement names, or else the
// current one.
func (s *Statement) loggedDB() string {
	switch n := s.Node.(type) {
	case *ast.CreateDatabaseStmt:
		return n.Name.O
	case *ast.DropDatabaseStmt:
		return n.Name.O
	case *ast.AlterDatabaseStmt:
		return cmp.Or(n.Name.O, s.DB)
	}
	return s.DB
}

// checkDBSelected rejects a statement that has an unqualified table name while no database is selected.
func (s *Statement) checkDBSelected() error {
	if s.DB == "" && astutil.Contains(s.Node, func(t *ast.TableName) bool { return t.Schema.O == "" }) {
		return schema.NewError(mysql.ErrNoDB)
	}
	return nil
}
