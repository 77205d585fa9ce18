package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() { extend(statement("start transaction", parseStartTransaction)) }

// parseStartTransaction parses START TRANSACTION with several characteristics; the parser accepts only one at a time. The AST
// cannot represent WITH CONSISTENT SNAPSHOT or READ WRITE, so the session finds them in the statement's text.
func parseStartTransaction(s *source) ast.StmtNode {
	readOnly, readWrite := false, false
	for more := true; more; more = s.Accept(",") {
		switch {
		case !readWrite && s.Accept("read", "only"):
			readOnly = true
		case !readOnly && s.Accept("read", "write"):
			readWrite = true
		default:
			s.Expect("with", "consistent", "snapshot")
		}
	}
	return &ast.BeginStmt{ReadOnly: readOnly}
}
