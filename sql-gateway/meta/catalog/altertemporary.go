package catalog

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// TemporaryAlteration is an ALTER TABLE of a temporary table. No other session uses the table, so the new definition replaces the
// old one immediately and the caller copies the rows afterwards.
type TemporaryAlteration struct {
	c *Catalog
	// Old and New are the definitions before and after the statement. They have different table ids.
	Old, New *schema.Table
	Warnings []schema.Warning
}

// AlterTemporary replaces a temporary table with an empty one that has the new definition. The caller copies the rows and then
// calls Finish.
func (c *Catalog) AlterTemporary(ctx context.Context, stmt *ast.AlterTableStmt) (*TemporaryAlteration, error) {
	old, err := c.Current().BaseTable(stmt.Table.Schema.O, stmt.Table.Name.O)
	if err != nil {
		return nil, err
	}
	a, err := schema.Alter(c.withRules(ctx), old, stmt.Specs, c.opts.TypeExpr)
	if err != nil {
		return nil, err
	}
	if err := checkTemporary(a.Table); err != nil {
		return nil, err
	}
	repeated, err := schema.CheckElements(ctx, old, a.Table)
	if err != nil {
		return nil, err
	}
	a.Warnings = append(a.Warnings, repeated...)
	a.Table.SchemaTS, a.Table.AutoIncEra = 0, 0
	if a.Rename != nil {
		a.Table.Name = a.Rename.Name.O
	}
	alteration := &TemporaryAlteration{c: c, Old: old, New: a.Table, Warnings: a.Warnings}
	return alteration, c.change(ctx, nil, func(e *edit) (err error) {
		if a.Table.ID, err = e.newID(); err != nil {
			return err
		}
		return alteration.swap(e, old, a.Table)
	})
}

// swap replaces the table from with the table to in the schema.
func (a *TemporaryAlteration) swap(e *edit, from, to *schema.Table) error {
	if err := e.dropTable(from); err != nil {
		return err
	}
	if _, err := e.next.Table(to.DB, to.Name); err == nil {
		return schema.NewError(mysql.ErrTableExists, to.Name)
	}
	return e.putTable(to)
}

// Column returns the column of Old that corresponds to a column of New, or nil if the column was added.
func (a *TemporaryAlteration) Column(of *schema.Column) *schema.Column {
	for _, c := range a.Old.Columns {
		if c.ID == of.ID {
			return c
		}
	}
	return nil
}

// Finish deletes the rows of the old table. If the rows were not copied, it restores the old table and deletes the rows of the new
// one instead.
func (a *TemporaryAlteration) Finish(ctx context.Context, copied bool) error {
	gone := a.Old
	if !copied {
		gone = a.New
		if err := a.c.change(ctx, nil, func(e *edit) error { return a.swap(e, a.New, a.Old) }); err != nil {
			return err
		}
	}
	a.c.ids.Forget(gone.ID)
	a.c.dropStats(gone.ID)
	return a.c.store.DeleteRange(ctx, kvclient.KeyRange(tablekey.TableRange(gone.ID)))
}
