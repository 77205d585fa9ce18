package convert

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// Literal reads a value that needs no evaluation: a constant of the statement's text, with a sign perhaps. Strings alias the
// statement. A hexadecimal or bit literal is a number to columns of numbers, and bytes to all others.
func Literal(f *Field, node ast.ExprNode) (d datum.Datum, ok bool) {
	switch n := node.(type) {
	case *driver.ValueExpr:
		if f.needsRecode(n) || column.IsVector(f.Type) && isBinaryLiteral(n) { // only the binder keeps its binary type
			return d, false
		}
		return literalValue(f, n)
	case *ast.ParenthesesExpr:
		if v, isValue := n.Expr.(*driver.ValueExpr); isValue { // the binder limits deeper nesting
			return Literal(f, v)
		}
	case *ast.SubqueryExpr:
		if v := HexLiteral(n); v != nil {
			return Literal(f, v)
		}
	case *ast.UnaryOperationExpr:
		if n.Op != opcode.Minus {
			return d, false
		}
		if v, isValue := n.V.(*driver.ValueExpr); isValue {
			return negative(v)
		}
	}
	return d, false
}

func literalValue(f *Field, v *driver.ValueExpr) (d datum.Datum, ok bool) {
	switch v.Kind() {
	case driver.KindNull:
		return datum.Datum{}, true
	case driver.KindInt64:
		if f.Type.Tp == column.TypeJSON && v.Type.GetFlag()&mysql.IsBooleanFlag != 0 {
			return datum.NewJSON(value.JSONFromBool(v.GetInt64() != 0)), true
		}
		return datum.NewInt64(v.GetInt64()), true
	case driver.KindUint64:
		return datum.NewUint64(v.GetUint64()), true
	case driver.KindFloat32, driver.KindFloat64:
		return datum.NewFloat64(v.GetFloat64()), true
	case driver.KindString, driver.KindBytes:
		return datum.NewBytes(v.GetBytes()), true
	case driver.KindMysqlDecimal:
		dec, ok := exactDecimal(v)
		return datum.NewDecimal(dec), ok
	case driver.KindBinaryLiteral:
		raw := v.GetBytes()
		if f.IsNumeric() {
			n, fits := assign.BigEndian(raw)
			return datum.NewUint64(n), fits
		}
		return datum.NewBytes(raw), true
	}
	return d, false
}

func isBinaryLiteral(v *driver.ValueExpr) bool {
	return v.Kind() == driver.KindBinaryLiteral || v.Type.GetCharset() == "binary"
}

// HexLiteral returns the hexadecimal or bit literal that node is, apart from parentheses and a SELECT without clauses, or nil.
func HexLiteral(node ast.ExprNode) *driver.ValueExpr {
	for {
		switch n := node.(type) {
		case *driver.ValueExpr:
			if n.Kind() != driver.KindBinaryLiteral || n.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
				return nil
			}
			return n
		case *ast.ParenthesesExpr:
			node = n.Expr
		case *ast.SubqueryExpr:
			s, ok := n.Query.(*ast.SelectStmt)
			if !ok || s.Kind != ast.SelectStmtKindSelect || len(s.Fields.Fields) != 1 ||
				s.From != nil || s.Where != nil || s.GroupBy != nil || s.Having != nil || s.Limit != nil {
				return nil
			}
			node = s.Fields.Fields[0].Expr
		default:
			return nil
		}
	}
}

// AssignedExpr replaces a hexadecimal or bit literal that is assigned to a numeric column with its number.
func AssignedExpr(f *Field, node ast.ExprNode) ast.ExprNode {
	if d, ok := Literal(f, node); ok && d.Kind() == datum.Uint64 {
		return ast.NewValueExpr(d.Uint64(), "", "")
	}
	return node
}

// IsNumeric reports whether a column holds numbers in a wide sense, BIT and YEAR among them.
func (f *Field) IsNumeric() bool {
	switch f.Type.Tp {
	case column.TypeDate, column.TypeNewDate, column.TypeDatetime, column.TypeTimestamp, column.TypeDuration, column.TypeJSON:
		return false
	}
	return f.Collator == nil
}

func negative(v *driver.ValueExpr) (d datum.Datum, ok bool) {
	switch v.Kind() {
	case driver.KindInt64:
		n := v.GetInt64()
		return datum.NewInt64(-n), n > 0
	case driver.KindUint64: // beyond BIGINT, or its least value
		return datum.NewDecimal(value.DecimalFromUint64(v.GetUint64()).Neg()), true
	case driver.KindFloat32, driver.KindFloat64:
		return datum.NewFloat64(-v.GetFloat64()), true
	case driver.KindMysqlDecimal:
		dec, ok := exactDecimal(v)
		return datum.NewDecimal(dec.Neg()), ok
	}
	return d, false
}

// exactDecimal returns the value of a decimal literal, unless it has too many digits. The binder reports those.
func exactDecimal(v *driver.ValueExpr) (_ value.Decimal, ok bool) {
	text := v.GetMysqlDecimal().ToString()
	dec, _, err := value.ParseDecimal(text)
	return dec, err == nil && (len(text) <= column.MaxScale || !value.RoundsDecimal(text))
}

// needsRecode reports whether a literal for column f involves a character set other than UTF-8, through its introducer or the
// column.
func (f *Field) needsRecode(v *driver.ValueExpr) bool {
	introduced := v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0
	if introduced || f.IsBinary() {
		if set := charset.Find(v.Type.GetCharset()); set != nil && !set.Native() {
			return true
		}
	}
	return (introduced || v.Kind() == driver.KindBinaryLiteral) && f.Recodes()
}
