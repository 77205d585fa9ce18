package kvclient

import (
	"context"
	"errors"
	"iter"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
)

// SelectChunks runs a DAG request with a key-value scan over ranges of raw keys; see Snapshot.SelectChunks. Each region is read
// from a snapshot of its own. Only the default column family is supported.
func (r *Raw) SelectChunks(ctx context.Context, plan *tipb.DAGRequest, ranges ...KeyRange) iter.Seq2[Chunk, error] {
	err := r.invalid
	if cf := r.opts.ColumnFamily; cf != "" && cf != "default" {
		err = errColumnFamilySelect
	}
	if err != nil {
		return func(yield func(Chunk, error) bool) { yield(Chunk{}, err) }
	}
	stored := make([]KeyRange, len(ranges))
	for i, kr := range ranges {
		stored[i] = r.keyRange(kr)
	}
	s := &Snapshot{c: &Client{router: r.router}} // raw keys have no timestamps or locks, so it only routes
	if r.opts.API == kvrpcpb.APIVersion_V2 {
		s.InKeyspaces()
	}
	return s.selectChunks(ctx, dag.RequestSelectRaw, plan, stored)
}

var errColumnFamilySelect = errors.New("DAG requests over column families other than the default are not supported")

// Keyspace returns the ID of the named keyspace of a cluster of API version 2.
func (c *Client) Keyspace(ctx context.Context, name string) (uint32, error) {
	pd, ok := c.placement.(interface {
		Keyspace(ctx context.Context, name string) (uint32, error)
	})
	if !ok {
		return 0, errors.New("the client's placement driver knows no keyspaces")
	}
	return pd.Keyspace(ctx, name)
}
