package privilege

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// The rules of stored programs.

func (c *Checker) createProgram(n *program.CreateStmt) error {
	if d := n.Definer; d != nil && account.NewName(d.Username, d.Hostname) != c.client.Account() {
		if err := c.global(account.Super, "SUPER or SET_USER_ID", account.SetUserID); err != nil {
			return err
		}
	}
	if n.Kind == program.Event {
		return c.database(n.Name.DB, account.Event)
	}
	if n.Kind != program.Trigger {
		return c.database(n.Name.DB, account.CreateRoutine)
	}
	return c.table(&ast.TableName{Schema: ast.NewCIStr(n.Table.DB), Name: ast.NewCIStr(n.Table.Name)}, account.Trigger)
}

// dropProgram asks for what its creation did. What there is not can be dropped by everybody.
func (c *Checker) dropProgram(n *dialect.DropRoutineStmt) error {
	db := cmp.Or(n.ProcedureName.Schema.L, c.db)
	if table, tr := c.schema.Trigger(db, n.ProcedureName.Name.L); n.Kind == "TRIGGER" && tr != nil {
		return c.table(&ast.TableName{Schema: ast.NewCIStr(db), Name: ast.NewCIStr(table.Name)}, account.Trigger)
	}
	if n.Kind == string(program.Event) {
		return c.database(db, account.Event)
	}
	if r := c.schema.Routine(n.Kind, db, n.ProcedureName.Name.L); r != nil && !OnRoutine(c.access, r, account.AlterRoutine) {
		return mysql.NewErr(mysql.ErrProcaccessDenied, "alter routine", c.access.Account.User, c.access.Account.Host, r.DB+"."+r.Name)
	}
	return nil
}
