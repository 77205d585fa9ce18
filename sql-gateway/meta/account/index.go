package account

import (
	"slices"
	"strings"
)

// grantIndex holds the database, table and routine grants of one account in a form for look-ups. It is immutable, and shared by all
// connections that use the account or have it as a role.
type grantIndex struct {
	databases []DatabaseGrant // most specific pattern first
	patterns  patternTrie     // positions in databases
	tables    map[tableName]*tableAccess
	routines  map[routineName]Privileges
	// used holds the lower-case names of the databases that have table or routine grants.
	used map[string]bool
}

// tableName is a qualified table name in lower case.
type tableName struct{ db, table string }

// routineName identifies a routine. db and name are in lower case.
type routineName struct{ kind, db, name string }

// tableAccess holds the table-level and column-level privileges on one table. columns is keyed by lower-case name, and anyColumn is
// the union of its values.
type tableAccess struct {
	own, anyColumn Privileges
	columns        map[string]Privileges
}

func newGrantIndex(g *Grants) *grantIndex {
	x := &grantIndex{
		databases: slices.Clone(g.Databases), tables: make(map[tableName]*tableAccess, len(g.Tables)),
		routines: make(map[routineName]Privileges), used: make(map[string]bool),
	}
	slices.SortStableFunc(x.databases, func(a, b DatabaseGrant) int { return specificity(b.Pattern) - specificity(a.Pattern) })
	for i, d := range x.databases {
		x.patterns.add(d.Pattern, i)
	}
	for i := range g.Tables {
		x.addTable(&g.Tables[i])
	}
	for _, r := range g.Routines {
		db := strings.ToLower(r.DB)
		x.routines[routineName{r.Kind, db, strings.ToLower(r.Name)}] |= r.Privileges
		x.used[db] = true
	}
	return x
}

func (x *grantIndex) addTable(g *TableGrant) {
	key := tableName{strings.ToLower(g.DB), strings.ToLower(g.Table)}
	t := x.tables[key]
	if t == nil {
		t = new(tableAccess)
		x.tables[key], x.used[key.db] = t, true
	}
	t.own |= g.Privileges
	for _, c := range g.Columns {
		if t.columns == nil {
			t.columns = make(map[string]Privileges, len(g.Columns))
		}
		t.columns[strings.ToLower(c.Name)] |= c.Privileges
		t.anyColumn |= c.Privileges
	}
}

// database returns the privileges of the most specific pattern that matches db.
func (x *grantIndex) database(db string) Privileges {
	first := len(x.databases)
	x.patterns.candidates(db, func(i int) {
		if i < first && MatchPattern(x.databases[i].Pattern, db, true) {
			first = i
		}
	})
	if first == len(x.databases) {
		return 0
	}
	return x.databases[first].Privileges
}

// patternTrie finds the LIKE patterns that may match a name, ignoring ASCII case. A pattern is stored under its part before the
// first %. The wildcard _ is an edge of its own, because it is in most names that are not meant as patterns, such as tenant_7.
type patternTrie struct {
	edges    []trieEdge
	patterns []int // those whose stored part ends here
}

type trieEdge struct {
	label int16 // a byte in lower case, or anyCharacter
	to    *patternTrie
}

const (
	anyCharacter = -1
	// trieDepthMax bounds the stored part of a pattern, and so the recursion of candidates.
	trieDepthMax = 256
)

func (t *patternTrie) add(pattern string, id int) {
	for i := 0; i < min(len(pattern), trieDepthMax) && pattern[i] != '%'; i++ {
		label := int16(anyCharacter)
		if pattern[i] != '_' {
			if pattern[i] == '\\' && i+1 < len(pattern) {
				i++
			}
			label = int16(lower(pattern[i]))
		}
		at := slices.IndexFunc(t.edges, func(e trieEdge) bool { return e.label == label })
		if at < 0 {
			at, t.edges = len(t.edges), append(t.edges, trieEdge{label, new(patternTrie)})
		}
		t = t.edges[at].to
	}
	t.patterns = append(t.patterns, id)
}

// candidates calls f for each pattern whose stored part matches a prefix of name.
func (t *patternTrie) candidates(name string, f func(id int)) {
	for _, id := range t.patterns {
		f(id)
	}
	if name == "" {
		return
	}
	for _, e := range t.edges {
		switch e.label {
		case anyCharacter:
			e.to.candidates(name[min(runeLen(name[0]), len(name)):], f)
		case int16(lower(name[0])):
			e.to.candidates(name[1:], f)
		}
	}
}
