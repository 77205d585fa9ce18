package session

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// ParamTypes implements wire.Statement. It infers each parameter's type from the column that the parameter is compared with or
// assigned to. Drivers of other protocols convert their values to these types; the statement itself accepts any type.
func (p *prepared) ParamTypes() []*tipb.FieldType {
	types := make([]*tipb.FieldType, p.markers)
	if p.markers == 0 || p.parse() != nil {
		return types // execution reports the parse error
	}
	in := &statementTables{s: p.s}
	p.node.Accept(in)
	p.node.Accept(&paramColumns{tables: in, types: types})
	for _, i := range p.limits {
		types[i] = intParam(0).Type
	}
	return types
}

// statementTables is an ast.Visitor that collects all tables that a statement references.
type statementTables struct {
	s    *Session
	list []namedTable
}

type namedTable struct {
	name string // the table's name or alias, in lower case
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

// typeOf returns the type of a column, or nil if none of the tables has it.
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

// paramColumns is an ast.Visitor that infers the types of parameters from the columns that they are used with.
type paramColumns struct {
	tables *statementTables
	types  []*tipb.FieldType
}

// Enter implements ast.Visitor.
func (v *paramColumns) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.BinaryOperationExpr:
		v.inferFromOperand(n.L, n.R)
		v.inferFromOperand(n.R, n.L)
	case *ast.BetweenExpr:
		v.inferFromOperand(n.Expr, n.Left, n.Right)
	case *ast.PatternInExpr:
		v.inferFromOperand(n.Expr, n.List...)
	case *ast.Assignment:
		v.inferFromColumn(n.Column, n.Expr)
	case *ast.InsertStmt:
		v.insert(n)
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v *paramColumns) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// inferFromOperand infers the types of the parameters among values, if with, the other operand, is a column.
func (v *paramColumns) inferFromOperand(with ast.ExprNode, values ...ast.ExprNode) {
	if c, ok := with.(*ast.ColumnNameExpr); ok {
		for _, x := range values {
			v.inferFromColumn(c.Name, x)
		}
	}
}

// inferFromColumn assigns the type of column c to x, if x is a parameter that has no type yet.
func (v *paramColumns) inferFromColumn(c *ast.ColumnName, x ast.ExprNode) {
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
			v.inferFromColumn(columns[i], x)
		}
	}
}
