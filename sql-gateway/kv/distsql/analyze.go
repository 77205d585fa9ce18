package distsql

import (
	"cmp"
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

// AnalyzeRequest requests statistics for the rows in Ranges.
type AnalyzeRequest struct {
	// Columns builds the request that each region receives, given the number of regions.
	Columns func(regions int) *tipb.AnalyzeColumnsReq
	Ranges  []kvclient.KeyRange
	TS      uint64
	// Concurrency is the number of region requests in flight; 0 means the client's default.
	Concurrency int
	// Control identifies the resource group of the requests. It may be nil.
	Control kvclient.ResourceControl
}

// Analyze sends the request to the regions concurrently and passes each region's samples to collect. The calls of collect are
// serialized.
func Analyze(ctx context.Context, c *kvclient.Client, req *AnalyzeRequest, collect func(*tipb.RowSampleCollector) error) error {
	tasks, err := c.Tasks(ctx, c.NewBackoff(), req.Ranges)
	if err != nil {
		return err
	}
	data, err := (&tipb.AnalyzeReq{Tp: tipb.AnalyzeType_TypeFullSampling, ColReq: req.Columns(len(tasks))}).Marshal()
	if err != nil {
		return fmt.Errorf("encode analyze request: %w", err)
	}
	a := &analyzer{collect: collect}
	r := &regionRequest{
		client: c, snap: c.Snapshot(req.TS).InGroup(req.Control), tp: dag.RequestAnalyze, data: data,
		call: callCoprocessor, handle: a.handleResponse,
	}
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(cmp.Or(req.Concurrency, c.Concurrency()))
	for _, t := range tasks {
		workers.Go(func() error { return executor.Guarded(func() error { return r.run(ctx, t) }) })
	}
	return workers.Wait()
}

// analyzer serializes the calls of collect by the workers of one Analyze call.
type analyzer struct {
	mu      sync.Mutex
	collect func(*tipb.RowSampleCollector) error
}

func (a *analyzer) handleResponse(resp *coprocessor.Response) error {
	var out tipb.AnalyzeColumnsResp
	if err := out.Unmarshal(resp.Data); err != nil {
		return fmt.Errorf("decode the store's statistics: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.collect(out.RowCollector)
}
