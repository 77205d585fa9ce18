package infoschema

import (
	"slices"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Names maps a column name to the values that the query's predicates allow for it. A column without an entry is unrestricted.
// Producers may skip rows with other values.
type Names map[string][]string

// The columns that hold database and table names, across all tables.
var (
	schemaColumns = []string{"TABLE_SCHEMA", "CONSTRAINT_SCHEMA", "SCHEMA_NAME", "INDEX_SCHEMA"}
	tableColumns  = []string{"TABLE_NAME"}
)

// scope is a Source restricted to the databases and tables that a query asks for.
type scope struct {
	Source
	names Names
}

// databases returns the requested databases.
func (s *scope) databases() []*schema.Database {
	return slices.DeleteFunc(s.Schema().Databases(), func(db *schema.Database) bool { return !s.names.allow(schemaColumns, db.Name) })
}

// eachTable calls f for the requested tables and views. It includes virtual tables if virtual is set.
func (s *scope) eachTable(virtual bool, f func(*schema.Table)) {
	for _, db := range s.databases() {
		for _, t := range s.Schema().Tables(db.Name) {
			if (virtual || !t.Virtual) && s.names.allow(tableColumns, t.Name) {
				f(t)
			}
		}
	}
}

// allow reports whether name satisfies the restrictions on all of the given columns.
func (n Names) allow(columns []string, name string) bool {
	for _, c := range columns {
		if list, ok := n[c]; ok && !slices.ContainsFunc(list, func(s string) bool { return sameName(s, name) }) {
			return false
		}
	}
	return true
}

// nameOrder is the collation of the string columns of these tables.
var nameOrder = func() value.Collator {
	c, err := value.CollatorByID(caseless)
	if err != nil {
		panic(err) // the collation is built in
	}
	return c
}()

func sameName(a, b string) bool { return nameOrder.Compare([]byte(a), []byte(b)) == 0 }
