package bind

import (
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errJoinWithoutColumns is ER_VIEW_NO_INSERT_FIELD_LIST.
const errJoinWithoutColumns = 1394

// FindInsertTarget finds the table that an INSERT into a view is for. One into a view of several tables names columns of one of them.
func FindInsertTarget(ctx *Context, view *schema.Table, stmt *ast.InsertStmt) (*ViewTarget, error) {
	behind, err := FindViewTarget(ctx, view, "INSERT")
	if err == nil {
		return behind, nil
	}
	j := &joinedView{ctx: ctx, view: view, tables: map[string]*schema.Table{}}
	if j.columns = j.read(view); j.columns == nil || len(j.tables) < 2 {
		return nil, err
	}
	return j.target(stmt)
}

// joinedView is a view of an inner join. Its tables may be in views below it.
type joinedView struct {
	ctx  *Context
	view *schema.Table
	// tables are those at the leaves by the names that expressions have for them: #0 and so on.
	tables  map[string]*schema.Table
	columns *joinSource
	where   ast.ExprNode // of all joins and conditions
	checks  ast.ExprNode // the part of it that a CHECK OPTION asks for
}

// joinSource is a table or view in a join: its columns by name, over those of the leaves.
type joinSource struct {
	alias string
	names []string
	exprs map[string]ast.ExprNode
}

// read gives the columns of a table or view; nil if rows cannot be written through it.
func (j *joinedView) read(t *schema.Table) *joinSource {
	out := &joinSource{alias: strings.ToLower(t.Name), exprs: map[string]ast.ExprNode{}}
	if t.View == nil {
		if t.Virtual {
			return nil
		}
		leaf := ast.NewCIStr(fmt.Sprint("#", len(j.tables)))
		j.tables[leaf.L] = t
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
	query, ok := stmt.(*ast.SelectStmt)
	if !ok || !schema.IsUpdatable(query) {
		return nil
	}
	defer j.ctx.inView()()
	outer := j.where
	j.where = nil
	sources, ok := j.from(query.From.TableRefs, t.DB)
	if !ok {
		return nil
	}
	if query.Where != nil {
		j.where = both(j.where, sources.restate(query.Where))
	}
	for i, c := range t.Columns {
		name := strings.ToLower(c.Name)
		out.names = append(out.names, name)
		out.exprs[name] = sources.restate(query.Fields.Fields[i].Expr)
	}
	if t.View.CheckOption != "" {
		j.checks = both(j.checks, j.where)
	}
	j.where = both(outer, j.where)
	return out
}

type joinSources []*joinSource

// from reads the tables of a FROM clause; ok is false for outer joins and derived tables.
func (j *joinedView) from(node ast.ResultSetNode, db string) (out joinSources, ok bool) {
	switch n := node.(type) {
	case *ast.Join:
		if n.Right != nil && n.Tp != ast.CrossJoin {
			return nil, false
		}
		if out, ok = j.from(n.Left, db); !ok || n.Right == nil {
			return out, ok
		}
		right, ok := j.from(n.Right, db)
		if !ok {
			return nil, false
		}
		for _, c := range n.Using {
			j.where = both(j.where, &ast.BinaryOperationExpr{Op: opcode.EQ, L: out.find("", c.Name.L), R: right.find("", c.Name.L)})
		}
		out = append(out, right...)
		if n.On != nil {
			j.where = both(j.where, out.restate(n.On.Expr))
		}
		return out, true
	case *ast.TableSource:
		name, ok := n.Source.(*ast.TableName)
		if !ok {
			return nil, false
		}
		if name.Schema.O != "" {
			db = name.Schema.O
		}
		t, err := j.ctx.Schema.Table(db, name.Name.O)
		if err != nil {
			return nil, false
		}
		src := j.read(t)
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

// find is what a column's name means; a column that two tables have is that of the first, as USING has it.
func (s joinSources) find(table, name string) ast.ExprNode {
	for _, src := range s {
		if e := src.exprs[name]; e != nil && (table == "" || table == src.alias) {
			return e
		}
	}
	return nil
}

// restate gives an expression over the sources as one over the leaves.
func (s joinSources) restate(e ast.ExprNode) ast.ExprNode {
	out, _ := e.Accept(replacer(func(n *ast.ColumnName) ast.ExprNode { return s.find(n.Table.L, n.Name.L) }))
	return out.(ast.ExprNode)
}

// replacer puts other expressions in the place of columns; nil leaves one as it is.
type replacer func(*ast.ColumnName) ast.ExprNode

// Enter implements ast.Visitor. Subqueries have names of their own.
func (r replacer) Enter(n ast.Node) (ast.Node, bool) {
	_, query := n.(*ast.SubqueryExpr)
	return n, query
}

// Leave implements ast.Visitor.
func (r replacer) Leave(n ast.Node) (ast.Node, bool) {
	if c, ok := n.(*ast.ColumnNameExpr); ok {
		if e := r(c.Name); e != nil {
			return e, true
		}
	}
	return n, true
}

// leafOf is the table that a column of the view shows a column of; ok is false for one that is computed.
func (j *joinedView) leafOf(name string) (leaf string, ok bool) {
	plain, ok := j.columns.exprs[name].(*ast.ColumnNameExpr)
	if !ok {
		return "", false
	}
	return plain.Name.Table.L, true
}

// target checks that an INSERT is for one table, and finds it.
func (j *joinedView) target(stmt *ast.InsertStmt) (*ViewTarget, error) {
	full := j.view.DB + "." + j.view.Name
	if len(stmt.Columns) == 0 {
		return nil, &sqlerr.Error{Code: errJoinWithoutColumns, Message: "Can not insert into join view '" + full + "' without fields list"}
	}
	if stmt.IsReplace {
		return nil, &sqlerr.Error{Code: errJoinDelete, Message: "Can not delete from join view '" + full + "'"}
	}
	leaf := ""
	for _, c := range j.named(stmt) {
		of, ok := j.leafOf(c.Name.L)
		switch {
		case j.columns.exprs[c.Name.L] == nil:
			return nil, sqlerr.New(mysql.ErrBadField, c.Name.O, "field list")
		case !ok:
			return nil, sqlerr.New(mysql.ErrNonupdateableColumn, c.Name.O)
		case leaf != "" && of != leaf:
			return nil, &sqlerr.Error{Code: errJoinUpdate, Message: "Can not modify more than one base table through a join view '" + full + "'"}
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
	return j.of(leaf), nil
}

// named are the view's columns that an INSERT names.
func (j *joinedView) named(stmt *ast.InsertStmt) []*ast.ColumnName {
	list := append([]*ast.ColumnName{}, stmt.Columns...)
	for _, a := range stmt.OnDuplicate {
		list = append(list, a.Column)
	}
	for _, c := range namedColumns(stmt.OnDuplicate) {
		if j.columns.exprs[c.Name.L] != nil { // others are those of an INSERT ... SELECT
			list = append(list, c)
		}
	}
	return list
}

// of is the view as one of a single table. There is no row of the others yet that a new row is joined with: their columns are NULL to a CHECK
// OPTION.
func (j *joinedView) of(leaf string) *ViewTarget {
	out := &ViewTarget{View: j.view, Table: j.tables[leaf], exprs: map[string]ast.ExprNode{}}
	own := replacer(func(n *ast.ColumnName) ast.ExprNode {
		if n.Table.L != leaf {
			return ast.NewValueExpr(nil, "", "")
		}
		return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: n.Name}}
	})
	for _, name := range j.columns.names {
		if of, _ := j.leafOf(name); of == leaf {
			e, _ := j.columns.exprs[name].Accept(own)
			out.names, out.exprs[name] = append(out.names, name), e.(ast.ExprNode)
		}
	}
	if j.checks != nil {
		e, _ := j.checks.Accept(own)
		out.check = e.(ast.ExprNode)
	}
	return out
}
