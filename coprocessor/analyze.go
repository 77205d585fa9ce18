package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/analyze"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// analyze answers an analyze request with full sampling: in one walk over the rows a sample of them, and for each column
// and each group of columns the number of NULLs, the bytes, and a sketch of how many values differ. Statistics of regions
// add up: samples carry weights to choose among them, and sketches of equal hashes merge.
func (e *Endpoint) analyze(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	in := new(tipb.AnalyzeReq)
	if err := decodeRequest(req.Data, analyzeType, "analyze", in); err != nil {
		return nil, err
	}
	if in.Tp != tipb.AnalyzeType_TypeFullSampling || in.ColReq == nil {
		return nil, fmt.Errorf("analyze requests of %s are not supported", in.Tp)
	}
	if err := e.prepareAnalysis(ctx, req, in); err != nil {
		return nil, err
	}
	out, err := e.sample(ctx, req, in)
	if err != nil {
		return nil, err
	}
	return encodeResponse(&tipb.AnalyzeColumnsResp{RowCollector: out})
}

// prepareAnalysis has the analyzed columns built, if they can be.
func (e *Endpoint) prepareAnalysis(ctx context.Context, req *coprocessor.Request, in *tipb.AnalyzeReq) (err error) {
	spaces, ok := replicas.SpacesOf(req.Ranges)
	columns, named := replicas.ColumnKeys(analyzedRows(in, req.Ranges).Executors[0])
	if e.replicas == nil || !ok || !named || req.GetContext().GetStaleRead() || dag.AsksOnlySizes(in.ColReq) {
		return nil
	}
	v, err := e.open(ctx, req, in.GetStartTsFallback())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.snap.Close()) }()
	read := replicas.Read{Context: req.Context, Snap: v.snap, TS: v.opts.TS, Columns: columns}
	return e.replicas.PrepareAnalysis(ctx, read, slices.Compact(spaces))
}

// sampleSeed differs between the regions of a table. It depends on neither the time nor an ID, so that the same rows in the same
// regions give the same plans.
func sampleSeed(ranges []*coprocessor.KeyRange) uint64 {
	if len(ranges) == 0 {
		return 0
	}
	start := ranges[0].Start
	return xxh3.Hash(start[min(len(start), tablekey.TablePrefixLen):])
}

// sample reads the rows of a request's ranges, or, where it has a rate beside the size of its sample, about that part of them. The parts come in two
// halves, see analyze.Sampler.
func (e *Endpoint) sample(ctx context.Context, req *coprocessor.Request, in *tipb.AnalyzeReq) (*tipb.RowSampleCollector, error) {
	view, err := e.open(ctx, req, in.GetStartTsFallback())
	if err != nil {
		return nil, err
	}
	chosen := rangeSample{ranges: req.Ranges}
	if in.ColReq.SampleSize > 0 {
		if chosen, err = sampleRanges(view.snap, req.Ranges, in.ColReq.GetSampleRate()); err != nil {
			return nil, errors.Join(err, view.snap.Close())
		}
	}
	s := analyze.NewSampler(in.ColReq, sampleSeed(req.Ranges), e.opts.ResponseMax)
	for i, ranges := range chosen.halves() {
		if i > 0 {
			if view, err = e.open(ctx, req, in.GetStartTsFallback()); err != nil {
				return nil, err
			}
			s.BeginHalf()
		}
		part := &coprocessor.Request{Context: req.Context, Tp: req.Tp, StartTs: req.StartTs, Ranges: ranges}
		r := &dagRun{e: e, req: part, dagPlan: dagPlan{dag: analyzedRows(in, ranges)}, view: view, begin: e.opts.Now()}
		r.offsets = r.dag.OutputOffsets
		if err := errors.Join(r.sampleAll(ctx, s), r.close()); err != nil {
			return nil, err
		}
	}
	return s.Result(chosen.scaleFactor()), nil
}

// analyzedRows is the plan that reads the rows: the same scan as a query's, which may have them from a copy by columns.
func analyzedRows(in *tipb.AnalyzeReq, ranges []*coprocessor.KeyRange) *tipb.DAGRequest {
	scan := &tipb.TableScan{
		Columns: in.ColReq.ColumnsInfo, PrimaryColumnIds: in.ColReq.PrimaryColumnIds, PrimaryPrefixColumnIds: in.ColReq.PrimaryPrefixColumnIds,
	}
	if len(ranges) > 0 {
		if k, err := tablekey.Decode(ranges[0].Start); err == nil { // of other keys there are no copies
			scan.TableId = k.TableID
		}
	}
	plan := &tipb.DAGRequest{
		Flags: in.Flags, TimeZoneOffset: in.TimeZoneOffset,
		Executors: []*tipb.Executor{{Tp: tipb.ExecType_TypeTableScan, TblScan: scan}},
	}
	for i := range scan.Columns {
		plan.OutputOffsets = append(plan.OutputOffsets, uint32(i))
	}
	return plan
}

// sampleAll reads all rows of a run's ranges into a sampler.
func (r *dagRun) sampleAll(ctx context.Context, s *analyze.Sampler) (err error) {
	if err := r.build(ctx); err != nil {
		return err
	}
	if err := s.Use(r.op.Fields()); err != nil {
		return err
	}
	if r.slot, err = r.e.acquire(ctx, r.req.GetContext()); err != nil {
		return err
	}
	return executor.EachBatch(ctx, r.op, s.Add)
}
