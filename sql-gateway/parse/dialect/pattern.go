package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// PlainPatterns disables the default escape character of every LIKE without an ESCAPE clause, as NO_BACKSLASH_ESCAPES requires.
func PlainPatterns(stmts []ast.StmtNode) {
	for _, s := range stmts {
		s.Accept(likeEscapeDisabler{})
	}
}

type likeEscapeDisabler struct{}

func (likeEscapeDisabler) Enter(n ast.Node) (ast.Node, bool) {
	like, ok := n.(*ast.PatternLikeOrIlikeExpr)
	if !ok || like.EscapeExplicit {
		return n, false
	}
	if call, ok := like.Pattern.(*ast.FuncCallExpr); ok && call.FnName.L == likePattern {
		return n, false // the pattern that this function returns uses backslash escapes
	}
	like.Escape, like.EscapeExplicit = 0, true
	return n, false
}

func (likeEscapeDisabler) Leave(n ast.Node) (ast.Node, bool) { return n, true }
