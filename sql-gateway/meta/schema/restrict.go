package schema

import "iter"

// NameFilter tests a query's conditions on a virtual table before its rows are generated. names maps some of its columns to one
// value for each element of keep. The filter may clear an element if no row with those values satisfies the conditions.
type NameFilter func(names map[string][]string, keep []bool)

// restriction selects the visible databases and tables of a snapshot.
type restriction struct {
	withDB    func(name string) bool
	withTable func(*Entry) bool
}

// Restrict returns a snapshot with only the databases and tables for which withDB and withTable return true. Each lookup calls
// them, so they must be safe for concurrent use. s must not be restricted, and the result must not be edited.
func (s *Snapshot) Restrict(withDB func(name string) bool, withTable func(*Entry) bool) *Snapshot {
	out := s.Clone()
	out.restriction = &restriction{withDB, withTable}
	return out
}

func (s *Snapshot) showsDatabase(name string) bool {
	return s.restriction == nil || s.restriction.withDB(name)
}

// ifShown returns e if it is visible, and otherwise nil. e may be nil.
func (s *Snapshot) ifShown(e *Entry) *Entry {
	if r := s.restriction; e == nil || r == nil || r.withDB(e.DB) && r.withTable(e) {
		return e
	}
	return nil
}

// shown omits the entries that are not visible.
func (s *Snapshot) shown(all iter.Seq[*Entry]) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for e := range all {
			if s.ifShown(e) != nil && !yield(e) {
				return
			}
		}
	}
}
