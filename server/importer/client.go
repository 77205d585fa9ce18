package importer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/kvclient"
)

// Client calls the Service of a store in another process.
type Client struct{ rpc import_sstpb.ImportSSTClient }

// NewClient returns a client for the store at the other end of conn.
func NewClient(conn *grpc.ClientConn) *Client { return &Client{import_sstpb.NewImportSSTClient(conn)} }

// messageBytes is the target size of a message of key-value pairs.
const messageBytes = 1 << 20

// ImportPairs implements kvclient.Importer.
func (c *Client) ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs) (*errorpb.Error, error) {
	return c.ImportRows(ctx, at, ts, pairs, kvclient.Segments{})
}

// ImportRows implements kvclient.RowImporter.
func (c *Client) ImportRows(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments kvclient.Segments,
) (*errorpb.Error, error) {
	metas, regionErr, err := c.write(ctx, at, ts, pairs, segments)
	if regionErr != nil || err != nil || len(metas) == 0 {
		return regionErr, err
	}
	resp, err := c.rpc.MultiIngest(ctx, &import_sstpb.MultiIngestRequest{Context: at, Ssts: metas})
	return resp.GetError(), err
}

// write sends the pairs to the store, which builds SSTables from them and stages those.
func (c *Client) write(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments kvclient.Segments,
) ([]*import_sstpb.SSTMeta, *errorpb.Error, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // aborts the stream on an early return
	var keys *import_sstpb.Range
	if segments.Scan != nil {
		ctx = metadata.AppendToOutgoingContext(ctx, columnsHeader, string(segments.Scan))
		keys = &import_sstpb.Range{Start: segments.Range.Start, End: segments.Range.End}
	}
	stream, err := c.rpc.Write(ctx)
	if err != nil {
		return nil, nil, err
	}
	uuid := make([]byte, 16)
	if _, err := rand.Read(uuid); err != nil {
		return nil, nil, err
	}
	meta := &import_sstpb.SSTMeta{
		Uuid: uuid, CfName: "write", RegionId: at.GetRegionId(), RegionEpoch: at.GetRegionEpoch(), Range: keys,
	}
	err = stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Meta{Meta: meta}, Context: at})
	for from := 0; from < pairs.Len() && err == nil; {
		var batch *import_sstpb.WriteBatch
		batch, from = nextBatch(ts, pairs, from)
		err = stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Batch{Batch: batch}, Context: at})
	}
	if err != nil && !errors.Is(err, io.EOF) { // after io.EOF, CloseAndRecv returns the actual error
		return nil, nil, err
	}
	resp, err := stream.CloseAndRecv()
	switch {
	case err != nil:
		return nil, nil, err
	case resp.Error.GetStoreError() != nil:
		return nil, resp.Error.StoreError, nil
	case resp.Error != nil:
		return nil, nil, fmt.Errorf("import pairs: %s", resp.Error.Message)
	}
	return resp.Metas, nil, nil
}

// nextBatch builds a message of the pairs that start at index from, and returns the index at which the next message starts.
func nextBatch(ts uint64, pairs *kvbatch.Pairs, from int) (*import_sstpb.WriteBatch, int) {
	to := from
	for size := 0; to < pairs.Len() && size < messageBytes; to++ {
		size += len(pairs.Keys.At(to)) + len(pairs.Values.At(to))
	}
	batch := &import_sstpb.WriteBatch{CommitTs: ts, Pairs: make([]*import_sstpb.Pair, to-from)}
	backing := make([]import_sstpb.Pair, to-from)
	for i := range backing {
		backing[i] = import_sstpb.Pair{Key: pairs.Keys.At(from + i), Value: pairs.Values.At(from + i)}
		batch.Pairs[i] = &backing[i]
	}
	return batch, to
}
