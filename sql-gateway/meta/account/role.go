package account

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// eachAccount calls f with a mutable copy of each account in users. It fails if one does not exist.
func (d *Draft) eachAccount(users []*auth.UserIdentity, f func(*Account) error) error {
	for _, u := range users {
		name := d.name(u)
		a := d.edit(name)
		if a == nil {
			return errUnknownID(name)
		}
		if err := f(a); err != nil {
			return err
		}
	}
	return nil
}

func errUnknownID(name Name) error {
	return sqlerr.Errorf(codeUnknownRole, "Unknown authorization ID %s", name.SQL())
}

// GrantRoles executes GRANT for roles. admin is WITH ADMIN OPTION. An account that already has the option on a role keeps it.
func (d *Draft) GrantRoles(stmt *ast.GrantRoleStmt, admin bool) error {
	return d.eachAccount(stmt.Users, func(a *Account) error {
		for _, r := range stmt.Roles {
			role := roleName(r)
			switch {
			case d.get(role) == nil:
				return errUnknownID(role)
			case role == a.Name || d.inherits(role, a.Name):
				return sqlerr.Errorf(codeRoleCycle,
					"User account %s is directly or indirectly granted to the role %s. The GRANT would create a loop",
					role.SQL(), a.Name.SQL())
			}
			_, had := a.hasRole(role)
			a.Roles = slices.DeleteFunc(a.Roles, func(g RoleGrant) bool { return g.Name == role })
			a.Roles = append(a.Roles, RoleGrant{role, admin || had})
		}
		slices.SortFunc(a.Roles, func(x, y RoleGrant) int { return compareNames(x.Name, y.Name) })
		return nil
	})
}

// inherits reports whether role to is granted to from, directly or through other roles.
func (d *Draft) inherits(from, to Name) bool {
	seen, queue := map[Name]bool{from: true}, []Name{from}
	for i := 0; i < len(queue); i++ {
		a := d.get(queue[i])
		if a == nil {
			continue
		}
		for _, r := range a.Roles {
			if r.Name == to {
				return true
			}
			if !seen[r.Name] {
				seen[r.Name] = true
				queue = append(queue, r.Name)
			}
		}
	}
	return false
}

// RevokeRoles executes REVOKE for roles.
func (d *Draft) RevokeRoles(stmt *ast.RevokeRoleStmt) error {
	return d.eachAccount(stmt.Users, func(a *Account) error {
		for _, r := range stmt.Roles {
			role := roleName(r)
			if err := d.checkRevocable(role); err != nil {
				return err
			}
			a.removeRole(role)
		}
		return nil
	})
}

func (d *Draft) checkRevocable(role Name) error {
	switch {
	case slices.Contains(d.Mandatory, role):
		return errMandatoryRole(role)
	case d.get(role) == nil:
		return errUnknownID(role)
	}
	return nil
}

func errMandatoryRole(role Name) error {
	return sqlerr.Errorf(codeMandatoryRole, "The role %s is a mandatory role and can't be revoked or dropped. "+
		"The restriction can be lifted by excluding the role identifier from the global variable mandatory_roles.", role.SQL())
}

// SetDefaultRoles executes SET DEFAULT ROLE.
func (d *Draft) SetDefaultRoles(stmt *ast.SetDefaultRoleStmt) error {
	for _, u := range stmt.UserList {
		name := d.name(u)
		a := d.edit(name)
		if a == nil {
			return errCannot("SET DEFAULT ROLE", []Name{name})
		}
		granted := a.grantedRoles(d.Mandatory)
		switch stmt.SetRoleOpt {
		case ast.SetRoleNone:
			a.DefaultRoles = nil
		case ast.SetRoleAll:
			a.DefaultRoles = granted
		default:
			roles, err := resolveRoles(name, granted, stmt.RoleList)
			if err != nil {
				return err
			}
			a.DefaultRoles = roles
		}
	}
	return nil
}

// grantDefaultRoles executes the DEFAULT ROLE clause of CREATE USER for a new account.
func (d *Draft) grantDefaultRoles(name Name, roles []*auth.RoleIdentity) error {
	if len(roles) == 0 {
		return nil
	}
	for _, r := range roles {
		if d.get(roleName(r)) == nil {
			return sqlerr.Errorf(mysql.ErrBadUser, "Authorization ID %s does not exist.", roleName(r).SQL())
		}
	}
	users := []*auth.UserIdentity{identity(name)}
	if err := d.GrantRoles(&ast.GrantRoleStmt{Roles: roles, Users: users}, false); err != nil {
		return err
	}
	return d.SetDefaultRoles(&ast.SetDefaultRoleStmt{SetRoleOpt: ast.SetRoleRegular, RoleList: roles, UserList: users})
}

// resolveRoles returns the sorted, distinct names in list. It fails if one of them is not in granted.
func resolveRoles(user Name, granted []Name, list []*auth.RoleIdentity) ([]Name, error) {
	roles := make([]Name, len(list))
	for i, r := range list {
		if roles[i] = roleName(r); !slices.Contains(granted, roles[i]) {
			return nil, sqlerr.Errorf(mysql.ErrRoleNotGranted, "%s is not granted to %s", roles[i].SQL(), user.SQL())
		}
	}
	slices.SortFunc(roles, compareNames)
	return slices.Compact(roles), nil
}

// grantedRoles returns the roles that the account may activate, including the mandatory ones.
func (a *Account) grantedRoles(mandatory []Name) []Name {
	roles := make([]Name, 0, len(a.Roles)+len(mandatory))
	for _, r := range a.Roles {
		roles = append(roles, r.Name)
	}
	for _, r := range mandatory {
		if r != a.Name {
			roles = append(roles, r)
		}
	}
	slices.SortFunc(roles, compareNames)
	return slices.Compact(roles)
}

// ActiveRoles returns the roles that a SET ROLE activates. They are checked against the account's current grants.
func (s *Set) ActiveRoles(name Name, mandatory []Name, stmt *ast.SetRoleStmt) ([]Name, error) {
	a := s.byName.Get(name)
	if a == nil {
		return nil, nil
	}
	granted := a.grantedRoles(mandatory)
	switch stmt.SetRoleOpt {
	case ast.SetRoleNone:
		return nil, nil
	case ast.SetRoleDefault:
		return s.Granted(name, mandatory, a.DefaultRoles), nil
	case ast.SetRoleAll:
		return granted, nil
	case ast.SetRoleAllExcept:
		return slices.DeleteFunc(granted, func(r Name) bool {
			return slices.ContainsFunc(stmt.RoleList, func(x *auth.RoleIdentity) bool { return roleName(x) == r })
		}), nil
	default:
		return resolveRoles(name, granted, stmt.RoleList)
	}
}

// Using resolves the roles in SHOW GRANTS ... USING, which must be granted to the account.
func (s *Set) Using(name Name, roles []*auth.RoleIdentity) ([]Name, error) {
	return resolveRoles(name, s.byName.Get(name).grantedRoles(nil), roles)
}

// Granted returns the subset of roles that still exist and that the account may still activate.
func (s *Set) Granted(name Name, mandatory, roles []Name) []Name {
	a := s.byName.Get(name)
	if a == nil || len(roles) == 0 {
		return nil
	}
	granted := a.grantedRoles(mandatory)
	return slices.DeleteFunc(slices.Clone(roles), func(r Name) bool { return !slices.Contains(granted, r) || s.byName.Get(r) == nil })
}

// ParseRoles parses the value of mandatory_roles: comma-separated names with optional hosts and quotes.
func ParseRoles(text string) []Name {
	var roles []Name
	for _, part := range strings.Split(text, ",") {
		user, host, _ := strings.Cut(strings.TrimSpace(part), "@")
		if user = strings.Trim(user, "`'\" "); user != "" {
			roles = append(roles, NewName(user, strings.Trim(host, "`'\" ")))
		}
	}
	return roles
}
