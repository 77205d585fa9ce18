package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// setLocal reads SET LOCAL TRANSACTION, which is SET SESSION TRANSACTION.
func setLocal(s *source, parse Parser) (ast.StmtNode, error) {
	return parse.one(s.text[:s.tokens[1].From] + "SESSION" + s.text[s.tokens[1].To():])
}

// startTransaction reads START TRANSACTION with several characteristics, of which the parser knows each alone. The tree has no place for a
// snapshot and READ WRITE: its text tells of them.
func startTransaction(s *source, _ Parser) (ast.StmtNode, error) {
	r := &rewriter{text: s.text, tokens: s.tokens}
	var seen []string
	for i := 2; ; i++ {
		switch {
		case r.at(i) == "with" && r.at(i+1) == "consistent" && r.at(i+2) == "snapshot":
			seen = append(seen, "snapshot")
			i += 3
		case r.at(i) == "read" && (r.at(i+1) == "only" || r.at(i+1) == "write"):
			seen = append(seen, r.at(i+1))
			i += 2
		default:
			return nil, nil
		}
		if i == len(s.tokens) {
			break
		}
		if r.at(i) != "," {
			return nil, nil
		}
	}
	only := slices.Contains(seen, "only")
	if only && slices.Contains(seen, "write") {
		return nil, nil
	}
	return &ast.BeginStmt{ReadOnly: only}, nil
}
