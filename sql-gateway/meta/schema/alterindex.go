package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

func (a *Alteration) addKey(c *ast.Constraint) error {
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
	return a.dropImplicit(ix)
}

// dropImplicit drops the indexes that were created implicitly for foreign keys and that the index by makes redundant.
func (a *Alteration) dropImplicit(by *Index) error {
	for _, ix := range slices.Clone(a.Table.Indexes) {
		if ix == by || !ix.Implicit || len(ix.Columns) > len(by.Columns) {
			continue
		}
		if slices.EqualFunc(ix.Columns, by.Columns[:len(ix.Columns)], func(p, q IndexColumn) bool { return q.isWhole(p.Offset) }) {
			if err := a.dropIndex(ix.Name, false); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *Alteration) dropIndex(name string, ifExists bool) error {
	i := slices.IndexFunc(a.Table.Indexes, func(ix *Index) bool { return strings.EqualFold(ix.Name, name) })
	if i < 0 && (a.dropFulltext(name) || a.dropArray(name)) {
		return nil
	}
	if i < 0 {
		missing := NewError(mysql.ErrCantDropFieldOrKey, name)
		if ifExists {
			a.Warnings = append(a.Warnings, NoteOf(missing))
			return nil
		}
		return missing
	}
	ix := a.Table.Indexes[i]
	if ix.Clustered {
		a.Table.IntHandle, a.Table.CommonHandle = -1, false
	}
	a.Table.Indexes = slices.Delete(a.Table.Indexes, i, i+1)
	if j := slices.Index(a.Added, ix); j >= 0 {
		a.Added = slices.Delete(a.Added, j, j+1)
		return nil
	}
	a.Removed = append(a.Removed, ix)
	return nil
}

func (a *Alteration) renameIndex(from, to string) error {
	if strings.EqualFold(from, primaryKeyName) {
		return NewError(mysql.ErrWrongNameForIndex, from)
	}
	if a.Table.hasIndexNamed(to) && !strings.EqualFold(from, to) {
		return NewError(mysql.ErrDupKeyName, to)
	}
	if ft := a.Table.fulltextNamed(from); ft != nil {
		ft.Name = to
		return CheckNameOr(to, mysql.ErrWrongNameForIndex)
	}
	ix := a.Table.Key(from)
	if ix == nil {
		return NewError(mysql.ErrKeyDoesNotExist, from, a.Table.Name)
	}
	ix.Name, ix.Implicit = to, false
	return CheckNameOr(to, mysql.ErrWrongNameForIndex)
}

// setIndexVisible implements ALTER INDEX ... VISIBLE and INVISIBLE.
func (a *Alteration) setIndexVisible(name string, visible bool) error {
	ix := a.Table.Key(name)
	switch {
	case ix == nil:
		return NewError(mysql.ErrKeyDoesNotExist, name, a.Table.Name)
	case ix.Primary && !visible:
		return errPrimaryInvisible()
	}
	ix.Invisible = !visible
	return nil
}
