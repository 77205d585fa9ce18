package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// showLimited reads SHOW WARNINGS LIMIT and SHOW ERRORS LIMIT: the parser has that clause for SHOW PROFILE alone.
func showLimited(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(s *source, parse Parser) (ast.StmtNode, error) {
		stmt, err := parse.one("SHOW PROFILE " + s.text[s.tokens[2].From:])
		if err != nil {
			return nil, err
		}
		like, ok := stmt.(*ast.ShowStmt)
		if !ok || like.ShowProfileLimit == nil || like.ShowProfileTypes != nil || like.ShowProfileArgs != nil {
			return nil, nil
		}
		for _, n := range []ast.ExprNode{like.ShowProfileLimit.Count, like.ShowProfileLimit.Offset} {
			if _, marker := n.(ast.ParamMarkerExpr); marker {
				return nil, nil
			}
		}
		return &ast.ShowStmt{Tp: tp, ShowProfileLimit: like.ShowProfileLimit}, nil
	}
}
