package schema

import (
	"regexp"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// CheckNames rejects a CHECK constraint of t whose name another table in the database uses, as MySQL does. old is the previous
// definition, or nil for a new table. Names that old already had in this database are accepted, because earlier releases allowed
// duplicates.
func (s *Snapshot) CheckNames(old, t *Table) error {
	fresh := slices.DeleteFunc(slices.Clone(t.Checks), func(c *Check) bool {
		return mariaDBCheckName.MatchString(c.Name) || old != nil && strings.EqualFold(old.DB, t.DB) && old.checkIndex(c.Name) >= 0
	})
	for _, c := range fresh {
		for _, other := range s.ownersOf(t.DB, c.Name) {
			if other.ID != t.ID && (old == nil || other.ID != old.ID) && other.checkIndex(c.Name) >= 0 {
				return errDuplicateCheck(c.Name)
			}
		}
	}
	return nil
}

// mariaDBCheckName matches the names that MariaDB generates for unnamed constraints. They repeat across tables, also in its dumps.
var mariaDBCheckName = regexp.MustCompile(`(?i)^constraint_\d+$`)

func errDuplicateCheck(name string) error {
	return sqlerr.Errorf(codeCheckDuplicate, "Duplicate check constraint name '%s'.", name)
}
