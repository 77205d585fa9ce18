package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Returning binds the RETURNING clause of stmt, whose INSERT or REPLACE is insert. It returns the columns of the result, and their
// expressions over a row of the table. These are valid for one execution.
func Returning(
	ctx *Context, insert *ast.InsertStmt, stmt *dialect.ReturningStmt,
) (fields []logical.Field, runs []*scalar.Run, err error) {
	guard, err := ctx.Table(InsertedTable(insert), privilege.Use{Need: account.Select, Writes: true})
	if err != nil {
		return nil, nil, err
	}
	t := guard.Table
	if t.View != nil {
		return nil, nil, sqlerr.NotSupported("RETURNING from a view")
	}
	items, err := returningItems(ctx, guard, stmt)
	if err != nil {
		return nil, nil, err
	}
	columns := tableFields(t)[:len(t.Named())]
	for i := range columns {
		columns[i].OrigName, columns[i].OrigTable, columns[i].Guard = columns[i].Name, t.Name, guard
	}
	b := newBuilder(ctx)
	b.vars = &userVars{root: stmt.List}
	c, cols := rowClause(b, columns, nil)
	c.where = "RETURNING"
	offsets := scalar.OffsetsOf(cols)
	for _, item := range items {
		e, err := c.build(item.Expr)
		if err != nil {
			return nil, nil, err
		}
		if e.CallsStored() || len(b.scalars) > 0 {
			return nil, nil, sqlerr.NotSupported("a stored function in RETURNING")
		}
		var f logical.Field
		if _, named := astutil.Unparen(item.Expr).(*ast.ColumnNameExpr); named && e.IsCol() {
			f = columns[offsets[e.Col]]
		}
		f.Name, f.Type = fieldLabel(item), e.Type
		program, err := scalar.NewProgram(e, offsets)
		if err != nil {
			return nil, nil, err
		}
		run, err := program.Begin(ctx.Expr, scalar.FirstValues(b.Params))
		if err != nil {
			return nil, nil, err
		}
		fields, runs = append(fields, f), append(runs, run)
	}
	return fields, runs, nil
}

// returningItems expands the wildcards of a RETURNING list. It rejects values that may change between the rows of stmt, because the
// list is bound once, before the first row is written.
func returningItems(ctx *Context, g *privilege.Guard, stmt *dialect.ReturningStmt) (items []*ast.SelectField, err error) {
	t, list := g.Table, stmt.List
	switch {
	case astutil.Contains(list, isSubquery):
		return nil, sqlerr.NotSupported("a subquery in RETURNING")
	case astutil.Contains(list, func(v *ast.VariableExpr) bool { return !v.IsSystem }):
		return nil, sqlerr.NotSupported("a user variable in RETURNING")
	case ReadsAssigned(list, stmt):
		return nil, sqlerr.NotSupported("LAST_INSERT_ID() in RETURNING of a statement that sets it")
	}
	for _, item := range list.Fields {
		w := item.WildCard
		if w == nil {
			items = append(items, item)
			continue
		}
		if w.Table.O != "" && !strings.EqualFold(w.Table.O, t.Name) || w.Schema.O != "" && !strings.EqualFold(w.Schema.O, t.DB) {
			return nil, sqlerr.New(mysql.ErrBadTable, w.Table.O)
		}
		for _, i := range t.Listed() {
			if err := ctx.authorizeGuarded(g, t.Columns[i].Name, account.Select, privilege.Wildcard); err != nil {
				return nil, err
			}
			name := &ast.ColumnName{Name: ast.NewCIStr(t.Columns[i].Name)}
			items = append(items, &ast.SelectField{Expr: &ast.ColumnNameExpr{Name: name}})
		}
	}
	return items, nil
}
