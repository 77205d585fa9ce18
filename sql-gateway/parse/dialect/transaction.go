package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// parseSetLocalTransaction parses SET LOCAL TRANSACTION as its synonym SET SESSION TRANSACTION.
func parseSetLocalTransaction(s *source, parse Parser) (ast.StmtNode, error) {
	return parse.one(s.text[:s.tokens[1].From] + "SESSION" + s.text[s.tokens[1].To():])
}

// parseStartTransaction parses START TRANSACTION with several characteristics; the parser accepts only one at a time. The AST
// cannot represent WITH CONSISTENT SNAPSHOT or READ WRITE, so the session finds them in the statement's text.
func parseStartTransaction(s *source, _ Parser) (ast.StmtNode, error) {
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
	readOnly := slices.Contains(seen, "only")
	if readOnly && slices.Contains(seen, "write") {
		return nil, nil
	}
	return &ast.BeginStmt{ReadOnly: readOnly}, nil
}
