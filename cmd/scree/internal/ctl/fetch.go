package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// Fetcher requests the pages of instances: *instances.Client.
type Fetcher interface {
	Fetch(ctx context.Context, in instances.Instance, method, path string) ([]byte, error)
}

// FetchJSON decodes a page of an instance into doc.
func FetchJSON(ctx context.Context, f Fetcher, in instances.Instance, route string, doc any) error {
	body, err := f.Fetch(ctx, in, http.MethodGet, in.Path(route))
	if err == nil {
		err = json.Unmarshal(body, doc)
	}
	if err != nil {
		return fmt.Errorf("read %s of %s: %w", route, in.StatusAddr, err)
	}
	return nil
}
