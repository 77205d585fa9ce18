package kvclient

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// systemTables is a Store that describes its own state.
type systemTables interface {
	GetTiFlashSystemTable(context.Context, *kvrpcpb.TiFlashSystemTableRequest) (*kvrpcpb.TiFlashSystemTableResponse, error)
}

var errNoSystemTable = errors.New("the store has no system tables")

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
	if err != nil {
		c.stores.forget(store) // it may have a new address
		return nil, err
	}
	return resp.Data, nil
}
