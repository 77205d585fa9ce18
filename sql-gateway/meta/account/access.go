package account

import (
	"slices"
	"strings"
)

// Access answers what a connection may do: the privileges of its account and of its active roles, and of the roles of those. Immutable.
type Access struct {
	// Account is the connection's; nil if it was dropped, which leaves no privileges.
	Account *Account
	// Roles are the active ones.
	Roles []Name
	// Version is that of the Set that this was made of.
	Version int64

	global    Privileges
	dynamic   map[string]bool
	databases [][]DatabaseGrant // of each account and role, the most specific first
	tables    map[tableName]*tableAccess
	routines  map[routineName]Privileges
}

// tableName is in lower case.
type tableName struct{ db, table string }

// tableAccess are the privileges on a table alone, and on its columns, by lower-case name.
type tableAccess struct {
	own, anyColumn Privileges
	columns        map[string]Privileges
}

// Access puts together the privileges of an account and of active roles.
func (s *Set) Access(name Name, active []Name) *Access {
	a := &Access{Account: s.byName[name], Roles: active, Version: s.Version}
	if a.Account == nil {
		return a
	}
	for _, from := range s.reach(name, active) {
		a.add(&from.Grants)
	}
	return a
}

// Same reports whether two are privileges of the same account with the same roles.
func (a *Access) Same(b *Access) bool {
	return a == b || a.Account != nil && a.Account == b.Account && a.Version == b.Version && slices.Equal(a.Roles, b.Roles)
}

// reach lists an account, roles, and the roles that those have.
func (s *Set) reach(name Name, roles []Name) []*Account {
	seen := make(map[Name]bool, 1+len(roles))
	queue := append([]Name{name}, roles...)
	var out []*Account
	for i := 0; i < len(queue); i++ {
		a := s.byName[queue[i]]
		if a == nil || seen[a.Name] {
			continue
		}
		seen[a.Name] = true
		out = append(out, a)
		if i == 0 {
			continue // its own roles count where they are active
		}
		for _, r := range a.Roles {
			queue = append(queue, r.Name)
		}
	}
	return out
}

func (a *Access) add(g *Grants) {
	a.global |= g.Global
	for name, option := range g.Dynamic {
		if a.dynamic == nil {
			a.dynamic = make(map[string]bool)
		}
		a.dynamic[name] = a.dynamic[name] || option
	}
	if len(g.Databases) > 0 {
		list := slices.Clone(g.Databases)
		slices.SortStableFunc(list, func(x, y DatabaseGrant) int { return specificity(y.Pattern) - specificity(x.Pattern) })
		a.databases = append(a.databases, list)
	}
	for i := range g.Tables {
		a.addTable(&g.Tables[i])
	}
	a.addRoutines(g)
}

func (a *Access) addTable(g *TableGrant) {
	if a.tables == nil {
		a.tables = make(map[tableName]*tableAccess)
	}
	key := tableName{strings.ToLower(g.DB), strings.ToLower(g.Table)}
	t := a.tables[key]
	if t == nil {
		t = &tableAccess{columns: make(map[string]Privileges)}
		a.tables[key] = t
	}
	t.own |= g.Privileges
	for _, c := range g.Columns {
		t.columns[strings.ToLower(c.Name)] |= c.Privileges
		t.anyColumn |= c.Privileges
	}
}

// Global are the privileges on everything.
func (a *Access) Global() Privileges { return a.global }

// Has reports whether there is a static privilege, or one of the dynamic ones. SUPER stands for all that take its place.
func (a *Access) Has(need Privileges, names ...string) bool {
	return a.global&need != 0 || slices.ContainsFunc(names, func(name string) bool { _, ok := a.dynamic[name]; return ok })
}

// Database are the privileges on a database: those on everything included, those on single tables not.
func (a *Access) Database(db string) Privileges {
	p := a.global
	for _, list := range a.databases {
		for i := range list {
			if matchPattern(list[i].Pattern, db, true) {
				p |= list[i].Privileges
				break
			}
		}
	}
	return p
}

// Table are the privileges on a table, those on all of its database included; columns are those on single columns of it, any of them. Names are
// in lower case.
func (a *Access) Table(db, table string) (p, columns Privileges) {
	p = a.Database(db)
	if t := a.tables[tableName{db, table}]; t != nil {
		return p | t.own, t.anyColumn
	}
	return p, 0
}

// Column are the privileges on a column, those on its table included. Names are in lower case.
func (a *Access) Column(db, table, column string) Privileges {
	p, _ := a.Table(db, table)
	if t := a.tables[tableName{db, table}]; t != nil {
		p |= t.columns[column]
	}
	return p
}

// OnlyTable are the privileges that were granted on a table itself, or on columns of it. Names are in lower case.
func (a *Access) OnlyTable(db, table string) (own, columns Privileges) {
	if t := a.tables[tableName{db, table}]; t != nil {
		return t.own, t.anyColumn
	}
	return 0, 0
}

// Sees reports whether a database is to be listed.
func (a *Access) Sees(db string) bool { return a.global&ShowDatabases != 0 || a.Uses(db) }

// Uses reports whether there is a privilege on a database or on something in it.
func (a *Access) Uses(db string) bool {
	if a.Database(db)&onDatabase != 0 {
		return true
	}
	for name := range a.tables {
		if strings.EqualFold(name.db, db) {
			return true
		}
	}
	return a.usesRoutine(db)
}

// Everything are all privileges, for work that nobody is asked about.
func Everything(name Name, version int64) *Access {
	root := Root("")
	root.Name = name
	a := &Access{Account: root, Version: version}
	a.add(&root.Grants)
	return a
}
