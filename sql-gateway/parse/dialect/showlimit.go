package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// showWithLimit returns a parse function for SHOW WARNINGS LIMIT or SHOW ERRORS LIMIT. It parses the clause as part of SHOW
// PROFILE, the only SHOW statement for which the parser accepts it.
func showWithLimit(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(s *source, parse Parser) (ast.StmtNode, error) {
		stmt, err := parse.one("SHOW PROFILE " + s.text[s.tokens[2].From:])
		if err != nil {
			return nil, err
		}
		profile, ok := stmt.(*ast.ShowStmt)
		if !ok || profile.ShowProfileLimit == nil || profile.ShowProfileTypes != nil || profile.ShowProfileArgs != nil {
			return nil, nil
		}
		for _, n := range []ast.ExprNode{profile.ShowProfileLimit.Count, profile.ShowProfileLimit.Offset} {
			if _, marker := n.(ast.ParamMarkerExpr); marker {
				return nil, nil
			}
		}
		return &ast.ShowStmt{Tp: tp, ShowProfileLimit: profile.ShowProfileLimit}, nil
	}
}
