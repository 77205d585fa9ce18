package schema

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// link updates Table.ReferencedBy in all affected parents when table old is replaced by e. old is nil for a new table, and e is nil
// for a dropped one.
func (s *Snapshot) link(old, e *Entry) {
	if old != nil {
		for _, f := range old.foreignKeys {
			s.setReferrer(f.Parent(), old.ID, false)
		}
	}
	if e != nil {
		for _, f := range e.foreignKeys {
			s.setReferrer(f.Parent(), e.ID, true)
		}
		s.refreshReferencedBy(e.TableName())
	}
	for _, x := range []*Entry{old, e} {
		if x != nil {
			for _, f := range x.foreignKeys {
				s.refreshReferencedBy(f.Parent())
			}
		}
	}
}

// linkLater is link for one of many new tables. Publish refreshes each parent once, not once for each child.
func (s *Snapshot) linkLater(e *Entry) {
	if s.unlinked == nil {
		s.unlinked = make(map[TableName]struct{})
	}
	for _, f := range e.foreignKeys {
		s.setReferrer(f.Parent(), e.ID, true)
		s.unlinked[f.Parent()] = struct{}{}
	}
	if s.referrers.Get(e.TableName().key()) != nil {
		s.unlinked[e.TableName()] = struct{}{}
	}
}

// Referrers returns the foreign keys that reference a name, whether or not a table has it.
func (s *Snapshot) Referrers(name TableName) (by []Referrer) {
	key := name.key()
	for _, id := range s.referrers.Get(key) {
		child := s.byID.Get(id)
		for _, f := range child.foreignKeys {
			if f.Parent().key() == key {
				by = append(by, Referrer{child.TableName(), f})
			}
		}
	}
	slices.SortFunc(by, func(a, b Referrer) int {
		return cmp.Or(strings.Compare(a.Child.DB, b.Child.DB), strings.Compare(a.Key.Name, b.Key.Name))
	})
	return by
}

func (s *Snapshot) setReferrer(parent TableName, child int64, refers bool) {
	ids := slices.DeleteFunc(slices.Clone(s.referrers.Get(parent.key())), func(id int64) bool { return id == child })
	if refers {
		at, _ := slices.BinarySearch(ids, child)
		ids = slices.Insert(ids, at, child)
	}
	if len(ids) == 0 {
		s.referrers.Delete(parent.key())
		return
	}
	s.referrers.Set(parent.key(), ids)
}

// refreshReferencedBy recomputes a table's ReferencedBy. Tables are immutable, so a change replaces the table with a copy.
func (s *Snapshot) refreshReferencedBy(name TableName) {
	e := s.Entry(name.DB, name.Name)
	if e == nil || e.Virtual {
		return
	}
	if by := s.Referrers(name); !reflect.DeepEqual(by, e.referencedBy) {
		s.setEntry(e.withReferrers(by))
		s.touch(e.ID)
	}
}

// touch records that a table must be stored again because another table changed.
func (s *Snapshot) touch(id int64) {
	if !slices.Contains(s.touched, id) {
		s.touched = append(s.touched, id)
	}
}

// renameParent updates the foreign keys that reference a table renamed from old to now.
func (s *Snapshot) renameParent(old, now TableName) {
	for _, id := range s.referrers.Get(old.key()) {
		child := s.ByID(id).Clone()
		for i, f := range child.ForeignKeys {
			if f.Parent().key() == old.key() {
				renamed := *f
				renamed.RefDB, renamed.RefTable = now.DB, now.Name
				child.ForeignKeys[i] = &renamed
			}
		}
		s.PutTable(child)
		s.touch(id)
	}
}
