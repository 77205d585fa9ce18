package apply

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// dropParentheses removes the parentheses from defaults that are literals, so that these are examined like others. They stay
// around a number that MySQL takes for the positions of members.
func dropParentheses(columns []*ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		for _, o := range c.Options {
			if o.Tp != ast.ColumnOptionDefaultValue && c.Tp != nil { // ALTER COLUMN ... SET DEFAULT has no type
				continue
			}
			literal := schema.DefaultLiteral(o.Expr)
			v, isValue := literal.(*driver.ValueExpr)
			isText := isValue && v.Kind() == driver.KindString
			if literal != nil && (isText || st.Source.MariaDB || c.Tp == nil || len(c.Tp.GetElems()) == 0) {
				o.Expr = literal
			}
		}
	}
}

// defaultLiteral returns the literal that is the default of a column, or nil.
func defaultLiteral(c *ast.ColumnDef) (v *driver.ValueExpr, negative bool, option *ast.ColumnOption) {
	for _, o := range c.Options {
		if o.Tp != ast.ColumnOptionDefaultValue && c.Tp != nil { // ALTER COLUMN ... SET DEFAULT has no type
			continue
		}
		e := o.Expr
		sign, signed := e.(*ast.UnaryOperationExpr)
		if signed {
			e = sign.V
		}
		v, _ = e.(*driver.ValueExpr)
		negative, option = signed && sign.Op == opcode.Minus, o
	}
	return v, negative, option
}

// adjustDefault removes what the source ignores in a literal default: the sign of an exact zero, and the introducer of an empty
// string.
func adjustDefault(c *ast.ColumnDef) {
	switch v, negative, option := defaultLiteral(c); {
	case v == nil:
	case v.Kind() == driver.KindString && v.GetString() == "" && !negative:
		option.Expr = ast.NewValueExpr("", "", "")
	case v.Kind() == driver.KindInt64 && v.GetInt64() == 0,
		v.Kind() == driver.KindMysqlDecimal && strings.Trim(v.GetMysqlDecimal().String(), "0.") == "":
		option.Expr = v
	}
}
