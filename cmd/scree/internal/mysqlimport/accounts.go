package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// systemUsers are the accounts that servers are installed with. They are not copied.
var systemUsers = []string{
	"root", "mysql.sys", "mysql.session", "mysql.infoschema", "mariadb.sys", "mysql", "debian-sys-maint", "healthcheck", "",
}

// sourceAccount is a user or role of the source.
type sourceAccount struct {
	account
	// mariaRole is set for a role of MariaDB, which has neither a host nor a definition. MySQL's roles are locked users.
	mariaRole    bool
	hash         string
	defaultRoles []account
}

// sourceName returns the account's name in the source's syntax.
func (a *sourceAccount) sourceName() string {
	if a.mariaRole {
		return quoteText(a.user)
	}
	return a.String()
}

// accountCopier copies accounts and their privileges.
type accountCopier struct {
	from, to querier
	result   *Result
	mariaDB  bool
	// copied has the accounts that the cluster now shares with the source. Only they receive privileges or are granted as roles.
	copied []*sourceAccount
}

// createAccounts creates the source's users and roles, with their passwords.
func (c *accountCopier) createAccounts(ctx context.Context) error {
	const list = "SELECT user, host, HEX(authentication_string), %s FROM mysql.user ORDER BY 4, 1, 2" // users before roles
	rows, err := queryRows(ctx, c.from, fmt.Sprintf(list, "is_role"))
	if c.mariaDB = err == nil; sqlclient.IsCode(err, codeUnknownColumn) {
		rows, err = queryRows(ctx, c.from, fmt.Sprintf(list, "'N'"))
	}
	if err != nil {
		return c.result.addRefusal("accounts (--no-users skips them)", err)
	}
	// MariaDB has neither this variable nor the binary password hashes that need it.
	const hexHashes = "SET print_identified_with_as_hex = 1"
	if err := sqlclient.Exec(ctx, c.from, hexHashes); err != nil && !sqlclient.IsCode(err, codeUnknownVariable) {
		return err
	}
	var system []string
	for _, row := range rows {
		a := &sourceAccount{account: account{row[0], cmp.Or(row[1], "%")}, hash: row[2], mariaRole: row[3] == "Y"}
		switch {
		case a.mariaRole && a.user == "PUBLIC":
			err = c.reportPublic(ctx)
		case !a.mariaRole && slices.Contains(systemUsers, a.user):
			system = append(system, a.String())
		default:
			err = c.result.addRefusal("account "+a.sourceName(), c.create(ctx, a))
		}
		if err != nil {
			return err
		}
	}
	if len(system) > 0 {
		c.result.addNote("The cluster keeps its own system accounts instead of %s.", strings.Join(system, ", "))
	}
	return nil
}

func (c *accountCopier) create(ctx context.Context, a *sourceAccount) error {
	if c.find(a.account) != nil {
		c.result.addProblem("role %s: in the cluster it would have the same name as the user %s", a.sourceName(), a.account)
		return nil
	}
	text, locked := "CREATE ROLE "+a.String(), true
	if !a.mariaRole {
		shown, err := queryStrings(ctx, c.from, "SHOW CREATE USER "+a.String())
		if err != nil {
			return err
		}
		if len(shown) == 0 {
			return errors.New("the source shows no definition")
		}
		text, a.defaultRoles = splitCreateUser(shown[0])
		locked = syntax.Parts(text, 0).Find("account lock") >= 0
	}
	existing, err := queryRows(ctx, c.to, "SELECT HEX(authentication_string), account_locked FROM mysql.user"+
		" WHERE user = "+quoteText(a.user)+" AND host = "+quoteText(a.host))
	switch {
	case err != nil:
		return err
	case len(existing) == 0:
		if err := sqlclient.Exec(ctx, c.to, text); err != nil {
			return err
		}
	case existing[0][0] != a.hash || (existing[0][1] == "Y") != locked:
		c.result.addProblem("account %s: the cluster has an account of this name with another password or lock state", a.sourceName())
		return nil
	default:
		c.result.addNote("The existing account %s keeps its settings and gains the source's privileges.", a.account)
	}
	c.copied = append(c.copied, a)
	return nil
}

func (c *accountCopier) find(name account) *sourceAccount {
	if i := slices.IndexFunc(c.copied, func(a *sourceAccount) bool { return a.account == name }); i >= 0 {
		return c.copied[i]
	}
	return nil
}

// hasRole reports whether a role was copied. In MariaDB a user of the same name is another account.
func (c *accountCopier) hasRole(name account) bool {
	a := c.find(name)
	return a != nil && (a.mariaRole || !c.mariaDB)
}

// splitCreateUser removes DEFAULT ROLE from the output of SHOW CREATE USER, because roles must be granted first, and returns those
// roles. It also removes the options that say that a password change does not require the current password: none does.
func splitCreateUser(text string) (statement string, defaultRoles []account) {
	tokens := syntax.Parts(text, 0)
	for _, value := range []string{"default", "optional"} {
		if i := tokens.Find("password require current " + value); i > 0 {
			text = text[:tokens[i-1].To()] + text[tokens[i+3].To():]
		}
	}
	if i, end := tokens.Find("default role"), tokens.Find("require"); i > 0 && end > i {
		for _, item := range splitList(tokens[i+2 : end]) {
			defaultRoles = append(defaultRoles, accountAt(item))
		}
		text = text[:tokens[i].From] + text[tokens[end].From:]
	}
	return text, defaultRoles
}

// reportPublic reports the privileges that MariaDB grants to all users, as far as they concern the copied databases.
func (c *accountCopier) reportPublic(ctx context.Context) error {
	lines, err := queryStrings(ctx, c.from, "SHOW GRANTS FOR PUBLIC")
	for _, line := range lines {
		if g, _ := parseGrant(line); g.db == "" || c.concernsCopy(g) {
			c.result.addProblem("%s: the cluster has no role PUBLIC; see mandatory_roles", line)
		}
	}
	return c.result.addRefusal("role PUBLIC", err)
}

func (c *accountCopier) concernsCopy(g grant) bool {
	return slices.ContainsFunc(c.result.Databases, func(db string) bool { return g.db == db || g.coversDatabase(db) })
}

// grantPrivileges copies the privileges and roles of the copied accounts. The tables and routines that they refer to must exist.
func (c *accountCopier) grantPrivileges(ctx context.Context) error {
	for _, a := range c.copied {
		if err := c.result.addRefusal("privileges of "+a.String(), c.copyGrants(ctx, a)); err != nil {
			return err
		}
	}
	return nil
}

func (c *accountCopier) copyGrants(ctx context.Context, a *sourceAccount) error {
	lines, err := queryStrings(ctx, c.from, "SHOW GRANTS FOR "+a.sourceName())
	if err != nil {
		return err
	}
	var own []grant
	for _, line := range lines {
		g, ok := parseGrant(line)
		switch tokens := syntax.Parts(line, 0); {
		case tokens.Find("set default role") == 0 && len(tokens) > 3: // MariaDB
			a.defaultRoles = append(a.defaultRoles, accountAt(tokens[3:]))
		case !ok:
			c.result.addProblem("privileges of %s: SHOW GRANTS has a line of an unknown form", a.account)
		case strings.EqualFold(g.to.host, a.host) && g.to.user == a.user: // MariaDB also lists the grants of the account's roles
			own = append(own, g)
		}
	}
	if slices.ContainsFunc(own, func(g grant) bool { return g.revoke }) {
		c.result.addProblem("global privileges of %s: partial revokes are not supported, and without them it would gain access",
			a.account)
		own = slices.DeleteFunc(own, func(g grant) bool { return g.revoke || g.on == "*.*" })
	}
	for _, g := range own {
		if err := errors.Join(c.grantRoles(ctx, g), c.grantEach(ctx, g)); err != nil {
			return err
		}
	}
	var defaults []string
	for _, role := range a.defaultRoles {
		// A default role that was not granted has no effect.
		if c.hasRole(role) && slices.ContainsFunc(own, func(g grant) bool { return slices.Contains(g.roles, role) }) {
			defaults = append(defaults, role.String())
		}
	}
	if len(defaults) == 0 {
		return nil
	}
	return sqlclient.Exec(ctx, c.to, "SET DEFAULT ROLE "+strings.Join(defaults, ", ")+" TO "+a.String())
}

func (c *accountCopier) grantRoles(ctx context.Context, g grant) error {
	for _, role := range g.roles {
		text := "GRANT " + role.String() + " TO " + g.to.String()
		if g.option {
			text += " WITH ADMIN OPTION"
		}
		if !c.hasRole(role) {
			c.result.addProblem("%s: the role was not copied", text)
		} else if err := c.result.addRefusal(text, sqlclient.Exec(ctx, c.to, text)); err != nil {
			return err
		}
	}
	return nil
}

// renamedPrivileges maps privileges of MariaDB and MySQL 9 to their names in MySQL 8.0, which the cluster uses.
var renamedPrivileges = map[string]string{
	"BINLOG MONITOR": "REPLICATION CLIENT", "CONNECTION ADMIN": "CONNECTION_ADMIN", "BINLOG ADMIN": "BINLOG_ADMIN",
	"REPLICATION SLAVE ADMIN": "REPLICATION_SLAVE_ADMIN", "SET USER": "SET_USER_ID", "SET_ANY_DEFINER": "SET_USER_ID",
}

// grantEach grants the privileges of g. If the cluster does not know some of them, it grants the others.
func (c *accountCopier) grantEach(ctx context.Context, g grant) error {
	if len(g.privileges) == 0 {
		return nil
	}
	statement := func(privileges ...string) string {
		names := make([]string, len(privileges))
		for i, name := range privileges {
			names[i] = cmp.Or(renamedPrivileges[name], name)
		}
		text := "GRANT " + strings.Join(names, ", ") + " ON " + g.on + " TO " + g.to.String()
		if g.option {
			text += " WITH GRANT OPTION"
		}
		return text
	}
	isUnknown := func(err error) bool { return sqlclient.IsCode(err, codeParse, codeSyntax, codeUnknownPrivilege) }
	whole := statement(g.privileges...)
	err := sqlclient.Exec(ctx, c.to, whole)
	if sqlclient.IsCode(err, codeNoSuchTable, codeNoSuchRoutine) && !c.concernsCopy(g) {
		c.result.addNote("Skipped, because database %s is not part of the copy: %s", g.db, whole)
		return nil
	}
	if !isUnknown(err) {
		return c.result.addRefusal(whole, err)
	}
	var unknown []string
	for _, name := range g.privileges {
		if err := sqlclient.Exec(ctx, c.to, statement(name)); isUnknown(err) {
			unknown = append(unknown, name)
		} else if err := c.result.addRefusal(statement(name), err); err != nil {
			return err
		}
	}
	if len(unknown) > 0 {
		c.result.addNote("Not granted to %s on %s, because the cluster has no such privilege: %s.",
			g.to, g.on, strings.Join(unknown, ", "))
	}
	return nil
}
