package astutil

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
)

// Unparen returns an expression without its enclosing parentheses.
func Unparen(n ast.ExprNode) ast.ExprNode {
	for {
		p, ok := n.(*ast.ParenthesesExpr)
		if !ok {
			return n
		}
		n = p.Expr
	}
}

// And returns a AND b. Either operand may be nil.
func And(a, b ast.ExprNode) ast.ExprNode {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return &ast.BinaryOperationExpr{Op: opcode.LogicAnd, L: &ast.ParenthesesExpr{Expr: a}, R: &ast.ParenthesesExpr{Expr: b}}
}

// NumberMarkers numbers the parameter markers in the order of the text, and returns their count.
func NumberMarkers(root ast.Node) int {
	var list []*driver.ParamMarkerExpr
	Each(root, func(m *driver.ParamMarkerExpr) { list = append(list, m) })
	slices.SortFunc(list, func(a, b *driver.ParamMarkerExpr) int { return a.Offset - b.Offset })
	for i, m := range list {
		m.SetOrder(i)
	}
	return len(list)
}
