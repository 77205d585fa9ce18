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
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Statement is a statement that changes the schema, and what it depends on.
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
	Log       *slog.Logger
}

// Session is what a statement asks of the session that runs it.
type Session interface {
	// Warn adds a warning to those of the statement.
	Warn(w schema.Warning)
	// SetDB changes the current database; "" is none.
	SetDB(name string)
	// Table finds a table that the statement reads.
	Table(db, name string) (*schema.Table, error)
	// Plan plans a query. star, if not nil, is told which columns each star in it stands for.
	Plan(query ast.ResultSetNode, star func(star *ast.WildCardField, columns []*ast.ColumnName)) (*planner.Plan, error)
	// Insert runs an INSERT ... SELECT as a part of the statement.
	Insert(i Insert) (wire.OK, error)
	// Eval computes an expression without columns, and Timestamp the time that one says.
	Eval(x ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
	Timestamp(x ast.ExprNode) (uint64, error)
	// ProgramOptions have texts read under the settings that a stored program was created with.
	ProgramOptions(o *schema.Origin) program.Options
	// GrantRoutine gives the session's account the privileges on a routine that it has created, and RevokeRoutine takes those on a dropped one
	// from all accounts, unless automatic_sp_privileges is off.
	GrantRoutine(ctx context.Context, r *schema.Routine)
	RevokeRoutine(ctx context.Context, r *schema.Routine)
}

// Insert is an INSERT ... SELECT that a statement moves rows with.
type Insert struct {
	*ast.InsertStmt
	// Unlisted is a table that is in no schema, which the INSERT alone sees; nil: there is none.
	Unlisted *schema.Table
	// KeepZero has 0 be a value of AUTO_INCREMENT columns like others.
	KeepZero bool
}

// Run executes the statement. What is about temporary tables alone concerns nobody else, and CREATE and DROP of them do not end the transaction.
func (s *Statement) Run(ctx context.Context) (wire.OK, error) {
	if err := s.needDB(); err != nil {
		return wire.OK{}, err
	}
	if err := s.computePartitionValues(); err != nil {
		return wire.OK{}, err
	}
	ctx = schema.Session{
		Lenient: !s.Mode.HasStrictMode(), ZeroDates: !s.Mode.HasStrictMode() || !s.Mode.HasNoZeroDateMode(),
		Collation: s.Vars.Text("collation_connection"), Zone: s.Now.Location(), ExprCollation: s.exprCollation,
	}.In(ctx)
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		switch {
		case stmt.TemporaryKeyword == ast.TemporaryLocal:
			return s.createTemporary(ctx, stmt)
		case stmt.Select != nil:
			return s.createSelect(ctx, stmt)
		case stmt.ReferTable != nil && s.isTemporary(stmt.ReferTable):
			return s.createLikeTemporary(ctx, stmt)
		}
	case *ast.DropTableStmt:
		if !stmt.IsView && (stmt.TemporaryKeyword == ast.TemporaryLocal || s.Temporary.Exist()) {
			return s.dropTables(ctx, stmt)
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
	case *ast.CreateViewStmt:
		if name := s.namesTemporary(stmt.Select); name != nil {
			return wire.OK{}, schema.NewError(mysql.ErrViewSelectTmptable, name.Name.O)
		}
	default:
		if change := s.changeOfTemporary(); change != nil {
			return change(ctx)
		}
	}
	return s.change(ctx)
}

// with is the statement with another one in the place of the client's.
func (s *Statement) with(node ast.StmtNode) *Statement {
	out := *s
	out.Node = node
	return &out
}

// dbOf is the database of a name.
func (s *Statement) dbOf(name *ast.TableName) string { return cmp.Or(name.Schema.O, s.DB) }

func (s *Statement) warn(warnings []schema.Warning) {
	for _, w := range warnings {
		s.Warn(w)
	}
}

// alone commits the open transaction, and runs a change of the schema.
func (s *Statement) alone(ctx context.Context, change func(context.Context) error) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	return wire.OK{}, change(s.waitingForLocks(ctx))
}

// waitingForLocks has the catalog wait for others' locks as long as lock_wait_timeout says, and log the statement with the change that it makes.
func (s *Statement) waitingForLocks(ctx context.Context) context.Context {
	ctx = changes.WithChange(ctx, &changes.SchemaChange{Statement: &changes.Statement{
		DB: s.loggedDB(), Text: s.Text, User: s.User.User, Host: s.User.Host, SQLMode: s.Vars.Text("sql_mode"), TimeZone: s.Vars.Text("time_zone"),
		Collation: s.Vars.Text("collation_connection"), ServerCollation: s.Vars.Text("collation_server"),
		UTF8MB4Collation: s.Vars.Text("default_collation_for_utf8mb4"), NoForeignKeyWork: !s.Vars.At(sysvar.ForeignKeyChecks).On,
	}})
	return catalog.WithLockWait(ctx, s.Conn, s.Vars.At(sysvar.LockWaitTimeout).Seconds())
}

// loggedDB is the database by which replicas decide whether they want the statement: that which it is about, or else the current one.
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

// needDB refuses a statement that names a table without a database where none is selected.
func (s *Statement) needDB() error {
	if s.DB != "" {
		return nil
	}
	v := &schemaless{}
	s.Node.Accept(v)
	if v.found {
		return schema.NewError(mysql.ErrNoDB)
	}
	return nil
}

// schemaless finds table names without a database.
type schemaless struct{ found bool }

// Enter implements ast.Visitor.
func (v *schemaless) Enter(n ast.Node) (ast.Node, bool) {
	if t, ok := n.(*ast.TableName); ok && t.Schema.O == "" {
		v.found = true
	}
	return n, v.found
}

// Leave implements ast.Visitor.
func (v *schemaless) Leave(n ast.Node) (ast.Node, bool) { return n, true }
