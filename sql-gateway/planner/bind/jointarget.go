package bind

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errJoinWithoutColumns is ER_VIEW_NO_INSERT_FIELD_LIST.
const errJoinWithoutColumns = 1394

// findInsertTarget returns the base table of an INSERT into a view. An INSERT into a join view must list its columns, and they must
// all belong to one base table.
func findInsertTarget(ctx *Context, view *privilege.Guard, stmt *ast.InsertStmt) (*ViewTarget, error) {
	target, err := findViewTarget(ctx, view, "INSERT")
	if err == nil {
		return target, nil
	}
	j := &joinedView{ctx: ctx, view: view.Table, tables: map[string]*privilege.Guard{}, views: map[*privilege.View]*joinSource{}}
	if j.columns = j.expand(view); j.columns == nil || len(j.tables) < 2 {
		return nil, err
	}
	return j.target(stmt)
}

// joinedView is a view over an inner join. Its base tables may be in nested views.
type joinedView struct {
	ctx  *Context
	view *schema.Table
	// tables holds the base tables by the aliases that expressions use for them: #0, #1 and so on.
	tables  map[string]*privilege.Guard
	views   map[*privilege.View]*joinSource // the view itself and the nested ones
	columns *joinSource
	where   ast.ExprNode // the conjunction of all join and WHERE conditions
	checks  ast.ExprNode // the part of where that a CHECK OPTION enforces
}

// joinSource is a table or view in a join. exprs maps its column names to expressions over the base tables.
type joinSource struct {
	alias string
	names []string
	exprs map[string]ast.ExprNode
}

// expand returns the columns of a table or view, or nil if it is not updatable.
func (j *joinedView) expand(g *privilege.Guard) *joinSource {
	t := g.Table
	out := &joinSource{alias: strings.ToLower(t.Name), exprs: map[string]ast.ExprNode{}}
	if t.View == nil {
		if t.Virtual {
			return nil
		}
		leaf := ast.NewCIStr(fmt.Sprint("#", len(j.tables)))
		j.tables[leaf.L] = g
		for _, c := range t.Named() {
			name := strings.ToLower(c.Name)
			out.names = append(out.names, name)
			out.exprs[name] = &ast.ColumnNameExpr{Name: &ast.ColumnName{Table: leaf, Name: ast.NewCIStr(c.Name)}}
		}
		return out
	}
	stmt, err := parseView(t.View)
	if err != nil {
		return nil
	}
	leave, err := j.ctx.enterView(g)
	if err != nil {
		return nil
	}
	defer leave()
	j.views[j.ctx.view] = out
	query, ok := stmt.(*ast.SelectStmt)
	if !ok || t.IsMaterialized() || !j.ctx.isUpdatable(query) {
		return nil
	}
	outer := j.where
	j.where = nil
	sources, ok := j.from(query.From.TableRefs)
	if !ok {
		return nil
	}
	if query.Where != nil {
		j.where = astutil.And(j.where, sources.toBaseTables(query.Where))
	}
	for i, c := range t.Columns {
		name := strings.ToLower(c.Name)
		out.names = append(out.names, name)
		out.exprs[name] = sources.toBaseTables(query.Fields.Fields[i].Expr)
	}
	if t.View.CheckOption != "" {
		j.checks = astutil.And(j.checks, j.where)
	}
	j.where = astutil.And(outer, j.where)
	return out
}

type joinSources []*joinSource

// from expands the tables of a FROM clause. ok is false for outer joins, derived tables and anything else that is not updatable.
func (j *joinedView) from(node ast.ResultSetNode) (out joinSources, ok bool) {
	switch n := node.(type) {
	case *ast.Join:
		if n.Right != nil && n.Tp != ast.CrossJoin {
			return nil, false
		}
		if out, ok = j.from(n.Left); !ok || n.Right == nil {
			return out, ok
		}
		right, ok := j.from(n.Right)
		if !ok {
			return nil, false
		}
		for _, c := range n.Using {
			j.where = astutil.And(j.where, &ast.BinaryOperationExpr{Op: opcode.EQ, L: out.find("", c.Name.L), R: right.find("", c.Name.L)})
		}
		out = append(out, right...)
		if n.On != nil {
			j.where = astutil.And(j.where, out.toBaseTables(n.On.Expr))
		}
		return out, true
	case *ast.TableSource:
		name, ok := n.Source.(*ast.TableName)
		if !ok {
			return nil, false
		}
		t, err := j.ctx.Table(name, privilege.Use{}) // the caller authorizes its action along the guards
		if err != nil {
			return nil, false
		}
		src := j.expand(t)
		if src == nil {
			return nil, false
		}
		if n.AsName.L != "" {
			src.alias = n.AsName.L
		}
		return joinSources{src}, true
	}
	return nil, false
}

// find resolves a column name. If two tables have the column, the first one wins, as with USING.
func (s joinSources) find(table, name string) ast.ExprNode {
	for _, src := range s {
		if e := src.exprs[name]; e != nil && (table == "" || table == src.alias) {
			return e
		}
	}
	return nil
}

// toBaseTables rewrites an expression over the sources to one over the base tables.
func (s joinSources) toBaseTables(e ast.ExprNode) ast.ExprNode {
	return replaceColumns(e, func(n *ast.ColumnName) ast.ExprNode { return s.find(n.Table.L, n.Name.L) })
}

// replaceColumns replaces the column references unless with returns nil. It skips subqueries, which have their own scope.
func replaceColumns(e ast.ExprNode, with func(*ast.ColumnName) ast.ExprNode) ast.ExprNode {
	return astutil.Rewrite(e, func(n ast.Node) bool { return !isSubquery(n) }, func(n ast.Node) ast.Node {
		if c, ok := n.(*ast.ColumnNameExpr); ok {
			return cmp.Or[ast.ExprNode](with(c.Name), c)
		}
		return n
	})
}

// leafOf returns the alias of the base table that a view column comes from. ok is false for a computed column.
func (j *joinedView) leafOf(name string) (leaf string, ok bool) {
	plain, ok := j.columns.exprs[name].(*ast.ColumnNameExpr)
	if !ok {
		return "", false
	}
	return plain.Name.Table.L, true
}

// target checks that an INSERT writes to exactly one base table, and returns that table.
func (j *joinedView) target(stmt *ast.InsertStmt) (*ViewTarget, error) {
	full := j.view.DB + "." + j.view.Name
	if len(stmt.Columns) == 0 {
		return nil, &sqlerr.Error{Code: errJoinWithoutColumns,
			Message: "Can not insert into join view '" + full + "' without fields list"}
	}
	if stmt.IsReplace {
		return nil, &sqlerr.Error{Code: errJoinDelete, Message: "Can not delete from join view '" + full + "'"}
	}
	leaf := ""
	for _, c := range j.referencedColumns(stmt) {
		of, ok := j.leafOf(c.Name.L)
		switch {
		case j.columns.exprs[c.Name.L] == nil:
			return nil, sqlerr.New(mysql.ErrBadField, c.Name.O, "field list")
		case !ok:
			return nil, sqlerr.New(mysql.ErrNonupdateableColumn, c.Name.O)
		case leaf != "" && of != leaf:
			return nil, &sqlerr.Error{
				Code:    errJoinUpdate,
				Message: "Can not modify more than one base table through a join view '" + full + "'",
			}
		}
		leaf = of
	}
	seen := map[string]bool{}
	for _, name := range j.columns.names {
		plain, ok := j.columns.exprs[name].(*ast.ColumnNameExpr)
		if !ok || seen[plain.Name.String()] {
			return nil, notInsertable(j.view)
		}
		seen[plain.Name.String()] = true
	}
	return j.singleTableTarget(leaf), nil
}

// referencedColumns returns the view columns that an INSERT refers to.
func (j *joinedView) referencedColumns(stmt *ast.InsertStmt) []*ast.ColumnName {
	list := append([]*ast.ColumnName{}, stmt.Columns...)
	for _, a := range stmt.OnDuplicate {
		list = append(list, a.Column)
	}
	for _, c := range namedColumns(stmt.OnDuplicate) {
		if j.columns.exprs[c.Name.L] != nil { // other names are columns of an INSERT ... SELECT
			list = append(list, c)
		}
	}
	return list
}

// singleTableTarget returns the view as a ViewTarget over one base table. A new row has no matching rows in the other tables yet,
// so a CHECK OPTION sees their columns as NULL.
func (j *joinedView) singleTableTarget(leaf string) *ViewTarget {
	out := &ViewTarget{View: j.view, Table: j.tables[leaf].Table, guard: j.tables[leaf], exprs: map[string]ast.ExprNode{}}
	for v := out.guard.Use.View; v != nil; v = v.Use.View {
		out.guard = guardThrough(v.Guard, out.guard, leaf, j.views[v].names, j.views[v].exprs)
	}
	own := func(n *ast.ColumnName) ast.ExprNode {
		if n.Table.L != leaf {
			return ast.NewValueExpr(nil, "", "")
		}
		return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: n.Name}}
	}
	for _, name := range j.columns.names {
		if of, _ := j.leafOf(name); of == leaf {
			out.names, out.exprs[name] = append(out.names, name), replaceColumns(j.columns.exprs[name], own)
		}
	}
	if j.checks != nil {
		out.check = replaceColumns(j.checks, own)
	}
	return out
}
