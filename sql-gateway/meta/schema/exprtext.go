package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// ExprText formats an expression as MySQL stores it in a table definition: columns are quoted and unqualified, operators are
// parenthesized, and strings have a character set introducer. The text parses to the same expression regardless of session
// settings.
func ExprText(node ast.ExprNode) (string, error) {
	p := new(exprPrinter)
	p.expr(node)
	return p.String(), p.err
}

type exprPrinter struct {
	strings.Builder
	err error
	// inView is set for the query of a view; see viewtext.go.
	inView bool
}

func (p *exprPrinter) text(parts ...any) {
	for _, part := range parts {
		switch part := part.(type) {
		case string:
			p.WriteString(part)
		case ast.ExprNode:
			p.expr(part)
		case *ast.ExprNode:
			p.expr(*part)
		case []ast.ExprNode:
			p.list(part, ",")
		}
	}
}

// list prints expressions with a separator.
func (p *exprPrinter) list(nodes []ast.ExprNode, sep string) {
	for i, n := range nodes {
		if i > 0 {
			p.WriteString(sep)
		}
		p.expr(n)
	}
}

func (p *exprPrinter) expr(node ast.ExprNode) {
	if p.inView && p.viewExpr(node) {
		return
	}
	switch n := node.(type) {
	case *ast.ParenthesesExpr:
		p.expr(n.Expr)
	case *ast.ColumnNameExpr:
		p.text(sqlquote.Identifier(n.Name.Name.O))
	case *ast.BinaryOperationExpr:
		p.binary(n)
	case *ast.UnaryOperationExpr:
		p.unary(n)
	case *ast.FuncCallExpr:
		p.call(n)
	case *ast.FuncCastExpr:
		p.cast(n)
	case *ast.BetweenExpr:
		p.text("(", n.Expr, not(n.Not), " between ", n.Left, " and ", n.Right, ")")
	case *ast.PatternInExpr:
		p.text("(", n.Expr, not(n.Not), " in (", n.List, "))")
	case *ast.PatternRegexpExpr:
		p.text("(", n.Expr, not(n.Not), " regexp ", n.Pattern, ")")
	case *ast.PatternLikeOrIlikeExpr:
		p.like(n)
	case *ast.IsNullExpr:
		p.text("(", n.Expr, " is", not(n.Not), " null)")
	case *ast.IsTruthExpr:
		p.text("(", n.Expr, " is", not(n.Not), map[bool]string{true: " true", false: " false"}[n.True != 0], ")")
	case *ast.CaseExpr:
		p.caseWhen(n)
	case *ast.SetCollationExpr:
		p.text("(", n.Expr, " collate ", n.Collate, ")")
	case *ast.RowExpr:
		p.text("(", n.Values, ")")
	case *driver.ValueExpr:
		p.literal(n)
	case dialect.Composite:
		p.text(n.Syntax()...)
	default:
		p.restore(n)
	}
}

func not(is bool) string {
	if is {
		return " not"
	}
	return ""
}

// restore prints a node with the parser's formatter. It is the fallback for nodes that need no MySQL-specific form.
func (p *exprPrinter) restore(n interface {
	Restore(*format.RestoreCtx) error
}) {
	flags := format.RestoreStringSingleQuotes | format.RestoreStringEscapeBackslash |
		format.RestoreKeyWordLowercase | format.RestoreNameBackQuotes
	if p.inView {
		flags |= format.RestoreStringWithoutDefaultCharset
	}
	if err := n.Restore(format.NewRestoreCtx(flags, p)); err != nil && p.err == nil {
		p.err = fmt.Errorf("print %T: %w", n, err)
	}
}

var operators = map[opcode.Op]string{
	opcode.LogicAnd: "and", opcode.LogicOr: "or", opcode.LogicXor: "xor", opcode.IntDiv: "DIV", opcode.Mod: "%", opcode.NE: "<>",
}

func operatorText(op opcode.Op) string {
	var b strings.Builder
	op.Format(&b)
	return cmp.Or(operators[op], b.String())
}

func (p *exprPrinter) binary(n *ast.BinaryOperationExpr) {
	op := operatorText(n.Op)
	p.text("(")
	if n.Op == opcode.LogicAnd || n.Op == opcode.LogicOr {
		p.list(flattenOperands(nil, n, n.Op), " "+op+" ")
	} else {
		p.text(n.L, " "+op+" ", n.R)
	}
	p.text(")")
}

// flattenOperands appends to dst the operands of a chain of op, such as a AND b AND c.
func flattenOperands(dst []ast.ExprNode, node ast.ExprNode, op opcode.Op) []ast.ExprNode {
	if n, ok := astutil.Unparen(node).(*ast.BinaryOperationExpr); ok && n.Op == op {
		return flattenOperands(flattenOperands(dst, n.L, op), n.R, op)
	}
	return append(dst, node)
}

func (p *exprPrinter) unary(n *ast.UnaryOperationExpr) {
	switch n.Op {
	case opcode.Not, opcode.Not2:
		p.text("(not(", n.V, "))")
	case opcode.Minus:
		if v, ok := n.V.(*driver.ValueExpr); ok && !p.inView {
			p.text("-", v)
			return
		}
		p.text("-(", n.V, ")")
	case opcode.BitNeg:
		p.text("~(", n.V, ")")
	default:
		p.expr(n.V)
	}
}

func (p *exprPrinter) like(n *ast.PatternLikeOrIlikeExpr) {
	p.text("(", n.Expr, not(n.Not), " like ", n.Pattern)
	if n.EscapeExplicit && n.Escape != '\\' {
		escape := string(rune(n.Escape))
		if n.Escape == 0 {
			escape = ""
		}
		p.text(" escape ", quoteExprText(escape))
	}
	p.text(")")
}

func (p *exprPrinter) caseWhen(n *ast.CaseExpr) {
	p.text("(case")
	if n.Value != nil {
		p.text(" ", n.Value)
	}
	for _, w := range n.WhenClauses {
		p.text(" when ", w.Expr, " then ", w.Result)
	}
	if n.ElseClause != nil {
		p.text(" else ", n.ElseClause)
	}
	p.text(" end)")
}

func (p *exprPrinter) literal(v *driver.ValueExpr) {
	switch v.Kind() {
	case driver.KindNull:
		p.text("NULL")
	case driver.KindString:
		p.stringLiteral(v)
	case driver.KindBinaryLiteral:
		if v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
			p.text("_", v.Type.GetCharset(), " ")
		}
		p.text(fmt.Sprintf("0x%X", v.GetBytes()))
	default:
		p.restore(v)
	}
}

// stringLiteral prints a string as valid UTF-8. The bytes after an introducer are in its character set, but a literal without one
// has been converted from the client's to UTF-8.
func (p *exprPrinter) stringLiteral(v *driver.ValueExpr) {
	set, text := v.Type.GetCharset(), v.GetString()
	converted := v.Type.GetFlag()&mysql.UnderScoreCharsetFlag == 0 && set != charset.CharsetBin &&
		utf8.RuneCountInString(text) < len(text)
	switch {
	case set == "":
		p.text(quoteExprText(text))
	case !utf8.ValidString(text):
		p.text(fmt.Sprintf("_%s 0x%X", set, text))
	case converted || set == "utf8": // Scree allows the extra characters of utf8mb4 in utf8 literals
		p.text("_utf8mb4", quoteExprText(text))
	default:
		p.text("_", set, quoteExprText(text))
	}
}

// quoteExprText quotes a string literal as MySQL does in stored expressions.
func quoteExprText(s string) string { return "'" + exprEscapes.Replace(s) + "'" }

var exprEscapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\x00", `\0`, "\n", `\n`, "\r", `\r`, "\x1a", `\Z`)

func (p *exprPrinter) cast(n *ast.FuncCastExpr) {
	if n.FunctionType == ast.CastBinaryOperator {
		p.text("cast(", n.Expr, " as char charset binary)")
		return
	}
	p.text("cast(", n.Expr, " as ")
	var tp strings.Builder
	n.Tp.RestoreAsCastType(format.NewRestoreCtx(format.RestoreKeyWordLowercase, &tp), n.ExplicitCharSet)
	if types.IsTypeVector(n.Tp.GetType()) && n.Tp.GetFlen() >= 0 { // the parser omits the dimensions
		tp.WriteString("(" + strconv.Itoa(n.Tp.GetFlen()) + ")")
	}
	if n.Tp.IsArray() {
		p.text(tp.String(), ")")
		return
	}
	p.text(strings.ReplaceAll(tp.String(), ", ", ","))
	if n.Tp.EvalType() == types.ETString && n.Tp.GetCharset() != charset.CharsetBin && !strings.Contains(tp.String(), " charset ") {
		p.text(" charset utf8mb4")
	}
	p.text(")")
}

// functionNames maps function aliases to the canonical names that MySQL prints.
var functionNames = map[string]string{
	"current_date": "curdate", "current_time": "curtime", "current_timestamp": "now", "localtime": "now", "localtimestamp": "now",
	"substring": "substr", "mid": "substr", "lcase": "lower", "ucase": "upper", "character_length": "char_length",
	"octet_length": "length", "ceil": "ceiling", "power": "pow", "day": "dayofmonth", "schema": "database", "session_user": "user",
	"system_user": "user", "sha": "sha1", ast.InsertFunc: "insert",
}

func functionName(n *ast.FuncCallExpr) string {
	return cmp.Or(functionNames[n.FnName.L], n.FnName.L)
}

// syntaxArguments is the least number of arguments that the syntax of a function has. A call by its name may have fewer, and then
// fails when it is bound.
var syntaxArguments = map[string]int{
	ast.DateAdd: 2, ast.AddDate: 2, ast.DateSub: 2, ast.SubDate: 2, ast.Extract: 2, ast.TimestampDiff: 3, ast.TimestampAdd: 3,
	ast.Position: 2, ast.JSONMemberOf: 2, ast.Convert: 2, ast.CharFunc: 1, ast.DateLiteral: 1, ast.TimeLiteral: 1,
	ast.TimestampLiteral: 1,
}

func (p *exprPrinter) call(n *ast.FuncCallExpr) {
	name := functionName(n)
	if len(n.Args) < syntaxArguments[name] {
		p.text(name, "(", n.Args, ")")
		return
	}
	switch name {
	case ast.DateAdd, ast.AddDate, ast.DateSub, ast.SubDate:
		p.interval(n, name)
	case ast.Extract:
		p.text("extract(", n.Args[0], " from ", n.Args[1], ")")
	case ast.TimestampDiff, ast.TimestampAdd:
		p.text(name, "(", n.Args[0], ",", n.Args[1], ",", n.Args[2], ")")
	case ast.Position:
		p.text("locate(", n.Args[0], ",", n.Args[1], ")")
	case ast.JSONMemberOf:
		p.text("(", n.Args[0], " member of (", n.Args[1], "))")
	case ast.Convert:
		p.text("convert(", n.Args[0], " using ", literalText(n.Args[1]), ")")
	case ast.CharFunc:
		last := len(n.Args) - 1
		p.text("char(", n.Args[:last])
		if cs := literalText(n.Args[last]); cs != "" {
			p.text(" using ", cs)
		}
		p.text(")")
	case ast.DateLiteral, ast.TimeLiteral, ast.TimestampLiteral:
		word := map[string]string{ast.DateLiteral: "DATE", ast.TimeLiteral: "TIME", ast.TimestampLiteral: "TIMESTAMP"}[name]
		p.text(word, quoteExprText(literalText(n.Args[0])))
	case ast.Trim, ast.GetFormat, ast.WeightString:
		if len(n.Args) > 1 {
			p.restore(n)
			return
		}
		fallthrough
	default:
		p.text(name, "(", n.Args, ")")
	}
}

// interval prints DATE_ADD, DATE_SUB and their aliases in operator form: (date + interval n unit).
func (p *exprPrinter) interval(n *ast.FuncCallExpr, name string) {
	op := " + interval "
	if name == ast.DateSub || name == ast.SubDate {
		op = " - interval "
	}
	p.text("(", n.Args[0], op, n.Args[1], " ")
	if len(n.Args) > 2 {
		p.restore(n.Args[2])
	} else {
		p.text("day")
	}
	p.text(")")
}

func literalText(n ast.ExprNode) string {
	if v, ok := n.(*driver.ValueExpr); ok && v.Kind() != driver.KindNull {
		return v.GetString()
	}
	return ""
}

// ParseExpr parses an expression that ExprText printed.
func ParseExpr(text string) (ast.ExprNode, error) {
	stmt, err := dialect.ParseStored("SELECT " + text)
	if err != nil {
		return nil, fmt.Errorf("parse expression %s in table definition: %w", text, err)
	}
	if q, ok := stmt.(*ast.SelectStmt); ok && q.From == nil && len(q.Fields.Fields) == 1 && q.Fields.Fields[0].Expr != nil {
		return q.Fields.Fields[0].Expr, nil
	}
	return nil, fmt.Errorf("%s is not an expression", text)
}

// exprContext is where an expression appears in a table definition. Each context has its own error codes and messages.
type exprContext int

const (
	inGenerated exprContext = iota
	inDefault
	inCheck
	inIndex
)

// exprUse collects the columns and disallowed constructs in an expression of a table definition.
type exprUse struct {
	columns []*ast.ColumnName
	// disallowed is the first construct that the context does not allow: a function name, useSubquery, useVariable or useArray.
	disallowed string
	where      exprContext
	inside     bool // the root has been visited, so further nodes are subexpressions
}

const (
	useSubquery = "("
	useVariable = "@"
	useArray    = "array"
)

func usesOf(node ast.ExprNode, where exprContext) *exprUse {
	u := &exprUse{where: where}
	astutil.Each(node, u.visit)
	return u
}

func (u *exprUse) visit(node ast.Node) {
	found := ""
	switch n := node.(type) {
	case *ast.ColumnName:
		u.columns = append(u.columns, n)
	case *ast.SubqueryExpr, *driver.ParamMarkerExpr:
		found = useSubquery
	case *ast.VariableExpr:
		found = useVariable
	case *ast.DefaultExpr:
		found = "default"
	case *ast.ValuesExpr:
		found = "values"
	case *ast.MatchAgainst:
		found = "match"
	case *ast.FuncCastExpr:
		if n.Tp.IsArray() && (u.where != inIndex || u.inside) {
			found = useArray
		}
	case *ast.FuncCallExpr:
		if name := functionName(n); sessionFunctions[name] || u.where != inDefault && nondeterministicFunctions[name] {
			found = name
		}
	}
	u.disallowed = cmp.Or(u.disallowed, found)
	u.inside = true
}

// sessionFunctions depend on session or server state, and no table definition may use them. nondeterministicFunctions may return a
// different value on each call, and only a DEFAULT may use them.
var (
	sessionFunctions = setOf("version", "found_rows", "row_count", "last_insert_id", "sleep", "benchmark", "get_lock", "release_lock",
		"release_all_locks", "is_free_lock", "is_used_lock", "load_file", "name_const", "master_pos_wait", "source_pos_wait")
	nondeterministicFunctions = setOf("now", "curdate", "curtime", "sysdate", "utc_date", "utc_time", "utc_timestamp",
		"unix_timestamp", "rand", "uuid", "uuid_short", "uuid_v4", "uuid_v7", "random_bytes", "user", "current_user",
		"current_role", "current_resource_group", "database", "connection_id", "statement_digest", "statement_digest_text")
)

func setOf(names ...string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, n := range names {
		set[n] = true
	}
	return set
}

// generatedText returns the GENERATED ALWAYS AS clause for SHOW CREATE TABLE, or "" for an ordinary column.
func generatedText(c *Column) string {
	switch {
	case c.Generated == nil:
		return ""
	case c.Generated.Stored:
		return " GENERATED ALWAYS AS (" + c.Generated.Expr + ") STORED"
	default:
		return " GENERATED ALWAYS AS (" + c.Generated.Expr + ") VIRTUAL"
	}
}

// Reference returns the SQL text that refers to the column: its quoted name, or the expression for the hidden column of an
// expression index.
func (c *Column) Reference() string {
	if c.Hidden {
		return "(" + c.Generated.Expr + ")"
	}
	return sqlquote.Identifier(c.Name)
}

// checksText formats the CHECK constraints, sorted by name.
func checksText(t *Table) string {
	var b strings.Builder
	for _, c := range slices.SortedFunc(slices.Values(t.Checks), func(a, b *Check) int { return strings.Compare(a.Name, b.Name) }) {
		b.WriteString(listElement(t.isOwnCheck(c), c.text()))
	}
	return b.String()
}

func (c *Check) text() string {
	text := fmt.Sprintf("CONSTRAINT %s CHECK (%s)", sqlquote.Identifier(c.Name), c.Expr)
	if c.Idle {
		text += " /*!80016 NOT ENFORCED */"
	}
	return text
}
