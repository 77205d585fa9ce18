package program

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
)

// pureFunctions give the same result for the same arguments, in every session.
var pureFunctions = map[string]bool{
	"abs": true, "ceil": true, "ceiling": true, "floor": true, "mod": true, "sign": true, "greatest": true, "least": true, "ifnull": true, "nullif": true,
	"coalesce": true, "if": true, "isnull": true, "concat": true, "concat_ws": true, "length": true, "char_length": true, "left": true, "right": true,
	"substring": true, "substr": true, "mid": true, "upper": true, "lower": true, "ucase": true, "lcase": true, "ltrim": true, "rtrim": true, "replace": true,
	"locate": true, "instr": true, "repeat": true, "reverse": true, "lpad": true, "rpad": true,
}

// purity looks for what makes an expression depend on more than its variables.
type purity struct{ impure bool }

// Enter implements ast.Visitor.
func (v *purity) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.DoStmt, *ast.BinaryOperationExpr, *ast.UnaryOperationExpr, *ast.ParenthesesExpr, *ast.ColumnNameExpr, *ast.ColumnName, *driver.ValueExpr,
		*ast.IsNullExpr, *ast.IsTruthExpr, *ast.BetweenExpr, *ast.PatternLikeOrIlikeExpr, *ast.CaseExpr, *ast.WhenClause:
	case *ast.PatternInExpr:
		v.impure = v.impure || n.Sel != nil
	case *ast.FuncCallExpr:
		v.impure = v.impure || !pureFunctions[n.FnName.L] || n.Schema.L != ""
	default:
		v.impure = true
	}
	return n, v.impure
}

// Leave implements ast.Visitor.
func (v *purity) Leave(n ast.Node) (ast.Node, bool) { return n, true }

func isPure(n ast.Node) bool {
	v := &purity{}
	n.Accept(v)
	return !v.impure
}

// ArgumentName is the name of the column that stands for a value in a pure expression.
func ArgumentName(i int) string { return "$" + strconv.Itoa(i) }

func argument(i int) ast.ExprNode {
	return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(ArgumentName(i))}}
}
