package distsql

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/storage/kvclient"
)

// writesRefusal is the other_error of a store that predates dag.RequestSelectWithWrites.
const writesRefusal = "request type 903 has no batches"

var errWritesRefused = errors.New("the store does not accept a transaction's writes")

// withWrites wraps call so that each attempt carries the writes in its ranges, which shrink when an interrupted task resumes.
func (s *selector) withWrites(call kvclient.Call) kvclient.Call {
	if len(s.req.Writes) == 0 {
		return call
	}
	return func(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
		// Each write lies in one of the scan's ranges, and a task has all of those between its first key and its last.
		writes := WritesWithin(s.req.Writes, req.Ranges[0].Start, req.Ranges[len(req.Ranges)-1].End)
		if len(writes) == 0 {
			return call(ctx, st, req)
		}
		wrapped := *req
		wrapped.Tp, wrapped.Data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(req.Data, writes)
		resp, delivered, err := call(ctx, st, &wrapped)
		if err == nil && resp.OtherError == writesRefusal {
			return nil, false, kvclient.Permanent(errWritesRefused)
		}
		return resp, delivered, err
	}
}

// WritesWithin returns those of ascending writes that lie in [start, end). An empty end is unbounded.
func WritesWithin(writes []dag.Write, start, end []byte) []dag.Write {
	compare := func(w dag.Write, key []byte) int { return bytes.Compare(w.Key, key) }
	from, _ := slices.BinarySearchFunc(writes, start, compare)
	if writes = writes[from:]; len(end) == 0 {
		return writes
	}
	to, _ := slices.BinarySearchFunc(writes, end, compare)
	return writes[:to]
}

// mergeLocally runs the plan over ranges in the gateway, after a store has refused the writes. It reads the snapshot and not the
// transaction, whose buffer belongs to another goroutine.
func (s *selector) mergeLocally(asked []*coprocessor.KeyRange, out *stream) error {
	ranges := make([]kvclient.KeyRange, len(asked))
	for i, kr := range asked {
		ranges[i] = kvclient.KeyRange{Start: kr.Start, End: kr.End}
	}
	req, desc := s.localRequest(), ScansBackward(s.req.DAG)
	writes := WritesWithin(req.Writes, ranges[0].Start, ranges[len(ranges)-1].End)
	op, err := SelectLocally(req, Merge(ScanRanges(s.ctx, s.snap, ranges, desc), writes, desc))
	if err != nil {
		return err
	}
	return s.deliverAll(op, req.Env.Expr, out)
}
