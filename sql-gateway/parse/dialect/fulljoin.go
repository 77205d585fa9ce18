package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
)

// joinWords open and close the joins of a table list.
const joinWords = "join|on|using"

// fullJoin rewrites a FULL OUTER JOIN to a LEFT JOIN with a marker as the first disjunct of ON or the first column of USING.
//
//	a FULL OUTER JOIN b ON c       =>  a LEFT JOIN b ON scree_full_join() OR c
//	a FULL OUTER JOIN b USING (c)  =>  a LEFT JOIN b USING (scree_full_join, c)
func (r *rewriter) fullJoin(i int) {
	if r.Word(i-1) == "natural" {
		return
	}
	k := r.joinCondition(i + 3)
	switch r.Word(k) {
	case "on":
		r.replace(r.Tokens[k].To(), r.Tokens[k].To(), " "+fullJoinMarker+"() OR")
	case "using":
		if k+1 == len(r.Tokens) {
			return
		}
		r.replace(r.Tokens[k+1].To(), r.Tokens[k+1].To(), fullJoinMarker+", ")
	default:
		return
	}
	r.set(i, i+3, "LEFT JOIN")
}

// joinCondition returns the index of the ON or USING of the join whose right operand starts at token i, or -1 if there is none. It
// skips the conditions of joins nested in that operand.
func (r *rewriter) joinCondition(i int) int {
	for k, open := r.NextOf(i, joinWords), 1; r.Match(k, joinWords); k = r.NextOf(k+1, joinWords) {
		if r.Word(k) != "join" {
			open--
		} else if !r.Match(k-1, "cross|natural") {
			open++
		}
		if open == 0 {
			return k
		}
	}
	return -1
}

// decodeFullJoin reverses fullJoin.
func decodeFullJoin(j *ast.Join) {
	switch {
	case j.Tp != ast.LeftJoin:
	case len(j.Using) > 0 && j.Using[0].Name.L == fullJoinMarker:
		j.Tp, j.Using = FullJoin, j.Using[1:]
	case j.On != nil && cutMarker(&j.On.Expr):
		j.Tp = FullJoin
	}
}

// cutMarker removes the marker if it is the leftmost operand of a disjunction, and reports whether it was.
func cutMarker(e *ast.ExprNode) bool {
	or, ok := (*e).(*ast.BinaryOperationExpr)
	if !ok || or.Op != opcode.LogicOr {
		return false
	}
	if _, ok := internalCall(or.L, fullJoinMarker, 0); ok {
		*e = or.R
		return true
	}
	return cutMarker(&or.L)
}
