package infoschema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The columns that hold the name of a row's database or table, across all tables that use a scope.
var (
	schemaColumns = []string{
		"TABLE_SCHEMA", "CONSTRAINT_SCHEMA", "SCHEMA_NAME", "INDEX_SCHEMA", "TRIGGER_SCHEMA", "EVENT_OBJECT_SCHEMA", "ROUTINE_SCHEMA",
		"SPECIFIC_SCHEMA", "EVENT_SCHEMA", "OBJECT_SCHEMA",
	}
	tableColumns = []string{"TABLE_NAME", "EVENT_OBJECT_TABLE", "OBJECT_NAME"}
)

// InDatabase returns a filter for the rows about one database. It ignores case.
func InDatabase(name string) schema.NameFilter {
	name = strings.ToLower(name)
	return func(names map[string][]string, keep []bool) {
		for i, db := range names[schemaColumns[0]] {
			keep[i] = keep[i] && strings.ToLower(db) == name
		}
	}
}

// scope is a Source restricted to the databases and tables that a query asks for.
type scope struct {
	Source
	filter schema.NameFilter // nil: all
}

// namedBy returns s for a table in which only two columns name a row's database and table. The other columns that scopes know name
// other objects there.
func (s *scope) namedBy(db, table string) *scope {
	if s.filter == nil {
		return s
	}
	return &scope{s.Source, func(names map[string][]string, keep []bool) {
		own := map[string][]string{db: names[schemaColumns[0]]}
		if tables, ok := names[tableColumns[0]]; ok {
			own[table] = tables
		}
		s.filter(own, keep)
	}}
}

// prune removes the elements of list that filter excludes. table is nil if the elements do not belong to tables.
func prune[T any](filter schema.NameFilter, list []T, db, table func(T) string) []T {
	if filter == nil || len(list) == 0 {
		return list
	}
	names := make(map[string][]string)
	add := func(columns []string, name func(T) string) {
		values := make([]string, len(list))
		for i, x := range list {
			values[i] = name(x)
		}
		for _, c := range columns {
			names[c] = values
		}
	}
	if add(schemaColumns, db); table != nil {
		add(tableColumns, table)
	}
	keep := slices.Repeat([]bool{true}, len(list))
	filter(names, keep)
	kept := list[:0]
	for i, x := range list {
		if keep[i] {
			kept = append(kept, x)
		}
	}
	return kept
}

// databases returns the requested databases.
func (s *scope) databases() []*schema.Database {
	list := prune(s.filter, s.Schema().UnsortedDatabases(), func(db *schema.Database) string { return db.Name }, nil)
	slices.SortFunc(list, schema.CompareDatabases)
	return list
}

// entries returns the requested tables and views, ordered by database and name. It includes virtual tables if virtual is set.
func (s *scope) entries(virtual bool) []*schema.Entry {
	var list []*schema.Entry
	position, all := make(map[string]int), s.Schema()
	for i, db := range s.databases() {
		for e := range all.Entries(db.Name) {
			if virtual || !e.Virtual {
				list, position[e.DB] = append(list, e), i
			}
		}
	}
	list = prune(s.filter, list, func(e *schema.Entry) string { return e.DB }, func(e *schema.Entry) string { return e.Name })
	slices.SortFunc(list, func(a, b *schema.Entry) int {
		if i, j := position[a.DB], position[b.DB]; i != j {
			return cmp.Compare(i, j)
		}
		return schema.CompareNames(a, b)
	})
	return list
}

// eachTable calls f for the definitions of entries.
func (s *scope) eachTable(virtual bool, f func(*schema.Table)) {
	for _, e := range s.entries(virtual) {
		f(e.Table())
	}
}
