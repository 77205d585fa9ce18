package apply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// numberingRisks adds the risk of a column that becomes AUTO_INCREMENT. Rows are numbered in the order in which a server keeps
// them, which is known only for an ascending primary key. was is nil for a new column.
func (x *alteration) numberingRisks(was, c *schema.Column) {
	if !c.IsAutoIncrement() || was != nil && was.IsAutoIncrement() {
		return
	}
	where := allRows
	if was != nil {
		if where = was.Reference() + " IS NULL"; mysql.SQLMode(x.st.SQLMode)&mysql.ModeNoAutoValueOnZero == 0 {
			where += " OR " + was.Reference() + " = 0"
		}
	}
	key := primaryKey(x.old)
	switch {
	case x.st.StepsAutoIncrement:
		x.add(where, "has filled %s by AUTO_INCREMENT with auto_increment_increment or auto_increment_offset", x.describe(c))
	case was != nil || x.old.AutoColumn() != nil:
		x.add(where, "has filled %s by AUTO_INCREMENT from its own counter", x.describe(c))
	case key == nil || !key.Clustered || x.old.Partitioning != nil || x.old.Engine != "" || x.has(ast.AlterTableOrderByColumns) ||
		slices.ContainsFunc(key.Columns, func(p schema.IndexColumn) bool {
			part := x.old.Columns[p.Offset]
			return p.Desc || isText(part) && !strings.HasPrefix(part.Type.Charset, "utf8") // which may be ordered by its own bytes
		}):
		x.add(where, "has filled %s by AUTO_INCREMENT in its own order of the rows", x.describe(c))
	}
}

// expressionRisks adds the risks of an expression that fills c in the existing rows. was is nil for a new column.
func (x *alteration) expressionRisks(was, c *schema.Column) error {
	text := ""
	switch {
	case c.IsStored() && (was == nil || !was.IsStored() || !schema.SameExpr(x.old, was.Generated.Expr, x.altered, c.Generated.Expr)):
		text = c.Generated.Expr
	case was == nil:
		text = c.DefaultGenerated
	}
	if text == "" {
		return nil
	}
	node, err := schema.ParseExpr(text)
	if err != nil {
		return err
	}
	walk(node, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.FuncCallExpr:
			if x.dependsOnServer(n) {
				x.add(allRows, "has filled %s by %s()", x.describe(c), strings.ToUpper(n.FnName.L))
			}
		case *ast.BinaryOperationExpr:
			if n.Op == opcode.Div && !x.st.Source.MariaDB && err == nil {
				err = x.quotientRisk(n, c, n == withoutParentheses(node))
			}
		}
	})
	return err
}

// unrepeatableFunctions have results that depend on the server that calls them.
var unrepeatableFunctions = []string{
	"uuid", "uuid_short", "uuid_v4", "uuid_v7", "sys_guid", "rand", "random_bytes", "sysdate", "connection_id", "version",
	"user", "current_user", "session_user", "system_user", "current_role",
}

// dependsOnServer reports whether the result of a call depends on something that the log lacks, or that Scree does not apply.
func (x *alteration) dependsOnServer(call *ast.FuncCallExpr) bool {
	switch call.FnName.L {
	case ast.MonthName, ast.DayName, ast.DateFormat, ast.FromUnixTime:
		return x.st.LocalNames
	case ast.Week: // default_week_format
		return len(call.Args) == 1
	case ast.JSONKeys, ast.JSONPretty, ast.JSONStorageSize, ast.JSONSearch:
		return true
	}
	// The text of a document has its members in each server's own order.
	if !strings.HasPrefix(call.FnName.L, "json_") && slices.ContainsFunc(call.Args, x.isDocument) {
		return true
	}
	return slices.Contains(unrepeatableFunctions, call.FnName.L)
}

// isDocument reports whether an expression is a JSON column.
func (x *alteration) isDocument(e ast.ExprNode) bool {
	ref, ok := e.(*ast.ColumnNameExpr)
	if !ok {
		return false
	}
	c := x.altered.Column(ref.Name.Name.O)
	return c != nil && c.Type.Tp == column.TypeJSON
}

// quotientRisk adds the risk of an exact division. MySQL rounds the quotient to four digits more than the dividend has, where Scree
// and MariaDB keep nine. isResult is set if the quotient is the value of c.
func (x *alteration) quotientRisk(division ast.ExprNode, c *schema.Column, isResult bool) error {
	exact, known := true, true
	walk(division, func(n ast.Node) {
		if ref, ok := n.(*ast.ColumnName); ok {
			now := x.altered.Column(ref.Name.O)
			known = known && now != nil && x.before(now) != nil && x.before(now).Name == now.Name
			exact = exact && (now == nil || column.EvalOf(now.Type) != column.EvalReal)
		}
	})
	quotient, err := schema.ExprText(division)
	where := allRows
	switch {
	case known && isResult && column.EvalOf(c.Type) == column.EvalDecimal:
		where = fmt.Sprintf("ROUND(ROUND(%[1]s, 4), %[2]d) <> ROUND(%[1]s, %[2]d)", quotient, c.Type.Decimal)
	case known:
		where = "ROUND(" + quotient + ", 4) <> " + quotient
	}
	if exact {
		x.add(where, "has filled %s by a division with its own number of digits", x.describe(c))
	}
	return err
}

func withoutParentheses(e ast.ExprNode) ast.ExprNode {
	if p, ok := e.(*ast.ParenthesesExpr); ok {
		return withoutParentheses(p.Expr)
	}
	return e
}

// walk calls visit for each node of a syntax tree.
func walk(root ast.Node, visit func(ast.Node)) { root.Accept(nodeVisitor(visit)) }

type nodeVisitor func(ast.Node)

// Enter implements ast.Visitor.
func (v nodeVisitor) Enter(n ast.Node) (ast.Node, bool) {
	v(n)
	return n, false
}

// Leave implements ast.Visitor.
func (v nodeVisitor) Leave(n ast.Node) (ast.Node, bool) { return n, true }
