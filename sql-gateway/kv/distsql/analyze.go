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
	a := &analyzer{client: c, snap: c.Snapshot(req.TS).InGroup(req.Control), data: data, collect: collect}
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(cmp.Or(req.Concurrency, c.Concurrency()))
	for _, t := range tasks {
		workers.Go(func() error { return executor.Guarded(func() error { return a.run(ctx, t) }) })
	}
	return workers.Wait()
}

// analyzer is the state that the workers of one Analyze call share. Its fields are read-only, and mu serializes the calls of
// collect.
type analyzer struct {
	client *kvclient.Client
	snap   *kvclient.Snapshot
	data   []byte

	mu      sync.Mutex
	collect func(*tipb.RowSampleCollector) error
}

// run sends requests until all ranges of t are covered. If a region has changed, it splits the remaining ranges into new tasks.
func (a *analyzer) run(ctx context.Context, t kvclient.Task) error {
	bo := a.client.NewBackoff()
	for todo := []kvclient.Task{t}; len(todo) > 0; {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		resp, rest, err := a.snap.Query(ctx, bo, todo[0], &coprocessor.Request{Tp: dag.RequestAnalyze, Data: a.data}, callCoprocessor)
		if err != nil {
			return err
		}
		todo = todo[1:]
		if len(rest) > 0 {
			fresh, err := a.client.Tasks(ctx, bo, rest)
			if err != nil {
				return err
			}
			todo = append(fresh, todo...)
			continue
		}
		if err := a.handleResponse(resp); err != nil {
			return err
		}
	}
	return nil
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

func callCoprocessor(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
	resp, err := st.Coprocessor(ctx, req)
	return resp, false, err
}
