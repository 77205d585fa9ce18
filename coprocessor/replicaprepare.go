package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
)

const (
	// preparedRows is the minimum size of a part whose columns are built before a scan. Smaller parts are about as fast to read as
	// rows.
	preparedRows = 32 << 10
	// smallPartRows bounds the parts that get blocks of smallBlockRows if a statement has lowered size thresholds. Larger parts get
	// regular blocks, because all sessions share a segment.
	smallPartRows  = 1024
	smallBlockRows = 32
)

// requestTask returns a task for a part of the view's region, for which the request waits.
func (r *replicas) requestTask(req *coprocessor.Request, v *view, space keySpace, columns []columnar.ColumnKey) *replicaTask {
	return &replicaTask{
		r: r, partRange: newPartRange(v.snap.Region(), space), columns: missing(columns, nil), readTS: v.opts.TS,
		pacer: buildPacer{r: r, request: req.GetContext(), share: shareFull},
	}
}

// loadNow builds the part's segments if it has at least rowsMin rows, and reports whether it may have changed any. A failed build
// is not an error, because the request falls back to the row store.
func (t *replicaTask) loadNow(ctx context.Context, v *view, rowsMin int64) (changed bool, err error) {
	if _, _, needed := t.nextRange(t.start); !needed || len(t.columns) > columnsMax {
		return false, nil
	}
	if len(t.r.store.Segments(t.start, t.end)) == 0 {
		if enough, err := hasRows(v.snap, t.start, t.end, t.readTS, rowsMin); !enough || err != nil {
			return false, err
		}
	}
	_ = t.run(ctx, func(ctx context.Context) error { return t.load(ctx, 0, nil) }) // run records and logs its error
	return true, ctx.Err()
}

// prepareAnalysis builds the missing columns of a large part before it is analyzed. A table is analyzed with all its columns after
// it has been loaded, so the first queries then find a columnar replica. The analysis itself also runs faster.
func (r *replicas) prepareAnalysis(ctx context.Context, req *coprocessor.Request) (err error) {
	if r == nil || len(req.Ranges) == 0 || req.GetContext().GetStaleRead() || checkMessage(req.Data, analyzeType) != nil {
		return nil
	}
	in := new(tipb.AnalyzeReq)
	if in.Unmarshal(req.Data) != nil || in.ColReq == nil {
		return nil //nolint:nilerr // the analysis reports the error
	}
	spaces, ok := spacesOf(req.Ranges)
	columns, named := columnKeys(analyzedRows(in, req.Ranges).Executors[0])
	if !ok || !named {
		return nil
	}
	v, err := r.e.open(ctx, req, in.GetStartTsFallback())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.snap.Close()) }()
	for _, space := range slices.Compact(spaces) {
		t := r.requestTask(req, v, space, columns)
		t.preemptible = true
		if _, err := t.loadNow(ctx, v, r.e.opts.ColumnsRowsMin); err != nil {
			return err
		}
		if len(r.store.Segments(t.start, t.end)) > 0 {
			r.mu.Lock()
			r.addColumns(space, columns, false)
			r.mu.Unlock()
		}
	}
	return nil
}

// prepareScan builds what a scan's plan for one range lacks, and reports whether planning again may help.
//
// A scan of a whole part builds the missing columns first: that takes little longer than a row scan, and later queries benefit.
// Other scans only attach segments, and have the rest built in the background afterwards.
func (r *replicas) prepareScan(
	ctx context.Context, scan *columnScan, space keySpace, kr *coprocessor.KeyRange, plan *columnar.Plan,
) (changed bool, err error) {
	run := scan.run
	if run.req.GetContext().GetStaleRead() || run.view.opts.TS < r.e.locks.SafePoint() {
		return false, nil
	}
	t := r.requestTask(run.req, run.view, space, scan.keys)
	isAnalysis := run.req.GetTp() == dag.RequestAnalyze // has had prepareAnalysis
	if !isAnalysis && !scan.x.Enabled(optimization.SizeThresholds) {
		large, err := hasRows(run.view.snap, t.start, t.end, t.readTS, smallPartRows)
		if err != nil {
			return false, err
		}
		if !large && !slices.ContainsFunc(r.store.Segments(t.start, t.end), isLarge) {
			t.smallBlocks = smallBlockRows
			return t.loadNow(ctx, run.view, 1)
		}
	}
	whole := bytes.Compare(kr.Start, t.start) <= 0 && bytes.Compare(kr.End, t.end) >= 0
	if !isAnalysis && whole && rowLimit(run.root) == math.MaxUint64 {
		return t.loadNow(ctx, run.view, expr.Threshold(scan.x, max(r.e.opts.ColumnsRowsMin, preparedRows), smallPartRows))
	}
	if !plan.Detached {
		return false, nil
	}
	segments := r.store.Segments(kr.Start, kr.End)
	if len(segments) == 0 {
		return false, nil
	}
	t.start, t.end = storage.MaxKey(t.start, segments[0].Start), storage.MinKey(t.end, segments[len(segments)-1].End)
	t.attachOnly = true
	return t.loadNow(ctx, run.view, 0)
}

func isLarge(g columnar.SegmentInfo) bool { return g.Rows >= smallPartRows }
