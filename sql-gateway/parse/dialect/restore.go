package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() { extend(statement("restore database|schema|table", parseRestoreAs)) }

// BackupStmt is BACKUP, RESTORE, or another statement of the parser's BRIEStmt.
type BackupStmt struct {
	*ast.BRIEStmt
	// As lists the same databases or tables, in the same order, under the names that RESTORE TABLE a AS b, c FROM '...' gives them.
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
	from, to := parseAs[*BackupStmt](s, words), parseAs[*BackupStmt](&renamed, words)
	if s.Fail(renamed.Err); s.Err != nil || len(from.Tables) != len(to.Tables) || len(from.Schemas) != len(to.Schemas) {
		return nil
	}
	return &BackupStmt{from.BRIEStmt, to.BRIEStmt}
}
