package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// standardRules returns the rewrite rules for standard SQL syntax that neither MySQL nor the parser supports.
func standardRules(r *rewriter) map[string]func(i int) {
	rules := map[string]func(i int){"full": r.fullJoin, "nulls": r.nullsOrder, "grouping": r.groupingSets, "rollup": r.rollup}
	for name := range castTypes {
		rules[name] = r.castType
	}
	return rules
}

// nullsOrder rewrites NULLS FIRST or NULLS LAST to an additional sort key that tests for NULL. No key is needed for the default
// order, in which NULL is less than any value.
//
//	ORDER BY x NULLS LAST   =>  ORDER BY scree_null_order(x), x
//	ORDER BY x NULLS FIRST  =>  ORDER BY x
func (r *rewriter) nullsOrder(i int) {
	position := r.at(i + 1)
	if position != "first" && position != "last" {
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
	for start > 0 && (r.tokens[start-1].Depth > r.tokens[i].Depth ||
		r.tokens[start-1].Depth == r.tokens[i].Depth && r.at(start-1) != "," && r.at(start-1) != "by") {
		start--
	}
	if start == 0 || start == end {
		return
	}
	nullKey := ""
	if (position == "first") != (desc == "") {
		nullKey = nullOrder + "(" + r.span(start, end) + ")" + desc + ", "
	}
	r.replace(r.tokens[start].From, r.tokens[i+1].To(), nullKey+r.span(start, end)+desc)
}

// nullOrder is the internal function that tests whether an ORDER BY item is NULL. Its argument may be a select list position.
const nullOrder = "scree_null_order"

// NullOrder returns x if e is the sort key that was added for x NULLS FIRST or x NULLS LAST, and nil otherwise.
func NullOrder(e ast.ExprNode) ast.ExprNode {
	if call, ok := e.(*ast.FuncCallExpr); ok && call.FnName.L == nullOrder && len(call.Args) == 1 {
		return call.Args[0]
	}
	return nil
}

const (
	// GroupingSets is the internal function that replaces GROUPING SETS (...).
	GroupingSets = "scree_grouping_sets"
	// Rollup is the internal function that replaces ROLLUP (...).
	Rollup = "scree_rollup"
	noKeys = "scree_no_keys" // replaces the empty grouping set ()
)

// groupingSets rewrites GROUPING SETS to a function call.
//
//	GROUPING SETS ((a, b), ())  =>  scree_grouping_sets ((a, b), scree_no_keys())
func (r *rewriter) groupingSets(i int) {
	if r.at(i+1) != "sets" || r.at(i+2) != "(" {
		return
	}
	end := r.closingParen(i + 2)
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

// rollup rewrites ROLLUP (...) to a call of the function Rollup, because ROLLUP is a keyword to the parser.
func (r *rewriter) rollup(i int) {
	if r.at(i+1) == "(" && r.at(i-1) != "with" {
		r.replace(r.tokens[i].From, r.tokens[i].To(), Rollup)
	}
}

// IsNoKeys reports whether e is the empty grouping set ().
func IsNoKeys(e ast.ExprNode) bool {
	call, ok := e.(*ast.FuncCallExpr)
	return ok && call.FnName.L == noKeys
}

// castTypes maps the standard SQL types that the parser does not accept in CAST to their MySQL equivalents.
var castTypes = map[string]string{
	"int": "SIGNED", "integer": "SIGNED INTEGER", "varchar": "CHAR", "numeric": "DECIMAL",
}

// castType replaces the type name at token i with its MySQL equivalent, if it is the target type of a CAST.
func (r *rewriter) castType(i int) {
	if r.at(i-1) != "as" || r.tokens[i].Depth == 0 {
		return
	}
	end := i + 1
	if r.at(end) == "(" {
		end = r.closingParen(end) + 1
	}
	open := i - 1
	for open > 0 && r.tokens[open].Depth >= r.tokens[i].Depth {
		open--
	}
	if r.at(end) == ")" && r.at(open-1) == "cast" {
		r.replace(r.tokens[i].From, r.tokens[i].To(), castTypes[r.at(i)])
	}
}
