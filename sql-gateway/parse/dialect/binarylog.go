package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() { extend(statement("purge binary|master logs", parsePurgeLogs)) }

// PurgeLogsStmt is PURGE BINARY LOGS. Its single expression is the name of the first file to keep or, if Before is set, the time
// before which files are deleted.
type PurgeLogsStmt struct {
	*ast.DoStmt
	Before bool
}

// parsePurgeLogs parses PURGE BINARY LOGS TO 'file' and PURGE BINARY LOGS BEFORE time.
func parsePurgeLogs(s *source) ast.StmtNode {
	before := s.OneOf("to", "before") == "BEFORE"
	if do := parseAs[*ast.DoStmt](s, "DO"); do != nil && len(do.Exprs) == 1 {
		return &PurgeLogsStmt{do, before}
	}
	return nil
}
