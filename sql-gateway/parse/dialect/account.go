package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() {
	extend(
		statement("grant", parseAdminGrant),
		statement("alter user", parseAlterDefaultRole),
	)
}

// AdminGrantStmt is GRANT role TO user WITH ADMIN OPTION.
type AdminGrantStmt struct{ *ast.GrantRoleStmt }

// parseAdminGrant parses GRANT role TO user WITH ADMIN OPTION.
func parseAdminGrant(s *source) ast.StmtNode {
	if !s.cutSuffix("with admin option") {
		return nil
	}
	return &AdminGrantStmt{parseAs[*ast.GrantRoleStmt](s, "GRANT")}
}

// parseAlterDefaultRole parses ALTER USER user DEFAULT ROLE role as SET DEFAULT ROLE role TO user.
func parseAlterDefaultRole(s *source) ast.StmtNode {
	if s.Pos = s.NextOf(2, "default"); s.Pos == 2 || !s.Is("default", "role") {
		return nil
	}
	end := s.Tokens[len(s.Tokens)-1].To()
	s.replace(end, end, " TO "+s.span(2, s.Pos))
	return parseAs[ast.StmtNode](s, "SET")
}
