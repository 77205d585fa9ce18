package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Target is the base table that an INSERT or LOAD DATA writes, with the columns that the statement names.
type Target struct {
	Table *schema.Table
	// Guard protects the table's columns in the statement's expressions; see logical.Field.
	Guard *privilege.Guard
	// View is nil if the statement names the table itself.
	View *ViewTarget
	// Columns are the offsets for the column list, or of all visible columns if there is none. A user variable has -1.
	Columns []int
	// Assigned are the offsets for ON DUPLICATE KEY UPDATE, or for the SET clause of LOAD DATA.
	Assigned []int
}

// InsertedTable returns the name of the table or view in an INSERT.
func InsertedTable(stmt *ast.InsertStmt) *ast.TableName {
	return stmt.Table.TableRefs.Left.(*ast.TableSource).Source.(*ast.TableName)
}

func insertUse(stmt *ast.InsertStmt) privilege.Use {
	use := privilege.Use{Need: account.Insert, Writes: true}
	if stmt.IsReplace {
		use.Need |= account.Delete
	}
	if len(stmt.OnDuplicate) > 0 {
		use.Need |= account.Update
	}
	return use
}

// InsertTarget resolves the target of an INSERT or REPLACE. If that is a view, the returned statement names the columns of the base
// table. Otherwise it is stmt.
func InsertTarget(ctx *Context, stmt *ast.InsertStmt) (*Target, *ast.InsertStmt, error) {
	g, err := ctx.Table(InsertedTable(stmt), insertUse(stmt))
	if err != nil {
		return nil, nil, err
	}
	t, rule := &Target{Table: g.Table, Guard: g}, privilege.Named
	if len(stmt.Columns) == 0 {
		rule = privilege.Wildcard
	}
	switch {
	case g.Table.View != nil && len(stmt.PartitionNames) > 0:
		err = sqlerr.New(mysql.ErrPartitionClauseOnNonpartitioned)
	case g.Table.View != nil:
		if t.View, err = findInsertTarget(ctx, g, stmt); err == nil {
			stmt, err = t.View.insert(stmt)
		}
	case g.Table.Virtual:
		err = sqlerr.New(mysql.ErrNonUpdatableTable, g.Use.Table, "INSERT")
	}
	if err == nil {
		err = t.resolve(ctx, stmt.Columns, rule, stmt.OnDuplicate, account.Update)
	}
	return t, stmt, err
}

// LoadTarget is InsertTarget for LOAD DATA.
func LoadTarget(ctx *Context, stmt *ast.LoadDataStmt) (*Target, *ast.LoadDataStmt, error) {
	use := privilege.Use{Need: account.Insert, Writes: true}
	if stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace {
		use.Need |= account.Delete
	}
	g, err := ctx.Table(stmt.Table, use)
	if err != nil {
		return nil, nil, err
	}
	t := &Target{Table: g.Table, Guard: g}
	switch {
	case g.Table.Virtual:
		err = sqlerr.New(mysql.ErrNonUpdatableTable, g.Table.Name, "LOAD")
	case g.Table.View != nil:
		if t.View, err = findViewTarget(ctx, g, "LOAD"); err == nil {
			stmt, err = t.View.load(stmt)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	columns := make([]*ast.ColumnName, len(stmt.ColumnsAndUserVars))
	for i, c := range stmt.ColumnsAndUserVars {
		columns[i] = c.ColumnName
	}
	return t, stmt, t.resolve(ctx, columns, privilege.Named, stmt.ColumnAssignments, account.Insert)
}

// resolve resolves the column list, in which nil stands for a user variable, and the assignments, which require assignNeed.
func (t *Target) resolve(
	ctx *Context, columns []*ast.ColumnName, rule privilege.Rule, set []*ast.Assignment, assignNeed account.Privileges,
) (err error) {
	if t.View != nil {
		need := t.Guard.Use.Need
		t.Table, t.Guard = t.View.Table, t.View.guard
		if err := ctx.authorizeGuarded(t.Guard.Base, "", need, privilege.Named); err != nil {
			return err
		}
	}
	if len(columns) == 0 {
		t.Columns = t.Table.Listed()
		for _, i := range t.Columns {
			if err := ctx.authorizeGuarded(t.Guard, t.Table.Columns[i].Name, account.Insert, rule); err != nil {
				return err
			}
		}
	} else {
		t.Columns = make([]int, len(columns))
	}
	for i, c := range columns {
		if t.Columns[i], err = t.column(ctx, c, account.Insert, rule); err != nil {
			return err
		}
	}
	t.Assigned = make([]int, len(set))
	for i, a := range set {
		if t.Assigned[i], err = t.column(ctx, a.Column, assignNeed, privilege.Named); err != nil {
			return err
		}
	}
	return nil
}

// column returns the offset of a column that is written, or -1 if cn is nil.
func (t *Target) column(ctx *Context, cn *ast.ColumnName, need account.Privileges, rule privilege.Rule) (int, error) {
	if cn == nil {
		return -1, nil
	}
	at := t.Table.ColumnOffset(cn.Name.O)
	if at < 0 || t.Table.Columns[at].Hidden {
		return 0, sqlerr.New(mysql.ErrBadField, cn.Name.O, "field list")
	}
	return at, ctx.authorizeGuarded(t.Guard, t.Table.Columns[at].Name, need, rule)
}
