package account

import (
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Narrow returns a REVOKE without the parts that IF EXISTS or IGNORE UNKNOWN USER excuse, and adds a warning for each of them. It
// returns nil if nothing remains. It changes no account.
func (d *Draft) Narrow(node ast.StmtNode, ifExists, ignoreUnknown bool) (ast.StmtNode, error) {
	isUnknown := func(u *auth.UserIdentity) bool {
		unknown := ignoreUnknown && d.get(d.name(u)) == nil
		if unknown {
			d.excuse(sqlerr.Errorf(mysql.ErrBadUser, "Authorization ID %s does not exist.", d.name(u)))
		}
		return unknown
	}
	switch n := node.(type) {
	case *ast.RevokeStmt:
		g, err := d.ReadGrant(n.Privs, n.ObjectType, n.Level)
		if err != nil {
			return nil, err
		}
		seen, rest := make(map[Name]bool), *n
		rest.Users = slices.DeleteFunc(slices.Clone(n.Users), func(u *ast.UserSpec) bool {
			name := d.name(u.User)
			a, repeated := d.get(name), seen[name]
			seen[name] = true
			return repeated || isUnknown(u.User) || ifExists && a != nil && d.excuse(a.clone().revoke(g))
		})
		if len(rest.Users) > 0 {
			return &rest, nil
		}
	case *ast.RevokeRoleStmt:
		rest := *n
		rest.Users = slices.DeleteFunc(slices.Clone(n.Users), isUnknown)
		rest.Roles = slices.DeleteFunc(slices.Clone(n.Roles), func(r *auth.RoleIdentity) bool {
			return ifExists && d.excuse(d.checkRevocable(roleName(r)))
		})
		if len(rest.Users) > 0 && len(rest.Roles) > 0 {
			return &rest, nil
		}
	default:
		return nil, errNotSupported("this form of REVOKE")
	}
	return nil, nil
}

// excuse turns an error with a MySQL code into a warning, and reports whether it has.
func (d *Draft) excuse(err error) bool {
	e, ok := errors.AsType[*mysql.SQLError](err)
	if ok {
		d.Warnings = append(d.Warnings, Warning{Code: e.Code, Message: e.Message})
	}
	return ok
}
