package schema

import "slices"

// Dumps run ALTER TABLE ... DISABLE KEYS before a table's rows and ENABLE KEYS after them. In between, the indexes that only speed
// up queries are deferred: they are not maintained. ENABLE KEYS builds them from all rows at once in key order, which is much
// faster. Any other ALTER TABLE also restores them.

// DeferKeys returns a copy of the table with its deferrable indexes moved to Deferred, or nil if there are none. Unique indexes and
// indexes that start with the AUTO_INCREMENT column cannot be deferred.
func (t *Table) DeferKeys() *Table {
	if len(t.ForeignKeys)+len(t.ReferencedBy) > 0 { // foreign key checks look up rows by index
		return nil
	}
	auto, out := t.AutoColumn(), t.Clone()
	out.Indexes = nil
	for _, ix := range cloneIndexes(t.Indexes) {
		if ix.Unique || ix.Primary || auto != nil && ix.Columns[0].Offset == auto.Offset {
			out.Indexes = append(out.Indexes, ix)
		} else {
			out.Deferred = append(out.Deferred, ix)
		}
	}
	if len(out.Indexes) == len(t.Indexes) {
		return nil
	}
	return out
}

// withDeferred returns the active and the deferred indexes in creation order.
func (t *Table) withDeferred() []*Index {
	all := slices.Clone(t.Indexes)
	for _, ix := range t.Deferred {
		at := slices.IndexFunc(all, func(other *Index) bool { return !other.Primary && other.ID > ix.ID })
		if at < 0 {
			at = len(all)
		}
		all = slices.Insert(all, at, ix)
	}
	return all
}

// restoreKeys moves the deferred indexes back into the draft and marks them for backfill.
func (a *Alteration) restoreKeys() {
	t := a.Table
	t.Indexes, a.Added, t.Deferred = t.withDeferred(), append(a.Added, t.Deferred...), nil
}
