package ctl

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// Fetcher requests the pages of instances: *instances.Client.
type Fetcher interface {
	Fetch(ctx context.Context, in instances.Instance, method, path string) ([]byte, error)
}
