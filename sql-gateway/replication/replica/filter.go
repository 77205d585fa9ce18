package replica

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// Filter selects the tables that are replicated. It works like MySQL's replication filters, except that it always uses the database
// of the table, never the statement's default database. Names are in lower case.
type Filter struct {
	DoDB     []string `json:"do_db,omitempty"`
	IgnoreDB []string `json:"ignore_db,omitempty"`
	// Tables have the form "db.table". In the Wild patterns, % and _ are LIKE wildcards.
	DoTable         []string `json:"do_table,omitempty"`
	IgnoreTable     []string `json:"ignore_table,omitempty"`
	WildDoTable     []string `json:"wild_do_table,omitempty"`
	WildIgnoreTable []string `json:"wild_ignore_table,omitempty"`
	// RewriteDB lists pairs of a source database and its local name. The other filters apply to the local name.
	RewriteDB [][2]string `json:"rewrite_db,omitempty"`
}

// Database returns the local name of a source database.
func (f *Filter) Database(name string) string {
	for _, pair := range f.RewriteDB {
		if strings.EqualFold(pair[0], name) {
			return pair[1]
		}
	}
	return name
}

// HasDatabase reports whether the database with the local name db and its stored programs are replicated. They are unless the
// filter excludes every table that the database can have.
func (f *Filter) HasDatabase(db string) bool {
	db = strings.ToLower(db)
	switch {
	case !f.passesDatabaseRules(db):
		return false
	case slices.ContainsFunc(f.DoTable, func(name string) bool { return strings.HasPrefix(name, db+".") }),
		slices.ContainsFunc(f.WildDoTable, func(pattern string) bool {
			databases, _, _ := strings.Cut(pattern, ".")
			return account.MatchPattern(databases, db, false)
		}):
		return true
	}
	return len(f.DoTable)+len(f.WildDoTable) == 0 && !f.ignoresAllTables(db)
}

// HasAccounts reports whether account statements are replicated. They belong to the database mysql, but to none of its tables.
func (f *Filter) HasAccounts() bool {
	return f.passesDatabaseRules("mysql") && !f.ignoresAllTables("mysql")
}

// ignoresAllTables reports whether WildIgnoreTable has a pattern such as db.% for a database.
func (f *Filter) ignoresAllTables(db string) bool {
	return slices.ContainsFunc(f.WildIgnoreTable, func(pattern string) bool {
		databases, tables, _ := strings.Cut(pattern, ".")
		return strings.HasSuffix(pattern, "%") && strings.Trim(tables, "%") == "" && account.MatchPattern(databases, db, false)
	})
}

func (f *Filter) passesDatabaseRules(db string) bool {
	db = strings.ToLower(db)
	if len(f.DoDB) > 0 {
		return slices.Contains(f.DoDB, db)
	}
	return !slices.Contains(f.IgnoreDB, db)
}

// HasTable reports whether a table is replicated. db is the local database name.
func (f *Filter) HasTable(db, table string) bool {
	if !f.passesDatabaseRules(db) {
		return false
	}
	name := strings.ToLower(db + "." + table)
	matches := func(pattern string) bool { return account.MatchPattern(pattern, name, false) }
	switch {
	case slices.Contains(f.DoTable, name):
		return true
	case slices.Contains(f.IgnoreTable, name):
		return false
	case slices.ContainsFunc(f.WildDoTable, matches):
		return true
	case slices.ContainsFunc(f.WildIgnoreTable, matches):
		return false
	}
	return len(f.DoTable)+len(f.WildDoTable) == 0
}
