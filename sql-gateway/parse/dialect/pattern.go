package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// PlainPatterns has no character escape others in the patterns of LIKE that have no ESCAPE clause: so it is with NO_BACKSLASH_ESCAPES.
func PlainPatterns(stmts []ast.StmtNode) {
	for _, s := range stmts {
		s.Accept(plainPatterns{})
	}
}

type plainPatterns struct{}

func (plainPatterns) Enter(n ast.Node) (ast.Node, bool) {
	like, ok := n.(*ast.PatternLikeOrIlikeExpr)
	if !ok || like.EscapeExplicit {
		return n, false
	}
	if call, ok := like.Pattern.(*ast.FuncCallExpr); ok && call.FnName.L == likePattern {
		return n, false // which escapes by backslashes
	}
	like.Escape, like.EscapeExplicit = 0, true
	return n, false
}

func (plainPatterns) Leave(n ast.Node) (ast.Node, bool) { return n, true }
