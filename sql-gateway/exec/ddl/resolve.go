package ddl

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Each statement has one case below, which authorizes its names and returns the action on them. Authorizing a name decides whether
// it denotes a temporary table, and writes its database into the syntax tree. An action goes to the session's catalog or to the
// shared one by that decision. Neither knows the current database, so a name that has not been resolved finds nothing.
//
// Privileges belong to names, as in MySQL. The catalog changes the table that has the authorized name once it is locked.

// action executes a statement that has been resolved.
type action = func(context.Context) (wire.OK, error)

// resolver resolves the names of a statement. After an error, which it keeps, its methods authorize nothing.
type resolver struct {
	*Statement
	err error
	// private is set if the statement changes only temporary tables.
	private bool
}

// Resolve authorizes the statement, and returns the function that executes it. shared is false if that changes only temporary
// tables. The query of a view or of CREATE TABLE ... SELECT is authorized when it is bound.
func (s *Statement) Resolve() (run func(context.Context) (wire.OK, error), shared bool, err error) {
	r := &resolver{Statement: s}
	do := r.statement()
	if r.err != nil {
		return nil, false, r.err
	}
	return func(ctx context.Context) (wire.OK, error) {
		if err := s.foldPartitionValues(r.private); err != nil {
			return wire.OK{}, err
		}
		s.addDefaultCollations(s.Node)
		return do(schema.Session{
			Lenient: !s.Mode.HasStrictMode(), ZeroDates: !s.Mode.HasStrictMode() || !s.Mode.HasNoZeroDateMode(),
			Collation: s.Vars.Text("collation_connection"), Zone: s.Now.Location(), StoredExpr: s.storedExpr,
			Defaults: schema.CollationDefaultsOf(s.Vars.Text),
		}.In(ctx))
	}, !r.private, nil
}

func (r *resolver) check(err error) { r.err = cmp.Or(r.err, err) }

// database authorizes an action on a database, and returns its name. "" means the current one.
func (r *resolver) database(name string, need account.Privileges) string {
	r.check(r.Privileges.RequireDatabase(name, need))
	return cmp.Or(name, r.DB)
}

// table resolves a name that may denote a temporary table, which needs no privileges.
func (r *resolver) table(name *ast.TableName, need account.Privileges) (temporary bool) {
	return r.qualify(name, r.Names.AuthorizeTable, need)
}

// permanent resolves a name that never denotes a temporary table.
func (r *resolver) permanent(name *ast.TableName, need account.Privileges) {
	r.qualify(name, r.Names.AuthorizePermanent, need)
}

func (r *resolver) qualify(
	name *ast.TableName, authorize func(*ast.TableName, privilege.Use) (privilege.Use, error), need account.Privileges,
) (temporary bool) {
	if r.err != nil {
		return false
	}
	use, err := authorize(name, privilege.Use{Need: need, Rule: privilege.WholeTable})
	if r.err = err; err == nil && name.Schema.O == "" {
		name.Schema = ast.NewCIStr(use.DB)
	}
	return use.Private
}

func (r *resolver) statement() action {
	c := r.Catalog
	switch stmt := r.Node.(type) {
	case *ast.CreateDatabaseStmt:
		r.database(stmt.Name.O, account.Create)
		r.affected = 1
		return r.change(func(ctx context.Context) ([]schema.Warning, error) { return c.CreateDatabase(ctx, r.withCharset(stmt)) })
	case *ast.AlterDatabaseStmt:
		db := r.database(stmt.Name.O, account.Alter)
		r.affected = 1
		return r.commitAndRun(func(ctx context.Context) error { return c.AlterDatabase(ctx, db, stmt) })
	case *ast.DropDatabaseStmt:
		r.database(stmt.Name.O, account.Drop)
		return r.change(func(ctx context.Context) ([]schema.Warning, error) { return r.dropDatabase(ctx, stmt) })
	case *ast.CreateTableStmt:
		return r.resolveCreateTable(stmt)
	case *ast.AlterTableStmt:
		return r.resolveAlterTable(stmt, account.Alter)
	case *ast.CreateIndexStmt:
		return r.resolveCreateIndex(stmt)
	case *ast.DropIndexStmt:
		if stmt.IsHypo {
			r.check(schema.NotSupported("hypothetical indexes"))
		}
		return r.resolveIndex(stmt.Table, &ast.AlterTableSpec{Tp: ast.AlterTableDropIndex, Name: stmt.IndexName, IfExists: stmt.IfExists})
	case *ast.RenameTableStmt: // as in MySQL, it does not see temporary tables
		for _, pair := range stmt.TableToTables {
			r.permanent(pair.OldTable, account.Alter|account.Drop)
			r.permanent(pair.NewTable, account.Create|account.Insert)
		}
		return r.commitAndRun(func(ctx context.Context) error { return c.RenameTables(ctx, stmt.TableToTables) })
	case *ast.TruncateTableStmt:
		if r.private = r.table(stmt.Table, account.Drop); r.private {
			return func(ctx context.Context) (wire.OK, error) { return r.truncateTemporary(ctx, stmt.Table) }
		}
		return r.change(func(ctx context.Context) ([]schema.Warning, error) { return c.Truncate(ctx, stmt.Table) })
	case *ast.DropTableStmt:
		return r.resolveDropTables(stmt)
	case *ast.RecoverTableStmt:
		if stmt.Table != nil && stmt.JobNum == 0 {
			return r.resolveRecover(stmt.Table, "")
		}
		r.check(cmp.Or(r.Privileges.Check(stmt), schema.NotSupported("RECOVER TABLE BY JOB")))
		return nil
	case *ast.FlashBackTableStmt:
		return r.resolveRecover(stmt.Table, stmt.NewName)
	case *dialect.CreateViewStmt:
		need := account.CreateView
		if stmt.OrReplace {
			need |= account.Drop
		}
		r.permanent(stmt.ViewName, need)
		r.check(r.Privileges.RequireDefiner(stmt.Definer))
		return r.commitAndRun(func(ctx context.Context) error { return r.createView(ctx, stmt) })
	case *dialect.DropMaterializedViewStmt:
		return r.resolveDropMaterialized(stmt.DropTableStmt)
	case *dialect.RefreshViewStmt:
		r.permanent(stmt.View, account.CreateView)
		return r.commitAndRun(func(ctx context.Context) error { return r.refreshView(ctx, stmt) })
	case *program.CreateStmt:
		return r.resolveCreateProgram(stmt.Header)
	case *dialect.AlterRoutineStmt:
		return r.resolveAlterRoutine(stmt)
	case *dialect.DropRoutineStmt:
		return r.resolveDropProgram(stmt)
	}
	r.check(r.Privileges.Check(r.Node))
	return r.change(r.changeCluster)
}
