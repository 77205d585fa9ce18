package infoschema

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// roleDefinitions are the tables about the reader's own roles, and the attributes of accounts.
const roleDefinitions = `
ENABLED_ROLES
	ROLE_NAME l, ROLE_HOST l, IS_DEFAULT s, IS_MANDATORY s
APPLICABLE_ROLES
	` + applicableRoleColumns + `
ADMINISTRABLE_ROLE_AUTHORIZATIONS
	` + applicableRoleColumns + `
ROLE_TABLE_GRANTS
	` + roleGrantColumns + `, TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s, PRIVILEGE_TYPE l, IS_GRANTABLE s
ROLE_COLUMN_GRANTS
	` + roleGrantColumns + `, TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s, COLUMN_NAME s, PRIVILEGE_TYPE l, IS_GRANTABLE s
ROLE_ROUTINE_GRANTS
	` + roleGrantColumns + `, SPECIFIC_CATALOG l, SPECIFIC_SCHEMA s, SPECIFIC_NAME s, ROUTINE_CATALOG l, ROUTINE_SCHEMA s,
	ROUTINE_NAME s, PRIVILEGE_TYPE l, IS_GRANTABLE s
USER_ATTRIBUTES
	USER s, HOST l, ATTRIBUTE t
`

const (
	applicableRoleColumns = "USER s, HOST l, GRANTEE s, GRANTEE_HOST l, ROLE_NAME l, ROLE_HOST l, IS_GRANTABLE s, IS_DEFAULT s, " +
		"IS_MANDATORY s"
	roleGrantColumns = "GRANTOR s, GRANTOR_HOST l, GRANTEE s, GRANTEE_HOST l"
)

// roleFlags returns the columns IS_DEFAULT and IS_MANDATORY.
func roleFlags(src Source, role account.Name) Row {
	own := src.Access().Account
	return Row{YesNo(own != nil && slices.Contains(own.DefaultRoles, role)), YesNo(slices.Contains(src.MandatoryRoles(), role))}
}

func enabledRoles(src Source) (rows []Row) {
	for _, r := range src.Access().Roles {
		rows = append(rows, append(Row{r.User, r.Host}, roleFlags(src, r)...))
	}
	return rows
}

// applicableRoles lists the grants of roles to the reader, and to these roles transitively. onlyAdmin selects those
// WITH ADMIN OPTION.
func applicableRoles(src Source, onlyAdmin bool) (rows []Row) {
	own, all := src.Access().Account, src.Catalog().Accounts()
	if own == nil {
		return nil
	}
	var direct []account.Name
	add := func(grantee account.Name, r account.RoleGrant) {
		if r.Admin || !onlyAdmin {
			row := Row{own.User, own.Host, grantee.User, grantee.Host, r.User, r.Host, YesNo(r.Admin)}
			rows = append(rows, append(row, roleFlags(src, r.Name)...))
		}
	}
	for _, r := range own.Roles {
		add(own.Name, r)
		direct = append(direct, r.Name)
	}
	for _, r := range src.MandatoryRoles() {
		if !slices.Contains(direct, r) && all.Get(r) != nil {
			add(own.Name, account.RoleGrant{Name: r})
			direct = append(direct, r)
		}
	}
	for _, role := range all.WithInherited(own.Name, direct) {
		for _, r := range role.Roles {
			add(role.Name, r)
		}
	}
	return rows
}

// effectiveRoles returns the roles whose privileges the reader has now.
func effectiveRoles(src Source) []*account.Account {
	access := src.Access()
	if access.Account == nil {
		return nil
	}
	return src.Catalog().Accounts().WithInherited(access.Account.Name, access.Roles)
}

// roleGrant returns a row about the privileges p of a role on an object. option has the GRANT OPTION that applies to them.
func roleGrant(role *account.Account, grantor string, p, option account.Privileges, object ...any) Row {
	at := strings.LastIndexByte(grantor, '@')
	return slices.Concat(Row{grantor[:max(at, 0)], grantor[at+1:], role.User, role.Host}, object,
		Row{privilegeSet(p), YesNo(option&account.GrantOption != 0)})
}

func roleTableGrants(src Source) (rows []Row) {
	for _, role := range effectiveRoles(src) {
		for _, g := range role.Tables {
			if g.Privileges != 0 {
				rows = append(rows, roleGrant(role, g.Grantor, g.Privileges, g.Privileges, catalogName, g.DB, g.Table))
			}
		}
	}
	return rows
}

func roleColumnGrants(src Source) (rows []Row) {
	for _, role := range effectiveRoles(src) {
		for _, g := range role.Tables {
			for _, c := range g.Columns {
				rows = append(rows, roleGrant(role, g.Grantor, c.Privileges, g.Privileges, catalogName, g.DB, g.Table, c.Name))
			}
		}
	}
	return rows
}

func roleRoutineGrants(src Source) (rows []Row) {
	for _, role := range effectiveRoles(src) {
		for _, g := range role.Routines {
			rows = append(rows,
				roleGrant(role, g.Grantor, g.Privileges, g.Privileges, catalogName, g.DB, g.Name, catalogName, g.DB, g.Name))
		}
	}
	return rows
}

// userAttributes lists all accounts for those who may read mysql.user, and otherwise the reader's own.
func userAttributes(src Source) (rows []Row) {
	access := src.Access()
	var visible []*account.Account
	if p, _ := access.Table(SystemName, "user"); p&account.Select != 0 {
		visible = src.Catalog().Accounts().List()
	} else if access.Account != nil {
		visible = append(visible, access.Account)
	}
	for _, a := range visible {
		rows = append(rows, Row{a.User, a.Host, TextOrNull(a.Attribute)})
	}
	return rows
}
