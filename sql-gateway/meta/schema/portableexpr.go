package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// An expression is portable if MySQL, MariaDB and Scree are known to store the same value for it. This is an allowlist of
// operations by the classes of their operands: what it does not name is not portable.

// portability is the result of checking an expression that fills a column.
type portability struct {
	table *Table
	// obstacle names the first part that is not portable, such as "RAND()". It is empty if there is none.
	obstacle string
	// columns are the columns that the expression reads, also through virtual columns.
	columns []*Column
	// usesCollation is set if the expression compares text.
	usesCollation bool

	convertsDates bool // a value becomes a DATE or DATETIME, for which the sql_mode decides whether zero dates are NULL
	countsDays    bool // an interval is added to a date, or its day is numbered: servers differ for dates that do not exist
}

// portabilityOf checks the expression text, whose result is stored in the column c of t.
func (t *Table) portabilityOf(c *Column, text string) *portability {
	p := &portability{table: t}
	p.fill(c, text)
	return p
}

// VirtualDoubt names what other servers may compute differently for the virtual column c of t, or returns "". That includes
// zero and invalid dates.
func (t *Table) VirtualDoubt(c *Column) string {
	p := t.portabilityOf(c, c.Generated.Expr)
	if p.obstacle == "" && p.needsValidDates(temporalClasses) {
		return "a zero or invalid date, or one in the year 0"
	}
	return p.obstacle
}

// needsValidDates reports whether the expression reads a column of the given classes, and is portable only for valid dates.
func (p *portability) needsValidDates(classes valueClass) bool {
	return (p.convertsDates || p.countsDays) &&
		slices.ContainsFunc(p.columns, func(c *Column) bool { return operandOf(c).is(classes) })
}

// valueClass is a set of the kinds of values that the allowlist distinguishes. An operand has one, or none if it is unknown.
type valueClass uint16

const (
	nullClass valueClass = 1 << iota
	integerClass
	decimalClass // servers agree on its value, but not on the zeros in its text
	doubleClass
	textClass
	bytesClass
	dateClass
	datetimeClass
	timestampClass
	jsonClass
	timeClass // only in partitioning functions

	exactClasses    = integerClass | decimalClass
	numberClasses   = exactClasses | doubleClass
	temporalClasses = dateClass | datetimeClass | timestampClass
	printedClasses  = integerClass | textClass | dateClass // they have the same text everywhere
)

// operand describes the result of a part of an expression.
type operand struct {
	class    valueClass
	fraction int32 // digits of fractional seconds
	scale    int32 // at most so many decimals of a DECIMAL
	literal  bool
	// plain is set for a constant text in ASCII. collated is set for a text with the collation of a column.
	plain, collated bool
}

func (o operand) is(classes valueClass) bool { return o.class&(classes|nullClass) != 0 }

func allAre(operands []operand, classes valueClass) bool {
	return !slices.ContainsFunc(operands, func(o operand) bool { return !o.is(classes) })
}

func (p *portability) reject(part string) operand {
	p.obstacle = cmp.Or(p.obstacle, part)
	return operand{}
}

func (p *portability) text(n ast.ExprNode) string {
	text, err := ExprText(n)
	if err != nil {
		p.reject(err.Error())
	}
	return text
}

func (p *portability) fill(c *Column, text string) {
	node, err := ParseExpr(text)
	if err != nil {
		p.reject(text)
		return
	}
	from, to := p.operand(node), operandOf(c)
	if !p.converts(from, to) || c.HasScale() || len(c.Type.Elems) > 0 && !from.is(textClass) {
		p.reject("the conversion of " + text + " to " + TypeString(c.Type))
	}
	if to.class == timestampClass {
		p.reject("a time that occurs twice in the time zone")
	}
}

func operandOf(c *Column) operand {
	switch ft := c.Type; {
	case ft.Tp == column.TypeDecimal, isIntegerType(ft.Tp) && mysql.HasZerofillFlag(uint(ft.Flag)):
		return operand{class: decimalClass, scale: max(ft.Decimal, 0)}
	case isIntegerType(ft.Tp):
		return operand{class: integerClass}
	case ft.Tp == column.TypeFloat, ft.Tp == column.TypeDouble:
		return operand{class: doubleClass}
	case ft.Tp == column.TypeDate:
		return operand{class: dateClass}
	case ft.Tp == column.TypeDatetime:
		return operand{class: datetimeClass, fraction: max(ft.Decimal, 0)}
	case ft.Tp == column.TypeTimestamp:
		return operand{class: timestampClass, fraction: max(ft.Decimal, 0)}
	case ft.Tp == column.TypeJSON:
		return operand{class: jsonClass}
	case c.IsString() && ft.Charset == charset.CharsetBin:
		return operand{class: bytesClass}
	case c.IsString():
		return operand{class: textClass, collated: true}
	}
	return operand{}
}

// converts reports whether a value is converted to a type in the same way everywhere.
func (p *portability) converts(from, to operand) bool {
	switch {
	case from.class == nullClass:
		return true
	case to.class == jsonClass:
		return from.class == jsonClass || from.plain
	case from.class == jsonClass:
		p.reject("the conversion of a JSON value")
	}
	switch to.class {
	case integerClass, decimalClass:
		return from.is(exactClasses)
	case doubleClass:
		return from.is(numberClasses)
	case textClass:
		return from.is(printedClasses)
	case bytesClass:
		return from.is(bytesClass) || from.plain
	case dateClass, datetimeClass:
		p.convertsDates = true
		return from.is(temporalClasses) && from.fraction <= to.fraction
	case timestampClass:
		return from.is(timestampClass) && from.fraction <= to.fraction
	}
	return false
}

func (p *portability) operands(nodes ...ast.ExprNode) (out []operand) {
	for _, n := range nodes {
		out = append(out, p.operand(n))
	}
	return out
}

func (p *portability) operand(node ast.ExprNode) (result operand) {
	switch n := node.(type) {
	case *ast.ParenthesesExpr:
		return p.operand(n.Expr)
	case *ast.ColumnNameExpr:
		return p.column(n.Name.Name.O)
	case *ast.TrimDirectionExpr, *ast.TimeUnitExpr, *ast.GetFormatSelectorExpr:
		return operand{} // a keyword matches no signature, so its function is rejected by name
	case *driver.ValueExpr:
		result = literalOperand(n)
	case *ast.IsNullExpr:
		p.operand(n.Expr)
		return operand{class: integerClass}
	case *ast.UnaryOperationExpr:
		if v := p.operand(n.V); n.Op == opcode.Minus && v.is(numberClasses) {
			result = v
		} else if (n.Op == opcode.Not || n.Op == opcode.Not2) && v.is(integerClass) {
			result.class = integerClass
		}
	case *ast.BinaryOperationExpr:
		result = p.binary(n)
	case *ast.BetweenExpr:
		result = p.compared(p.operands(n.Expr, n.Left, n.Right), false)
	case *ast.PatternInExpr:
		result = p.compared(p.operands(append([]ast.ExprNode{n.Expr}, n.List...)...), true)
	case *ast.CaseExpr:
		result = p.caseWhen(n)
	case *ast.FuncCastExpr:
		result = p.cast(n)
	case *dialect.JSONValue:
		return p.reject("the conversion of a JSON value")
	case *ast.FuncCallExpr:
		if result = p.call(n); result.class == 0 {
			return p.reject(strings.ToUpper(n.FnName.L) + "()")
		}
	}
	if result.class == 0 {
		return p.reject(p.text(node))
	}
	return result
}

func (p *portability) column(name string) operand {
	c := p.table.Column(name)
	if c == nil {
		return p.reject(name)
	}
	if !slices.Contains(p.columns, c) {
		if p.columns = append(p.columns, c); c.Generated != nil && !c.IsStored() {
			p.fill(c, c.Generated.Expr)
		}
	}
	return operandOf(c)
}

func literalOperand(v *driver.ValueExpr) operand {
	o := operand{literal: true}
	switch v.Kind() {
	case driver.KindNull:
		o.class = nullClass
	case driver.KindInt64, driver.KindUint64:
		o.class = integerClass
	case driver.KindMysqlDecimal:
		_, decimals, _ := strings.Cut(v.GetMysqlDecimal().String(), ".")
		o.class, o.scale = decimalClass, int32(len(decimals))
	case driver.KindFloat64:
		o.class = doubleClass
	case driver.KindString:
		o.plain = syntax.IsASCII(v.GetString())
		if set := v.Type.GetCharset(); set == "" || strings.HasPrefix(set, "utf8") || o.plain && (set == "latin1" || set == "ascii") {
			o.class = textClass
		}
	}
	return o
}

// numericResult returns the result of arithmetic on numbers, or of a choice among them.
func numericResult(operands []operand) operand {
	var scale int32
	for _, o := range operands {
		scale = max(scale, o.scale)
	}
	for _, step := range [][2]valueClass{{integerClass, integerClass}, {exactClasses, decimalClass}, {numberClasses, doubleClass}} {
		if allAre(operands, step[0]) {
			return operand{class: step[1], scale: scale}
		}
	}
	return operand{}
}

// chosen returns the result of a choice among operands.
func chosen(operands []operand) operand {
	for _, class := range []valueClass{textClass, dateClass} {
		if allAre(operands, class) {
			return operand{class: class}
		}
	}
	return numericResult(operands)
}

// compared returns the result of comparing the first operand with the others. Texts must be tested for equality with literals in
// ASCII. The collation of two literals depends on the session. Servers have their own rules for comparing a double with a column of
// exact numbers, and for a FLOAT(M,D).
func (p *portability) compared(operands []operand, equality bool) operand {
	first := operands[0]
	texts := equality && first.collated &&
		!slices.ContainsFunc(operands[1:], func(o operand) bool { return !o.plain })
	doubles := !slices.ContainsFunc(p.columns, (*Column).HasScale) &&
		!slices.ContainsFunc(operands, func(o operand) bool { return !o.is(doubleClass) && (!o.literal || !o.is(exactClasses)) })
	p.usesCollation = p.usesCollation || texts
	if texts || doubles || allAre(operands, exactClasses) || allAre(operands, dateClass|datetimeClass) {
		return operand{class: integerClass}
	}
	return operand{}
}

func (p *portability) binary(n *ast.BinaryOperationExpr) operand {
	operands := p.operands(n.L, n.R)
	switch n.Op {
	case opcode.Plus, opcode.Minus, opcode.Mod:
		return numericResult(operands)
	case opcode.Mul:
		product := numericResult(operands)
		if product.scale = operands[0].scale + operands[1].scale; product.scale <= column.MaxScale { // MariaDB keeps more
			return product
		}
	case opcode.IntDiv, opcode.LogicAnd, opcode.LogicOr:
		if allAre(operands, integerClass) {
			return operand{class: integerClass}
		}
	case opcode.Div:
		if !allAre(operands, exactClasses) {
			return numericResult(operands)
		}
		// MySQL rounds a quotient to div_precision_increment more digits, by default four. MariaDB and Scree keep nine.
		return p.reject("a division with its own number of digits")
	case opcode.EQ, opcode.NE, opcode.NullEQ:
		return p.compared(operands, true)
	case opcode.LT, opcode.LE, opcode.GT, opcode.GE:
		return p.compared(operands, false)
	default:
	}
	return operand{}
}

func (p *portability) caseWhen(n *ast.CaseExpr) operand {
	var results []ast.ExprNode
	for _, when := range n.WhenClauses {
		condition := p.operand(when.Expr)
		if n.Value != nil {
			condition = p.compared(append(p.operands(n.Value), condition), true)
		}
		if results = append(results, when.Result); !condition.is(integerClass) {
			return operand{}
		}
	}
	if n.ElseClause != nil {
		results = append(results, n.ElseClause)
	}
	return chosen(p.operands(results...))
}

func (p *portability) cast(n *ast.FuncCastExpr) operand {
	to := operand{class: map[byte]valueClass{
		mysql.TypeLonglong: integerClass, mysql.TypeNewDecimal: decimalClass, mysql.TypeDouble: doubleClass,
		mysql.TypeVarString: textClass, mysql.TypeDate: dateClass, mysql.TypeDatetime: datetimeClass,
	}[n.Tp.GetType()]}
	scale := int32(max(n.Tp.GetDecimal(), 0))
	if to.class == datetimeClass {
		to.fraction = scale
	}
	from := p.operand(n.Expr)
	if n.Tp.IsArray() || to.class == textClass && n.Tp.GetCharset() == charset.CharsetBin || !p.converts(from, to) {
		return operand{}
	}
	if from.class == decimalClass && to.class == integerClass && mysql.HasUnsignedFlag(n.Tp.GetFlag()) { // MariaDB has 0
		return p.reject("CAST() of a decimal to UNSIGNED")
	}
	to.scale = scale
	return to
}

// signature has the classes of a function's arguments and of its result.
type signature struct {
	args   []valueClass
	result valueClass
}

// portableFunctions has the functions whose result has a fixed class.
var portableFunctions = func() map[string][]signature {
	out := map[string][]signature{}
	add := func(names string, result valueClass, args ...valueClass) {
		for name := range strings.FieldsSeq(names) {
			out[name] = append(out[name], signature{args, result})
		}
	}
	add("length char_length crc32", integerClass, textClass|bytesClass)
	add("trim ltrim rtrim", textClass, textClass)
	add("ltrim rtrim", bytesClass, bytesClass)
	add("hex md5 sha1", textClass, textClass|bytesClass)
	add("sha2", textClass, textClass|bytesClass, integerClass)
	add("left right substr", textClass, textClass, integerClass)
	add("substr", textClass, textClass, integerClass, integerClass)
	add("substring_index", textClass, textClass, textClass, integerClass)
	add("replace", textClass, textClass, textClass, textClass)
	add("abs floor ceiling", integerClass, integerClass)
	add("abs floor ceiling round", decimalClass, decimalClass)
	add("round truncate", decimalClass, exactClasses, integerClass)
	add("abs", doubleClass, doubleClass)
	add("year quarter month dayofmonth dayofweek weekday dayofyear hour minute second to_days", integerClass, temporalClasses)
	add("datediff", integerClass, temporalClasses, temporalClasses)
	add("date", dateClass, temporalClasses)
	add("curdate utc_date", dateClass)
	add("now", timestampClass)
	add("utc_timestamp", datetimeClass)
	add("unix_timestamp", integerClass)
	return out
}()

func (p *portability) call(n *ast.FuncCallExpr) operand {
	name := functionName(n)
	switch name {
	case ast.JSONUnquote, "json_value":
		return p.reject("the conversion of a JSON value")
	case ast.DateAdd, ast.DateSub, ast.AddDate, ast.SubDate:
		unit, ok := n.Args[len(n.Args)-1].(*ast.TimeUnitExpr)
		days := ok &&
			slices.Contains([]ast.TimeUnitType{ast.TimeUnitDay, ast.TimeUnitWeek, ast.TimeUnitMonth, ast.TimeUnitYear}, unit.Unit)
		if from := p.operand(n.Args[0]); days && from.is(dateClass|datetimeClass) && p.operand(n.Args[1]).is(integerClass) {
			p.countsDays = true
			return from
		}
		return operand{}
	}
	args := p.operands(n.Args...)
	p.convertsDates = p.convertsDates || name == ast.Date
	p.countsDays = p.countsDays || name == ast.DayOfWeek || name == ast.Weekday || name == ast.DayOfYear
	switch {
	case name == ast.Concat && allAre(args, printedClasses), name == ast.ConcatWS && allAre(args, printedClasses):
		return operand{class: textClass}
	case name == ast.SubstringIndex && len(args) == 3 && !isSimpleDelimiter(n.Args[1]):
		return operand{}
	case name == ast.JSONExtract && len(args) == 2 && args[0].is(jsonClass|textClass) && args[1].literal &&
		!strings.Contains(p.text(n.Args[1]), "*"):
		return operand{class: jsonClass}
	case name == ast.Coalesce, name == ast.Ifnull:
		return chosen(args)
	case name == ast.If && len(args) == 3 && args[0].is(integerClass):
		return chosen(args[1:])
	case name == ast.Nullif && len(args) == 2 && p.compared(args, true).class != 0:
		return chosen(args[:1])
	case name == ast.Greatest, name == ast.Least, name == ast.Mod:
		return numericResult(args)
	case name == ast.JSONArray && allAre(args, integerClass), name == ast.JSONObject && len(args) == 0:
		return operand{class: textClass, plain: true}
	case name == ast.Now && len(args) == 1:
		if digits, ok := n.Args[0].(*driver.ValueExpr); ok {
			return operand{class: timestampClass, fraction: int32(digits.GetInt64())}
		}
	}
	for _, s := range portableFunctions[name] {
		if slices.EqualFunc(args, s.args, operand.is) {
			result := operand{class: s.result, collated: s.result == textClass && args[0].collated && !isDigest(name)}
			if s.result == decimalClass {
				result.scale = args[0].scale
			}
			return result
		}
	}
	return operand{}
}

// isSimpleDelimiter reports whether n is a literal whose occurrences in a text cannot overlap. Servers count those differently.
func isSimpleDelimiter(n ast.ExprNode) bool {
	literal, ok := n.(*driver.ValueExpr)
	if !ok {
		return false
	}
	text := literal.GetString()
	for i := 1; i < len(text); i++ {
		if strings.HasPrefix(text, text[i:]) {
			return false
		}
	}
	return true
}

// isDigest reports whether a function's result has the collation of the session, not that of its argument.
func isDigest(name string) bool {
	return slices.Contains([]string{ast.Hex, ast.MD5, ast.SHA1, ast.SHA2}, name)
}
