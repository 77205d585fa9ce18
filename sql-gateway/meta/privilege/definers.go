package privilege

import (
	"iter"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Definers yields the definer of each view and stored program, with the kind of the object; see account.Draft.CheckDefiners.
func Definers(s *schema.Snapshot) iter.Seq2[account.Name, string] {
	return func(yield func(account.Name, string) bool) {
		for _, t := range s.TablesWith(schema.HasDefiner) {
			if t.View != nil && !yield(DefinerName(t.View.Definer), "a view") {
				return
			}
			for _, tr := range t.Triggers {
				if !yield(DefinerName(tr.Definer), "a trigger") {
					return
				}
			}
		}
		for r := range s.AllRoutines() {
			kind := "a stored routine"
			if r.Schedule != nil {
				kind = "an event"
			}
			if !yield(DefinerName(r.Definer), kind) {
				return
			}
		}
	}
}
