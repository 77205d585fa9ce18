package schema

import (
	"cmp"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// DefaultLiteral returns the operand of DEFAULT without its parentheses if it is a literal, perhaps with a sign, and otherwise nil.
func DefaultLiteral(node ast.ExprNode) ast.ExprNode {
	node = astutil.Unparen(node)
	if _, err := literalOf(node); err != nil {
		return nil
	}
	return node
}

// setDefault reads a DEFAULT clause into col. An operand in parentheses is an expression, whose value is assigned to the column
// whatever the types are. It is kept as a constant or as CURRENT_TIMESTAMP where that gives the same value.
func (b *tableBuilder) setDefault(col *Column, expr ast.ExprNode) error {
	col.dropDefault()
	col.HasDefault = true
	_, enclosed := expr.(*ast.ParenthesesExpr)
	expr = astutil.Unparen(expr)
	if fn, ok := expr.(*ast.FuncCallExpr); ok {
		return setDefaultCall(col, fn, enclosed)
	}
	lit, err := literalOf(expr)
	if err != nil || enclosed && lit.kind == literalNumber && len(col.Type.Elems) > 0 { // the number selects members by position
		return setDefaultExpr(col, expr)
	}
	if err := b.setConstantDefault(col, expr, lit); err == nil || !enclosed {
		return err
	}
	col.Default = ""
	return setDefaultExpr(col, expr)
}

// setConstantDefault checks that the column can hold lit, the value of expr, and makes it the default.
func (b *tableBuilder) setConstantDefault(col *Column, expr ast.ExprNode, lit literal) error {
	if lit.kind == literalNull {
		if col.Type.Flag&column.FlagNotNull != 0 {
			return NewError(mysql.ErrInvalidDefault, col.Name)
		}
		col.DefaultNull = true
		return nil
	}
	switch col.Type.Tp {
	case column.TypeGeometry:
		return NewError(mysql.ErrBlobCantHaveDefault, col.Name)
	case column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob, column.TypeJSON, column.TypeMySQLVector:
		return setDefaultExpr(col, expr)
	}
	text, ok := b.recode(lit.textFor(col.Type), expr, col.Type)
	if !ok {
		return NewError(mysql.ErrInvalidDefault, col.Name)
	}
	if isDate(col.Type.Tp) && lit.isZeroDate(b.session) {
		text = zeroDate
	}
	d, err := ParseText(col.Type, text)
	if set := charset.Find(col.Type.Charset); err != nil || set != nil && !set.Has([]byte(text)) {
		return NewError(mysql.ErrInvalidDefault, col.Name)
	}
	if col.Type.Tp == column.TypeTimestamp || col.Type.Tp == column.TypeDatetime {
		return col.setTimeDefault(text, cmp.Or(b.session.Zone, time.UTC))
	}
	if col.Type.Tp == column.TypeBit {
		col.Default = strconv.FormatUint(d.Uint64(), 10)
	} else {
		col.Default = string(d.AppendText(nil, col.Type)) // in the column's own form, as SHOW CREATE TABLE prints it
	}
	return nil
}

// setDefaultCall reads CURRENT_TIMESTAMP, or another call.
func setDefaultCall(col *Column, fn *ast.FuncCallExpr, enclosed bool) (err error) {
	fsp, isNow := nowFsp(fn)
	fits := isNow && (col.Type.Tp == column.TypeTimestamp || col.Type.Tp == column.TypeDatetime) && fsp == int(col.Type.Decimal)
	switch {
	case fits && enclosed:
		col.DefaultExpr, err = ExprText(fn)
		col.DefaultExpr = "(" + col.DefaultExpr + ")"
	case fits:
		col.DefaultExpr = nowText(fsp)
	case !isNow || enclosed || col.Type.Tp == column.TypeDate || col.Type.Tp == column.TypeDuration:
		err = setDefaultExpr(col, fn)
	default:
		err = NewError(mysql.ErrInvalidDefault, col.Name)
	}
	return err
}

// dropDefault leaves a column without a DEFAULT clause.
func (c *Column) dropDefault() {
	c.HasDefault, c.DefaultNull, c.Default, c.DefaultExpr, c.DefaultGenerated = false, false, "", "", ""
	c.DefaultUTC = ""
}

func nowText(fsp int) string {
	if fsp == 0 {
		return "CURRENT_TIMESTAMP"
	}
	return fmt.Sprintf("CURRENT_TIMESTAMP(%d)", fsp)
}

// nowFsp recognises CURRENT_TIMESTAMP and its synonyms.
func nowFsp(fn *ast.FuncCallExpr) (int, bool) {
	switch fn.FnName.L {
	case "current_timestamp", "now", "localtime", "localtimestamp":
	default:
		return 0, false
	}
	if len(fn.Args) == 0 {
		return 0, true
	}
	v, ok := fn.Args[0].(*driver.ValueExpr)
	if !ok {
		return 0, false
	}
	fsp, err := strconv.Atoi(valueLiteral(v).text)
	return fsp, err == nil && fsp >= 0 && fsp <= maxFsp
}

// literal is a constant in a definition. text are the digits of a number, and the bytes of anything else.
type literal struct {
	kind literalKind
	text string
}

type literalKind int

const (
	literalNull literalKind = iota
	literalNumber
	literalString
	literalBits // hexadecimal or binary digits
)

// literalOf reads a literal, which may have a sign.
func literalOf(expr ast.ExprNode) (literal, error) {
	switch e := expr.(type) {
	case *driver.ValueExpr:
		return valueLiteral(e), nil
	case *ast.UnaryOperationExpr:
		lit, err := literalOf(e.V)
		switch {
		case err != nil || e.Op == opcode.Plus:
			return lit, err
		case e.Op == opcode.Minus && lit.kind == literalNumber:
			return literal{literalNumber, "-" + lit.text}, nil
		}
	case *ast.ParenthesesExpr:
		return literalOf(e.Expr)
	}
	return literal{}, NotSupported("DEFAULT with an expression")
}

func valueLiteral(v *driver.ValueExpr) literal {
	switch v.Kind() {
	case driver.KindNull:
		return literal{}
	case driver.KindInt64:
		return literal{literalNumber, strconv.FormatInt(v.GetInt64(), 10)}
	case driver.KindUint64:
		return literal{literalNumber, strconv.FormatUint(v.GetUint64(), 10)}
	case driver.KindFloat32, driver.KindFloat64:
		double := &tipb.FieldType{Tp: column.TypeDouble, Decimal: column.UnspecifiedLength}
		return literal{literalNumber, string(datum.AppendFloat(nil, v.GetFloat64(), double))}
	case driver.KindMysqlDecimal:
		return literal{literalNumber, v.GetMysqlDecimal().String()}
	case driver.KindBinaryLiteral, driver.KindMysqlBit:
		return literal{literalBits, string(v.GetBytes())}
	default:
		return literal{literalString, v.GetString()}
	}
}

// zeroDate is what DEFAULT 0 means.
const zeroDate = "0000-00-00"

// isZeroDate reports whether the literal is a 0 that means the zero date. Strict mode takes the integer alone.
func (l literal) isZeroDate(s Session) bool {
	if !s.Lenient {
		return s.ZeroDates && l.kind == literalNumber && l.text == "0"
	}
	x, err := strconv.ParseFloat(l.text, 64)
	return err == nil && x == 0
}

func isDate(tp int32) bool {
	return tp == column.TypeDate || tp == column.TypeDatetime || tp == column.TypeTimestamp
}

// textFor puts the literal as ParseText reads it for a column type. Hexadecimal and binary digits are a number where the column
// is one, and bytes elsewhere; a BIT column takes even strings as the number that their bytes make.
func (l literal) textFor(ft *tipb.FieldType) string {
	if l.kind == literalBits && isNumber(ft.Tp) || l.kind == literalString && ft.Tp == column.TypeBit {
		return new(big.Int).SetBytes([]byte(l.text)).String()
	}
	if ft.Tp == column.TypeYear && l.kind == literalString && len(l.text) != len("0000") {
		if x, err := strconv.ParseFloat(strings.TrimSpace(l.text), 64); err == nil && x == 0 {
			return "2000" // as when the string is stored
		}
	}
	return l.text
}

func isNumber(tp int32) bool {
	switch tp {
	case column.TypeFloat, column.TypeDouble, column.TypeDecimal, column.TypeYear, column.TypeBit:
		return true
	}
	return mysql.IsIntegerType(byte(tp))
}

// dropNullDefault removes DEFAULT NULL from a column that becomes NOT NULL.
func (c *Column) dropNullDefault() {
	if c.DefaultNull {
		c.dropDefault()
	}
}
