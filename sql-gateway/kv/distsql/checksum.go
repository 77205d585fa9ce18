package distsql

import (
	"context"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// Checksum has the stores compute the exclusive or of the CRC-64 of all pairs that snap sees in ranges, and count them.
func Checksum(
	ctx context.Context, c *kvclient.Client, snap *kvclient.Snapshot, ranges []kvclient.KeyRange,
) (*tipb.ChecksumResponse, error) {
	tasks, err := c.Tasks(ctx, c.NewBackoff(), ranges)
	if err != nil {
		return nil, err
	}
	data, err := (&tipb.ChecksumRequest{Algorithm: tipb.ChecksumAlgorithm_Crc64_Xor}).Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode checksum request: %w", err)
	}
	var mu sync.Mutex
	total := new(tipb.ChecksumResponse)
	add := func(resp *coprocessor.Response) error {
		var part tipb.ChecksumResponse
		if err := part.Unmarshal(resp.Data); err != nil {
			return fmt.Errorf("decode the store's checksum: %w", err)
		}
		mu.Lock()
		defer mu.Unlock()
		total.Checksum ^= part.Checksum
		total.TotalKvs += part.TotalKvs
		total.TotalBytes += part.TotalBytes
		return nil
	}
	r := &regionRequest{client: c, snap: snap, tp: dag.RequestChecksum, data: data, call: callCoprocessor, handle: add}
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(c.Concurrency())
	for _, t := range tasks {
		workers.Go(func() error { return executor.Guarded(func() error { return r.run(ctx, t) }) })
	}
	return total, workers.Wait()
}
