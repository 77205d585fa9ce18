package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// MySQL error codes for changes through views that the parser's mysql package lacks.
const (
	errNotInsertable = 1471
	errJoinUpdate    = 1393
	errJoinDelete    = 1395
)

// ViewTarget is the base table of a view whose rows correspond to the rows of one table.
type ViewTarget struct {
	View  *schema.Table
	Table *schema.Table
	// guard leads from View through the nested views to Table.
	guard *privilege.Guard
	// exprs maps the lower-case names of the view's columns to expressions over the columns of Table.
	exprs map[string]ast.ExprNode
	names []string
	// alias is the name, in lower case, that an enclosing view gives to View; empty if there is none.
	alias string
	// where is the condition of the view and of all nested views. check is the part of it that written rows must satisfy. Either
	// may be nil.
	where, check ast.ExprNode
}

// findViewTarget returns the base table of a single-table view. If the view is not updatable, it returns MySQL's error for the
// statement kind, such as "INSERT".
func findViewTarget(ctx *Context, g *privilege.Guard, kind string) (*ViewTarget, error) {
	view := g.Table
	refused := sqlerr.New(mysql.ErrNonUpdatableTable, view.Name, kind)
	if kind == "INSERT" {
		refused = notInsertable(view)
	}
	stmt, err := parseView(view.View)
	if err != nil {
		return nil, refused
	}
	leave, err := ctx.enterView(g)
	if err != nil {
		return nil, err
	}
	defer leave()
	query, ok := stmt.(*ast.SelectStmt)
	if !ok || view.IsMaterialized() || !ctx.isUpdatable(query) || query.From.TableRefs.Right != nil {
		return nil, refused
	}
	ts, ok := query.From.TableRefs.Left.(*ast.TableSource)
	if !ok {
		return nil, refused
	}
	name, ok := ts.Source.(*ast.TableName)
	if !ok {
		return nil, refused
	}
	inner, err := ctx.Table(name, privilege.Use{}) // the caller authorizes its action along the guards
	if err != nil {
		return nil, invalidViewError(view, err)
	}
	base := inner.Table
	below := &ViewTarget{View: base, Table: base, guard: inner, exprs: map[string]ast.ExprNode{}}
	if base.View != nil {
		if below, err = findViewTarget(ctx, inner, kind); err != nil {
			return nil, invalidViewError(view, err)
		}
	} else if base.Virtual {
		return nil, refused
	} else {
		for _, c := range base.Columns {
			below.exprs[strings.ToLower(c.Name)] = &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(c.Name)}}
		}
	}
	below.alias = ts.AsName.L
	return below.wrap(g, query), nil
}

func notInsertable(view *schema.Table) error {
	return &sqlerr.Error{Code: errNotInsertable, Message: "The target table " + view.Name + " of the INSERT is not insertable-into"}
}

// wrap returns the target for a view that selects from t.
func (t *ViewTarget) wrap(g *privilege.Guard, query *ast.SelectStmt) *ViewTarget {
	view := g.Table
	out := &ViewTarget{View: view, Table: t.Table, exprs: make(map[string]ast.ExprNode, len(view.Columns))}
	for i, c := range view.Columns {
		name := strings.ToLower(c.Name)
		out.names = append(out.names, name)
		out.exprs[name] = t.Restate(query.Fields.Fields[i].Expr)
	}
	out.guard = guardThrough(g, t.guard, "", out.names, out.exprs)
	var own ast.ExprNode
	if query.Where != nil {
		own = t.Restate(query.Where)
	}
	out.where = astutil.And(own, t.where)
	switch view.View.CheckOption {
	case "":
		out.check = t.check
	case "LOCAL":
		out.check = astutil.And(own, t.check)
	default:
		out.check = out.where
	}
	return out
}

// guardThrough returns the guard for writing through a view to base. The view's columns are given by their names, and as
// expressions in which the base table has the alias leaf.
func guardThrough(view, base *privilege.Guard, leaf string, names []string, exprs map[string]ast.ExprNode) *privilege.Guard {
	g := &privilege.Guard{Table: view.Table, Use: view.Use, Base: base, Columns: map[string]string{}}
	for _, name := range slices.Backward(names) {
		if plain, ok := exprs[name].(*ast.ColumnNameExpr); ok && plain.Name.Table.L == leaf {
			g.Columns[plain.Name.Name.L] = name
		}
	}
	return g
}

// Restate rewrites an expression over the view's columns to one over the columns of the base table.
func (t *ViewTarget) Restate(e ast.ExprNode) ast.ExprNode {
	return astutil.RewriteCopy(e, func(n ast.Node) bool { // a prepared statement keeps its tree
		switch n.(type) {
		case *ast.SubqueryExpr, *ast.ValuesExpr, ast.ValueExpr: // subqueries have their own scope; VALUES() is replaced as a whole
			return false
		}
		return true
	}, t.restateColumn)
}

// restateColumn replaces a reference to a column of the view.
func (t *ViewTarget) restateColumn(n ast.Node) ast.Node {
	switch n := n.(type) {
	case *ast.ColumnNameExpr:
		qualifier := cmp.Or(t.alias, strings.ToLower(t.View.Name))
		if e := t.exprs[n.Name.Name.L]; e != nil && (n.Name.Table.L == "" || n.Name.Table.L == qualifier) {
			return e
		}
	case *ast.ValuesExpr:
		if n.Column == nil {
			return n
		}
		if plain := t.column(n.Column.Name.Name.L); plain != nil {
			return &ast.ValuesExpr{Column: &ast.ColumnNameExpr{Name: plain}}
		}
	}
	return n
}

// column returns the base table column for a view column, or nil if the view column is computed.
func (t *ViewTarget) column(name string) *ast.ColumnName {
	if plain, ok := t.exprs[strings.ToLower(name)].(*ast.ColumnNameExpr); ok {
		return plain.Name
	}
	return nil
}

// insert rewrites an INSERT into the view to one into the base table.
func (t *ViewTarget) insert(stmt *ast.InsertStmt) (*ast.InsertStmt, error) {
	out := *stmt
	names := t.names
	if len(stmt.Columns) > 0 {
		names = nil
		for _, c := range stmt.Columns {
			names = append(names, c.Name.L)
		}
	}
	out.Columns = nil
	for _, name := range names {
		if t.exprs[name] == nil {
			return nil, sqlerr.New(mysql.ErrBadField, name, "field list")
		}
		plain := t.column(name)
		if plain == nil {
			return nil, sqlerr.New(mysql.ErrNonupdateableColumn, name)
		}
		out.Columns = append(out.Columns, plain)
	}
	seen := map[string]bool{}
	for _, name := range t.names {
		plain := t.column(name)
		if plain == nil || seen[plain.Name.L] {
			return nil, notInsertable(t.View)
		}
		seen[plain.Name.L] = true
	}
	for _, row := range stmt.Lists {
		for _, e := range row {
			if err := t.refuseRenamed(e, "the values of an INSERT"); err != nil {
				return nil, err
			}
		}
	}
	out.OnDuplicate = nil
	for _, a := range stmt.OnDuplicate {
		if HasSubquery(a.Expr) {
			if err := t.refuseRenamed(a.Expr, "ON DUPLICATE KEY UPDATE with a subquery"); err != nil {
				return nil, err
			}
		}
		plain := t.column(a.Column.Name.L)
		if plain == nil {
			return nil, sqlerr.New(mysql.ErrNonupdateableColumn, a.Column.Name.O)
		}
		out.OnDuplicate = append(out.OnDuplicate, &ast.Assignment{Column: plain, Expr: t.Restate(a.Expr)})
	}
	return &out, nil
}

// refuseRenamed rejects an expression that will be bound against the base table if a view column's name in it denotes another
// column there.
func (t *ViewTarget) refuseRenamed(e ast.ExprNode, clause string) error {
	for _, cn := range namedColumns([]*ast.Assignment{{Expr: e}}) {
		plain := t.column(cn.Name.L)
		inTable := slices.ContainsFunc(t.Table.Columns, func(c *schema.Column) bool { return strings.EqualFold(c.Name, cn.Name.O) })
		if cn.Table.L == "" && inTable && plain != nil && plain.Name.L != cn.Name.L {
			return sqlerr.NotSupported("the renamed view column %s in %s", cn.Name.O, clause)
		}
	}
	return nil
}

// load rewrites a LOAD DATA into the view to one into the base table.
func (t *ViewTarget) load(stmt *ast.LoadDataStmt) (*ast.LoadDataStmt, error) {
	out := *stmt
	fields := stmt.ColumnsAndUserVars
	if len(fields) == 0 {
		for _, name := range t.names {
			fields = append(fields, &ast.ColumnNameOrUserVar{ColumnName: &ast.ColumnName{Name: ast.NewCIStr(name)}})
		}
	}
	out.ColumnsAndUserVars, out.ColumnAssignments = nil, nil
	for _, f := range fields {
		if f.ColumnName != nil {
			plain, err := t.writableColumn(f.ColumnName)
			if err != nil {
				return nil, err
			}
			f = &ast.ColumnNameOrUserVar{ColumnName: plain}
		}
		out.ColumnsAndUserVars = append(out.ColumnsAndUserVars, f)
	}
	for _, a := range stmt.ColumnAssignments {
		plain, err := t.writableColumn(a.Column)
		if err != nil {
			return nil, err
		}
		out.ColumnAssignments = append(out.ColumnAssignments, &ast.Assignment{Column: plain, Expr: t.Restate(a.Expr)})
	}
	return &out, nil
}

// writableColumn returns the base table column for a view column that is assigned. It fails if the column is unknown or computed.
func (t *ViewTarget) writableColumn(name *ast.ColumnName) (*ast.ColumnName, error) {
	if t.exprs[name.Name.L] == nil {
		return nil, sqlerr.New(mysql.ErrBadField, name.Name.O, "field list")
	}
	if plain := t.column(name.Name.L); plain != nil {
		return plain, nil
	}
	return nil, sqlerr.New(mysql.ErrNonupdateableColumn, name.Name.O)
}

// ViewCheck is a bound condition of a view.
type ViewCheck struct {
	*RowExpr
	View *schema.Table
}

// Check binds the condition that written rows must satisfy. It returns nil if there is none.
func (t *ViewTarget) Check(ctx *Context) (*ViewCheck, error) {
	return t.bindCondition(ctx, t.check, "changes through a view WITH CHECK OPTION")
}

// Filter binds the condition that the rows of the view satisfy. It returns nil if there is none.
func (t *ViewTarget) Filter(ctx *Context) (*ViewCheck, error) {
	return t.bindCondition(ctx, t.where, "replacing a row through a view")
}

func (t *ViewTarget) bindCondition(ctx *Context, cond ast.ExprNode, purpose string) (*ViewCheck, error) {
	if cond == nil {
		return nil, nil
	}
	if HasSubquery(cond) {
		return nil, sqlerr.NotSupported("%s whose condition has a subquery", purpose)
	}
	// The condition joins those of all nested views. Its functions are called as their definer only if they have the same one.
	base, in := t.guard.Base, *ctx
	for in.view = base.Use.View; base.Base != nil; base = base.Base {
		if base.Base.Use.View.Definer != in.definer() {
			in.view = nil
		}
	}
	fields := tableFields(t.Table)
	for i := range fields {
		fields[i].Guard = base
	}
	return bindToFixpoint(&in, cond, func(b *builder) (*ViewCheck, error) {
		r := new(RowExprs)
		var c *clause
		c, r.Cols = rowClause(b, fields, nil)
		defer b.UseCollation(t.View.View.Collate)()
		e, err := c.build(cond)
		if err != nil {
			return nil, err
		}
		row, err := r.rowExpr(e)
		return &ViewCheck{row, t.View}, err
	})
}

// UpdateCheck binds the CHECK OPTION of a view that an UPDATE has been bound to change. It returns nil if there is none.
func UpdateCheck(ctx *Context, view *schema.Table) (*ViewCheck, error) {
	g := &privilege.Guard{Table: view, Use: privilege.Use{DB: view.DB, Table: view.Name, Writes: true}}
	base, err := findViewTarget(ctx, g, "UPDATE")
	switch {
	case err == nil:
		return base.Check(ctx)
	case checksRows(ctx, view):
		return nil, sqlerr.NotSupported("UPDATE through a view of several tables WITH CHECK OPTION")
	}
	return nil, nil // a join view without CHECK OPTION
}

// checksRows reports whether a view, or a view that it reads, has a CHECK OPTION.
func checksRows(ctx *Context, view *schema.Table) bool {
	if view.View == nil {
		return false
	}
	stmt, err := dialect.ParseStored(view.View.Select)
	if view.View.CheckOption != "" || err != nil {
		return true
	}
	return astutil.Contains(stmt, func(name *ast.TableName) bool {
		t, err := ctx.trustedTable(cmp.Or(name.Schema.O, view.DB), name.Name.O)
		return err == nil && checksRows(ctx, t)
	})
}
