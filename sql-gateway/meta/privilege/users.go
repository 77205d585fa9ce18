package privilege

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// isOther reports whether u names an account other than the session's.
func (c *Checker) isOther(u *auth.UserIdentity) bool {
	return u != nil && !u.CurrentUser && account.NewName(u.Username, u.Hostname) != c.name()
}

// checkAccountStmt checks account management statements. known is false for other statements.
func (c *Checker) checkAccountStmt(node ast.StmtNode) (known bool, err error) {
	switch n := node.(type) {
	case *dialect.CreateUserStmt:
		if n.IsCreateRole {
			return true, c.requireGlobal(account.CreateUser|account.CreateRole, "CREATE USER, CREATE ROLE")
		}
		if err := c.grantRoles(n.DefaultRoles); err != nil {
			return true, err
		}
	case *ast.DropUserStmt:
		if n.IsDropRole {
			return true, c.requireGlobal(account.CreateUser|account.DropRole, "CREATE USER, DROP ROLE")
		}
	case *ast.AlterUserStmt:
		if ChangesPassword(c.name(), n) {
			return true, nil
		}
	case *ast.RenameUserStmt:
	case *ast.SetPwdStmt:
		if c.isOther(n.User) {
			return true, c.RequireDatabase("mysql", account.Update)
		}
		return true, nil
	case *ast.SetDefaultRoleStmt:
		for _, u := range n.UserList {
			if c.isOther(u) {
				return true, c.requireGlobal(account.CreateUser, "CREATE USER")
			}
		}
		return true, nil
	case *ast.GrantRoleStmt:
		return true, c.grantRoles(n.Roles)
	case *dialect.AdminGrantStmt:
		return true, c.grantRoles(n.Roles)
	case *dialect.OptionalRevokeStmt:
		return c.checkAccountStmt(n.StmtNode)
	case *ast.RevokeRoleStmt:
		return true, c.grantRoles(n.Roles)
	case *ast.GrantStmt:
		return true, c.grant(n.Privs, n.ObjectType, n.Level, n.WithGrant)
	case *ast.RevokeStmt:
		if revokesEverything(n) {
			return true, c.requireGlobal(account.CreateUser, "CREATE USER")
		}
		return true, c.grant(n.Privs, n.ObjectType, n.Level, false)
	default:
		return false, nil
	}
	return true, c.requireGlobal(account.CreateUser, "CREATE USER")
}

func revokesEverything(n *ast.RevokeStmt) bool {
	return len(n.Privs) == 2 && n.Privs[0].Priv == mysql.AllPriv && n.Privs[1].Priv == mysql.GrantPriv &&
		n.Level.Level == ast.GrantLevelGlobal
}

// grantRoles checks granting or revoking roles. It requires ADMIN OPTION on each role, or ROLE_ADMIN or SUPER.
func (c *Checker) grantRoles(roles []*auth.RoleIdentity) error {
	for _, r := range roles {
		if !c.access.Administers(account.NewName(r.Username, r.Hostname)) {
			return c.requireGlobal(account.Super, "WITH ADMIN, ROLE_ADMIN, SUPER", account.RoleAdmin)
		}
	}
	return nil
}

// grant checks granting or revoking privileges. The account must hold them WITH GRANT OPTION.
func (c *Checker) grant(privs []*ast.PrivElem, object ast.ObjectTypeType, level *ast.GrantLevel, option bool) error {
	accountCtx := &account.Context{DB: c.db}
	g, err := accountCtx.ReadGrant(privs, object, level)
	if err != nil {
		return err
	}
	if option {
		g.Privileges |= account.GrantOption
	}
	missing, dynamic := c.access.Withholds(g)
	switch {
	case dynamic != "":
		return Lacks("GRANT OPTION")
	case missing == 0:
		return nil
	case g.Table != "":
		return c.tableDenied(commandOf(missing), g.Table)
	case g.DB != "":
		return c.dbDenied(g.DB)
	default:
		return c.denied()
	}
}

// ChangesPassword reports whether a statement only changes the password of the account self, which needs no privilege.
func ChangesPassword(self account.Name, node ast.StmtNode) bool {
	own := func(u *auth.UserIdentity) bool {
		return u == nil || u.CurrentUser || account.NewName(u.Username, u.Hostname) == self
	}
	switch n := node.(type) {
	case *ast.SetPwdStmt:
		return own(n.User)
	case *ast.AlterUserStmt:
		plain := len(n.AuthTokenOrTLSOptions)+len(n.ResourceOptions)+len(n.PasswordOrLockOptions) == 0 &&
			n.CommentOrAttributeOption == nil && n.ResourceGroupNameOption == nil
		if n.CurrentAuth != nil {
			return plain && n.CurrentAuth.ByAuthString
		}
		return plain && len(n.Specs) == 1 && own(n.Specs[0].User) && n.Specs[0].AuthOpt != nil && n.Specs[0].AuthOpt.ByAuthString
	default:
		return false
	}
}
