package schema

import (
	"slices"
	"strings"
	"unicode"

	"github.com/scree-db/scree/internal/hamt"
)

// database is a database of a snapshot with its tables. Immutable.
type database struct {
	*Database
	tables hamt.Map[string, *Entry] // by lower-case name
	// owners maps the name of a constraint or trigger to the tables that have one of that name, keyed like tables.
	owners hamt.Map[string, hamt.Map[string, *Entry]]
}

// with returns a copy of d in which name refers to e, or to nothing if e is nil.
func (d *database) with(name string, e *Entry) *database {
	out, key := *d, strings.ToLower(name)
	if old := d.tables.Get(key); old != nil {
		for _, part := range old.partNames {
			owners := out.owners.Get(part)
			if owners.Delete(key); owners.Len() == 0 {
				out.owners.Delete(part)
			} else {
				out.owners.Set(part, owners)
			}
		}
	}
	if e == nil {
		out.tables.Delete(key)
		return &out
	}
	for _, part := range e.partNames {
		owners := out.owners.Get(part)
		owners.Set(key, e)
		out.owners.Set(part, owners)
	}
	out.tables.Set(key, e)
	return &out
}

// partNames returns the case-folded names of the constraints and triggers of t.
func (t *Table) partNames() (names []string) {
	for _, f := range t.ForeignKeys {
		names = append(names, foldCase(f.Name))
	}
	for _, c := range t.Checks {
		names = append(names, foldCase(c.Name))
	}
	for _, tr := range t.Triggers {
		names = append(names, foldCase(tr.Name))
	}
	return names
}

// ownersOf returns the tables of a database that have a foreign key, CHECK constraint or trigger with a name, sorted by their
// names.
func (s *Snapshot) ownersOf(db, name string) []*Table {
	d := s.database(db)
	if d == nil {
		return nil
	}
	return tablesOf(slices.SortedFunc(s.shown(d.owners.Get(foldCase(name)).Values()), CompareNames))
}

// foldCase maps two strings to the same one exactly if strings.EqualFold holds for them.
func foldCase(s string) string {
	return strings.Map(func(r rune) rune {
		least := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			least = min(least, other)
		}
		return least
	}, s)
}
