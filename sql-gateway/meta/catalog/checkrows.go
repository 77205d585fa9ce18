package catalog

import (
	"context"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// checkRows verifies that the existing rows of t satisfy new foreign keys.
func (jr *jobRunner) checkRows(ctx context.Context, t *schema.Table, keys []*schema.ForeignKey) error {
	if len(keys) == 0 || !schema.ChecksForeignKeys(ctx) {
		return nil
	}
	parents := []*schema.Table{t}
	for _, f := range keys {
		if f.RefersTo(t) {
			continue
		}
		parent, err := jr.schemas.Current().Table(f.RefDB, f.RefTable)
		if err != nil {
			return err
		}
		parents = append(parents, parent)
	}
	return jr.checkParents(ctx, t, keys, parents)
}

// checkSupersededKeys verifies that no row loses its parent if t leaves the superseded collation. It needs no lock, because writers
// add no such rows after the finalization.
func (c *Catalog) checkSupersededKeys(ctx context.Context, t *schema.Table) error {
	s, keys := c.Current(), slices.Clone(t.ReferencedBy)
	for _, f := range t.ForeignKeys {
		if !f.RefersTo(t) {
			keys = append(keys, schema.Referrer{Child: t.TableName(), Key: f})
		}
	}
	for _, r := range keys {
		child, parent := s.Entry(r.Child.DB, r.Child.Name), s.Entry(r.Key.RefDB, r.Key.RefTable)
		if child == nil || parent == nil {
			continue
		}
		rows := child.Table()
		if !slices.ContainsFunc(rows.ChildColumns(r.Key), func(i int) bool { return i >= 0 && rows.Columns[i].IsSuperseded() }) {
			continue // its rows have been checked by the current rules
		}
		err := c.checkParents(schema.WithoutForeignKeyChecks(ctx), rows, []*schema.ForeignKey{r.Key}, []*schema.Table{parent.Table()})
		if err != nil {
			return err
		}
	}
	return nil
}
