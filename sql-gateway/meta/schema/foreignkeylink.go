package schema

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// referrers are the ids of the tables that have foreign keys to a parent, by the parent's TableName.key. A parent need not exist.
type referrers map[string][]int64

// link makes Table.ReferencedBy of all parents agree with the foreign keys of a table that was old and is now t; nil: it does not exist.
func (s *Snapshot) link(old, t *Table) {
	if old != nil {
		for _, f := range old.ForeignKeys {
			s.setReferrer(f.Parent(), old.ID, false)
		}
	}
	if t != nil {
		for _, f := range t.ForeignKeys {
			s.setReferrer(f.Parent(), t.ID, true)
		}
		s.refresh(t.TableName())
	}
	for _, x := range []*Table{old, t} {
		if x != nil {
			for _, f := range x.ForeignKeys {
				s.refresh(f.Parent())
			}
		}
	}
}

func (s *Snapshot) setReferrer(parent TableName, child int64, refers bool) {
	ids := slices.DeleteFunc(slices.Clone(s.referrers[parent.key()]), func(id int64) bool { return id == child })
	if refers {
		ids = append(ids, child)
	}
	if len(ids) == 0 {
		delete(s.referrers, parent.key())
		return
	}
	s.referrers[parent.key()] = ids
}

// refresh gives a table another ReferencedBy if it has changed. As tables are immutable, that makes it another table.
func (s *Snapshot) refresh(name TableName) {
	t, err := s.Table(name.DB, name.Name)
	if err != nil || t.Virtual {
		return
	}
	var by []Referrer
	for _, id := range s.referrers[name.key()] {
		child := s.byID[id]
		for _, f := range child.ForeignKeys {
			if f.RefersTo(t) {
				by = append(by, Referrer{child.TableName(), f})
			}
		}
	}
	slices.SortFunc(by, func(a, b Referrer) int {
		return cmp.Or(strings.Compare(a.Child.DB, b.Child.DB), strings.Compare(a.Key.Name, b.Key.Name))
	})
	if reflect.DeepEqual(by, t.ReferencedBy) {
		return
	}
	linked := *t
	linked.ReferencedBy = by
	s.setTable(&linked)
	s.touch(t.ID)
}

// touch notes a table whose record has to be written because of a change of another table.
func (s *Snapshot) touch(id int64) {
	if !slices.Contains(s.touched, id) {
		s.touched = append(s.touched, id)
	}
}

// followParent has the foreign keys to a table that gets another name refer to that.
func (s *Snapshot) followParent(old, now TableName) {
	for _, id := range s.referrers[old.key()] {
		child := s.byID[id].Clone()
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
