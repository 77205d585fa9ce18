package ddl

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// change commits the open transaction and then applies the statement to the catalog.
func (s *Statement) change(ctx context.Context) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	ctx = s.changeContext(ctx)
	if !s.Vars.At(sysvar.ForeignKeyChecks).On {
		ctx = schema.WithoutForeignKeyChecks(ctx)
	}
	s.addDefaultCollations()
	ok, warnings, err := s.changeSchema(ctx)
	logs := s.Vars.Text("log_bin") == "ON"
	if !logs { // the cluster has no replicas
		warnings = slices.DeleteFunc(warnings, func(w schema.Warning) bool { return w.Code == mysql.ErrBinlogUnsafeStatement })
	}
	s.warn(warnings)
	if err == nil && logs {
		s.warnOfReplicas()
	}
	return ok, err
}

// warnOfReplicas warns of what replicas cannot follow in the table that the statement has defined.
func (s *Statement) warnOfReplicas() {
	var name *ast.TableName
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		name = stmt.Table
	case *ast.CreateIndexStmt:
		name = stmt.Table
	case *ast.AlterTableStmt:
		name = stmt.Table
		for _, spec := range stmt.Specs {
			if spec.Tp == ast.AlterTableRenameTable {
				name = spec.NewTable
			}
		}
	default:
		return
	}
	current := s.Catalog.Current()
	if t, err := current.BaseTable(s.dbOf(name), name.Name.O); err == nil { // else another session has dropped it
		s.warn(current.ReplicaWarnings(t))
	}
}

func (s *Statement) changeSchema(ctx context.Context) (ok wire.OK, warnings []schema.Warning, err error) {
	switch stmt := s.Node.(type) {
	case *ast.CreateDatabaseStmt:
		warnings, err = s.Catalog.CreateDatabase(ctx, s.withCharset(stmt))
		return wire.OK{Affected: 1}, warnings, err
	case *ast.AlterDatabaseStmt:
		name := stmt.Name.O
		if name == "" {
			name = s.DB
		}
		return wire.OK{Affected: 1}, nil, s.Catalog.AlterDatabase(ctx, name, stmt)
	case *ast.DropDatabaseStmt:
		return s.dropDatabase(ctx, stmt)
	case *ast.CreatePlacementPolicyStmt, *ast.AlterPlacementPolicyStmt, *ast.DropPlacementPolicyStmt:
		warnings, err = s.changePolicy(ctx)
		return wire.OK{}, warnings, err
	case *ast.CreateResourceGroupStmt:
		warnings, err = s.Catalog.CreateResourceGroup(ctx, stmt)
		return wire.OK{}, warnings, err
	case *ast.AlterResourceGroupStmt:
		warnings, err = s.Catalog.AlterResourceGroup(ctx, stmt)
		return wire.OK{}, warnings, err
	case *ast.DropResourceGroupStmt:
		warnings, err = s.Catalog.DropResourceGroup(ctx, stmt)
		return wire.OK{}, warnings, err
	case *ast.FlashBackToTimestampStmt:
		warnings, err = s.flashback(ctx, stmt)
		return wire.OK{}, warnings, err
	default:
		warnings, err = s.changeTable(ctx)
		return wire.OK{}, warnings, err
	}
}

// changeTable runs DDL on tables and views.
func (s *Statement) changeTable(ctx context.Context) ([]schema.Warning, error) {
	c, db := s.Catalog, s.DB
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		return c.CreateTable(ctx, db, stmt)
	case *ast.DropTableStmt:
		return c.DropTables(ctx, db, stmt)
	case *ast.TruncateTableStmt:
		return c.Truncate(ctx, db, stmt.Table)
	case *ast.RecoverTableStmt:
		if stmt.Table == nil || stmt.JobNum != 0 {
			return nil, schema.NotSupported("RECOVER TABLE BY JOB")
		}
		return c.Recover(ctx, db, stmt.Table, "")
	case *ast.FlashBackTableStmt:
		return c.Recover(ctx, db, stmt.Table, stmt.NewName)
	case *ast.RenameTableStmt:
		return nil, c.RenameTables(ctx, db, stmt.TableToTables)
	case *ast.CreateViewStmt:
		return nil, s.createView(ctx, stmt)
	}
	alter, err := asAlterTable(s.Node)
	if alter == nil && err == nil {
		err = sqlerr.StatementNotSupported(s.Text)
	}
	if err != nil {
		return nil, err
	}
	return c.AlterTable(ctx, db, alter, s.jobSettings())
}

// jobSettings returns the session settings with which an ALTER TABLE job converts values.
func (s *Statement) jobSettings() catalog.Settings {
	return catalog.Settings{SQLMode: s.Vars.Text("sql_mode"), TimeZone: s.Vars.Text("time_zone"), Now: s.Now.UnixMicro()}
}

// asAlterTable returns ALTER TABLE, CREATE INDEX or DROP INDEX as an ALTER TABLE statement. It returns nil for other statements.
func asAlterTable(node ast.StmtNode) (*ast.AlterTableStmt, error) {
	var (
		table *ast.TableName
		spec  *ast.AlterTableSpec
	)
	switch stmt := node.(type) {
	case *ast.AlterTableStmt:
		return stmt, nil
	case *ast.CreateIndexStmt:
		con, err := constraintOf(stmt)
		if err != nil {
			return nil, err
		}
		table, spec = stmt.Table, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: con}
	case *ast.DropIndexStmt:
		if stmt.IsHypo {
			return nil, schema.NotSupported("hypothetical indexes")
		}
		table, spec = stmt.Table, &ast.AlterTableSpec{Tp: ast.AlterTableDropIndex, Name: stmt.IndexName, IfExists: stmt.IfExists}
	default:
		return nil, nil
	}
	alter := &ast.AlterTableStmt{Table: table, Specs: []*ast.AlterTableSpec{spec}}
	alter.SetText(nil, node.Text()) // for the DDL job
	return alter, nil
}

// constraintOf returns the definition of the index that CREATE INDEX adds.
func constraintOf(stmt *ast.CreateIndexStmt) (*ast.Constraint, error) {
	con := &ast.Constraint{
		Name: stmt.IndexName, Keys: stmt.IndexPartSpecifications, Option: stmt.IndexOption, IfNotExists: stmt.IfNotExists,
	}
	switch stmt.KeyType {
	case ast.IndexKeyTypeNone:
		con.Tp = ast.ConstraintIndex
	case ast.IndexKeyTypeFulltext:
		con.Tp = ast.ConstraintFulltext
	case ast.IndexKeyTypeVector:
		con.Tp = ast.ConstraintVector
	case ast.IndexKeyTypeUnique:
		con.Tp = ast.ConstraintUniq
	default:
		return nil, schema.NotSupported("this kind of index")
	}
	return con, nil
}

// exprCollation returns the collation to record for an expression of a table. As in MySQL, its literals have the default
// collation of utf8mb4 and not the connection's: SHOW CREATE TABLE prints them as _utf8mb4'...', and a dump has to keep their
// meaning.
func (s *Statement) exprCollation(t *schema.Table, text string) (string, error) {
	return planner.ExprCollation(t, text, s.Vars.Text(schema.UTF8MB4Collation))
}
