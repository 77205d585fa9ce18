package dialect

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// nullsOrder rewrites NULLS FIRST or NULLS LAST to an additional sort key that tests for NULL. No key is needed for the default
// order, in which NULL is less than any value.
//
//	ORDER BY x NULLS LAST   =>  ORDER BY scree_null_order(x), x
//	ORDER BY x NULLS FIRST  =>  ORDER BY x
func (r *rewriter) nullsOrder(i int) {
	end, desc := i, ""
	if r.Match(i-1, "asc|desc") {
		end--
	}
	if r.Word(end) == "desc" {
		desc = " DESC"
	}
	start := r.PreviousOf(i, ",|by") + 1
	if start == 0 || start == end {
		return
	}
	nullKey := ""
	if (r.Word(i+1) == "first") != (desc == "") {
		nullKey = nullOrder + "(" + r.span(start, end) + ")" + desc + ", "
	}
	r.set(start, i+2, nullKey+r.span(start, end)+desc)
}

// nullOrder is the internal function that tests whether an ORDER BY item is NULL. Its argument may be a select list position.
const nullOrder = "scree_null_order"

// NullOrder returns x if e is the sort key that was added for x NULLS FIRST or x NULLS LAST, and nil otherwise.
func NullOrder(e ast.ExprNode) ast.ExprNode {
	args, _ := InternalCall(e, nullOrder, 1)
	return cmp.Or(args...)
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
	for k, end := i+3, r.ClosingParen(i+2); k < end; k++ {
		if r.Match(k-1, ",|( ( )") {
			r.insert(k, noKeys)
		}
	}
	r.set(i, i+2, GroupingSets)
}

// rollup rewrites ROLLUP (...) to a call of the function Rollup, because ROLLUP is a keyword to the parser.
func (r *rewriter) rollup(i int) {
	if r.Word(i-1) != "with" {
		r.set(i, i+1, Rollup)
	}
}

// IsNoKeys reports whether e is the empty grouping set ().
func IsNoKeys(e ast.ExprNode) bool {
	call, ok := e.(*ast.FuncCallExpr)
	return ok && call.FnName.L == noKeys
}
