package schema

import "slices"

// A secondary index with both ASC and DESC parts stores the latter in descending order (IndexColumn.StoredDesc), so that a scan
// returns its rows in the declared order. All other keys are stored in ascending order, whatever they declare:
//
//   - an index whose parts are all DESC, because a backward scan has its order;
//   - a primary key, and a multi-valued index;
//   - an index that was created before cluster version 0.5.
//
// The stored order of an index never changes. To get the other one, the index is dropped and added again.

// chooseStoredOrder sets StoredDesc for the parts of a new index.
func chooseStoredOrder(ix *Index) {
	mixed := slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.Desc != ix.Columns[0].Desc })
	if !mixed || ix.Name == primaryKeyName {
		return
	}
	for i := range ix.Columns {
		ix.Columns[i].StoredDesc = ix.Columns[i].Desc
	}
}

// StoresDesc reports whether the index stores the column at offset in descending order. ix may be nil, for the record key.
func (ix *Index) StoresDesc(offset int) bool {
	return ix != nil && slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.StoredDesc && p.Offset == offset })
}

// HasDescendingIndex reports whether an index of the table has a StoredDesc part.
func (t *Table) HasDescendingIndex() bool {
	descends := func(ix *Index) bool {
		return slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.StoredDesc })
	}
	return slices.ContainsFunc(t.Indexes, descends) || slices.ContainsFunc(t.Deferred, descends)
}
