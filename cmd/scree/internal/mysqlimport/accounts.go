package mysqlimport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
	*copier
	mariaDB bool
	// copied has the accounts that the cluster now shares with the source. Only they receive privileges or are granted as roles.
	copied []*sourceAccount
}

// createAccounts creates the source's users and roles, with their passwords.
func (c *accountCopier) createAccounts() {
	const list = "SELECT user, host, HEX(authentication_string), %s FROM mysql.user ORDER BY 4, 1, 2" // users before roles
	var rows [][]string
	c.attempt("accounts (--no-users skips them)", func() {
		c.mariaDB = c.try(func() { rows = c.from.rows(fmt.Sprintf(list, "is_role")) }, codeUnknownColumn) == nil
		if !c.mariaDB {
			rows = c.from.rows(fmt.Sprintf(list, "'N'"))
		}
	})
	// MariaDB has neither this variable nor the binary password hashes that need it.
	c.from.refuses("SET print_identified_with_as_hex = 1", codeUnknownVariable)
	var system []string
	for _, row := range rows {
		a := &sourceAccount{account: account{row[0], cmp.Or(row[1], "%")}, hash: row[2], mariaRole: row[3] == "Y"}
		switch {
		case a.mariaRole && a.user == "PUBLIC":
			c.attempt("role PUBLIC", c.reportPublic)
		case !a.mariaRole && slices.Contains(systemUsers, a.user):
			system = append(system, a.String())
		default:
			c.attempt("account "+a.sourceName(), func() { c.create(a) })
		}
	}
	c.reportSecondaryPasswords()
	if len(system) > 0 {
		c.addNote("The cluster keeps its own system accounts instead of %s.", strings.Join(system, ", "))
	}
}

// reportSecondaryPasswords reports the accounts of MySQL 8 that have used RETAIN CURRENT PASSWORD. SHOW CREATE USER omits that.
func (c *accountCopier) reportSecondaryPasswords() {
	if len(c.copied) == 0 {
		return
	}
	var rows [][]string
	const query = "SELECT user, host FROM mysql.user WHERE user_attributes LIKE '%additional_password%'"
	if c.try(func() { rows = c.from.rows(query) }, codeUnknownColumn) != nil {
		return
	}
	for _, row := range rows {
		if a := c.find(account{row[0], row[1]}); a != nil {
			c.addProblem("account %s: secondary passwords are not supported; only the primary one is valid in the cluster", a.account)
		}
	}
}

func (c *accountCopier) create(a *sourceAccount) {
	if c.find(a.account) != nil {
		c.addProblem("role %s: in the cluster it would have the same name as the user %s", a.sourceName(), a.account)
		return
	}
	text, locked := "CREATE ROLE "+a.String(), true
	if !a.mariaRole {
		if text = c.from.value("SHOW CREATE USER " + a.String()); text == "" {
			c.failf("the source shows no definition")
		}
		text, a.defaultRoles = splitCreateUser(text)
		locked = syntax.Parts(text, 0).Find("account lock") >= 0
	}
	existing := c.to.rows("SELECT HEX(authentication_string), account_locked FROM mysql.user" +
		" WHERE user = " + quoteText(a.user) + " AND host = " + quoteText(a.host))
	switch {
	case len(existing) == 0:
		c.to.exec(text)
	case existing[0][0] != a.hash || (existing[0][1] == "Y") != locked:
		c.addProblem("account %s: the cluster has an account of this name with another password or lock state", a.sourceName())
		return
	default:
		c.addNote("The existing account %s keeps its settings and gains the source's privileges.", a.account)
	}
	if c.err == nil {
		c.copied = append(c.copied, a)
	}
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
func (c *accountCopier) reportPublic() {
	for _, line := range c.from.list("SHOW GRANTS FOR PUBLIC") {
		if g, _ := parseGrant(line); g.db == "" || c.concernsCopy(g) {
			c.addProblem("%s: the cluster has no role PUBLIC; see mandatory_roles", line)
		}
	}
}

func (c *accountCopier) concernsCopy(g grant) bool {
	return slices.ContainsFunc(c.databases, func(db string) bool { return g.db == db || g.coversDatabase(db) })
}

// grantPrivileges copies the privileges and roles of the copied accounts. The tables and routines that they refer to must exist.
func (c *accountCopier) grantPrivileges() {
	for _, a := range c.copied {
		c.attempt("privileges of "+a.String(), func() { c.copyGrants(a) })
	}
}

func (c *accountCopier) copyGrants(a *sourceAccount) {
	var own []grant
	for _, line := range c.from.list("SHOW GRANTS FOR " + a.sourceName()) {
		g, ok := parseGrant(line)
		switch tokens := syntax.Parts(line, 0); {
		case tokens.Find("set default role") == 0 && len(tokens) > 3: // MariaDB
			a.defaultRoles = append(a.defaultRoles, accountAt(tokens[3:]))
		case !ok:
			c.addProblem("privileges of %s: SHOW GRANTS has a line of an unknown form", a.account)
		case strings.EqualFold(g.to.host, a.host) && g.to.user == a.user: // MariaDB also lists the grants of the account's roles
			own = append(own, g)
		}
	}
	if slices.ContainsFunc(own, func(g grant) bool { return g.revoke }) {
		c.addProblem("global privileges of %s: partial revokes are not supported, and without them it would gain access",
			a.account)
		own = slices.DeleteFunc(own, func(g grant) bool { return g.revoke || g.on == "*.*" })
	}
	for _, g := range own {
		c.grantRoles(g)
		c.grantEach(g)
	}
	var defaults []string
	for _, role := range a.defaultRoles {
		// A default role that was not granted has no effect.
		if c.hasRole(role) && slices.ContainsFunc(own, func(g grant) bool { return slices.Contains(g.roles, role) }) {
			defaults = append(defaults, role.String())
		}
	}
	if len(defaults) > 0 {
		c.to.exec("SET DEFAULT ROLE " + strings.Join(defaults, ", ") + " TO " + a.String())
	}
}

func (c *accountCopier) grantRoles(g grant) {
	for _, role := range g.roles {
		text := "GRANT " + role.String() + " TO " + g.to.String()
		if g.option {
			text += " WITH ADMIN OPTION"
		}
		if c.hasRole(role) {
			c.attempt(text, func() { c.to.exec(text) })
		} else {
			c.addProblem("%s: the role was not copied", text)
		}
	}
}

// renamedPrivileges maps privileges of MariaDB and MySQL 9 to their names in MySQL 8.0, which the cluster uses.
var renamedPrivileges = map[string]string{
	"BINLOG MONITOR": "REPLICATION CLIENT", "CONNECTION ADMIN": "CONNECTION_ADMIN", "BINLOG ADMIN": "BINLOG_ADMIN",
	"REPLICATION SLAVE ADMIN": "REPLICATION_SLAVE_ADMIN", "SET USER": "SET_USER_ID", "SET_ANY_DEFINER": "SET_USER_ID",
}

// grantEach grants the privileges of g. If the cluster does not know some of them, it grants the others.
func (c *accountCopier) grantEach(g grant) {
	// isUnknown grants privileges, and reports whether the cluster lacks one of them.
	isUnknown := func(privileges ...string) (unknown bool) {
		names := make([]string, len(privileges))
		for i, name := range privileges {
			names[i] = cmp.Or(renamedPrivileges[name], name)
		}
		text := "GRANT " + strings.Join(names, ", ") + " ON " + g.on + " TO " + g.to.String()
		if g.option {
			text += " WITH GRANT OPTION"
		}
		c.attempt(text, func() {
			run := func() { unknown = c.to.refuses(text, codeParse, codeSyntax, codeUnknownPrivilege) }
			if c.concernsCopy(g) {
				run()
			} else if c.try(run, codeNoSuchTable, codeNoSuchRoutine) != nil {
				c.addNote("Skipped, because database %s is not part of the copy: %s", g.db, text)
			}
		})
		return unknown
	}
	if len(g.privileges) == 0 || !isUnknown(g.privileges...) {
		return
	}
	unknown := slices.DeleteFunc(slices.Clone(g.privileges), func(name string) bool { return !isUnknown(name) })
	if len(unknown) > 0 {
		c.addNote("Not granted to %s on %s, because the cluster has no such privilege: %s.", g.to, g.on, strings.Join(unknown, ", "))
	}
}
