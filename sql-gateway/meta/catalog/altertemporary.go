package catalog

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// TemporaryAlteration is an ALTER TABLE of a temporary table. Nobody else uses the table, so its new form takes the place of the old one
// at once, and the caller copies the rows then.
type TemporaryAlteration struct {
	c *Catalog
	// Old and New are the table before and after. They have rows of their own.
	Old, New *schema.Table
	Warnings []schema.Warning
}

// AlterTemporary puts the new form of a temporary table in the place of the old one, without rows.
func (c *Catalog) AlterTemporary(ctx context.Context, db string, stmt *ast.AlterTableStmt) (*TemporaryAlteration, error) {
	old, err := c.Current().BaseTable(schema.DatabaseOf(stmt.Table, db), stmt.Table.Name.O)
	if err != nil {
		return nil, err
	}
	a, err := schema.Alter(ctx, old, stmt.Specs, c.opts.TypeExpr)
	if err != nil {
		return nil, err
	}
	if err := refuseForeignKeys(a.Table); err != nil {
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

// swap puts one form of the table in the place of another.
func (a *TemporaryAlteration) swap(e *edit, from, to *schema.Table) error {
	if err := e.dropTable(from); err != nil {
		return err
	}
	if _, err := e.next.Table(to.DB, to.Name); err == nil {
		return schema.NewError(mysql.ErrTableExists, to.Name)
	}
	return e.putTable(to)
}

// Column is the column of Old that a column of New was, nil for a new one.
func (a *TemporaryAlteration) Column(of *schema.Column) *schema.Column {
	for _, c := range a.Old.Columns {
		if c.ID == of.ID {
			return c
		}
	}
	return nil
}

// Finish removes the rows of the old form, or after a failure those of the new one, and goes back to the old one.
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
