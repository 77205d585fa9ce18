package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// likeEscape rewrites an ESCAPE clause whose operand is not a string literal.
//
//	a LIKE p ESCAPE e  =>  a LIKE scree_like_pattern(p, e)
func (r *rewriter) likeEscape(i int) {
	if r.At(i+1).Kind == syntax.String {
		return
	}
	like := r.PreviousOf(i, "like")
	end := r.operandEnd(i + 1)
	if like < 0 || like+1 >= i || end < 0 {
		return
	}
	r.set(like+1, end, likePatternCall+"("+r.span(like+1, i)+", "+r.span(i+1, end)+")")
}

// soundsLike rewrites SOUNDS LIKE to a marked LIKE, which soundexComparison converts to a comparison of SOUNDEX values.
//
//	a SOUNDS LIKE b  =>  a LIKE scree_sounds_like(b)
func (r *rewriter) soundsLike(i int) {
	if end := r.operandEnd(i + 2); end > 0 {
		r.set(i, end, "LIKE "+soundsLikeCall+"("+r.span(i+2, end)+")")
	}
}

// soundexComparison converts a marked LIKE to a comparison of SOUNDEX values. It returns other nodes unchanged.
func soundexComparison(like *ast.PatternLikeOrIlikeExpr) ast.Node {
	args, ok := internalCall(like.Pattern, soundsLikeCall, 1)
	if !ok {
		return like
	}
	soundex := func(e ast.ExprNode) ast.ExprNode {
		return &ast.FuncCallExpr{FnName: ast.NewCIStr(ast.Soundex), Args: []ast.ExprNode{e}}
	}
	op := opcode.EQ
	if like.Not {
		op = opcode.NE
	}
	return &ast.BinaryOperationExpr{Op: op, L: soundex(like.Expr), R: soundex(args[0])}
}

// disableLikeEscape disables the default escape character of a LIKE without an ESCAPE clause, as NO_BACKSLASH_ESCAPES requires.
func disableLikeEscape(like *ast.PatternLikeOrIlikeExpr) {
	if _, escaped := like.Pattern.(*EscapedPattern); !escaped && !like.EscapeExplicit {
		like.Escape, like.EscapeExplicit = 0, true
	}
}
