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

// locator is a store that can find its region for an encoded key. Locate returns nil if the store has none.
type locator interface {
	Locate(key []byte) *metapb.Region
}

// looksUpInStore reports whether IndexLookUp may read records in other regions of this store.
func looksUpInStore(dag *tipb.DAGRequest) bool { return dag.Flags&executor.FlagLookUpInStore != 0 }

// regionContains reports whether region, which may be nil, contains the unencoded key.
func regionContains(region *metapb.Region, key []byte) bool {
	if region == nil {
		return false
	}
	at := memcmp.AppendBytes(nil, key)
	return bytes.Compare(at, region.StartKey) >= 0 && (len(region.EndKey) == 0 || bytes.Compare(at, region.EndKey) < 0)
}

// regionOf returns the region in which the request may look up the record key, or nil if there is none.
func (r *dagRun) regionOf(key []byte) *metapb.Region {
	if own := r.view.snap.Region(); regionContains(own, key) {
		return own
	}
	if store, ok := r.e.store.(locator); ok && looksUpInStore(r.dag) {
		return store.Locate(memcmp.AppendBytes(nil, key))
	}
	return nil
}

// recordView returns the view for reading records of a region, or nil if the store does not currently serve that region.
//
// A lookup limited to the request's region uses the request's view, which was checked against the in-memory locks of the whole
// table. A store-wide lookup opens its own view instead, so that locks on other rows do not block it.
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
	r.slot.Release() // opening a view may wait for a commit or for the region's leader
	v, err := r.e.open(ctx, &coprocessor.Request{Context: &rc, Ranges: records}, r.view.opts.TS)
	if refused := new(*storage.RegionError); errors.As(err, refused) {
		return nil, r.slot.Acquire(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := r.slot.Acquire(ctx); err != nil {
		return nil, errors.Join(err, v.snap.Close())
	}
	return v, nil
}

// recordScan is the table side of an IndexLookUp: it scans the records that the index entries point to.
//
//	index scan -> record keys, sorted and split by region -> recordScan
type recordScan struct {
	executor.Operator // reads from reader
	run               *dagRun
	scan              *tipb.Executor
	view              *view
	reader            *rangeReader
}

// open starts a scan of records in v. Close also closes v, unless it is the request's view.
func (f *recordScan) open(v *view, records []*coprocessor.KeyRange) error {
	f.view, f.reader = v, v.newReader(f.scan, records)
	op, err := f.run.rowScan(f.scan, f.reader)
	if err == nil {
		f.Operator = fairScan{op, f.run}
	}
	return err
}

// Close ends the scan that open started, and adds its statistics to the request's.
func (f *recordScan) Close() error {
	if f.reader == nil {
		return nil
	}
	addStats(&f.run.looked.stats, f.reader.Stats())
	f.run.looked.bytes += f.reader.bytes
	err := f.reader.close()
	if f.Operator != nil {
		err = errors.Join(err, f.Operator.Close())
	}
	if f.view != f.run.view {
		err = errors.Join(err, f.view.snap.Close())
	}
	f.view, f.reader = nil, nil
	return err
}

// recordRanges returns the record ranges that the IndexLookUps of a plan may read in the request's own view. They must be checked
// for locks along with the request's ranges.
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
