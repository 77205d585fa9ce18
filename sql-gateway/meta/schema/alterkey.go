package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// addPrimary is ADD PRIMARY KEY. It is the first of the indexes, as in CREATE TABLE.
func (a *Alteration) addPrimary(c *ast.Constraint) error {
	if err := a.addPrimaryKey(c); err != nil {
		return err
	}
	last := len(a.Table.Indexes) - 1
	ix := a.Table.Indexes[last]
	a.Table.Indexes = slices.Insert(a.Table.Indexes[:last], 0, ix)
	a.Added = append(a.Added, ix)
	return nil
}

// dropFromIndex takes a column that is being dropped out of an index. What is left of the index is a new one; without columns there is none.
func (a *Alteration) dropFromIndex(ix *Index, offset int) error {
	if len(ix.Columns) == 1 {
		return a.dropIndex(ix.Name, false)
	}
	rest := slices.DeleteFunc(slices.Clone(ix.Columns), func(p IndexColumn) bool { return p.Offset == offset })
	a.rebuildIndex(ix, rest)
	return nil
}

// rebuildIndex has the entries of an index written anew, for other columns.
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

// adjustKeys checks the indexes of a column that has got another type, and the lengths of its prefixes in them.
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
		if part != ix.Columns[i] {
			parts := slices.Clone(ix.Columns)
			parts[i] = part
			a.rebuildIndex(ix, parts)
		} else if ix.Clustered { // an integer is another kind of handle than a text
			a.Table.IntHandle, a.Table.CommonHandle, ix.Clustered = -1, false, false
			a.chooseHandle(ix, nil)
		}
	}
	return a.keepArrays(col.Offset, false)
}
