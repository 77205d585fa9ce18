package account

import (
	"slices"
	"strings"
)

// Access holds a connection's effective privileges: those of its account, its active roles, and the roles granted to those roles.
// It is immutable.
type Access struct {
	// Account is the connection's account. It is nil if the account was dropped; the connection then has no privileges.
	Account *Account
	// Roles are the active roles.
	Roles []Name
	// Version is the version of the Set from which the privileges were computed.
	Version int64

	global  Privileges
	dynamic []map[string]bool // of the account and its roles
	indexes []*grantIndex     // of those among them that have grants below the global level
}

// Access computes the effective privileges of an account with the given active roles.
func (s *Set) Access(name Name, active []Name) *Access {
	a := &Access{Account: s.byName.Get(name), Roles: active, Version: s.Version}
	if a.Account == nil {
		return a
	}
	for _, from := range s.roleClosure(name, active) {
		a.addGlobal(&from.Grants)
		if index := s.indexes.Get(from.Name); index != nil {
			a.indexes = append(a.indexes, index())
		}
	}
	return a
}

// Same reports whether a and b were computed for the same account, version and active roles.
func (a *Access) Same(b *Access) bool {
	return a == b || a.Account != nil && a.Account == b.Account && a.Version == b.Version && slices.Equal(a.Roles, b.Roles)
}

// roleClosure returns the named account, the given roles, and all roles granted to those roles transitively.
func (s *Set) roleClosure(name Name, roles []Name) []*Account {
	seen := make(map[Name]bool, 1+len(roles))
	queue := append([]Name{name}, roles...)
	var out []*Account
	for i := 0; i < len(queue); i++ {
		a := s.byName.Get(queue[i])
		if a == nil || seen[a.Name] {
			continue
		}
		seen[a.Name] = true
		out = append(out, a)
		if i == 0 {
			continue // the account's own roles count only if they are active
		}
		for _, r := range a.Roles {
			queue = append(queue, r.Name)
		}
	}
	return out
}

// WithInherited returns the given roles, and all roles granted to those transitively. It omits the account itself.
func (s *Set) WithInherited(name Name, roles []Name) []*Account {
	return slices.DeleteFunc(s.roleClosure(name, roles), func(a *Account) bool { return a.Name == name })
}

func (a *Access) addGlobal(g *Grants) {
	a.global |= g.Global
	if len(g.Dynamic) > 0 {
		a.dynamic = append(a.dynamic, g.Dynamic)
	}
}

// hasDynamic reports whether the connection has a dynamic privilege, and whether with GRANT OPTION.
func (a *Access) hasDynamic(name string) (has, option bool) {
	for _, granted := range a.dynamic {
		with, ok := granted[name]
		has, option = has || ok, option || with
	}
	return has, option
}

// Global returns the global static privileges.
func (a *Access) Global() Privileges { return a.global }

// Has reports whether the connection has any of the global privileges in need, or any of the named dynamic privileges. Callers pass
// SUPER in need where it substitutes for a dynamic privilege.
func (a *Access) Has(need Privileges, names ...string) bool {
	return a.global&need != 0 || slices.ContainsFunc(names, func(name string) bool { has, _ := a.hasDynamic(name); return has })
}

// Database returns the privileges on a database. They include global privileges but not table-level ones. Of each account's or
// role's matching patterns, only the most specific applies.
func (a *Access) Database(db string) Privileges {
	p := a.global
	for _, x := range a.indexes {
		p |= x.database(db)
	}
	return p
}

// Table returns the privileges on a table, including database-level and global ones. columns is the union of the column-level
// privileges. Names must be in lower case.
func (a *Access) Table(db, table string) (p, columns Privileges) {
	p, columns = a.OnlyTable(db, table)
	return p | a.Database(db), columns
}

// Column returns the privileges on a column, including those on its table. Names must be in lower case.
func (a *Access) Column(db, table, column string) Privileges {
	p := a.Database(db)
	for _, x := range a.indexes {
		if t := x.tables[tableName{db, table}]; t != nil {
			p |= t.own | t.columns[column]
		}
	}
	return p
}

// OnlyTable returns the table-level privileges and the union of the column-level privileges, without database-level or global ones.
// Names must be in lower case.
func (a *Access) OnlyTable(db, table string) (own, columns Privileges) {
	for _, x := range a.indexes {
		if t := x.tables[tableName{db, table}]; t != nil {
			own, columns = own|t.own, columns|t.anyColumn
		}
	}
	return own, columns
}

// Sees reports whether SHOW DATABASES lists the database.
func (a *Access) Sees(db string) bool { return a.global&ShowDatabases != 0 || a.Uses(db) }

// Uses reports whether the connection has any privilege on the database or on an object in it.
func (a *Access) Uses(db string) bool {
	if a.Database(db)&onDatabase != 0 {
		return true
	}
	db = strings.ToLower(db)
	return slices.ContainsFunc(a.indexes, func(x *grantIndex) bool { return x.used[db] })
}

// Everything returns an Access with all privileges, for internal work that is not subject to privilege checks.
func Everything(name Name, version int64) *Access {
	root := Root("")
	root.Name = name
	a := &Access{Account: root, Version: version}
	a.addGlobal(&root.Grants)
	return a
}
