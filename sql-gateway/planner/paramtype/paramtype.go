// Package paramtype infers the types of a prepared statement's parameters from the columns and expressions that they are compared
// with or assigned to.
package paramtype

import (
	"cmp"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// Infer fills in the elements of types that are nil, where it can. types has one element for each parameter of stmt. c resolves
// the statement's tables. expressions holds the types of its expressions; if it is nil, only columns are considered.
func Infer(c *planner.Context, stmt ast.StmtNode, expressions map[ast.ExprNode]*tipb.FieldType, types []*tipb.FieldType) {
	in := &statementTables{context: c}
	astutil.Each(stmt, in.visit)
	astutil.Each(stmt, (&paramColumns{in, expressions, types}).visit)
}

// statementTables collects all tables that a statement references.
type statementTables struct {
	context *planner.Context
	list    []namedTable
}

type namedTable struct {
	name string // the table's name or alias, in lower case
	*schema.Table
}

func (v *statementTables) visit(source *ast.TableSource) {
	named, ok := source.Source.(*ast.TableName)
	if !ok {
		return
	}
	if g, err := v.context.Table(named, privilege.Use{Rule: privilege.Describe}); err == nil {
		v.list = append(v.list, namedTable{cmp.Or(source.AsName.L, named.Name.L), g.Table})
	}
}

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

// paramColumns infers the types of parameters from the columns and expressions that they are used with.
type paramColumns struct {
	tables      *statementTables
	expressions map[ast.ExprNode]*tipb.FieldType
	types       []*tipb.FieldType
}

func (v *paramColumns) visit(n ast.Node) {
	switch n := n.(type) {
	case *ast.BinaryOperationExpr:
		v.inferAmong(n.L, n.R)
	case *ast.BetweenExpr:
		v.inferAmong(n.Expr, n.Left, n.Right)
	case *ast.PatternInExpr:
		v.inferAmong(n.Expr, n.List...)
	case *ast.CaseExpr:
		for _, when := range n.WhenClauses {
			v.inferAmong(n.Value, when.Expr)
		}
	case *ast.Assignment:
		v.inferFromColumn(n.Column, n.Expr)
	case *ast.InsertStmt:
		v.insert(n)
	}
}

// inferAmong infers the types of the parameters among an operand and the others that it is combined with.
func (v *paramColumns) inferAmong(operand ast.ExprNode, others ...ast.ExprNode) {
	for _, other := range others {
		v.inferFromOperand(operand, other)
		v.inferFromOperand(other, operand)
	}
}

// inferFromOperand assigns the type of the operand with to x, if x is a parameter that has no type yet.
func (v *paramColumns) inferFromOperand(with, x ast.ExprNode) {
	switch x := x.(type) {
	case *ast.ParenthesesExpr:
		v.inferFromOperand(with, x.Expr)
	case *ast.RowExpr:
		if row, ok := with.(*ast.RowExpr); ok && len(row.Values) == len(x.Values) {
			for i, value := range x.Values {
				v.inferFromOperand(row.Values[i], value)
			}
		}
	case *driver.ParamMarkerExpr:
		if c, ok := with.(*ast.ColumnNameExpr); ok {
			v.inferFromColumn(c.Name, x)
		}
		if v.types[x.Order] == nil {
			v.types[x.Order] = v.expressions[with]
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
