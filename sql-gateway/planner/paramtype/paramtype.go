// Package paramtype infers the types of a prepared statement's parameters from the columns and expressions that they are compared
// with or assigned to.
package paramtype

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// Infer fills in the elements of types that are nil, where it can. types has one element for each parameter of stmt. It binds the
// queries and changes in stmt with c. If that fails, the result is incomplete, and the execution reports the error.
// onlyColumns ignores other expressions, whose types may depend on those of parameters.
func Infer(c *bind.Context, stmt ast.StmtNode, types []*tipb.FieldType, onlyColumns bool) {
	v := &paramColumns{operands: map[ast.Node]*tipb.FieldType{}, types: types}
	c.Typed = func(n ast.ExprNode, ft *tipb.FieldType) {
		if name, ok := n.(*ast.ColumnNameExpr); ok {
			v.operands[n], v.operands[name.Name] = ft, ft
		} else if !onlyColumns && ft.Tp != column.TypeNull {
			v.operands[n] = ft
		}
	}
	astutil.Inspect(stmt, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.SelectStmt, *ast.SetOprStmt:
			_, _ = bind.Query(c, n.(ast.ResultSetNode))
		case *ast.UpdateStmt:
			_, _ = bind.Update(c, n)
		case *ast.DeleteStmt:
			_, _ = bind.Delete(c, n)
		case *ast.InsertStmt:
			v.insert(c, n)
			return true // to its queries
		default:
			return true
		}
		return false
	})
	astutil.Each(stmt, v.visit)
}

// paramColumns infers the types of parameters from the columns and expressions that they are used with.
type paramColumns struct {
	operands map[ast.Node]*tipb.FieldType // of expressions and of the names of columns
	types    []*tipb.FieldType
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
		v.infer(n.Expr, v.operands[n.Column])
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
	default:
		v.infer(x, v.operands[with])
	}
}

// infer assigns a type to x, if x is a parameter that has none yet.
func (v *paramColumns) infer(x ast.ExprNode, ft *tipb.FieldType) {
	if m, ok := x.(*driver.ParamMarkerExpr); ok && v.types[m.Order] == nil {
		v.types[m.Order] = ft
	}
}

// insert binds the target of an INSERT and the values of ON DUPLICATE KEY UPDATE.
func (v *paramColumns) insert(c *bind.Context, stmt *ast.InsertStmt) {
	t, err := bind.InsertTarget(c, stmt)
	if err != nil {
		return
	}
	fields, values := t.Fields(true)
	for _, row := range stmt.Lists {
		for i, x := range row[:min(len(row), len(t.Columns))] {
			v.infer(x, fields[t.Columns[i]].Type)
		}
	}
	for i, a := range stmt.OnDuplicate {
		v.infer(a.Expr, fields[t.Assigned[i]].Type)
		_, _, _ = bind.RowQuery(c, a.Expr, fields, values)
	}
}
