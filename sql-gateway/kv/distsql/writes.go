package distsql

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/storage/kvclient"
)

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
		return call(ctx, st, &wrapped)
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
