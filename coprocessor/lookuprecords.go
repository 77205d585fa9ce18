package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage"
)

// locator is a store that tells which of its regions has an encoded key, nil if none.
type locator interface {
	Locate(key []byte) *metapb.Region
}

// looksUpInStore reports whether IndexLookUp goes beyond the request's region.
func looksUpInStore(dag *tipb.DAGRequest) bool { return dag.Flags&executor.FlagLookUpInStore != 0 }

// holds reports whether a region, which may be nil, has a key.
func holds(region *metapb.Region, key []byte) bool {
	if region == nil {
		return false
	}
	at := memcmp.AppendBytes(nil, key)
	return bytes.Compare(at, region.StartKey) >= 0 && (len(region.EndKey) == 0 || bytes.Compare(at, region.EndKey) < 0)
}

// regionOf is the region in which the request may look up a record, nil if there is none.
func (r *dagRun) regionOf(key []byte) *metapb.Region {
	if own := r.view.snap.Region(); holds(own, key) {
		return own
	}
	if store, ok := r.e.store.(locator); ok && looksUpInStore(r.dag) {
		return store.Locate(memcmp.AppendBytes(nil, key))
	}
	return nil
}

// recordView is the view in which records of a region are read, nil if the store does not serve the region at the moment.
//
// The request's own view has been checked against the locks in memory of the whole table. Within a store each look-up has a view of its own
// instead, so that writers of other rows do not concern it.
func (r *dagRun) recordView(ctx context.Context, region *metapb.Region, records []*coprocessor.KeyRange) (*view, error) {
	switch {
	case region == nil:
		return nil, nil
	case !looksUpInStore(r.dag):
		return r.view, nil
	}
	rc := kvrpcpb.Context{}
	if r.req.Context != nil {
		rc = *r.req.Context
	}
	rc.RegionId, rc.RegionEpoch, rc.Peer, rc.Term = region.Id, region.RegionEpoch, nil, 0
	r.slot.give() // a view may have to wait for a commit, or for the region's leader
	v, err := r.e.open(ctx, &coprocessor.Request{Context: &rc, Ranges: records}, r.view.opts.TS)
	if refused := new(*storage.RegionError); errors.As(err, refused) {
		return nil, r.slot.take(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := r.slot.take(ctx); err != nil {
		return nil, errors.Join(err, v.snap.Close())
	}
	return v, nil
}

// foundRows scans the records that an index has led to; open gives it the next ones.
type foundRows struct {
	executor.Operator // over reader
	run               *dagRun
	scan              *tipb.Executor
	view              *view
	reader            *rangeReader
}

// open starts on records in a view, which is closed with them unless it is the request's.
func (f *foundRows) open(v *view, records []*coprocessor.KeyRange) error {
	f.view, f.reader = v, v.newReader(f.scan, records)
	op, err := newScan(f.scan, f.reader, f.run.env.Expr)
	if err == nil {
		f.Operator = fairScan{op, f.run}
	}
	return err
}

// Close ends the reading of the records that are open.
func (f *foundRows) Close() error {
	if f.reader == nil {
		return nil
	}
	addStats(&f.run.looked.stats, f.reader.Stats())
	f.run.looked.bytes += f.reader.bytes
	err := f.reader.close()
	if f.view != f.run.view {
		err = errors.Join(err, f.view.snap.Close())
	}
	f.view, f.reader = nil, nil
	return err
}

// recordRanges are the records that the IndexLookUps of a plan may read in the request's own view: locks are checked for them too.
func recordRanges(dag *tipb.DAGRequest) []*coprocessor.KeyRange {
	isLookUp := func(e *tipb.Executor) bool { return e.GetTp() == tipb.ExecType_TypeIndexLookUp }
	if looksUpInStore(dag) || !slices.ContainsFunc(dag.Executors, isLookUp) {
		return nil
	}
	var ranges []*coprocessor.KeyRange
	for _, e := range dag.Executors {
		if scan := e.GetTblScan(); scan != nil {
			all := tablekey.RecordRange(scan.TableId)
			ranges = append(ranges, &coprocessor.KeyRange{Start: all.Start, End: all.End})
		}
	}
	return ranges
}
