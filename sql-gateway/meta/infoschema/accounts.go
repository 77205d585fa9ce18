package infoschema

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// systemProducers maps a table of the mysql database to the function that produces its rows for one account.
var systemProducers = map[string]func(*schema.Table, *account.Account) []Row{
	"user":          userRow,
	"db":            databaseRows,
	"tables_priv":   tableRows,
	"columns_priv":  columnRows,
	"procs_priv":    routineRows,
	"role_edges":    roleRows,
	"default_roles": defaultRoleRows,
	"global_grants": dynamicRows,
}

// pruneAccounts returns the accounts that filter does not exclude, sorted by name. It reuses list. Each of columns holds the
// result of name in all rows of an account.
func pruneAccounts(
	list []*account.Account, filter schema.NameFilter, name func(account.Name) string, columns ...string,
) []*account.Account {
	if filter == nil || len(list) == 0 {
		return account.Sort(list)
	}
	values, names := make([]string, len(list)), make(map[string][]string)
	for i, a := range list {
		values[i] = name(a.Name)
	}
	for _, c := range columns {
		names[c] = values
	}
	keep := slices.Repeat([]bool{true}, len(list))
	filter(names, keep)
	kept := list[:0]
	for i, a := range list {
		if keep[i] {
			kept = append(kept, a)
		}
	}
	return account.Sort(kept)
}

func systemRows(t *schema.Table, src Source, filter schema.NameFilter) []Row {
	produce := systemProducers[t.Name]
	if produce == nil {
		return nil
	}
	var rows []Row
	user := func(n account.Name) string { return n.User }
	for _, a := range pruneAccounts(src.Catalog().Accounts().All(), filter, user, "User", "USER", "TO_USER") {
		rows = append(rows, produce(t, a)...)
	}
	return rows
}

func yOrN(yes bool) string {
	if yes {
		return "Y"
	}
	return "N"
}

func userRow(t *schema.Table, a *account.Account) []Row {
	row := make(Row, len(t.Columns))
	for i, c := range t.Columns {
		if strings.HasSuffix(c.Name, "_priv") {
			row[i] = yOrN(a.Global.HasColumn(c.Name))
		}
	}
	set := func(name string, val any) { row[t.Column(name).Offset] = val }
	days := func(name string, n *int64) {
		if n != nil {
			set(name, uint64(*n))
		}
	}
	kind := ""
	switch {
	case a.Require.Cipher != "" || a.Require.Issuer != "" || a.Require.Subject != "":
		kind = "SPECIFIED"
	case a.Require.X509:
		kind = "X509"
	case a.Require.TLS:
		kind = "ANY"
	}
	set("Host", a.Host)
	set("User", a.User)
	set("ssl_type", kind)
	set("ssl_cipher", a.Require.Cipher)
	set("x509_issuer", a.Require.Issuer)
	set("x509_subject", a.Require.Subject)
	set("max_questions", uint64(a.Hourly.Queries))
	set("max_updates", uint64(a.Hourly.Updates))
	set("max_connections", uint64(a.Hourly.Connections))
	set("max_user_connections", uint64(a.MaxConnections))
	set("plugin", a.Plugin)
	set("authentication_string", a.Hash)
	set("password_expired", yOrN(a.Expired))
	if a.Changed != 0 {
		set("password_last_changed", time.Unix(a.Changed, 0))
	}
	days("password_lifetime", a.Lifetime)
	set("account_locked", yOrN(a.Locked))
	days("Password_reuse_history", a.History)
	days("Password_reuse_time", a.ReuseDays)
	if text := attributes(a); text != "" {
		set("User_attributes", text)
	}
	return []Row{row}
}

// attributes returns the JSON object for User_attributes, with MySQL's and TiDB's keys, or "" if there are none.
func attributes(a *account.Account) string {
	var parts []string
	if a.Attribute != "" {
		parts = append(parts, `"metadata": `+a.Attribute)
	}
	if a.ResourceGroup != "" {
		parts = append(parts, `"resource_group": `+strconv.Quote(a.ResourceGroup))
	}
	if len(parts) == 0 {
		return ""
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func databaseRows(t *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, g := range a.Databases {
		row := Row{a.Host, g.Pattern, a.User}
		for _, c := range t.Columns[len(row):] {
			row = append(row, yOrN(g.Privileges.HasColumn(c.Name)))
		}
		rows = append(rows, row)
	}
	return rows
}

// privilegeSet formats privileges as the value of a SET column, such as Select,Insert.
func privilegeSet(p account.Privileges) string {
	names := p.Names()
	for i, name := range names {
		words := strings.Fields(strings.ToLower(strings.TrimSuffix(name, " OPTION")))
		for j, w := range words {
			words[j] = strings.ToUpper(w[:1]) + w[1:]
		}
		names[i] = strings.Join(words, " ")
	}
	return strings.Join(names, ",")
}

func tableRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, g := range a.Tables {
		var columns account.Privileges
		for _, c := range g.Columns {
			columns |= c.Privileges
		}
		rows = append(rows, Row{
			a.Host, g.DB, a.User, g.Table, g.Grantor, time.Unix(g.Changed, 0), privilegeSet(g.Privileges), privilegeSet(columns),
		})
	}
	return rows
}

func columnRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, g := range a.Tables {
		for _, c := range g.Columns {
			rows = append(rows, Row{a.Host, g.DB, a.User, g.Table, c.Name, time.Unix(g.Changed, 0), privilegeSet(c.Privileges)})
		}
	}
	return rows
}

func routineRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, g := range a.Routines {
		rows = append(rows, Row{a.Host, g.DB, a.User, g.Name, g.Kind, g.Grantor, privilegeSet(g.Privileges), time.Unix(g.Changed, 0)})
	}
	return rows
}

func roleRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, r := range a.Roles {
		rows = append(rows, Row{r.Host, r.User, a.Host, a.User, yOrN(r.Admin)})
	}
	return rows
}

func defaultRoleRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, r := range a.DefaultRoles {
		rows = append(rows, Row{a.Host, a.User, r.Host, r.User})
	}
	return rows
}

func dynamicRows(_ *schema.Table, a *account.Account) []Row {
	var rows []Row
	for _, name := range slices.Sorted(maps.Keys(a.Dynamic)) {
		rows = append(rows, Row{a.User, a.Host, name, yOrN(a.Dynamic[name])})
	}
	return rows
}

// privilegeTables maps each privilege table of information_schema to the function that produces its rows for one account. Users see
// their own privileges. Those who may read the mysql database see all.
var privilegeTables = map[string]func(*account.Account) []Row{
	"USER_PRIVILEGES": func(a *account.Account) []Row {
		rows := grantRows(a.Global, true, a.String(), catalogName)
		for _, name := range slices.Sorted(maps.Keys(a.Dynamic)) {
			rows = append(rows, Row{a.String(), catalogName, name, YesNo(a.Dynamic[name])})
		}
		return rows
	},
	"SCHEMA_PRIVILEGES": func(a *account.Account) []Row {
		var rows []Row
		for _, g := range a.Databases {
			rows = append(rows, grantRows(g.Privileges, true, a.String(), catalogName, g.Pattern)...)
		}
		return rows
	},
	"TABLE_PRIVILEGES": func(a *account.Account) []Row {
		var rows []Row
		for _, g := range a.Tables {
			rows = append(rows, grantRows(g.Privileges, len(g.Columns) == 0, a.String(), catalogName, g.DB, g.Table)...)
		}
		return rows
	},
	"COLUMN_PRIVILEGES": func(a *account.Account) []Row {
		var rows []Row
		for _, g := range a.Tables {
			for _, c := range g.Columns {
				privileges := c.Privileges | g.Privileges&account.GrantOption
				rows = append(rows, grantRows(privileges, false, a.String(), catalogName, g.DB, g.Table, c.Name)...)
			}
		}
		return rows
	},
}

// grantRows returns one row per privilege, each starting with head. Without privileges it returns a USAGE row if usage is set.
func grantRows(p account.Privileges, usage bool, head ...any) []Row {
	var rows []Row
	names := (p &^ account.GrantOption).Names()
	if len(names) == 0 && usage {
		names = []string{"USAGE"}
	}
	for _, name := range names {
		rows = append(rows, append(slices.Clone(Row(head)), name, YesNo(p&account.GrantOption != 0)))
	}
	return rows
}

func privilegeRows(name string, src Source, filter schema.NameFilter) []Row {
	var visible []*account.Account
	if access := src.Access(); access.Database(SystemName)&account.Select != 0 {
		visible = src.Catalog().Accounts().All()
	} else if access.Account != nil {
		visible = append(visible, access.Account)
	}
	var rows []Row
	for _, a := range pruneAccounts(visible, filter, account.Name.String, "GRANTEE") {
		rows = append(rows, privilegeTables[name](a)...)
	}
	return rows
}

// PrivilegesOn lists the querying user's privileges on a column. ok is false if the column must be hidden from that user.
func PrivilegesOn(access *account.Access, t *schema.Table, c *schema.Column) (list string, ok bool) {
	if t.Virtual && t.DB != SystemName {
		return "select", true
	}
	p := access.Column(strings.ToLower(t.DB), strings.ToLower(t.Name), strings.ToLower(c.Name))
	names := (p & (account.Select | account.Insert | account.Update | account.References)).Names()
	return strings.ToLower(strings.Join(names, ",")), len(names) > 0 || schema.IsTemporary(t.ID)
}
