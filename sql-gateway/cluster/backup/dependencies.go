package backup

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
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

// dependencies returns the parents of a table's foreign keys, or the tables in a view's query, which has their databases.
func dependencies(t *schema.Table) (names []schema.TableName) {
	for _, f := range t.ForeignKeys {
		names = append(names, f.Parent())
	}
	if t.View == nil {
		return names
	}
	if query, err := dialect.ParseStored(t.View.Select); err == nil { // else the view is invalid in any order
		astutil.Each(query, func(n *ast.TableName) { names = append(names, schema.TableName{DB: n.Schema.O, Name: n.Name.O}) })
	}
	return names
}
