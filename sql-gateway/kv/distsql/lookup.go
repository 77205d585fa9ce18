package distsql

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/chunk"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// lookUpEntriesMax is the maximum number of index entry versions that a store reads for LookUp.
const lookUpEntriesMax = 2048

// Found is the result of an index lookup that was pushed down to a store.
type Found struct {
	// Rows produces the rows whose records are on the store.
	Rows executor.Operator
	// Elsewhere holds the index entries whose records are not on the store. The caller must read those records.
	Elsewhere []executor.Batch
}

// LookUp runs an index lookup with pushdown. In a single request, the store that holds the index reads the entries and those of
// their records that it also holds:
//
//	IndexLookUp(IndexScan, TableScan)
//
// The IndexLookUp in req.DAG must have one intermediate output, whose column types are entries.
//
// LookUp returns nil if one request is not enough: there are too many entries, they span several regions, a key is locked, or the
// region has moved. The caller then falls back to Select, which handles all these cases, first for the index and then for the
// table.
func LookUp(ctx context.Context, c *kvclient.Client, req *Request, entries []*tipb.FieldType) (*Found, error) {
	bo := c.NewBackoff()
	tasks, err := c.Tasks(ctx, bo, req.Ranges)
	if err != nil || len(tasks) != 1 {
		return nil, err
	}
	data, err := req.encodeDAG(c)
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	out := &stream{here: true}
	s := &selector{req: req, snap: c.Snapshot(req.TS).From(req.From), ctx: ctx, cancel: func() {}, streams: []*stream{out}}
	s.holdbacks.Memory = req.Memory
	if g := req.Governor; g != nil {
		s.snap.InGroup(g.Control)
		if err := g.Admit(ctx); err != nil {
			return nil, err
		}
	}
	found := &Found{Rows: s}
	err = executor.Guarded(func() error {
		copReq := &coprocessor.Request{Tp: dag.RequestSelect, Data: data, MaxKeysRead: lookUpEntriesMax}
		resp, rest, err := s.snap.Query(ctx, bo, tasks[0], copReq, withoutRetry(s.call(out)))
		if err != nil || len(rest) > 0 {
			return cmp.Or(err, errNotFew)
		}
		var sel tipb.SelectResponse
		if err := sel.Unmarshal(resp.Data); err != nil {
			return fmt.Errorf("decode the store's response: %w", err)
		}
		if err := s.account(&sel, resp.ExecDetailsV2); err != nil {
			return err
		}
		found.Elsewhere, err = intermediateRows(&sel, entries)
		req.Tally.Examine(entriesRead(&sel, resp, found.Elsewhere))
		return err
	})
	switch {
	case err == nil:
		return found, nil
	case errors.Is(err, errNotFew):
		return nil, s.Close()
	}
	return nil, errors.Join(err, s.Close())
}

// entriesRead returns the number of index entries that a lookup has read. Without execution summaries, no entry must have been
// filtered out: then the store has either read the record of each or returned the entry.
func entriesRead(sel *tipb.SelectResponse, resp *coprocessor.Response, elsewhere []executor.Batch) uint64 {
	if len(sel.ExecutionSummaries) > 0 {
		return sel.ExecutionSummaries[0].GetNumProducedRows()
	}
	keys := resp.ExecDetailsV2.GetScanDetailV2().GetProcessedVersions()
	for _, b := range elsewhere {
		keys += uint64(b.Len())
	}
	return keys / 2
}

// withoutRetry wraps call so that it is not retried. Any outcome other than a complete response becomes errNotFew.
func withoutRetry(call kvclient.Call) kvclient.Call {
	return func(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
		resp, delivered, err := call(ctx, st, req)
		if err == nil && !delivered && kvclient.IsLocalRead(ctx) && (resp.RegionError != nil || resp.Locked != nil) {
			return resp, false, nil
		}
		if err != nil || resp.RegionError != nil || resp.Locked != nil || resp.OtherError != "" || resp.Range != nil {
			return nil, delivered, kvclient.Permanent(errNotFew)
		}
		return resp, delivered, nil
	}
}

// intermediateRows decodes the intermediate outputs of a response.
func intermediateRows(sel *tipb.SelectResponse, fields []*tipb.FieldType) ([]executor.Batch, error) {
	var batches []executor.Batch
	for _, out := range sel.IntermediateOutputs {
		decode := chunk.DecodeChunk
		if out.EncodeType != tipb.EncodeType_TypeChunk {
			decode = chunk.DecodeDefault
		}
		for _, c := range out.Chunks {
			b, err := decode(c.RowsData, fields)
			if err != nil {
				return nil, fmt.Errorf("decode index entries: %w", err)
			}
			batches = append(batches, b)
		}
	}
	return batches, nil
}
