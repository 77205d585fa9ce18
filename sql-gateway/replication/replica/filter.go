package replica

import (
	"slices"
	"strings"
)

// Filter says which tables are replicated, as MySQL's filters do, but by the database of each table, never by the current one. Names are in lower case.
type Filter struct {
	DoDB     []string `json:"do_db,omitempty"`
	IgnoreDB []string `json:"ignore_db,omitempty"`
	// Tables are as in "db.table"; in patterns, % and _ are as in LIKE.
	DoTable         []string `json:"do_table,omitempty"`
	IgnoreTable     []string `json:"ignore_table,omitempty"`
	WildDoTable     []string `json:"wild_do_table,omitempty"`
	WildIgnoreTable []string `json:"wild_ignore_table,omitempty"`
	// RewriteDB are pairs: the database of the source, and the one that its tables are in here. The other filters see the latter.
	RewriteDB [][2]string `json:"rewrite_db,omitempty"`
}

// Database is the name that a database of the source has here.
func (f *Filter) Database(name string) string {
	for _, pair := range f.RewriteDB {
		if strings.EqualFold(pair[0], name) {
			return pair[1]
		}
	}
	return name
}

// HasDatabase reports whether a database is replicated, under the name that it has here.
func (f *Filter) HasDatabase(db string) bool {
	db = strings.ToLower(db)
	if len(f.DoDB) > 0 {
		return slices.Contains(f.DoDB, db)
	}
	return !slices.Contains(f.IgnoreDB, db)
}

// HasTable reports whether a table is replicated, under the name that it has here.
func (f *Filter) HasTable(db, table string) bool {
	if !f.HasDatabase(db) {
		return false
	}
	name := strings.ToLower(db + "." + table)
	matches := func(pattern string) bool { return isLike(name, pattern) }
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

// isLike matches a text with a pattern of LIKE.
func isLike(text, pattern string) bool {
	for pattern != "" {
		c := pattern[0]
		pattern = pattern[1:]
		switch {
		case c == '%':
			for i := 0; i <= len(text); i++ {
				if isLike(text[i:], pattern) {
					return true
				}
			}
			return false
		case text == "":
			return false
		case c == '\\' && pattern != "":
			c, pattern = pattern[0], pattern[1:]
			if text[0] != c {
				return false
			}
		case c != '_' && text[0] != c:
			return false
		}
		text = text[1:]
	}
	return text == ""
}
