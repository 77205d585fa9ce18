package account

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ShowGrants returns the rows of SHOW GRANTS: GRANT statements for the account's privileges and for those of the roles in using.
func (s *Set) ShowGrants(name Name, using []Name) []string {
	a := s.byName.Get(name)
	if a == nil {
		return nil
	}
	all := a.Grants
	if len(using) > 0 {
		all = s.merged(name, using)
	}
	to := " TO " + name.SQL()
	option := func(p Privileges) string {
		if p&GrantOption != 0 {
			return " WITH GRANT OPTION"
		}
		return ""
	}
	out := showGlobal(&all, to, option)
	for _, d := range all.Databases {
		out = append(out, "GRANT "+d.Privileges.show(onDatabase)+" ON "+sqlquote.Identifier(d.Pattern)+".*"+to+option(d.Privileges))
	}
	for _, t := range all.Tables {
		out = append(out, "GRANT "+t.show()+" ON "+sqlquote.Identifier(t.DB)+"."+sqlquote.Identifier(t.Table)+to+option(t.Privileges))
	}
	for _, r := range all.Routines {
		out = append(out, "GRANT "+r.Privileges.show(0)+" ON "+r.Kind+" "+
			sqlquote.Identifier(r.DB)+"."+sqlquote.Identifier(strings.ToLower(r.Name))+to+option(r.Privileges))
	}
	for _, admin := range []bool{false, true} {
		var roles []string
		for _, r := range a.Roles {
			if r.Admin == admin {
				roles = append(roles, r.SQL())
			}
		}
		if len(roles) > 0 {
			line := "GRANT " + strings.Join(roles, ",") + to
			if admin {
				line += " WITH ADMIN OPTION"
			}
			out = append(out, line)
		}
	}
	return out
}

// showGlobal formats the global grants: one line for static privileges, and up to two for dynamic ones, with and without GRANT
// OPTION. ALL PRIVILEGES replaces the names that it covers.
func showGlobal(g *Grants, to string, option func(Privileges) string) []string {
	byOption := map[bool][]string{}
	for _, name := range slices.Sorted(maps.Keys(g.Dynamic)) {
		byOption[g.Dynamic[name]] = append(byOption[g.Dynamic[name]], name)
	}
	privileges, withOption := g.Global.show(0), g.Global&GrantOption != 0
	beyondAll := slices.DeleteFunc(slices.Clone(byOption[withOption]), func(name string) bool { return name != FileRead })
	if g.Global&onServer == onServer && len(byOption[withOption])-len(beyondAll) == len(dynamic) {
		privileges, byOption[withOption] = "ALL PRIVILEGES", beyondAll
	}
	out := []string{"GRANT " + privileges + " ON *.*" + to + option(g.Global)}
	if names := byOption[false]; len(names) > 0 {
		out = append(out, "GRANT "+strings.Join(names, ",")+" ON *.*"+to)
	}
	if names := byOption[true]; len(names) > 0 {
		out = append(out, "GRANT "+strings.Join(names, ",")+" ON *.*"+to+option(GrantOption))
	}
	return out
}

// show formats a privilege list, or ALL PRIVILEGES if p equals all. Pass 0 to always list the names.
func (p Privileges) show(all Privileges) string {
	p &^= GrantOption
	switch {
	case p == 0:
		return "USAGE"
	case p == all:
		return "ALL PRIVILEGES"
	}
	return strings.Join(p.Names(), ", ")
}

// show formats the privileges on a table and its columns.
func (t *TableGrant) show() string {
	if len(t.Columns) == 0 {
		return t.Privileges.show(onTable)
	}
	var parts []string
	for _, s := range static {
		if t.Privileges&s.bit&^GrantOption != 0 {
			parts = append(parts, s.name)
		}
		var columns []string
		for _, c := range t.Columns {
			if c.Privileges&s.bit != 0 {
				columns = append(columns, sqlquote.Identifier(c.Name))
			}
		}
		if len(columns) > 0 {
			parts = append(parts, s.name+" ("+strings.Join(columns, ", ")+")")
		}
	}
	return strings.Join(parts, ", ")
}

// merged returns the union of the privileges of an account, the roles in using, and the roles granted to those.
func (s *Set) merged(name Name, using []Name) Grants {
	sum := Grants{Dynamic: make(map[string]bool)}
	databases, tables, routines := make(map[string]int), make(map[tableName]int), make(map[routineName]int)
	for _, from := range s.roleClosure(name, using) {
		sum.Global |= from.Global
		for name, option := range from.Dynamic {
			sum.Dynamic[name] = sum.Dynamic[name] || option
		}
		for _, g := range from.Databases {
			findOrAppend(&sum.Databases, databases, strings.ToLower(g.Pattern), g).Privileges |= g.Privileges
		}
		for _, g := range from.Tables {
			key := tableName{strings.ToLower(g.DB), strings.ToLower(g.Table)}
			t := findOrAppend(&sum.Tables, tables, key, TableGrant{DB: g.DB, Table: g.Table})
			t.Privileges |= g.Privileges
			for _, c := range g.Columns {
				t.addColumn(c.Name, c.Privileges)
			}
		}
		for _, g := range from.Routines {
			key := routineName{g.Kind, strings.ToLower(g.DB), strings.ToLower(g.Name)}
			findOrAppend(&sum.Routines, routines, key, g).Privileges |= g.Privileges
		}
	}
	sum.normalize()
	return sum
}

// findOrAppend returns the element of list at the position of key. It appends first if the key has no position yet.
func findOrAppend[K comparable, T any](list *[]T, positions map[K]int, key K, first T) *T {
	i, ok := positions[key]
	if !ok {
		i = len(*list)
		*list, positions[key] = append(*list, first), i
	}
	return &(*list)[i]
}

// ShowCreate returns the CREATE USER statement for the account, without its privileges. The password hash is masked unless secrets
// is true.
func (a *Account) ShowCreate(secrets bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE USER %s IDENTIFIED WITH %s", a.SQL(), quoteText(a.Plugin))
	switch {
	case a.Hash != "" && secrets:
		b.WriteString(" AS " + quoteText(a.Hash))
	case a.Hash != "":
		b.WriteString(" AS '<secret>'")
	}
	separator := " DEFAULT ROLE "
	for _, role := range a.DefaultRoles {
		b.WriteString(separator + role.SQL())
		separator = ","
	}
	b.WriteString(" REQUIRE " + a.Require.String())
	with := " WITH"
	for _, l := range []struct {
		name  string
		limit int64
	}{
		{"MAX_QUERIES_PER_HOUR", a.Hourly.Queries}, {"MAX_UPDATES_PER_HOUR", a.Hourly.Updates},
		{"MAX_CONNECTIONS_PER_HOUR", a.Hourly.Connections},
		{"MAX_USER_CONNECTIONS", a.MaxConnections},
	} {
		if l.limit > 0 {
			fmt.Fprintf(&b, "%s %s %d", with, l.name, l.limit)
			with = ""
		}
	}
	b.WriteString(" PASSWORD EXPIRE")
	switch {
	case a.Expired:
	case a.Lifetime == nil:
		b.WriteString(" DEFAULT")
	case *a.Lifetime == 0:
		b.WriteString(" NEVER")
	default:
		fmt.Fprintf(&b, " INTERVAL %d DAY", *a.Lifetime)
	}
	b.WriteString(map[bool]string{true: " ACCOUNT LOCK", false: " ACCOUNT UNLOCK"}[a.Locked])
	b.WriteString(" PASSWORD HISTORY " + orDefault(a.History, "%d"))
	b.WriteString(" PASSWORD REUSE INTERVAL " + orDefault(a.ReuseDays, "%d DAY"))
	b.WriteString(" PASSWORD REQUIRE CURRENT DEFAULT")
	if a.MaxFailures > 0 || a.LockDays != 0 {
		fmt.Fprintf(&b, " FAILED_LOGIN_ATTEMPTS %d PASSWORD_LOCK_TIME ", a.MaxFailures)
		if a.LockDays < 0 {
			b.WriteString("UNBOUNDED")
		} else {
			b.WriteString(strconv.FormatInt(a.LockDays, 10))
		}
	}
	if a.Attribute != "" {
		b.WriteString(" ATTRIBUTE " + quoteText(a.Attribute))
	}
	if a.ResourceGroup != "" {
		b.WriteString(" " + syntax.Hide("RESOURCE GROUP "+sqlquote.Identifier(a.ResourceGroup), 0))
	}
	return b.String()
}

func orDefault(n *int64, format string) string {
	if n == nil {
		return "DEFAULT"
	}
	return fmt.Sprintf(format, *n)
}

// String formats the operand of REQUIRE.
func (r Requirement) String() string {
	var parts []string
	for _, p := range [][2]string{{"SUBJECT", r.Subject}, {"ISSUER", r.Issuer}, {"CIPHER", r.Cipher}} {
		if p[1] != "" {
			parts = append(parts, p[0]+" "+quoteText(p[1]))
		}
	}
	switch {
	case len(parts) > 0:
		return strings.Join(parts, " ")
	case r.X509:
		return "X509"
	case r.TLS:
		return "SSL"
	}
	return "NONE"
}
