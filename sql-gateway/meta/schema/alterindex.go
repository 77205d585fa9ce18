package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

func (a *Alteration) addKey(c *ast.Constraint) error {
	a.dropOrphan(c)
	if c.Tp == ast.ConstraintPrimaryKey {
		return a.addPrimary(c)
	}
	if c.IfNotExists && c.Name != "" && a.Table.hasIndexNamed(c.Name) {
		a.Warnings = append(a.Warnings, NoteOf(NewError(mysql.ErrDupKeyName, c.Name)))
		return nil
	}
	ix, err := a.addConstraint(c)
	if err != nil || ix == nil {
		return err
	}
	a.Added = append(a.Added, ix)
	a.dropImplicit(ix)
	return nil
}

// dropOrphan drops the index that has lost all its columns to new ones, if c defines an index of its name. MySQL rejects such a
// statement, and earlier releases accept it.
func (a *Alteration) dropOrphan(c *ast.Constraint) {
	if c.Tp == ast.ConstraintCheck || c.Tp == ast.ConstraintForeignKey {
		return
	}
	for _, ix := range a.orphans {
		replaces := strings.EqualFold(ix.Name, c.Name) && !c.IfNotExists
		if c.Tp == ast.ConstraintPrimaryKey {
			replaces = ix.Primary
		}
		if replaces && slices.Contains(a.Table.Indexes, ix) {
			a.removeIndex(ix)
		}
	}
}

// dropImplicit drops the indexes that were created implicitly for foreign keys and that the index by makes redundant.
func (a *Alteration) dropImplicit(by *Index) {
	for _, ix := range slices.Clone(a.Table.Indexes) {
		if ix == by || !ix.Implicit || len(ix.Columns) > len(by.Columns) {
			continue
		}
		same := func(p, q IndexColumn) bool { return q.isWhole(p.Offset) && q.Desc == p.Desc }
		if slices.EqualFunc(ix.Columns, by.Columns[:len(ix.Columns)], same) {
			a.removeIndex(ix)
		}
	}
}

func (a *Alteration) dropIndex(name string, ifExists bool) error {
	missing := NewError(mysql.ErrCantDropFieldOrKey, name)
	switch ix, fulltext := a.Table.Key(name), a.Table.fulltextNamed(name); {
	case ix != nil:
		a.removeIndex(ix)
	case fulltext != nil:
		a.removeFulltext(fulltext)
	case a.Table.VectorIndexNamed(name) != nil:
		a.Table.Vectors = slices.DeleteFunc(a.Table.Vectors, func(ix *VectorIndex) bool { return strings.EqualFold(ix.Name, name) })
	case ifExists:
		a.Warnings = append(a.Warnings, NoteOf(missing))
	default:
		return missing
	}
	return nil
}

// removeIndex removes one of the draft's Keys.
func (a *Alteration) removeIndex(ix *Index) {
	t, is := a.Table, func(o *Index) bool { return o == ix }
	if ix.Clustered {
		t.IntHandle, t.CommonHandle = -1, false
	}
	if !slices.Contains(a.Added, ix) {
		a.Removed = append(a.Removed, ix)
	}
	t.Indexes, t.Arrays, a.Added = slices.DeleteFunc(t.Indexes, is), slices.DeleteFunc(t.Arrays, is), slices.DeleteFunc(a.Added, is)
}

// indexNames returns the fields that hold the names of all indexes.
func (t *Table) indexNames() (names []*string) {
	for _, ix := range t.Keys() {
		names = append(names, &ix.Name)
	}
	for _, ix := range t.Fulltext {
		names = append(names, &ix.Name)
	}
	for _, ix := range t.Vectors {
		names = append(names, &ix.Name)
	}
	return names
}

// indexNamed is like columnNamed. It returns the field with the index's name, or nil, and the index if it is one of Keys.
func (a *Alteration) indexNamed(name string) (field *string, key *Index) {
	for _, n := range a.Table.indexNames() {
		if strings.EqualFold(*n, name) && (field == nil || a.renamed[field]) {
			field = n
		}
	}
	for _, ix := range a.Table.Keys() {
		if &ix.Name == field {
			key = ix
		}
	}
	return field, key
}

// checkIndexNames rejects two indexes with the same name.
func (a *Alteration) checkIndexNames() error {
	names := a.Table.indexNames()
	for i, name := range names {
		if slices.ContainsFunc(names[:i], func(n *string) bool { return strings.EqualFold(*n, *name) }) {
			return NewError(mysql.ErrDupKeyName, *name)
		}
	}
	return nil
}

func (a *Alteration) renameIndex(from, to string) error {
	for _, name := range []string{from, to} {
		if strings.EqualFold(name, primaryKeyName) {
			return NewError(mysql.ErrWrongNameForIndex, name)
		}
	}
	name, ix := a.indexNamed(from)
	if name == nil {
		return NewError(mysql.ErrKeyDoesNotExist, from, a.Table.Name)
	}
	if ix != nil {
		ix.Implicit = false
	}
	*name, a.renamed[name] = to, true
	return CheckNameOr(to, mysql.ErrWrongNameForIndex)
}

// setIndexVisible implements ALTER INDEX ... VISIBLE and INVISIBLE.
func (a *Alteration) setIndexVisible(name string, visible bool) error {
	_, ix := a.indexNamed(name)
	switch vector := a.Table.VectorIndexNamed(name); {
	case vector != nil:
		vector.Invisible = !visible
		return nil
	case ix == nil:
		return NewError(mysql.ErrKeyDoesNotExist, name, a.Table.Name)
	case ix.Primary && !visible:
		return errPrimaryInvisible()
	}
	ix.Invisible = !visible
	return nil
}
