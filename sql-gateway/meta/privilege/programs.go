package privilege

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// This file has the privilege rules for stored programs.

func (c *Checker) createProgram(n *program.CreateStmt) error {
	if d := n.Definer; d != nil && account.NewName(d.Username, d.Hostname) != c.name() {
		if err := c.requireGlobal(account.Super, "SUPER or SET_USER_ID", account.SetUserID); err != nil {
			return err
		}
	}
	if n.Wasm {
		if err := c.requireGlobal(account.Super, "SUPER"); err != nil {
			return err
		}
	}
	if n.Kind == program.Event {
		return c.requireDatabase(n.Name.DB, account.Event)
	}
	if n.Kind != program.Trigger {
		return c.requireDatabase(n.Name.DB, account.CreateRoutine)
	}
	return c.requireTable(&ast.TableName{Schema: ast.NewCIStr(n.TriggerDB()), Name: ast.NewCIStr(n.Table.Name)}, account.Trigger)
}

// dropProgram checks dropping or altering a stored program. It requires TRIGGER, EVENT or ALTER ROUTINE, depending on the kind. A
// trigger or routine that does not exist needs no privilege.
func (c *Checker) dropProgram(n *dialect.DropRoutineStmt) error {
	db := cmp.Or(n.ProcedureName.Schema.L, c.db)
	if table, tr := c.schema.Trigger(db, n.ProcedureName.Name.L); n.Kind == "TRIGGER" && tr != nil {
		return c.requireTable(&ast.TableName{Schema: ast.NewCIStr(db), Name: ast.NewCIStr(table.Name)}, account.Trigger)
	}
	if n.Kind == string(program.Event) {
		return c.requireDatabase(db, account.Event)
	}
	if r := c.schema.Routine(n.Kind, db, n.ProcedureName.Name.L); r != nil && !OnRoutine(c.access, r, account.AlterRoutine) {
		return mysql.NewErr(mysql.ErrProcaccessDenied, "alter routine", c.name().User, c.name().Host, r.DB+"."+r.Name)
	}
	return nil
}
