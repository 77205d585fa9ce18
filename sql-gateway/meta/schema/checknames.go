package schema

import (
	"regexp"
	"slices"
	"strings"
)

// CheckNames refuses CHECK constraints whose names another table of the database has, as MySQL does. old is the table as it was, nil for a new
// one: names that it had in this database stay, as earlier releases took any.
func (s *Snapshot) CheckNames(old, t *Table) error {
	fresh := slices.DeleteFunc(slices.Clone(t.Checks), func(c *Check) bool {
		return madeByMariaDB.MatchString(c.Name) || old != nil && strings.EqualFold(old.DB, t.DB) && old.checkAt(c.Name) >= 0
	})
	if len(fresh) == 0 {
		return nil
	}
	for _, other := range s.Tables(t.DB) {
		if other.ID == t.ID || old != nil && other.ID == old.ID {
			continue
		}
		for _, c := range fresh {
			if other.checkAt(c.Name) >= 0 {
				return errDuplicateCheck(c.Name)
			}
		}
	}
	return nil
}

// madeByMariaDB are the names that MariaDB gives to constraints without one. They repeat from table to table, also in its dumps.
var madeByMariaDB = regexp.MustCompile(`(?i)^constraint_\d+$`)

func errDuplicateCheck(name string) error {
	return errText(codeCheckDuplicate, "Duplicate check constraint name '%s'.", name)
}
