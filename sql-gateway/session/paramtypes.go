package session

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// ParamTypes implements wire.Statement. Drivers of other protocols convert values to these types; the statement itself takes any.
func (p *prepared) ParamTypes() []*tipb.FieldType {
	types := make([]*tipb.FieldType, p.markers)
	if p.markers == 0 || p.parse() != nil {
		return types // execution fails the same way
	}
	in := &statementTables{s: p.s}
	p.node.Accept(in)
	p.node.Accept(&paramColumns{tables: in, types: types})
	for _, i := range p.limits {
		types[i] = intParam(0).Type
	}
	return types
}

// statementTables are those that a statement names anywhere.
type statementTables struct {
	s    *Session
	list []namedTable
}

type namedTable struct {
	name string // or alias, in lower case
	*schema.Table
}

// Enter implements ast.Visitor.
func (v *statementTables) Enter(n ast.Node) (ast.Node, bool) {
	source, ok := n.(*ast.TableSource)
	if !ok {
		return n, false
	}
	named, ok := source.Source.(*ast.TableName)
	if !ok {
		return n, false
	}
	db, name := named.Schema.L, source.AsName.L
	if db == "" {
		db = v.s.db
	}
	if name == "" {
		name = named.Name.L
	}
	t, err := v.s.temporaryTable(db, named.Name.O)
	if t == nil && err == nil {
		t, err = v.s.txn.Schema().Table(db, named.Name.O)
	}
	if err == nil {
		v.list = append(v.list, namedTable{name, t})
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v *statementTables) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// typeOf is the type of a column; nil: it is none of a table.
func (v *statementTables) typeOf(c *ast.ColumnName) *tipb.FieldType {
	for _, t := range v.list {
		if c.Table.L != "" && c.Table.L != t.name {
			continue
		}
		for _, column := range t.Named() {
			if strings.EqualFold(column.Name, c.Name.O) {
				return column.Type
			}
		}
	}
	return nil
}

// paramColumns finds the columns that parameters meet.
type paramColumns struct {
	tables *statementTables
	types  []*tipb.FieldType
}

// Enter implements ast.Visitor.
func (v *paramColumns) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.BinaryOperationExpr:
		v.meet(n.L, n.R)
		v.meet(n.R, n.L)
	case *ast.BetweenExpr:
		v.meet(n.Expr, n.Left, n.Right)
	case *ast.PatternInExpr:
		v.meet(n.Expr, n.List...)
	case *ast.Assignment:
		v.become(n.Column, n.Expr)
	case *ast.InsertStmt:
		v.insert(n)
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v *paramColumns) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// meet is for values that are compared with an expression.
func (v *paramColumns) meet(with ast.ExprNode, values ...ast.ExprNode) {
	if c, ok := with.(*ast.ColumnNameExpr); ok {
		for _, x := range values {
			v.become(c.Name, x)
		}
	}
}

func (v *paramColumns) become(c *ast.ColumnName, x ast.ExprNode) {
	if m, ok := x.(*driver.ParamMarkerExpr); ok && v.types[m.Order] == nil {
		v.types[m.Order] = v.tables.typeOf(c)
	}
}

func (v *paramColumns) insert(stmt *ast.InsertStmt) {
	columns := stmt.Columns
	if len(columns) == 0 && len(v.tables.list) > 0 {
		t := v.tables.list[0].Table
		for _, i := range t.Listed() {
			columns = append(columns, &ast.ColumnName{Name: ast.NewCIStr(t.Columns[i].Name)})
		}
	}
	for _, row := range stmt.Lists {
		for i, x := range row[:min(len(row), len(columns))] {
			v.become(columns[i], x)
		}
	}
}
