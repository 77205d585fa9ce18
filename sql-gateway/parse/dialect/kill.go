package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() { extend(statement("kill", parseKill)) }

// parseKill parses KILL [CONNECTION | QUERY] with any expression. The parser accepts only numbers and some functions, and clients
// that substitute parameters themselves send the ID as a string.
func parseKill(s *source) ast.StmtNode {
	query := !s.Accept("connection") && s.Accept("query")
	if do := parseAs[*ast.DoStmt](s, "DO"); do != nil && len(do.Exprs) == 1 {
		return &ast.KillStmt{Query: query, Expr: do.Exprs[0]}
	}
	return nil
}
