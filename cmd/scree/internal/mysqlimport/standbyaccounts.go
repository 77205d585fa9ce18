package mysqlimport

import (
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// accountTexts has the statements that define each account of a Scree cluster: CREATE USER, and then its grants. A standby runs
// them unchanged, because the log that it follows assumes the same accounts.
type accountTexts map[account][]string

func readAccounts(s *session) accountTexts {
	texts := accountTexts{}
	s.exec("SET print_identified_with_as_hex = 1")
	for _, row := range s.rows("SELECT user, host FROM mysql.user") {
		name := account{row[0], row[1]}
		texts[name] = append(s.list("SHOW CREATE USER "+name.String()), s.list("SHOW GRANTS FOR "+name.String())...)
	}
	if s.err != nil {
		return accountTexts{}
	}
	return texts
}

func (a accountTexts) names() []account {
	return slices.SortedFunc(maps.Keys(a), func(x, y account) int { return strings.Compare(x.String(), y.String()) })
}

// differences describes how the accounts of a cluster differ from a, which are the source's. It reveals no password hash.
func (a accountTexts) differences(cluster accountTexts) (differences []string) {
	all := maps.Clone(a)
	maps.Copy(all, cluster)
	for _, name := range all.names() {
		var how string
		switch there, here := a[name], cluster[name]; {
		case here == nil:
			how = "is missing in the cluster"
		case there == nil:
			how = "is only in the cluster"
		case there[0] != here[0]:
			how = "differs in SHOW CREATE USER"
		case !slices.Equal(there, here):
			how = "differs in SHOW GRANTS"
		default:
			continue
		}
		differences = append(differences, "account "+name.String()+" "+how)
	}
	return differences
}

func (m *migration) compareAccounts() []string {
	return readAccounts(m.from).differences(readAccounts(m.to))
}

// createStandbyAccounts creates the source's accounts that the cluster lacks.
func (c *copier) createStandbyAccounts(existing accountTexts) {
	for _, name := range c.accounts.names() {
		if existing[name] == nil {
			text, _ := splitCreateUser(c.accounts[name][0])
			c.attempt("account "+name.String(), func() { c.to.exec(text) })
		}
	}
}

// grant runs a line of SHOW GRANTS. Privileges outlive their table, but can then only be granted along with CREATE.
func (c *copier) grant(to account, text string) {
	if !c.to.refuses(text, codeNoSuchTable) {
		return
	}
	tokens := syntax.Parts(text, 0)
	table := text[tokens[tokens.Find("on")].To():tokens[tokens.Find("to")].From]
	c.to.exec("GRANT CREATE,"+strings.TrimPrefix(text, "GRANT"), "REVOKE CREATE ON"+table+"FROM "+to.String())
}

// completeStandbyAccounts grants privileges and roles, and gives the existing accounts, such as root, the source's passwords.
// Afterwards, the password of this command may no longer open a connection.
func (c *copier) completeStandbyAccounts(existing accountTexts) {
	for _, name := range c.accounts.names() {
		create, roles := splitCreateUser(c.accounts[name][0])
		statements := slices.Clone(c.accounts[name][1:])
		if len(roles) > 0 {
			list := make([]string, len(roles))
			for i, role := range roles {
				list[i] = role.String()
			}
			statements = append(statements, "SET DEFAULT ROLE "+strings.Join(list, ", ")+" TO "+name.String())
		}
		for _, text := range statements {
			c.attempt(text, func() { c.grant(name, text) })
		}
		if existing[name] != nil {
			c.attempt("account "+name.String(), func() { c.to.exec("ALTER" + strings.TrimPrefix(create, "CREATE")) })
		}
	}
	for _, difference := range c.accounts.differences(readAccounts(c.to)) {
		c.addProblem("%s", difference)
	}
}
