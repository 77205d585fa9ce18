package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// RestoreStmt is a RESTORE DATABASE or RESTORE TABLE that renames objects: RESTORE TABLE a AS b, c FROM '...'.
type RestoreStmt struct {
	*ast.BRIEStmt
	// As lists the same databases or tables, in the same order, under their new names.
	As *ast.BRIEStmt
}

// parseRestoreAs parses a RESTORE with AS clauses twice: once with the original names, and once with the new names.
func parseRestoreAs(s *source, parse Parser) (ast.StmtNode, error) {
	end := slices.IndexFunc(s.tokens, func(t syntax.Part) bool { return t.Word == "from" })
	if len(s.tokens) < 3 || end < 3 {
		return nil, nil
	}
	head := s.text[:s.tokens[1].To()] + " "
	old, renamed, from := head, head, 2
	for i := 2; i <= end; i++ {
		if word := s.tokens[i].Word; word != "," && i < end {
			continue
		}
		names := s.tokens[from:i]
		as := slices.IndexFunc(names, func(t syntax.Part) bool { return t.Word == "as" })
		if len(names) == 0 || as == 0 || as == len(names)-1 {
			return nil, nil
		}
		if as < 0 {
			as = len(names)
		}
		last := names[len(names)-1].To()
		old += s.text[names[0].From:names[as-1].To()]
		if as < len(names) {
			renamed += s.text[names[as+1].From:last]
		} else {
			renamed += s.text[names[0].From:last]
		}
		if i < end {
			old, renamed, from = old+", ", renamed+", ", i+1
		}
	}
	rest := " " + s.text[s.tokens[end].From:]
	stmt, err := parse.one(old + rest)
	if err != nil {
		return nil, err
	}
	as, err := parse.one(renamed + rest)
	if err != nil {
		return nil, err
	}
	restore, ok := stmt.(*ast.BRIEStmt)
	names, namesOK := as.(*ast.BRIEStmt)
	if !ok || !namesOK || len(restore.Tables) != len(names.Tables) || len(restore.Schemas) != len(names.Schemas) {
		return nil, nil
	}
	return &RestoreStmt{BRIEStmt: restore, As: names}, nil
}
