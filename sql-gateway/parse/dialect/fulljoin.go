package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
)

// fullJoinMarker marks a LEFT JOIN that stands for a FULL OUTER JOIN. It is the first disjunct of ON or the first column of USING.
const fullJoinMarker = "scree_full_join"

// joinWords open and close the joins of a table list.
const joinWords = "join|on|using"

// fullJoin rewrites a FULL OUTER JOIN to a marked LEFT JOIN.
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

// restoreFullJoins reverses fullJoin in a text that the parser has printed.
func (r *rewriter) restoreFullJoins() {
	for i := len(r.Tokens) - 1; i > 0; i-- {
		if name, _ := r.At(i).Identifier(); !strings.EqualFold(name, fullJoinMarker) {
			continue
		}
		on, end := i-1, i+4 // ON marker ( ) OR condition
		if r.Word(on) != "on" {
			on, end = i-2, i+2 // USING ( marker , column
		}
		if end >= len(r.Tokens) || on < 0 {
			continue
		}
		r.replace(r.Tokens[i].From, r.Tokens[end].From, "")
		for k, open := r.PreviousOf(on, joinWords), 1; k > 0; k = r.PreviousOf(k, joinWords) {
			if r.Word(k) != "join" {
				open++
			} else if open--; open == 0 {
				r.set(k-1, k+1, "FULL OUTER JOIN")
				break
			}
		}
	}
}

// FullJoin reports whether j stands for a FULL OUTER JOIN, and returns the join without the marker.
func FullJoin(j *ast.Join) (*ast.Join, bool) {
	if j.Tp != ast.LeftJoin {
		return j, false
	}
	out := *j
	if len(j.Using) > 0 && j.Using[0].Name.L == fullJoinMarker {
		out.Using = j.Using[1:]
		return &out, true
	}
	if j.On == nil {
		return j, false
	}
	on, ok := withoutMarker(j.On.Expr)
	if ok {
		out.On = &ast.OnCondition{Expr: on}
	}
	return &out, ok
}

// withoutMarker removes the marker if it is the leftmost operand of a disjunction, and reports whether it was.
func withoutMarker(e ast.ExprNode) (ast.ExprNode, bool) {
	or, ok := e.(*ast.BinaryOperationExpr)
	if !ok || or.Op != opcode.LogicOr {
		return e, false
	}
	if call, ok := or.L.(*ast.FuncCallExpr); ok && call.FnName.L == fullJoinMarker {
		return or.R, true
	}
	l, ok := withoutMarker(or.L)
	if !ok {
		return e, false
	}
	out := *or
	out.L = l
	return &out, true
}
