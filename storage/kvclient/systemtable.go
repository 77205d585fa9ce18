package kvclient

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// systemTables is a Store that describes its own state.
type systemTables interface {
	GetTiFlashSystemTable(context.Context, *kvrpcpb.TiFlashSystemTableRequest) (*kvrpcpb.TiFlashSystemTableResponse, error)
}

var errNoSystemTable = errors.New("not supported by the store's release")

// SystemTable returns the named system table of one store as JSON. It does not retry. Stores answer only members of the cluster.
func (c *Client) SystemTable(ctx context.Context, store uint64, name string) ([]byte, error) {
	st, err := c.stores.get(ctx, store)
	if err != nil {
		return nil, err
	}
	tables, ok := st.(systemTables)
	if !ok {
		return nil, errNoSystemTable
	}
	resp, err := tables.GetTiFlashSystemTable(ctx, &kvrpcpb.TiFlashSystemTableRequest{Sql: name})
	if status.Code(err) == codes.Unimplemented {
		return nil, errNoSystemTable
	}
	if err != nil {
		c.stores.forget(store) // it may have a new address
		return nil, err
	}
	return resp.Data, nil
}
