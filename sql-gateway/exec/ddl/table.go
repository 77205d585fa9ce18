package ddl

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

func (r *resolver) resolveCreateTable(stmt *ast.CreateTableStmt) action {
	need := account.Create
	if stmt.Select != nil {
		need |= account.Insert
	}
	if stmt.TemporaryKeyword != ast.TemporaryNone {
		r.database(stmt.Table.Schema.O, account.CreateTemporary)
		need = 0
	}
	r.permanent(stmt.Table, need)
	likeTemporary := stmt.ReferTable != nil && r.table(stmt.ReferTable, account.Select)
	r.references(stmt.Table, stmt.Constraints...)
	switch r.private = stmt.TemporaryKeyword == ast.TemporaryLocal; {
	case r.private:
		return func(ctx context.Context) (wire.OK, error) { return r.createTemporary(ctx, stmt) }
	case stmt.Select != nil:
		return func(ctx context.Context) (wire.OK, error) { return r.createSelect(ctx, stmt) }
	case likeTemporary:
		return r.define(stmt.Table, func(ctx context.Context) ([]schema.Warning, error) { return r.createLikeTemporary(ctx, stmt) })
	}
	return r.define(stmt.Table, func(ctx context.Context) ([]schema.Warning, error) { return r.Catalog.CreateTable(ctx, stmt) })
}

// references requires REFERENCES on the parent of each foreign key, because a foreign key reveals which rows the parent has. A
// parent without a database is in that of the child.
func (r *resolver) references(child *ast.TableName, list ...*ast.Constraint) {
	for _, con := range list {
		if con != nil && con.Refer != nil && con.Refer.Table != nil {
			con.Refer.Table.Schema = cmp.Or(con.Refer.Table.Schema, child.Schema)
			r.permanent(con.Refer.Table, account.References)
		}
	}
}

// define is change for a statement that defines the table name. It warns of what replicas cannot follow in that table.
func (s *Statement) define(name *ast.TableName, do func(context.Context) ([]schema.Warning, error)) action {
	return s.change(func(ctx context.Context) ([]schema.Warning, error) {
		warnings, err := do(ctx)
		if err == nil && s.logs() {
			current := s.Catalog.Current()
			if t, err := current.BaseTable(name.Schema.O, name.Name.O); err == nil { // else another session has dropped it
				warnings = append(warnings, current.ReplicaWarnings(t)...)
			}
		}
		return warnings, err
	})
}

func (r *resolver) resolveAlterTable(stmt *ast.AlterTableStmt, need account.Privileges) action {
	r.private = r.table(stmt.Table, 0)
	result := stmt.Table
	for _, spec := range stmt.Specs {
		switch spec.Tp {
		case ast.AlterTableRenameTable:
			r.table(stmt.Table, account.Alter|account.Drop)
			r.permanent(spec.NewTable, account.Create|account.Insert)
			result = spec.NewTable
		case ast.AlterTableDropPartition, ast.AlterTableTruncatePartition:
			r.table(stmt.Table, account.Drop)
		case ast.AlterTableExchangePartition:
			const both = account.Alter | account.Insert | account.Create | account.Drop
			r.table(stmt.Table, both)
			r.permanent(spec.NewTable, both)
		}
		r.references(stmt.Table, spec.Constraint)
		r.references(stmt.Table, spec.NewConstraints...)
	}
	if r.table(stmt.Table, need) {
		return func(ctx context.Context) (wire.OK, error) { return r.alterTemporary(ctx, stmt) }
	}
	return r.define(result, func(ctx context.Context) ([]schema.Warning, error) {
		return r.Catalog.AlterTable(ctx, stmt, r.jobSettings())
	})
}

// indexTypes maps the kinds of CREATE INDEX to those of ALTER TABLE.
var indexTypes = map[ast.IndexKeyType]ast.ConstraintType{
	ast.IndexKeyTypeNone: ast.ConstraintIndex, ast.IndexKeyTypeUnique: ast.ConstraintUniq,
	ast.IndexKeyTypeFulltext: ast.ConstraintFulltext, ast.IndexKeyTypeVector: ast.ConstraintVector,
	ast.IndexKeyTypeSpatial: dialect.ConstraintSpatial,
}

func (r *resolver) resolveCreateIndex(stmt *ast.CreateIndexStmt) action {
	tp, supported := indexTypes[stmt.KeyType]
	do := r.resolveIndex(stmt.Table, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: &ast.Constraint{
		Tp: tp, Name: stmt.IndexName, Keys: stmt.IndexPartSpecifications, Option: stmt.IndexOption, IfNotExists: stmt.IfNotExists,
	}})
	if !supported {
		r.check(schema.NotSupported("this kind of index"))
	}
	return do
}

// resolveIndex resolves CREATE INDEX or DROP INDEX as an ALTER TABLE with one clause.
func (r *resolver) resolveIndex(table *ast.TableName, spec *ast.AlterTableSpec) action {
	alter := &ast.AlterTableStmt{Table: table, Specs: []*ast.AlterTableSpec{spec}}
	alter.SetText(nil, r.Node.Text()) // for the DDL job
	return r.resolveAlterTable(alter, account.Index)
}

// resolveDropTables resolves DROP TABLE and DROP VIEW. As in MySQL, the latter does not see temporary tables.
func (r *resolver) resolveDropTables(stmt *ast.DropTableStmt) action {
	permanent, temporary := *stmt, *stmt
	permanent.Tables, temporary.Tables, temporary.TemporaryKeyword = nil, nil, ast.TemporaryNone
	onlyTemporary := stmt.TemporaryKeyword == ast.TemporaryLocal
	for _, name := range stmt.Tables {
		list := &permanent.Tables
		switch {
		case stmt.IsView:
			r.permanent(name, account.Drop)
		case onlyTemporary:
			r.table(name, 0)
			list = &temporary.Tables
		case r.table(name, account.Drop):
			list = &temporary.Tables
		}
		*list = append(*list, name)
	}
	r.private = permanent.Tables == nil
	dropPermanent := r.change(func(ctx context.Context) ([]schema.Warning, error) { return r.Catalog.DropTables(ctx, &permanent) })
	return func(ctx context.Context) (ok wire.OK, err error) {
		if !onlyTemporary { // DROP TEMPORARY TABLE does not commit the open transaction
			ok, err = dropPermanent(ctx)
		}
		if err != nil || temporary.Tables == nil {
			return ok, err
		}
		warnings, err := r.Temporary.catalog().DropTables(ctx, &temporary)
		r.warn(warnings)
		return ok, err
	}
}

// resolveRecover resolves RECOVER TABLE and FLASHBACK TABLE, which require SUPER.
func (r *resolver) resolveRecover(name *ast.TableName, newName string) action {
	r.check(r.Privileges.Check(r.Node))
	r.permanent(name, 0)
	return r.change(func(ctx context.Context) ([]schema.Warning, error) { return r.Catalog.Recover(ctx, name, newName) })
}

// jobSettings returns the session settings with which an ALTER TABLE job converts values.
func (s *Statement) jobSettings() catalog.Settings {
	return catalog.Settings{SQLMode: s.Vars.Text("sql_mode"), TimeZone: s.Vars.Text("time_zone"), Now: s.Now.UnixMicro()}
}

// storedExpr returns the text and the collation to record for an expression of a table. As in MySQL, its literals have the default
// collation of utf8mb4 and not the connection's: SHOW CREATE TABLE prints them as _utf8mb4'...', and a dump has to keep their
// meaning.
func (s *Statement) storedExpr(t *schema.Table, text string) (stored, collation string, err error) {
	return bind.StoredExpr(t, text, s.Vars.Text)
}
