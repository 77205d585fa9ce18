package program

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
)

// pureFunctions are the functions whose result depends only on their arguments, in any session.
var pureFunctions = map[string]bool{
	"abs": true, "ceil": true, "ceiling": true, "floor": true, "mod": true, "sign": true, "greatest": true, "least": true,
	"ifnull": true, "nullif": true, "coalesce": true, "if": true, "isnull": true,
	"concat": true, "concat_ws": true, "length": true, "char_length": true, "left": true, "right": true,
	"substring": true, "substr": true, "mid": true, "upper": true, "lower": true, "ucase": true, "lcase": true,
	"ltrim": true, "rtrim": true, "replace": true,
	"locate": true, "instr": true, "repeat": true, "reverse": true, "lpad": true, "rpad": true,
}

// isImpure reports whether n makes an expression depend on anything but its variables.
func isImpure(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.DoStmt, *ast.BinaryOperationExpr, *ast.UnaryOperationExpr, *ast.ParenthesesExpr,
		*ast.ColumnNameExpr, *ast.ColumnName, *driver.ValueExpr, *ast.PatternInExpr,
		*ast.IsNullExpr, *ast.IsTruthExpr, *ast.BetweenExpr, *ast.PatternLikeOrIlikeExpr, *ast.CaseExpr, *ast.WhenClause:
		return false
	case *ast.FuncCallExpr:
		return !pureFunctions[n.FnName.L] || n.Schema.L != ""
	}
	return true
}

// ArgumentName returns the name of the column that represents the i-th input of a pure expression.
func ArgumentName(i int) string { return "$" + strconv.Itoa(i) }

func argument(i int) ast.ExprNode {
	return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(ArgumentName(i))}}
}
