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

// lookUpEntriesMax is how many versions of index entries a store reads for LookUp.
const lookUpEntriesMax = 2048

// Found is what a store has made of an index look-up.
type Found struct {
	// Rows come of the records that the store has.
	Rows executor.Operator
	// Elsewhere are the index entries whose records it does not have.
	Elsewhere []executor.Batch
}

// LookUp has the store of an index read few entries, and their records as far as it has them, in one request. The DAG has an IndexLookUp
// with one intermediate output, whose columns are of the types entries.
//
// It gives nil where that does not work at once: the entries are many or in several regions, a key is locked, the region has moved. Select
// deals with all of these, for the index and then for the table.
func LookUp(ctx context.Context, c *kvclient.Client, req *Request, entries []*tipb.FieldType) (*Found, error) {
	bo := c.NewBackoff()
	tasks, err := c.Tasks(ctx, bo, req.Ranges)
	if err != nil || len(tasks) != 1 {
		return nil, err
	}
	data, err := req.DAG.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	out := &stream{here: true}
	s := &selector{req: req, snap: c.Snapshot(req.TS).From(req.From), ctx: ctx, cancel: func() {}, streams: []*stream{out}}
	if g := req.Governor; g != nil {
		s.snap.InGroup(g.Control)
		if err := g.Admit(ctx); err != nil {
			return nil, err
		}
	}
	found := &Found{Rows: s}
	err = executor.Guarded(func() error {
		ask := &coprocessor.Request{Tp: dag.RequestSelect, Data: data, MaxKeysRead: lookUpEntriesMax}
		resp, rest, err := s.snap.Query(ctx, bo, tasks[0], ask, atOnce(s.call(out)))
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

// atOnce is call for a request that is sent once: whatever is not the whole answer becomes errNotFew.
func atOnce(call kvclient.Call) kvclient.Call {
	return func(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
		resp, delivered, err := call(ctx, st, req)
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
