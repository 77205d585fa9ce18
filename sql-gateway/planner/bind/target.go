package bind

import (
	"cmp"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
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

	alias   *dialect.RowAlias
	aliases map[int]string // the names of the new row's columns under alias, by offset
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

// InsertTarget resolves the target of an INSERT or REPLACE.
func InsertTarget(ctx *Context, stmt *ast.InsertStmt) (*Target, error) {
	t, err := newTarget(ctx, InsertedTable(stmt), insertUse(stmt), "INSERT")
	if err != nil {
		return nil, err
	}
	t.alias = dialect.RowAliasOf(stmt)
	rule := privilege.Named
	if len(stmt.Columns) == 0 {
		rule = privilege.Wildcard
	}
	if t.View == nil {
		return t, t.resolve(ctx, stmt.Columns, rule, stmt.OnDuplicate, account.Update)
	}
	if len(stmt.PartitionNames) > 0 {
		return nil, sqlerr.New(mysql.ErrPartitionClauseOnNonpartitioned)
	}
	if t.View.isInsertable() {
		if err := t.View.checkJoin(stmt); err != nil {
			return nil, err
		}
		if err := t.resolve(ctx, stmt.Columns, rule, stmt.OnDuplicate, account.Update); err != nil || t.View.hasPlainColumns() {
			return t, err
		}
	}
	message := "The target table " + t.Guard.Table.Name + " of the INSERT is not insertable-into"
	return nil, &sqlerr.Error{Code: mysql.ErrNonInsertableTable, Message: message}
}

// LoadTarget is InsertTarget for LOAD DATA.
func LoadTarget(ctx *Context, stmt *ast.LoadDataStmt) (*Target, error) {
	use := privilege.Use{Need: account.Insert, Writes: true}
	if stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace {
		use.Need |= account.Delete
	}
	t, err := newTarget(ctx, stmt.Table, use, "LOAD")
	if err != nil {
		return nil, err
	}
	if t.View != nil && (!t.View.isInsertable() || len(t.View.tables) > 1) {
		return nil, sqlerr.New(mysql.ErrNonUpdatableTable, t.Table.Name, "LOAD")
	}
	columns := make([]*ast.ColumnName, len(stmt.ColumnsAndUserVars))
	for i, c := range stmt.ColumnsAndUserVars {
		columns[i] = c.ColumnName
	}
	return t, t.resolve(ctx, columns, privilege.Named, stmt.ColumnAssignments, account.Insert)
}

// newTarget resolves the name of a target, for a statement of the given kind.
func newTarget(ctx *Context, name *ast.TableName, use privilege.Use, kind string) (*Target, error) {
	g, err := ctx.Table(name, use)
	if err != nil {
		return nil, err
	}
	t := &Target{Table: g.Table, Guard: g}
	switch {
	case g.Table.Virtual:
		err = sqlerr.New(mysql.ErrNonUpdatableTable, g.Use.Table, kind)
	case g.Table.View != nil:
		t.View, err = bindViewTarget(ctx, g)
	}
	return t, err
}

// resolve resolves the column list, in which nil stands for a user variable, and the assignments, which require assignNeed.
func (t *Target) resolve(
	ctx *Context, columns []*ast.ColumnName, rule privilege.Rule, set []*ast.Assignment, assignNeed account.Privileges,
) (err error) {
	switch {
	case len(columns) > 0:
	case t.View != nil:
		columns = t.View.d.scope.columnNames(t.View.view.names)
	default:
		t.Columns = t.Table.Listed()
		for _, i := range t.Columns {
			if err := ctx.authorizeGuarded(t.Guard, t.Table.Columns[i].Name, account.Insert, rule); err != nil {
				return err
			}
		}
	}
	t.Columns = slices.Grow(t.Columns, len(columns))
	for _, c := range columns {
		offset, err := t.Column(ctx, c, account.Insert, rule)
		if err != nil {
			return err
		}
		t.Columns = append(t.Columns, offset)
	}
	t.Assigned = make([]int, len(set))
	for i, a := range set {
		if t.Assigned[i], err = t.Column(ctx, a.Column, assignNeed, privilege.Named); err != nil {
			return err
		}
	}
	if t.View != nil {
		base := cmp.Or(t.View.base, t.View.tables[0]) // a LOAD DATA may name only variables
		t.View.base, t.Table, t.Guard = base, base.table, base.guard
	}
	return t.aliasRow()
}

// Column resolves a column of the target, and returns its offset in the base table, or -1 if cn is nil.
func (t *Target) Column(ctx *Context, cn *ast.ColumnName, need account.Privileges, rule privilege.Rule) (int, error) {
	if cn == nil {
		return -1, nil
	}
	if t.View != nil {
		return t.View.column(cn, need, rule)
	}
	at := t.Table.ColumnOffset(cn.Name.O)
	if at < 0 || t.Table.Columns[at].Hidden {
		return 0, sqlerr.New(mysql.ErrBadField, cn.Name.O, "field list")
	}
	return at, ctx.authorizeGuarded(t.Guard, t.Table.Columns[at].Name, need, rule)
}
