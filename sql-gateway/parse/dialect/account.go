package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/format"
)

func init() {
	extend(
		statement("grant", parseAdminGrant),
		statement("revoke", parseOptionalRevoke),
		statement("create user", parseCreateUser),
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

// OptionalRevokeStmt is a REVOKE of privileges or roles with IF EXISTS or IGNORE UNKNOWN USER.
type OptionalRevokeStmt struct {
	ast.StmtNode                 // without these clauses
	IfExists, IgnoresUnknownUser bool
}

// parseOptionalRevoke parses REVOKE [IF EXISTS] ... [IGNORE UNKNOWN USER].
func parseOptionalRevoke(s *source) ast.StmtNode {
	stmt := &OptionalRevokeStmt{IfExists: s.Match(s.Pos, "if exists")}
	if stmt.IfExists {
		s.Pos += 2
	}
	if stmt.IgnoresUnknownUser = s.cutSuffix("ignore unknown user"); !stmt.IfExists && !stmt.IgnoresUnknownUser {
		return nil
	}
	if stmt.StmtNode = parseAs[ast.StmtNode](s, "REVOKE"); stmt.StmtNode == nil {
		return nil
	}
	return stmt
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

// CreateUserStmt is CREATE USER or CREATE ROLE. DefaultRoles are granted to the new accounts, and become their default.
type CreateUserStmt struct {
	*ast.CreateUserStmt
	DefaultRoles []*auth.RoleIdentity
}

// parseCreateUser parses CREATE USER users DEFAULT ROLE roles options.
func parseCreateUser(s *source) ast.StmtNode {
	at := s.NextOf(3, "default")
	if !s.Match(at, "default role") || at+2 == len(s.Tokens) {
		return nil
	}
	end := s.NextOf(at+3, "require|with|password|account|failed_login_attempts|password_lock_time|comment|attribute|resource")
	roles, err := s.parser.parseEdited(editedText{s.text, []edit{
		{0, s.Tokens[at].From, "SET "}, {s.Tokens[end-1].To(), len(s.text), " TO u"},
	}}, statements-1)
	s.Fail(err)
	set, ok := roles.(*ast.SetDefaultRoleStmt)
	if !ok || len(set.RoleList) == 0 { // NONE and ALL are not allowed here
		s.Pos = min(at+2, len(s.Parts))
		s.Unexpected()
		return nil
	}
	s.set(at, end, "")
	stmt := parseAs[*CreateUserStmt](s, "CREATE USER")
	if stmt != nil {
		stmt.DefaultRoles = set.RoleList
	}
	return stmt
}

// Restore implements ast.Node.
func (n *CreateUserStmt) Restore(ctx *format.RestoreCtx) error {
	var users, whole strings.Builder
	head := &ast.CreateUserStmt{IsCreateRole: n.IsCreateRole, IfNotExists: n.IfNotExists, Specs: n.Specs}
	if err := head.Restore(format.NewRestoreCtx(ctx.Flags, &users)); err != nil {
		return err
	}
	if err := n.CreateUserStmt.Restore(format.NewRestoreCtx(ctx.Flags, &whole)); err != nil {
		return err
	}
	ctx.WritePlain(users.String())
	separator := " DEFAULT ROLE "
	for _, role := range n.DefaultRoles {
		ctx.WritePlain(separator)
		if err := role.Restore(ctx); err != nil {
			return err
		}
		separator = ", "
	}
	ctx.WritePlain(strings.TrimPrefix(whole.String(), users.String()))
	return nil
}
