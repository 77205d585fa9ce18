package privilege

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// This file has the privilege rules for most statements. A statement without a rule requires SUPER.

// Check returns an error if the account may not execute the statement.
func (c *Checker) Check(node ast.StmtNode) error {
	switch n := node.(type) {
	case *ast.SelectStmt:
		if n.SelectIntoOpt != nil {
			return c.requireGlobal(account.File, "FILE")
		}
		return c.checkTableUses(n)
	case *ast.SetOprStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.DoStmt, *ast.CallStmt:
		return c.checkTableUses(n)
	case *dml.BulkInsert:
		return c.checkTableUses(n.InsertStmt)
	case *ast.LoadDataStmt:
		if n.FileLocRef != ast.FileLocClient && !c.access.Has(account.File) {
			return c.denied()
		}
		return c.checkTableUses(n)
	case *ast.ExplainStmt:
		return c.explain(n.Stmt)
	case *ast.TraceStmt:
		return c.explain(n.Stmt)
	case *ast.ShowStmt:
		return c.show(n)
	case *ast.UseStmt:
		return c.Visible(n.DBName)
	case *ast.SetStmt:
		return c.set(n)
	case *ast.LockTablesStmt:
		for _, l := range n.TableLocks {
			if err := c.requireDatabase(l.Table.Schema.L, account.LockTables); err != nil {
				return err
			}
			if err := c.requireTable(l.Table, account.Select); err != nil {
				return err
			}
		}
		return nil
	case *ast.BeginStmt, *ast.CommitStmt, *ast.RollbackStmt, *ast.SavepointStmt, *ast.ReleaseSavepointStmt,
		*ast.SetRoleStmt, *ast.PrepareStmt,
		*ast.ExecuteStmt, *ast.DeallocateStmt, *ast.UnlockTablesStmt, *ast.HelpStmt, *ast.ExplainForStmt, *ast.SetSessionStatesStmt,
		*ast.SetResourceGroupStmt: // see Session.setResourceGroup
		return nil // these affect only the session; KILL and EXPLAIN FOR check the connection's owner when they run
	case *ast.KillStmt:
		if n.Expr != nil {
			return c.checkTableUses(n.Expr)
		}
		return nil
	}
	if known, err := c.checkDDL(node); known {
		return err
	}
	return c.checkAdmin(node)
}

// explain requires the privileges of the explained statement, and SHOW VIEW on its views.
func (c *Checker) explain(node ast.StmtNode) error {
	if show, ok := node.(*ast.ShowStmt); ok {
		return c.show(show)
	}
	if err := c.Check(node); err != nil {
		return err
	}
	for _, u := range c.find(node, false) {
		if own, _ := c.access.Table(u.db, u.name); u.table != nil && u.table.View != nil && own&account.ShowView == 0 {
			return mysql.NewErr(codeViewNotShown)
		}
	}
	return nil
}

// codeViewNotShown is ER_VIEW_NO_EXPLAIN.
const codeViewNotShown = 1345

// checkDDL checks statements that change the schema. known is false for other statements.
func (c *Checker) checkDDL(node ast.StmtNode) (known bool, err error) {
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		return true, c.requireDatabase(n.Name.O, account.Create)
	case *ast.AlterDatabaseStmt:
		return true, c.requireDatabase(n.Name.O, account.Alter)
	case *ast.DropDatabaseStmt:
		return true, c.requireDatabase(n.Name.O, account.Drop)
	case *ast.CreateTableStmt:
		return true, c.createTable(n)
	case *ast.AlterTableStmt:
		return true, c.alterTable(n)
	case *ast.RenameTableStmt:
		for _, pair := range n.TableToTables {
			if err := c.rename(pair.OldTable, pair.NewTable); err != nil {
				return true, err
			}
		}
		return true, nil
	case *ast.TruncateTableStmt:
		return true, c.requireTable(n.Table, account.Drop)
	case *ast.DropTableStmt:
		return true, c.requireTables(n.Tables, account.Drop)
	case *ast.CreateIndexStmt:
		return true, c.requireTable(n.Table, account.Index)
	case *ast.DropIndexStmt:
		return true, c.requireTable(n.Table, account.Index)
	case *ast.CreateViewStmt:
		return true, c.createView(n)
	case *dialect.AlterViewStmt:
		return true, c.createView(n.CreateViewStmt)
	case *program.CreateStmt:
		return true, c.createProgram(n)
	case *ast.DropProcedureStmt:
		return true, c.dropProgram(&dialect.DropRoutineStmt{DropProcedureStmt: n, Kind: string(program.Procedure)})
	case *dialect.DropRoutineStmt:
		return true, c.dropProgram(n)
	case *dialect.AlterRoutineStmt:
		return true, c.dropProgram(&dialect.DropRoutineStmt{DropProcedureStmt: n.DropProcedureStmt, Kind: n.Kind})
	default:
		return false, nil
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
	if err := c.references(n.Constraints); err != nil {
		return err
	}
	if n.Select != nil {
		return c.checkTableUses(n.Select)
	}
	return nil
}

// references requires REFERENCES on the parent of each foreign key, because a foreign key reveals which rows the parent has.
func (c *Checker) references(list []*ast.Constraint) error {
	for _, con := range list {
		if con.Refer != nil && con.Refer.Table != nil {
			if err := c.requireTable(con.Refer.Table, account.References); err != nil {
				return err
			}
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
		if spec.Constraint != nil {
			if err := c.references([]*ast.Constraint{spec.Constraint}); err != nil {
				return err
			}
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
	if d := n.Definer; d != nil && !d.CurrentUser && account.NewName(d.Username, d.Hostname) != c.client.Account() {
		if err := c.requireGlobal(account.Super, "SUPER or SET_USER_ID", account.SetUserID); err != nil {
			return err
		}
	}
	return c.checkTableUses(n.Select)
}

func (c *Checker) restore() error {
	return c.requireGlobal(account.Super, "SUPER or RESTORE_ADMIN", "RESTORE_ADMIN")
}

// checkAdmin checks administrative statements and all others without a rule of their own.
func (c *Checker) checkAdmin(node ast.StmtNode) error {
	switch n := node.(type) {
	case *ast.FlushStmt:
		switch n.Tp {
		case ast.FlushTables:
			return c.requireGlobal(account.Reload, "RELOAD or FLUSH_TABLES", "FLUSH_TABLES")
		case ast.FlushStatus:
			return c.requireGlobal(account.Reload, "RELOAD or FLUSH_STATUS", "FLUSH_STATUS")
		}
		return c.requireGlobal(account.Reload, "RELOAD")
	case *dialect.PurgeLogsStmt:
		return c.requireGlobal(account.Super, "SUPER or BINLOG_ADMIN", "BINLOG_ADMIN")
	case *ast.AnalyzeTableStmt:
		return c.requireTables(n.TableNames, account.Select|account.Insert)
	case *ast.OptimizeTableStmt:
		return c.requireTables(n.Tables, account.Select|account.Insert)
	case *dialect.TableStmt:
		if n.Op == "repair" || n.Op == "optimize" {
			return c.requireTables(n.Tables, account.Select|account.Insert)
		}
		for _, name := range n.Tables {
			if err := c.AnyOn(name, c.db, "SELECT", true); err != nil {
				return err
			}
		}
		return nil
	case *ast.SplitRegionStmt:
		return c.requireTable(n.Table, account.Alter)
	case *ast.CreateResourceGroupStmt, *ast.AlterResourceGroupStmt, *ast.DropResourceGroupStmt,
		*ast.AddQueryWatchStmt, *ast.DropQueryWatchStmt:
		return c.requireGlobal(account.Super, "SUPER or RESOURCE_GROUP_ADMIN", "RESOURCE_GROUP_ADMIN")
	case *ast.ShutdownStmt, *ast.RestartStmt:
		return c.requireGlobal(account.Shutdown, "SHUTDOWN")
	case *ast.BRIEStmt:
		if n.Kind == ast.BRIEKindRestore {
			return c.restore()
		}
		return c.requireGlobal(account.Super, "SUPER or BACKUP_ADMIN", "BACKUP_ADMIN")
	case *dialect.RestoreStmt:
		return c.restore()
	case *dialect.ReplicationStmt:
		if n.Op == dialect.ResetReplica {
			return c.requireGlobal(account.Reload, "RELOAD")
		}
		return c.requireGlobal(account.Super, "SUPER or REPLICATION_SLAVE_ADMIN", "REPLICATION_SLAVE_ADMIN")
	}
	if known, err := c.checkAccountStmt(node); known {
		return err
	}
	return c.requireGlobal(account.Super, "SUPER")
}

// show checks SHOW statements. Listings that are filtered by the account's privileges need no check here.
func (c *Checker) show(n *ast.ShowStmt) error {
	if n.Where != nil {
		if err := c.checkTableUses(n.Where); err != nil {
			return err
		}
	}
	db := strings.ToLower(n.DBName)
	if db == "" {
		db = c.db
	}
	switch n.Tp {
	case ast.ShowTables, ast.ShowTableStatus, ast.ShowOpenTables, ast.ShowTriggers, ast.ShowEvents, ast.ShowCreateDatabase:
		return c.Visible(db)
	case ast.ShowCreateTable, ast.ShowCreateView:
		return c.showCreate(n.Table)
	case ast.ShowColumns, ast.ShowIndex:
		return c.AnyOn(n.Table, db, "SELECT", true)
	case ast.ShowMasterStatus, ast.ShowBinlogStatus, ast.ShowReplicaStatus, dialect.ShowSlaveStatus, dialect.ShowBinaryLogs:
		return c.requireGlobal(account.Super|account.ReplicationClient, "SUPER, REPLICATION CLIENT")
	case dialect.ShowReplicas, dialect.ShowLogEvents:
		return c.requireGlobal(account.ReplicationSlave, "REPLICATION SLAVE")
	case dialect.ShowEngineStatus:
		return c.requireGlobal(account.Process, "PROCESS")
	case ast.ShowRegions:
		return c.AnyOn(n.Table, db, "SELECT", false)
	case ast.ShowGrants:
		if c.isOther(n.User) && c.requireDatabase("mysql", account.Select) != nil {
			return c.tableDenied("SELECT", "user")
		}
	case ast.ShowCreateUser:
		if c.isOther(n.User) {
			return c.requireDatabase("mysql", account.Select)
		}
	}
	return nil
}

// AnyOn returns an error unless the account has some privilege on the table. Among database-level and global privileges, only
// SELECT counts. Column-level privileges count if columns is true.
func (c *Checker) AnyOn(name *ast.TableName, db, command string, columns bool) error {
	if name.Schema.L != "" {
		db = name.Schema.L
	}
	own, onColumns := c.access.OnlyTable(db, name.Name.L)
	if columns {
		own |= onColumns
	}
	if db == "" || IsSystemDB(db) || c.isTemporary(db, name.Name.L) ||
		own&account.OnTable != 0 || c.access.Database(db)&account.Select != 0 {
		return nil
	}
	return c.tableDenied(command, name.Name.O)
}

func (c *Checker) showCreate(name *ast.TableName) error {
	db := name.Schema.L
	if db == "" {
		db = c.db
	}
	if t, err := c.schema.Table(db, name.Name.L); err == nil && t.View != nil {
		return c.requireTable(name, account.Select|account.ShowView)
	}
	own, _ := c.access.Table(db, name.Name.L)
	if db == "" || IsSystemDB(db) || own&account.OnTable != 0 || c.isTemporary(db, name.Name.L) {
		return nil
	}
	return c.tableDenied("SHOW", name.Name.O)
}
