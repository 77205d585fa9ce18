package show

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func createResourceGroup(_ context.Context, q *request, t *Result) error {
	g := q.Schema().ResourceGroup(q.stmt.ResourceGroupName)
	if g == nil {
		return schema.NoSuchResourceGroup(q.stmt.ResourceGroupName)
	}
	t.Add(g.Name, schema.CreateResourceGroupText(g))
	return nil
}
