package sqlgateway

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// RootIsOpen is a node.ClusterOptions.RootIsOpen.
func RootIsOpen(ctx context.Context, client *kvclient.Client) (bool, error) {
	return catalog.RootIsOpen(ctx, catalog.FromClient(client))
}
