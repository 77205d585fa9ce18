package backup

import (
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// inDependencyOrder orders tables and views so that each follows its dependencies. Replicas need this order because they check
// foreign keys as they apply the rows, and resolve the query of a view when they create it.
func inDependencyOrder(tables []chosenTable) []chosenTable {
	left := make(map[schema.TableName]chosenTable, len(tables))
	for _, t := range tables {
		left[lower(t.TableName())] = t
	}
	ordered := make([]chosenTable, 0, len(tables))
	var add func(name schema.TableName)
	add = func(name schema.TableName) {
		t, ok := left[name]
		if !ok {
			return
		}
		delete(left, name)
		for _, other := range dependencies(t.Table) {
			add(lower(other))
		}
		ordered = append(ordered, t)
	}
	for _, t := range tables {
		add(lower(t.TableName()))
	}
	return ordered
}

// dependencies returns the parents of a table's foreign keys, or the qualified names in a view's query other than function names.
// The stored query qualifies every table with its database.
func dependencies(t *schema.Table) (names []schema.TableName) {
	for _, f := range t.ForeignKeys {
		names = append(names, f.Parent())
	}
	if t.View == nil {
		return names
	}
	parts := syntax.Parts(t.View.Select, 0)
	for i := 1; i+1 < len(parts); i++ {
		if parts[i].Word != "." || parts.Word(i+2) == "(" {
			continue
		}
		db, qualified := parts[i-1].Identifier()
		if name, ok := parts[i+1].Identifier(); ok && qualified {
			names = append(names, schema.TableName{DB: db, Name: name})
		}
	}
	return names
}
