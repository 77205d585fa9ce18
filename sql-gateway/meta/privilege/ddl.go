package privilege

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// CheckDDL returns an error if the account may not execute a schema change. temporary are the nodes of the statement that the
// caller has resolved to temporary tables, which need no privileges. Every other name denotes a permanent table. The query of a
// view or of CREATE TABLE ... SELECT is authorized when it is bound.
func (c *Checker) CheckDDL(node ast.StmtNode, temporary []*ast.TableName) error {
	c.temporary = temporary
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		return c.requireDatabase(n.Name.O, account.Create)
	case *ast.AlterDatabaseStmt:
		return c.requireDatabase(n.Name.O, account.Alter)
	case *ast.DropDatabaseStmt:
		return c.requireDatabase(n.Name.O, account.Drop)
	case *ast.CreateTableStmt:
		return c.createTable(n)
	case *ast.AlterTableStmt:
		return c.alterTable(n)
	case *ast.RenameTableStmt:
		for _, pair := range n.TableToTables {
			if err := c.rename(pair.OldTable, pair.NewTable); err != nil {
				return err
			}
		}
		return nil
	case *ast.TruncateTableStmt:
		return c.requireTable(n.Table, account.Drop)
	case *ast.DropTableStmt:
		return c.requireTables(n.Tables, account.Drop)
	case *ast.CreateIndexStmt:
		return c.requireTable(n.Table, account.Index)
	case *ast.DropIndexStmt:
		return c.requireTable(n.Table, account.Index)
	case *ast.CreateViewStmt:
		return c.createView(n)
	case *dialect.AlterViewStmt:
		return c.createView(n.CreateViewStmt)
	case *dialect.CreateMaterializedViewStmt:
		return c.createView(n.CreateViewStmt)
	case *dialect.DropMaterializedViewStmt:
		return c.requireTables(n.Tables, account.Drop)
	case *dialect.RefreshViewStmt:
		return c.requireTable(n.View, account.CreateView)
	case *program.CreateStmt:
		return c.createProgram(n)
	case *ast.DropProcedureStmt:
		return c.dropProgram(&dialect.DropRoutineStmt{DropProcedureStmt: n, Kind: string(program.Procedure)})
	case *dialect.DropRoutineStmt:
		return c.dropProgram(n)
	case *dialect.AlterRoutineStmt:
		return c.dropProgram(&dialect.DropRoutineStmt{DropProcedureStmt: n.DropProcedureStmt, Kind: n.Kind})
	default:
		return c.checkAdmin(node)
	}
}

func (c *Checker) createTable(n *ast.CreateTableStmt) error {
	need := account.Create
	if n.Select != nil {
		need |= account.Insert
	}
	if n.TemporaryKeyword != ast.TemporaryNone {
		if err := c.requireDatabase(n.Table.Schema.L, account.CreateTemporary); err != nil {
			return err
		}
	} else if err := c.requireTable(n.Table, need); err != nil {
		return err
	}
	if n.ReferTable != nil {
		return c.requireTable(n.ReferTable, account.Select)
	}
	return c.references(n.Table, n.Constraints)
}

// references requires REFERENCES on the parent of each foreign key, because a foreign key reveals which rows the parent has. A
// parent without a database is in that of the child.
func (c *Checker) references(child *ast.TableName, list []*ast.Constraint) error {
	for _, con := range list {
		if con == nil || con.Refer == nil || con.Refer.Table == nil {
			continue
		}
		parent := &ast.TableName{Schema: cmp.Or(con.Refer.Table.Schema, child.Schema), Name: con.Refer.Table.Name}
		if err := c.requireTable(parent, account.References); err != nil {
			return err
		}
	}
	return nil
}

func (c *Checker) alterTable(n *ast.AlterTableStmt) error {
	for _, spec := range n.Specs {
		if spec.Tp == ast.AlterTableRenameTable {
			if err := c.rename(n.Table, spec.NewTable); err != nil {
				return err
			}
		}
		switch spec.Tp {
		case ast.AlterTableDropPartition, ast.AlterTableTruncatePartition:
			if err := c.requireTable(n.Table, account.Drop); err != nil {
				return err
			}
		case ast.AlterTableExchangePartition:
			for _, name := range []*ast.TableName{n.Table, spec.NewTable} {
				if err := c.requireTable(name, account.Alter|account.Insert|account.Create|account.Drop); err != nil {
					return err
				}
			}
		}
		if err := c.references(n.Table, append([]*ast.Constraint{spec.Constraint}, spec.NewConstraints...)); err != nil {
			return err
		}
	}
	return c.requireTable(n.Table, account.Alter)
}

func (c *Checker) rename(from, to *ast.TableName) error {
	if err := c.requireTable(from, account.Alter|account.Drop); err != nil {
		return err
	}
	return c.requireTable(to, account.Create|account.Insert)
}

func (c *Checker) createView(n *ast.CreateViewStmt) error {
	need := account.CreateView
	if n.OrReplace {
		need |= account.Drop
	}
	if err := c.requireTable(n.ViewName, need); err != nil {
		return err
	}
	if c.isOther(n.Definer) {
		return c.requireGlobal(account.Super, "SUPER or SET_USER_ID", account.SetUserID)
	}
	return nil
}
