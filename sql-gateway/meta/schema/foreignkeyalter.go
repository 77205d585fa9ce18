package schema

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
)

// AlterScope are the tables that ALTER TABLE needs to itself: also those that foreign keys connect with t, if it may change what they say.
func (s *Snapshot) AlterScope(t *Table, specs []*ast.AlterTableSpec) []*Table {
	scope := []*Table{t}
	for _, spec := range specs {
		switch spec.Tp {
		case ast.AlterTableAddConstraint:
			scope = append(scope, s.NewParents(t.DB, []*ast.Constraint{spec.Constraint})...)
		case ast.AlterTableAddColumns:
			scope = append(scope, s.NewParents(t.DB, spec.NewConstraints)...)
		case ast.AlterTableDropForeignKey, ast.AlterTableDropCheck, ast.AlterTableRenameTable, ast.AlterTableRenameColumn, ast.AlterTableChangeColumn:
			scope = append(scope, s.WithRelated([]*Table{t})...)
		}
	}
	return scope
}

// dropForeignKey leaves the key's index, as MySQL does.
func (a *Alteration) dropForeignKey(name string) error {
	f := a.Table.ForeignKey(name)
	if f == nil {
		return NewError(mysql.ErrCantDropFieldOrKey, name)
	}
	a.Table.ForeignKeys = slices.DeleteFunc(a.Table.ForeignKeys, func(x *ForeignKey) bool { return x == f })
	return nil
}

// NewForeignKeys are those that the table has got.
func (a *Alteration) NewForeignKeys(old *Table) []*ForeignKey {
	return slices.DeleteFunc(slices.Clone(a.Table.ForeignKeys), func(f *ForeignKey) bool { return slices.Contains(old.ForeignKeys, f) })
}

// FinishForeignKeys checks that the altered table still has what foreign keys need, on its side and on that of its children.
func (a *Alteration) FinishForeignKeys(ctx context.Context, s *Snapshot, old *Table) error {
	if len(a.Table.ForeignKeys)+len(old.ReferencedBy) == 0 {
		return nil
	}
	checked := ChecksForeignKeys(ctx)
	for _, f := range a.Table.ForeignKeys {
		if err := a.keepsChild(old, f); err != nil {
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
		if child.ForeignKey(r.Key.Name) != nil {
			if err := a.keepsParent(old, child, r.Key, checked); err != nil {
				return err
			}
		}
	}
	a.Table.followColumns(old, a.Table)
	fresh := a.NewForeignKeys(old)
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

// keepsChild checks the columns and the index of one of the table's own keys.
func (a *Alteration) keepsChild(old *Table, f *ForeignKey) error {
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

// keepsParent checks the columns and the index that a child's key refers to.
func (a *Alteration) keepsParent(old, child *Table, f *ForeignKey, collations bool) error {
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

// followColumns has the foreign keys of t that refer to a parent use the names that its columns have now.
func (t *Table) followColumns(old, now *Table) (changed bool) {
	for i, f := range t.ForeignKeys {
		if !f.RefersTo(old) {
			continue
		}
		renamed := *f
		renamed.RefColumns = slices.Clone(f.RefColumns)
		for j, name := range f.RefColumns {
			if was := old.Column(name); was != nil {
				at := slices.IndexFunc(now.Columns, func(c *Column) bool { return c.ID == was.ID })
				renamed.RefColumns[j] = now.Columns[at].Name
			}
		}
		if !slices.Equal(renamed.RefColumns, f.RefColumns) {
			t.ForeignKeys[i], changed = &renamed, true
		}
	}
	return changed
}

// FollowAltered has the children of an altered table use the new names of its columns.
func (s *Snapshot) FollowAltered(old, now *Table) {
	for _, id := range slices.Clone(s.referrers[old.TableName().key()]) {
		if child := s.byID[id].Clone(); id != now.ID && child.followColumns(old, now) {
			s.PutTable(child)
			s.touch(id)
		}
	}
}
