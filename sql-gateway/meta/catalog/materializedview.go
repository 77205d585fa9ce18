package catalog

import (
	"context"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// CreateMaterializedViewText is CreateViewText for SHOW CREATE MATERIALIZED VIEW.
func CreateMaterializedViewText(v *schema.Table, db string) string {
	security := "SQL SECURITY " + v.View.SecurityType()
	text := strings.Replace(CreateViewText(v, db), "ALGORITHM="+v.View.AlgorithmName()+" ", "", 1)
	return strings.Replace(text, security+" VIEW ", security+" MATERIALIZED VIEW ", 1)
}

// checkViews refuses an alteration that would break a materialized view. The statement of a replication source is not refused,
// because that would stop replication: the view becomes invalid, as an ordinary one does.
func (c *Catalog) checkViews(ctx context.Context, altered *schema.Table) error {
	if c.opts.CheckViews == nil || ctx.Value(repetitionKey{}) != nil {
		return nil
	}
	return c.opts.CheckViews(c.Current(), altered)
}
