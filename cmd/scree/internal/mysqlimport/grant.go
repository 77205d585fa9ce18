package mysqlimport

import (
	"cmp"
	"slices"

	sqlaccount "github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// account is the name of a user or role.
type account struct{ user, host string }

// String returns the name in SQL syntax.
func (a account) String() string { return quoteText(a.user) + "@" + quoteText(a.host) }

// grant is a line of SHOW GRANTS that begins with GRANT or REVOKE.
type grant struct {
	revoke bool // a partial revoke of MySQL
	// privileges holds the text of each privilege, with its column list. A grant has either privileges or roles.
	privileges []string
	roles      []account
	// on is the text of the object, such as PROCEDURE `shop`.`buy`.
	on string
	// db is the database or pattern of databases, and is empty for global privileges. inside is set for a table or routine in it.
	db     string
	inside bool
	to     account
	// option is WITH GRANT OPTION, or WITH ADMIN OPTION for roles.
	option bool
}

// parseGrant parses a line of SHOW GRANTS. It ignores the account options that MariaDB and MySQL 5.6 append, such as the password.
func parseGrant(text string) (g grant, ok bool) {
	tokens := syntax.Parts(text, 0)
	on, to := tokens.Find("on"), max(tokens.Find("to"), tokens.Find("from"))
	if to < 2 || to+1 >= len(tokens) || on >= to-1 || tokens[0].Word != "grant" && tokens[0].Word != "revoke" {
		return g, false
	}
	g.revoke, g.to = tokens[0].Word == "revoke", accountAt(tokens[to+1:])
	g.option = tokens[to:].Find("grant option") >= 0 || tokens[to:].Find("admin option") >= 0
	if on < 0 {
		for _, item := range splitList(tokens[1:to]) {
			g.roles = append(g.roles, accountAt(item))
		}
		return g, true
	}
	for _, item := range splitList(tokens[1:on]) {
		g.privileges = append(g.privileges, text[item[0].From:item[len(item)-1].To()])
	}
	g.on = text[tokens[on+1].From:tokens[to-1].To()]
	if tokens[to-2].Word == "." {
		g.db, _ = tokens[to-3].Identifier() // empty for *
		g.inside = tokens[to-1].Word != "*"
	}
	return g, true
}

// splitList splits tokens at the commas outside parentheses. No item is empty.
func splitList(tokens syntax.Tokens) []syntax.Tokens {
	return slices.DeleteFunc(tokens.Split(), func(item syntax.Tokens) bool { return len(item) == 0 })
}

// accountAt returns the account that tokens begin with. MariaDB's roles have no host; in the cluster it is %.
func accountAt(tokens syntax.Tokens) (a account) {
	if a.user, _ = tokens[0].Identifier(); tokens[0].Kind == syntax.String {
		a.user = tokens[0].Value(0)
	}
	a.host, _ = tokens.At(1).UserVariable()
	a.host = cmp.Or(a.host, "%")
	return a
}

// coversDatabase reports whether the grant is for all of db, by name or pattern.
func (g grant) coversDatabase(db string) bool {
	return g.db != "" && !g.inside && sqlaccount.MatchPattern(g.db, db, false)
}
