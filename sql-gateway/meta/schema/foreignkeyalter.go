package schema

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
)

// AlterScope returns the tables that an ALTER TABLE of t must lock exclusively. Besides t, these are the tables related to it by
// foreign keys, if a clause may change those keys.
func (s *Snapshot) AlterScope(t *Table, specs []*ast.AlterTableSpec) []*Table {
	scope := []*Table{t}
	for _, spec := range specs {
		switch spec.Tp {
		case ast.AlterTableAddConstraint:
			scope = append(scope, s.NewParents(t.DB, []*ast.Constraint{spec.Constraint})...)
		case ast.AlterTableAddColumns:
			scope = append(scope, s.NewParents(t.DB, spec.NewConstraints)...)
		case ast.AlterTableDropForeignKey, ast.AlterTableDropCheck, ast.AlterTableRenameTable,
			ast.AlterTableRenameColumn, ast.AlterTableChangeColumn:
			scope = append(scope, s.WithRelated([]*Table{t})...)
		}
	}
	return scope
}

// dropForeignKey drops a foreign key but keeps its index, as MySQL does.
func (a *Alteration) dropForeignKey(name string) error {
	f := a.Table.ForeignKey(name)
	if f == nil {
		return NewError(mysql.ErrCantDropFieldOrKey, name)
	}
	a.Table.ForeignKeys = slices.DeleteFunc(a.Table.ForeignKeys, func(x *ForeignKey) bool { return x == f })
	return nil
}

// NewForeignKeys returns the foreign keys that the alteration adds.
func (a *Alteration) NewForeignKeys(old *Table) []*ForeignKey {
	return slices.DeleteFunc(slices.Clone(a.Table.ForeignKeys), func(f *ForeignKey) bool {
		return slices.Contains(old.ForeignKeys, f)
	})
}

// FinishForeignKeys checks that the altered table still has the columns and indexes that its own foreign keys and those of its
// children need. It also updates self-referencing keys for renamed columns.
func (a *Alteration) FinishForeignKeys(ctx context.Context, s *Snapshot, old *Table) error {
	if len(a.Table.ForeignKeys)+len(old.ReferencedBy) == 0 {
		return nil
	}
	checked := ChecksForeignKeys(ctx)
	for _, f := range a.Table.ForeignKeys {
		if err := a.checkChildSide(old, f); err != nil {
			return err
		}
	}
	for _, r := range old.ReferencedBy {
		child := a.Table
		if r.Child != old.TableName() {
			var err error
			if child, err = s.Table(r.Child.DB, r.Child.Name); err != nil {
				return err
			}
		}
		if f := child.ForeignKey(r.Key.Name); f != nil && (child != a.Table || slices.Contains(old.ForeignKeys, f)) {
			if err := a.checkParentSide(old, child, r.Key, checked); err != nil {
				return err
			}
		}
	}
	a.Table.renameRefColumns(old, a.Table)
	fresh := a.NewForeignKeys(old)
	s.SpellParents(a.Table, fresh)
	if err := s.checkKeyNames(a.Table, fresh); err != nil {
		return err
	}
	for _, f := range a.Table.ForeignKeys {
		added := slices.Contains(fresh, f)
		if err := s.CheckForeignKey(a.Table, f, checked && added, checked || added); err != nil {
			return err
		}
	}
	return nil
}

// checkChildSide checks that the draft still has valid columns and an index for its foreign key f.
func (a *Alteration) checkChildSide(old *Table, f *ForeignKey) error {
	for i, offset := range a.Table.ChildColumns(f) {
		if offset < 0 {
			was := slices.IndexFunc(old.Columns, func(c *Column) bool { return c.ID == f.Columns[i] })
			return NewError(mysql.ErrFkColumnCannotDrop, old.Columns[was].Name, f.Name)
		}
		if col := a.Table.Columns[offset]; col.Type.Flag&column.FlagNotNull != 0 && (f.OnDelete == SetNull || f.OnUpdate == SetNull) {
			return NewError(mysql.ErrForeignKeyColumnNotNull, col.Name, f.Name)
		}
	}
	if a.Table.KeyIndex(a.Table.ChildColumns(f)) == nil {
		return NewError(mysql.ErrDropIndexNeededInForeignKey, old.KeyIndex(old.ChildColumns(f)).Name)
	}
	return nil
}

// checkParentSide checks that the draft still has the columns and the index that the child's foreign key f references.
func (a *Alteration) checkParentSide(old, child *Table, f *ForeignKey, collations bool) error {
	was, columns := old.ParentColumns(f), child.ChildColumns(f)
	now := make([]int, len(was))
	for i, offset := range was {
		now[i] = slices.IndexFunc(a.Table.Columns, func(c *Column) bool { return c.ID == old.Columns[offset].ID })
		if now[i] < 0 {
			return NewError(mysql.ErrFkColumnCannotDropChild, old.Columns[offset].Name, f.Name, child.Name)
		}
		col, ref := child.Columns[columns[i]], a.Table.Columns[now[i]]
		if !comparableKeys(col.Type, ref.Type, collations) {
			return errIncompatibleColumns(col.Name, ref.Name, f.Name)
		}
	}
	if a.Table.KeyIndex(now) == nil {
		return NewError(mysql.ErrDropIndexNeededInForeignKey, old.KeyIndex(was).Name)
	}
	return nil
}

// renameRefColumns updates the referenced column names in t's foreign keys to a parent that was altered from old to now. It reports
// whether a key changed.
func (t *Table) renameRefColumns(old, now *Table) (changed bool) {
	for i, f := range t.ForeignKeys {
		if !f.RefersTo(old) {
			continue
		}
		renamed := *f
		renamed.RefColumns = slices.Clone(f.RefColumns)
		added := t == now && !slices.Contains(old.ForeignKeys, f) // then it has the new names
		for j, name := range f.RefColumns {
			was := old.Column(name)
			if was == nil || added && now.Column(name) != nil {
				continue
			}
			if col := now.ColumnByID(was.ID); col != nil {
				renamed.RefColumns[j] = col.Name
			}
		}
		if !slices.Equal(renamed.RefColumns, f.RefColumns) {
			t.ForeignKeys[i], changed = &renamed, true
		}
	}
	return changed
}

// FollowAltered propagates the column renames of an altered table to the foreign keys of its children.
func (s *Snapshot) FollowAltered(old, now *Table) {
	for _, id := range slices.Clone(s.referrers.Get(old.TableName().key())) {
		if child := s.ByID(id).Clone(); id != now.ID && child.renameRefColumns(old, now) {
			s.PutTable(child)
			s.touch(id)
		}
	}
}
