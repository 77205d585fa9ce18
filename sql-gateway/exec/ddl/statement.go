package ddl

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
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
	// Names resolves and authorizes the names of tables for User. Privileges checks everything else.
	Names      *bind.Context
	Privileges *privilege.Checker
	Log        *slog.Logger
	Wasm       *wasm.Env
	Views      *materialize.Registry
	Maintainer *matview.Maintainer

	affected uint64 // the number of rows that the client is told
}

// Session provides the operations that a DDL statement needs from its session.
type Session interface {
	// Warn adds a warning to the statement's warnings.
	Warn(w schema.Warning)
	// SetDB changes the current database. An empty name selects none.
	SetDB(name string)
	// OnRetry records how to undo the statement, in case it belongs to a trigger or function whose caller is retried.
	OnRetry(undo func(context.Context) error)
	// Plan plans a query. view is nil unless the query defines a view.
	Plan(query ast.ResultSetNode, view *bind.ViewNames) (*planner.Plan, error)
	// Insert runs an INSERT ... SELECT as part of the statement.
	Insert(i Insert) (wire.OK, error)
	// Eval evaluates a constant expression. Timestamp evaluates one as a point in time and returns its TSO timestamp.
	Eval(x ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
	Timestamp(x ast.ExprNode) (uint64, error)
	// DefinitionSetting returns the session's value of one of schema.DefinitionVariables.
	DefinitionSetting(name string) string
	// NeedsGrant reports whether the creator of a routine gets the privileges on it automatically.
	NeedsGrant(kind, db, name string) bool
	// GrantRoutine grants the session's account the privileges on a routine that it has created. RevokeRoutine revokes the
	// privileges on a dropped routine from all accounts. Both do nothing if automatic_sp_privileges is off.
	GrantRoutine(ctx context.Context, r *schema.Routine)
	RevokeRoutine(ctx context.Context, r *schema.Routine)
}

// UnlistedName is the name of Insert.Unlisted. No table can have it, because it ends with a space.
const UnlistedName = "#unlisted "

// Insert is an INSERT ... SELECT with which a DDL statement copies rows.
type Insert struct {
	*ast.InsertStmt
	// Unlisted is a table that only this INSERT sees, under the name UnlistedName and under no other.
	Unlisted *schema.Table
	// Unpublished says that Unlisted is the target, that it is empty, and that its rows are deleted if the statement fails.
	Unpublished bool
	// KeepZero stores 0 in an AUTO_INCREMENT column as it is, instead of generating a value.
	KeepZero bool
}

func (s *Statement) warn(warnings []schema.Warning) {
	for _, w := range warnings {
		s.Warn(w)
	}
}

// change returns the action that commits the open transaction and then changes the shared schema.
func (s *Statement) change(do func(context.Context) ([]schema.Warning, error)) action {
	return func(ctx context.Context) (wire.OK, error) {
		if err := s.Txn.Commit(ctx); err != nil {
			return wire.OK{}, err
		}
		warnings, err := do(s.changeContext(ctx))
		if !s.logs() {
			warnings = slices.DeleteFunc(warnings, func(w schema.Warning) bool { return w.Code == mysql.ErrBinlogUnsafeStatement })
		}
		s.warn(warnings)
		return wire.OK{Affected: s.affected}, err
	}
}

// commitAndRun is change for a function that adds its warnings itself.
func (s *Statement) commitAndRun(do func(context.Context) error) action {
	return s.change(func(ctx context.Context) ([]schema.Warning, error) { return nil, do(ctx) })
}

// logs reports whether the cluster has a binary log, and so may have replicas.
func (s *Statement) logs() bool { return s.Vars.Text("log_bin") == "ON" }

// changeContext returns the context for a schema change. It limits the catalog's wait for metadata locks to lock_wait_timeout, and
// carries the statement to record in the change log.
func (s *Statement) changeContext(ctx context.Context) context.Context {
	ctx = changes.WithChange(ctx, &changes.SchemaChange{Statement: &changes.Statement{
		DB: s.loggedDB(), Text: s.Text, User: s.User.User, Host: s.User.Host,
		SQLMode: s.Vars.Text("sql_mode"), TimeZone: s.Vars.Text("time_zone"),
		Collation: s.Vars.Text("collation_connection"), ServerCollation: s.Vars.Text("collation_server"),
		UTF8MB4Collation: s.Vars.Text("default_collation_for_utf8mb4"), NoForeignKeyWork: !s.Vars.At(sysvar.ForeignKeyChecks).On,
	}})
	if !s.Vars.At(sysvar.ForeignKeyChecks).On {
		ctx = schema.WithoutForeignKeyChecks(ctx)
	}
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
