package read

import (
	"bytes"
	"context"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// overlay has the pairs that one read sees in place of those of the snapshot.
type overlay struct {
	// txn has the buffer. It is nil if records is set.
	txn *kvclient.Txn
	// patch is in key order, and lies in the ranges of the read.
	patch []dag.Write

	// At most one of these is set. It replaces the stores' scan, so the overlay can be applied only in the gateway.
	records record.Getter // for ReadRequest.Records; it includes the buffer
	cached  *matview.Rows
}

// overlayOf returns the overlay for a scan in txn.
func (r *Reader) overlayOf(ctx context.Context, txn *transaction.Transaction, req *exec.ReadRequest) (overlay, error) {
	if view := r.Views.advanced(req.Table); view != nil {
		return overlay{txn: txn.Txn, patch: newPatch(view.Patch.Writes, req.Ranges), cached: view.Cached}, nil
	}
	corrections, err := r.indexCorrections(ctx, txn, req)
	return overlay{txn: txn.Txn, patch: newPatch(corrections, req.Ranges)}, err
}

// newPatch returns those of the values, by key, that lie in ranges. A nil value hides its key.
func newPatch(values map[string][]byte, ranges []kvclient.KeyRange) (patch []dag.Write) {
	for key, val := range values {
		if inRanges(ranges, key) {
			patch = append(patch, dag.Write{Key: []byte(key), Value: val})
		}
	}
	slices.SortFunc(patch, compareKeys)
	return patch
}

func compareKeys(a, b dag.Write) int { return bytes.Compare(a.Key, b.Key) }

// inRanges reports whether one of some ascending, bounded ranges contains key.
func inRanges(ranges []kvclient.KeyRange, key string) bool {
	i := sort.Search(len(ranges), func(i int) bool { return string(ranges[i].End) > key })
	return i < len(ranges) && string(ranges[i].Start) <= key
}

// patchIn returns the patch of consecutive ranges of the read.
func (o *overlay) patchIn(ranges []kvclient.KeyRange) []dag.Write {
	if len(o.patch) == 0 {
		return nil
	}
	return distsql.WritesWithin(o.patch, ranges[0].Start, ranges[len(ranges)-1].End)
}

// writes returns the overlay in ranges, for the stores. ok is false if it exceeds budget bytes, or the buffer cannot be read. Later
// changes to the buffer do not affect the result.
func (o *overlay) writes(ranges []kvclient.KeyRange, budget int) (writes []dag.Write, ok bool) {
	patch := o.patchIn(ranges)
	for _, w := range patch {
		budget -= len(w.Key) + len(w.Value)
	}
	if budget < 0 || len(patch) > dag.MaxWrites {
		return nil, false
	}
	writes = slices.Clone(patch)
	for _, kr := range ranges {
		for key, val := range o.txn.Internal().Writes(kr) {
			if budget -= len(key) + len(val); budget < 0 || len(writes) == dag.MaxWrites {
				return nil, false
			}
			writes = append(writes, dag.Write{Key: key, Value: val})
		}
	}
	if len(patch) > 0 { // of equal keys the first remains, which is that of the patch
		slices.SortStableFunc(writes, compareKeys)
		writes = slices.CompactFunc(writes, func(a, b dag.Write) bool { return bytes.Equal(a.Key, b.Key) })
	}
	if invariants.Enabled {
		checkWrites(writes, ranges)
	}
	return writes, o.txn.Internal().Err() == nil
}

func checkWrites(writes []dag.Write, ranges []kvclient.KeyRange) {
	for i, w := range writes {
		if i > 0 && compareKeys(writes[i-1], w) >= 0 || !inRanges(ranges, string(w.Key)) {
			invariants.Failf("the write of key %x is out of order, or outside the ranges of its request", w.Key)
		}
	}
}

// pairs returns the pairs in ranges with the overlay applied, for the gateway. It uses the buffer while it is read.
func (o *overlay) pairs(ctx context.Context, req *exec.ReadRequest, ranges []kvclient.KeyRange) (below kvclient.Iterator) {
	desc := distsql.ScansBackward(req.DAG)
	switch {
	case o.records != nil:
		below = record.Read(ctx, o.records, req.Records, desc)
	case o.cached != nil:
		below = o.cached.Scan(ranges, desc)
	default:
		below = distsql.ScanRanges(ctx, o.txn, ranges, desc)
	}
	return distsql.Merge(below, o.patchIn(ranges), desc)
}
