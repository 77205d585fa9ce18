package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// AdminGrantStmt is GRANT role TO user WITH ADMIN OPTION.
type AdminGrantStmt struct{ *ast.GrantRoleStmt }

// parseAdminGrant parses GRANT role TO user WITH ADMIN OPTION.
func parseAdminGrant(s *source, parse Parser) (ast.StmtNode, error) {
	end := len(s.tokens) - 3
	isWord := func(t syntax.Part, w string) bool { return t.Word == w }
	if end < 1 || !slices.EqualFunc(s.tokens[end:], []string{"with", "admin", "option"}, isWord) {
		return nil, nil
	}
	node, err := parse.one(s.text[:s.tokens[end].From])
	if grant, ok := node.(*ast.GrantRoleStmt); ok {
		return &AdminGrantStmt{grant}, err
	}
	return nil, err
}

// parseAlterDefaultRole parses ALTER USER user DEFAULT ROLE role as SET DEFAULT ROLE role TO user.
func parseAlterDefaultRole(s *source, parse Parser) (ast.StmtNode, error) {
	i := slices.IndexFunc(s.tokens, func(t syntax.Part) bool { return t.Word == "default" })
	if i < 3 || i+2 >= len(s.tokens) || s.tokens[i+1].Word != "role" {
		return nil, nil
	}
	roles, user := s.text[s.tokens[i+2].From:s.tokens[len(s.tokens)-1].To()], s.text[s.tokens[2].From:s.tokens[i].From]
	return parse.one("SET DEFAULT ROLE " + roles + " TO " + user)
}
