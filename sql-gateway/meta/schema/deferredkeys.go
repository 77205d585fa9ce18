package schema

import "slices"

// Dumps say ALTER TABLE ... DISABLE KEYS before the rows of a table, and ENABLE KEYS behind them. In between the table does without the
// indexes that only make queries faster. They are made of all rows at once, in the order of their entries, which takes a fraction of the
// time. Any other ALTER TABLE brings them back, too.

// DeferKeys returns the table without those indexes, nil if it has none.
func (t *Table) DeferKeys() *Table {
	if len(t.ForeignKeys)+len(t.ReferencedBy) > 0 { // they look for rows by indexes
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

// withDeferred are all indexes in the order in which they were made.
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

// restoreKeys gives the draft the deferred indexes, which need entries now.
func (a *Alteration) restoreKeys() {
	t := a.Table
	t.Indexes, a.Added, t.Deferred = t.withDeferred(), append(a.Added, t.Deferred...), nil
}
