package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() {
	extend(statement("start transaction", parseStartTransaction), statement("lock table|tables", parseLockAliases))
}

// parseLockAliases parses LOCK TABLES t [AS] alias READ without the aliases. A locked table may be used under any alias.
func parseLockAliases(s *source) ast.StmtNode {
	for more := true; more; more = s.Accept(",") {
		s.QualifiedName()
		if start := s.Pos; !s.Is("read") && !s.Is("write") {
			s.Accept("as")
			if s.Identifier(); s.Err != nil {
				return nil
			}
			s.set(start, s.Pos, "")
		}
		s.Pos = s.NextOf(s.Pos, ",")
	}
	s.Pos = 2
	return parseAs[ast.StmtNode](s, "LOCK TABLES")
}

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
