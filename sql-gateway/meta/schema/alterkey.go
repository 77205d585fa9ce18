package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
)

// addPrimary implements ADD PRIMARY KEY. The primary key becomes the first index, as in CREATE TABLE.
func (a *Alteration) addPrimary(c *ast.Constraint) error {
	for _, k := range c.Keys {
		if k.Column == nil {
			continue
		}
		if col := a.Table.Column(k.Column.Name.L); col != nil && a.definitions[col.ID] == nil {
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

// successor returns the column that takes the place of an old column in indexes, or nil. As in MySQL, that is the first one that
// either is that column, or was added under its name.
func (a *Alteration) successor(was *Column) *Column {
	for _, c := range a.Table.Columns {
		if c.ID == was.ID || c.ID > a.old.MaxColumnID && strings.EqualFold(c.Name, was.Name) {
			return c
		}
	}
	return nil
}

// inheritKeys moves the indexes that the draft has from the old table to its final columns. An index is rebuilt if one of its
// parts changes or goes, and dropped if none remains.
func (a *Alteration) inheritKeys() error {
	t := a.Table
	t.IntHandle, t.CommonHandle = -1, false
	for _, ix := range t.Keys() {
		if err := a.inheritIndex(ix); err != nil {
			return err
		}
	}
	for _, ix := range slices.Clone(t.Fulltext) {
		a.inheritFulltext(ix)
	}
	a.inheritVectorIndexes()
	a.dropHidden()
	return nil
}

func (a *Alteration) inheritIndex(ix *Index) error {
	var parts []IndexColumn
	same, orphan := true, true
	for _, p := range ix.Columns {
		was := a.old.Columns[p.Offset]
		col := a.successor(was)
		if col == nil {
			same = false
			continue
		}
		part, err := a.inheritPart(ix, p, col)
		if err != nil {
			return err
		}
		parts = append(parts, part)
		same, orphan = same && col.ID == was.ID && part.Length == p.Length, orphan && col.ID != was.ID
	}
	if ix.Columns = parts; len(parts) == 0 {
		a.removeIndex(ix)
		return nil
	}
	if orphan {
		a.orphans = append(a.orphans, ix)
	}
	if !same {
		a.rebuildIndex(ix)
	}
	if ix.Clustered { // another type or length may change the kind of handle
		ix.Clustered = false
		a.chooseHandle(ix, nil)
	}
	return nil
}

// inheritPart returns the part p of an index of the old table for the column col of the draft.
func (a *Alteration) inheritPart(ix *Index, p IndexColumn, col *Column) (IndexColumn, error) {
	def, was := a.definitions[col.ID], a.old.Columns[p.Offset]
	if def == nil {
		p.Offset = col.Offset
		return p, nil
	}
	if err := checkSpatialChange(was, col); err != nil {
		return p, err
	}
	if ix.Primary {
		if slices.ContainsFunc(def.Options, func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionNull }) {
			return p, NewError(mysql.ErrPrimaryCantHaveNull)
		}
		if col.Generated != nil && !col.Generated.Stored {
			return p, errVirtualPrimaryKey()
		}
		col.Type.Flag |= column.FlagNotNull
		col.dropNullDefault()
	}
	length := a.old.PrefixLength(p)
	switch {
	case !isText(col.Type) || !isBlob(col.Type) && length >= int(col.Type.Flen):
		length = wholeColumn
	case length == wholeColumn && isBlob(col.Type) && col.ID != was.ID: // it needs a prefix, which MySQL takes from the old column
		if length = intBytes(was.Type.Tp); isText(was.Type) {
			length = int(was.Type.Flen)
		}
	}
	part, _, err := keyPart(col, length)
	part.Desc, part.StoredDesc = p.Desc, p.StoredDesc
	return part, err
}

// rebuildIndex gives an index a new ID, so that its entries are written again.
func (a *Alteration) rebuildIndex(ix *Index) {
	if slices.Contains(a.Table.Indexes, ix) && !slices.Contains(a.Added, ix) { // a new multi-valued index rewrites the table
		was := *ix
		a.Added, a.Removed = append(a.Added, ix), append(a.Removed, &was)
	}
	a.Table.MaxIndexID++
	ix.ID = a.Table.MaxIndexID
}
