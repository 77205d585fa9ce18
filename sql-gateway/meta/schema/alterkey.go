package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// addPrimary implements ADD PRIMARY KEY. The primary key becomes the first index, as in CREATE TABLE.
func (a *Alteration) addPrimary(c *ast.Constraint) error {
	for _, k := range c.Keys {
		if k.Column == nil || a.definesColumn(k.Column.Name.O) {
			continue
		}
		if col := a.Table.Column(k.Column.Name.L); col != nil {
			col.dropNullDefault() // as in MySQL, only a DEFAULT NULL in the same statement conflicts with the key
		}
	}
	if err := a.addPrimaryKey(c); err != nil {
		return err
	}
	last := len(a.Table.Indexes) - 1
	ix := a.Table.Indexes[last]
	a.Table.Indexes = slices.Insert(a.Table.Indexes[:last], 0, ix)
	a.Added = append(a.Added, ix)
	return nil
}

// definesColumn reports whether the statement has a full definition of the named column.
func (a *Alteration) definesColumn(name string) bool {
	return slices.ContainsFunc(a.specs, func(s *ast.AlterTableSpec) bool {
		return s.Tp != ast.AlterTableAlterColumn && findColumnDef(s.NewColumns, name) != nil
	})
}

// dropFromIndex removes a dropped column from an index. The index is rebuilt on its remaining columns, or dropped if none remain.
func (a *Alteration) dropFromIndex(ix *Index, offset int) error {
	if len(ix.Columns) == 1 {
		return a.dropIndex(ix.Name, false)
	}
	rest := slices.DeleteFunc(slices.Clone(ix.Columns), func(p IndexColumn) bool { return p.Offset == offset })
	a.rebuildIndex(ix, rest)
	return nil
}

// rebuildIndex replaces ix by an index with the given key parts and a new ID, which must be backfilled.
func (a *Alteration) rebuildIndex(ix *Index, parts []IndexColumn) {
	fresh := *ix
	fresh.Columns = parts
	a.Table.MaxIndexID++
	fresh.ID = a.Table.MaxIndexID
	a.Table.Indexes[slices.Index(a.Table.Indexes, ix)] = &fresh
	if ix.Clustered {
		a.Table.IntHandle, a.Table.CommonHandle, fresh.Clustered = -1, false, false
		a.chooseHandle(&fresh, nil)
	}
	if i := slices.Index(a.Added, ix); i >= 0 {
		a.Added[i] = &fresh
		return
	}
	a.Added, a.Removed = append(a.Added, &fresh), append(a.Removed, ix)
}

// adjustKeys revalidates the indexes on a column whose type has changed. It rebuilds those whose key part changes, for example
// because a prefix length no longer applies.
func (a *Alteration) adjustKeys(col *Column) error {
	for _, ix := range slices.Clone(a.Table.Indexes) {
		i := slices.IndexFunc(ix.Columns, func(p IndexColumn) bool { return p.Offset == col.Offset })
		if i < 0 {
			continue
		}
		length := ix.Columns[i].Length
		if length > 0 && (!isText(col.Type) || !isBlob(col.Type) && length >= int(col.Type.Flen)) {
			length = wholeColumn
		}
		part, _, err := keyPart(col, length)
		if err != nil {
			return err
		}
		part.Desc = ix.Columns[i].Desc
		if part != ix.Columns[i] {
			parts := slices.Clone(ix.Columns)
			parts[i] = part
			a.rebuildIndex(ix, parts)
		} else if ix.Clustered { // the new type may change an integer handle into a common handle, or back
			a.Table.IntHandle, a.Table.CommonHandle, ix.Clustered = -1, false, false
			a.chooseHandle(ix, nil)
		}
	}
	return a.adjustArrays(col.Offset, false)
}
