package schema

import (
	"slices"

	"github.com/scree-db/scree/internal/sqlquote"
)

// MySQL and MariaDB refuse most changes of a column while it is in a foreign key. Replicas therefore drop the key before the
// change, and add it again afterwards. While its two sides differ in their collations, as between the conversions of two tables,
// they lack it.

// parentOf returns the table that the foreign key f of t references, or nil. t may be a draft that s does not have.
func (s *Snapshot) parentOf(t *Table, f *ForeignKey) *Table {
	if f.RefersTo(t) {
		return t
	}
	if parent, err := s.Table(f.RefDB, f.RefTable); err == nil {
		return parent
	}
	return nil
}

// mixesCollations reports whether a column of the foreign key f has another collation than the one it references. parent may be
// nil.
func mixesCollations(child, parent *Table, f *ForeignKey) bool {
	if parent == nil {
		return false
	}
	columns := child.ChildColumns(f)
	for i, offset := range parent.ParentColumns(f) {
		if ft := child.Columns[columns[i]].Type; HasCollation(ft) && CollationName(ft) != CollationName(parent.Columns[offset].Type) {
			return true
		}
	}
	return false
}

// changesKey reports whether a foreign key on the old table's columns at offsets would keep a replica from altering it.
func (d *tableDiff) changesKey(offsets []int) bool {
	return slices.ContainsFunc(offsets, func(offset int) bool {
		was := d.old.Columns[offset]
		c := d.fresh.ColumnByID(was.ID)
		return c == nil || !SameColumnType(was, c) || c.Name != was.Name && d.mayCopy
	})
}

// childKeys returns the statements that drop and restore the foreign keys of other tables that are in the way. old is the table of
// s.
func (d *tableDiff) childKeys(s *Snapshot, old *Table) (drops, adds []ReplicaStatement) {
	for _, r := range old.ReferencedBy {
		child, err := s.Table(r.Child.DB, r.Child.Name)
		if err != nil || child.ID == old.ID || !d.changesKey(old.ParentColumns(r.Key)) {
			continue
		}
		if !mixesCollations(child, old, r.Key) {
			drops = append(drops, alterStatement(child, "DROP FOREIGN KEY "+sqlquote.Identifier(r.Key.Name)))
		}
		child = child.Clone()
		child.renameRefColumns(old, d.fresh)
		f := *child.ForeignKey(r.Key.Name)
		if f.RefDB, f.RefTable = old.DB, old.Name; !mixesCollations(child, d.fresh, &f) {
			adds = append(adds, alterStatement(child, "ADD "+child.Definition(&f)))
		}
	}
	return drops, adds
}
