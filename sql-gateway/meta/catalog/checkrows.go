package catalog

import (
	"context"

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
