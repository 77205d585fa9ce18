package coprocessor

import (
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/mvcc"
)

// openForDAG opens the view of a DAG request: of transactional keys at its timestamp, or of the current raw keys.
func (e *Endpoint) openForDAG(ctx context.Context, req *coprocessor.Request, plan *tipb.DAGRequest) (*view, error) {
	if req.Tp != dag.RequestSelectRaw {
		return e.open(ctx, req, plan.GetStartTsFallback(), recordRanges(plan)...)
	}
	switch {
	case e.opts.Raw == nil:
		return nil, errors.New("this store serves no raw keys")
	case len(req.Ranges) == 0 || len(req.VersionedRanges) > 0:
		return nil, errors.New("a request for raw keys needs key ranges without versions")
	case slices.ContainsFunc(plan.Executors, readsTable):
		return nil, errors.New("raw keys can only be read by a key-value scan")
	}
	if err := checkRanges(req.Ranges, new(metapb.Region)); err != nil { // their order; the reader checks the region's bounds
		return nil, err
	}
	begin := e.opts.Now()
	reader, err := e.opts.Raw.NewReader(ctx, req.Context, req.Ranges[0].Start, req.Ranges[len(req.Ranges)-1].End)
	if err != nil {
		return nil, err
	}
	return &view{snap: reader.Snapshot(), raw: reader, opts: mvcc.ReadOptions{TS: mvcc.TSMax}, wait: e.opts.Now().Sub(begin)}, nil
}

// readsTable reports whether e or one of its descendants reads table rows or index entries.
func readsTable(e *tipb.Executor) bool {
	switch e.GetTp() {
	case tipb.ExecType_TypeTableScan, tipb.ExecType_TypeIndexScan, tipb.ExecType_TypeIndexLookUp:
		return !executor.IsKeyValueScan(e)
	default:
		return slices.ContainsFunc(executor.Children(e), func(child *tipb.Executor) bool { return child != nil && readsTable(child) })
	}
}

// close releases the snapshot.
func (v *view) close() error {
	if v.raw != nil {
		return v.raw.Close()
	}
	return v.snap.Close()
}
