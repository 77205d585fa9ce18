package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() { extend(statement("restore database|schema|table", parseRestoreAs)) }

// RestoreStmt is a RESTORE DATABASE or RESTORE TABLE that renames objects: RESTORE TABLE a AS b, c FROM '...'.
type RestoreStmt struct {
	*ast.BRIEStmt
	// As lists the same databases or tables, in the same order, under their new names.
	As *ast.BRIEStmt
}

// parseRestoreAs parses a RESTORE with AS clauses twice: once with the original names, and once with the new names.
func parseRestoreAs(s *source) ast.StmtNode {
	renamed := *s
	for start, end := s.Pos, 0; start < len(s.Tokens) && s.Word(end) != "from"; start = end + 1 {
		end = s.NextOf(start, ",|from")
		if as := s.NextOf(start, "as|,|from"); as < end {
			s.set(as, end, "")
			renamed.set(start, as+1, "")
		}
	}
	words := "RESTORE " + s.Word(1)
	stmt := &RestoreStmt{parseAs[*ast.BRIEStmt](s, words), parseAs[*ast.BRIEStmt](&renamed, words)}
	if s.Fail(renamed.Err); s.Err != nil || len(stmt.Tables) != len(stmt.As.Tables) || len(stmt.Schemas) != len(stmt.As.Schemas) {
		return nil
	}
	return stmt
}
