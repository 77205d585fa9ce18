package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// standardForms are forms of the SQL standard that neither MySQL nor the parser knows.
func standardForms(r *rewriter) map[string]func(i int) {
	forms := map[string]func(i int){"full": r.fullJoin, "nulls": r.nullsOrder, "grouping": r.groupingSets, "rollup": r.rollup}
	for name := range castTypes {
		forms[name] = r.castType
	}
	return forms
}

// nullsOrder has ORDER BY x NULLS FIRST, or LAST, order by whether x is NULL before it orders by x, unless that is so anyway: NULL is less
// than any value.
func (r *rewriter) nullsOrder(i int) {
	place := r.at(i + 1)
	if place != "first" && place != "last" {
		return
	}
	end, desc := i, ""
	if w := r.at(i - 1); w == "asc" || w == "desc" {
		end--
		if w == "desc" {
			desc = " DESC"
		}
	}
	start := end
	for start > 0 && (r.tokens[start-1].Depth > r.tokens[i].Depth || r.tokens[start-1].Depth == r.tokens[i].Depth && r.at(start-1) != "," && r.at(start-1) != "by") {
		start--
	}
	if start == 0 || start == end {
		return
	}
	before := ""
	if (place == "first") != (desc == "") {
		before = nullOrder + "(" + r.span(start, end) + ")" + desc + ", "
	}
	r.replace(r.tokens[start].From, r.tokens[i+1].To(), before+r.span(start, end)+desc)
}

// nullOrder is the function that tells whether an item of ORDER BY, which may be a position, is NULL.
const nullOrder = "scree_null_order"

// NullOrder is the expression by which an item of ORDER BY puts NULLs before or behind the rest; nil for other items.
func NullOrder(e ast.ExprNode) ast.ExprNode {
	if call, ok := e.(*ast.FuncCallExpr); ok && call.FnName.L == nullOrder && len(call.Args) == 1 {
		return call.Args[0]
	}
	return nil
}

const (
	// GroupingSets is the function that GROUPING SETS (...) becomes.
	GroupingSets = "scree_grouping_sets"
	// Rollup is the function that ROLLUP (...) becomes.
	Rollup = "scree_rollup"
	noKeys = "scree_no_keys" // () among them
)

// groupingSets makes a function of GROUPING SETS (...).
func (r *rewriter) groupingSets(i int) {
	if r.at(i+1) != "sets" || r.at(i+2) != "(" {
		return
	}
	end := r.closing(i + 2)
	if end < 0 {
		return
	}
	for k := i + 3; k < end; k++ {
		if before := r.at(k - 1); r.at(k) == "(" && r.at(k+1) == ")" && (before == "," || before == "(") {
			r.replace(r.tokens[k].From, r.tokens[k].From, noKeys)
		}
	}
	r.replace(r.tokens[i].From, r.tokens[i+1].To(), GroupingSets)
}

// rollup makes a function of ROLLUP (...), which is a keyword.
func (r *rewriter) rollup(i int) {
	if r.at(i+1) == "(" && r.at(i-1) != "with" {
		r.replace(r.tokens[i].From, r.tokens[i].To(), Rollup)
	}
}

// IsNoKeys reports whether e is the () of GROUPING SETS.
func IsNoKeys(e ast.ExprNode) bool {
	call, ok := e.(*ast.FuncCallExpr)
	return ok && call.FnName.L == noKeys
}

// castTypes are types of the SQL standard that the parser does not know in CAST, and the ones that they are.
var castTypes = map[string]string{
	"int": "SIGNED", "integer": "SIGNED INTEGER", "varchar": "CHAR", "numeric": "DECIMAL",
}

// castType puts the parser's name in the place of the type at token i, if it is that of a CAST.
func (r *rewriter) castType(i int) {
	if r.at(i-1) != "as" || r.tokens[i].Depth == 0 {
		return
	}
	end := i + 1
	if r.at(end) == "(" {
		end = r.closing(end) + 1
	}
	open := i - 1
	for open > 0 && r.tokens[open].Depth >= r.tokens[i].Depth {
		open--
	}
	if r.at(end) == ")" && r.at(open-1) == "cast" {
		r.replace(r.tokens[i].From, r.tokens[i].To(), castTypes[r.at(i)])
	}
}
