package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
)

// fullMark marks the condition, or the columns, of a LEFT JOIN that is a FULL OUTER JOIN: ON scree_full_join() OR condition.
const fullMark = "scree_full_join"

// fullJoin makes a FULL OUTER JOIN b a marked LEFT JOIN.
func (r *rewriter) fullJoin(i int) {
	if r.at(i+1) != "outer" || r.at(i+2) != "join" || r.at(i-1) == "natural" {
		return
	}
	k := r.joinCondition(i + 3)
	switch r.at(k) {
	case "on":
		r.replace(r.tokens[k].To(), r.tokens[k].To(), " "+fullMark+"() OR")
	case "using":
		r.replace(r.tokens[k+1].To(), r.tokens[k+1].To(), fullMark+", ")
	default:
		return
	}
	r.replace(r.tokens[i].From, r.tokens[i+2].To(), "LEFT JOIN")
}

// joinCondition is the ON or USING of the join whose right side begins at token i, behind those of the joins in it; -1 if there is none.
func (r *rewriter) joinCondition(i int) int {
	for k, open := i, 1; k < len(r.tokens) && r.tokens[k].Depth >= r.tokens[i-1].Depth; k++ {
		if r.tokens[k].Depth > r.tokens[i-1].Depth {
			continue
		}
		switch r.at(k) {
		case "join":
			if w := r.at(k - 1); w != "cross" && w != "natural" {
				open++
			}
		case "on", "using":
			if open--; open == 0 {
				return k
			}
		}
	}
	return -1
}

// showFullJoins writes FULL OUTER JOIN again where the parser has printed what stands for it.
func (r *rewriter) showFullJoins() {
	for i := len(r.tokens) - 1; i > 0; i-- {
		if name, _ := r.identifier(i); !strings.EqualFold(name, fullMark) {
			continue
		}
		on, end := i-1, i+4 // ON mark ( ) OR condition
		if r.at(on) != "on" {
			on, end = i-2, i+2 // USING ( mark , column
		}
		if end >= len(r.tokens) || on < 0 {
			continue
		}
		r.replace(r.tokens[i].From, r.tokens[end].From, "")
		for k, open := on-1, 1; k > 0; k-- {
			if r.tokens[k].Depth != r.tokens[on].Depth {
				continue
			}
			switch r.at(k) {
			case "on", "using":
				open++
			case "join":
				open--
			}
			if open == 0 {
				r.replace(r.tokens[k-1].From, r.tokens[k].To(), "FULL OUTER JOIN")
				break
			}
		}
	}
}

// FullJoin gives a join without the mark of a FULL OUTER JOIN, and whether it had one.
func FullJoin(j *ast.Join) (*ast.Join, bool) {
	if j.Tp != ast.LeftJoin {
		return j, false
	}
	out := *j
	if len(j.Using) > 0 && j.Using[0].Name.L == fullMark {
		out.Using = j.Using[1:]
		return &out, true
	}
	if j.On == nil {
		return j, false
	}
	on, ok := withoutMark(j.On.Expr)
	if ok {
		out.On = &ast.OnCondition{Expr: on}
	}
	return &out, ok
}

// withoutMark takes the mark out of a disjunction, which has it first.
func withoutMark(e ast.ExprNode) (ast.ExprNode, bool) {
	or, ok := e.(*ast.BinaryOperationExpr)
	if !ok || or.Op != opcode.LogicOr {
		return e, false
	}
	if call, ok := or.L.(*ast.FuncCallExpr); ok && call.FnName.L == fullMark {
		return or.R, true
	}
	l, ok := withoutMark(or.L)
	if !ok {
		return e, false
	}
	out := *or
	out.L = l
	return &out, true
}
