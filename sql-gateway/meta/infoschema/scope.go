package infoschema

import (
	"slices"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Names are the strings that a query leaves to columns of a table, by the column's name; columns without an entry may have any. Rows that
// others would have need not be made.
type Names map[string][]string

// Columns that have the names of databases and tables, in all tables.
var (
	schemaColumns = []string{"TABLE_SCHEMA", "CONSTRAINT_SCHEMA", "SCHEMA_NAME", "INDEX_SCHEMA"}
	tableColumns  = []string{"TABLE_NAME"}
)

// scope is what the rows of a table are about.
type scope struct {
	Source
	names Names
}

// databases lists those that are asked for.
func (s *scope) databases() []*schema.Database {
	return slices.DeleteFunc(s.Schema().Databases(), func(db *schema.Database) bool { return !s.names.allow(schemaColumns, db.Name) })
}

// eachTable calls f for the tables and views that are asked for, and for virtual ones if they are wanted too.
func (s *scope) eachTable(virtual bool, f func(*schema.Table)) {
	for _, db := range s.databases() {
		for _, t := range s.Schema().Tables(db.Name) {
			if (virtual || !t.Virtual) && s.names.allow(tableColumns, t.Name) {
				f(t)
			}
		}
	}
}

// allow reports whether one of the columns may hold name.
func (n Names) allow(columns []string, name string) bool {
	for _, c := range columns {
		if list, ok := n[c]; ok && !slices.ContainsFunc(list, func(s string) bool { return sameName(s, name) }) {
			return false
		}
	}
	return true
}

// nameOrder compares as the columns of these tables do.
var nameOrder = func() value.Collator {
	c, err := value.CollatorByID(caseless)
	if err != nil {
		panic(err) // it is built in
	}
	return c
}()

func sameName(a, b string) bool { return nameOrder.Compare([]byte(a), []byte(b)) == 0 }
