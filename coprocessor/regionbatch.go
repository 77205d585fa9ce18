package coprocessor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// A stream with tasks aggregates several regions of the store at once (part of optimization.ParallelAggregation). The blocks of all
// regions make one parallel pipeline, so a group is emitted once for the store or for each worker, not for each region.
//
// Invariant: the output covers all regions, or there is none. Each task is checked and planned before the first row is read, and
// its pinned blocks outlast any later change of its region. The response is one of these:
//
//   - No error: all regions were aggregated.
//   - A region error with BatchResponses: those tasks were declined. Sent alone, they report their errors and locks, or read the
//     row store and build their columns in parallel.
//   - A region error or a lock without BatchResponses: it concerns the request's own region.
//   - Another error with BatchResponses: the query has failed, possibly after some rows.
//   - Another error without BatchResponses: the batch was refused before any row.

// streamBatch is Endpoint.stream for a request with tasks.
func (e *Endpoint) streamBatch(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink *batchSink,
) (*coprocessor.Response, error) {
	if sink.begin != nil {
		return &coprocessor.Response{OtherError: "a stream answers one task"}, nil
	}
	if len(req.Tasks) > tasksMax {
		return tooManyTasks(req), nil
	}
	resp, err := e.run(ctx, req, given, sink)
	if resp.GetOtherError() != "" {
		for _, t := range req.Tasks {
			resp.BatchResponses = append(resp.BatchResponses, failedTask(t, resp.OtherError))
		}
	}
	return resp, err
}

func failedTask(t *coprocessor.StoreBatchTask, reason string) *coprocessor.StoreBatchTaskResponse {
	return &coprocessor.StoreBatchTaskResponse{TaskId: t.GetTaskId(), OtherError: reason}
}

// declinedError lists the tasks that cannot be part of a batch.
type declinedError []*coprocessor.StoreBatchTaskResponse

func (e declinedError) Error() string {
	return fmt.Sprintf("%d tasks of the batch must be sent alone", len(e))
}

func (e declinedError) response() *coprocessor.Response {
	return &coprocessor.Response{RegionError: &errorpb.Error{Message: e.Error()}, BatchResponses: e}
}

var errNotColumnar = errors.New("the task is not a parallel aggregation of columnar blocks")

// taskPlanners is the number of tasks that are planned at a time. Each may wait for a read index.
const taskPlanners = 16

// isBatch reports whether the run includes the request's tasks. Handle runs each by itself.
func (r *dagRun) isBatch() bool { return r.sink != nil && len(r.req.Tasks) > 0 }

// isDivisible reports whether the aggregation at the root may see the rows of several regions. It must be above a single table
// scan, selections, projections and joins with a broadcast build side whose rows they do not emit on their own.
func (r *dagRun) isDivisible() bool {
	if !r.env.Expr.Enabled(optimization.ParallelScan) || !r.merges() || r.scans != 1 || len(r.columns) == 0 ||
		len(r.dag.IntermediateOutputChannels) > 0 {
		return false
	}
	for e := r.root.Aggregation.Child; ; e = executor.Children(e)[0] {
		switch j := e.GetJoin(); e.GetTp() {
		case tipb.ExecType_TypeSelection, tipb.ExecType_TypeProjection:
		case tipb.ExecType_TypeJoin:
			if j.InnerIdx != 1 || j.JoinType == tipb.JoinType_TypeRightOuterJoin || j.JoinType == executor.FullOuterJoin {
				return false
			}
		default:
			return e.GetTp() == tipb.ExecType_TypeTableScan
		}
	}
}

// planTasks gives the scan the plans of all tasks, or returns a declinedError.
func (r *dagRun) planTasks(ctx context.Context) error {
	tasks := r.req.Tasks
	plans, errs := make([][]*columnar.Plan, len(tasks)), slices.Repeat([]error{errNotColumnar}, len(tasks))
	if r.root.Tp == tipb.ExecType_TypeAggregation && r.isDivisible() && !r.hasWrites() && r.columns[0].claimBlocks == nil {
		var planners errgroup.Group
		planners.SetLimit(taskPlanners)
		for i, t := range tasks {
			planners.Go(func() error {
				return executor.Guarded(func() error {
					plans[i], errs[i] = r.columns[0].planTask(ctx, taskRequest(r.req, t))
					return nil
				})
			})
		}
		err := planners.Wait()
		if r.columns[0].taskPlans = slices.Concat(plans...); err != nil {
			return err
		}
	}
	var declined declinedError
	for i, err := range errs {
		if err != nil {
			declined = append(declined, failedTask(tasks[i], err.Error()))
		}
	}
	if declined != nil {
		return declined
	}
	const regionWarnings = 64 // the default of expr.Warnings.Limit; a batch lists as many as its regions would
	w := r.env.Expr.Warnings
	w.Limit = min(cmp.Or(w.Limit, regionWarnings)*(len(tasks)+1), warningsMax)
	r.columns[0].markServed()
	optimization.ParallelAggregation.Applied()
	return nil
}

// planTask plans the ranges of another region, which segments must serve completely. The caller closes the plans, also after an
// error, and checks the safe point. It is safe for concurrent use.
func (s *columnScan) planTask(ctx context.Context, req *coprocessor.Request) (plans []*columnar.Plan, err error) {
	spaces, ok := replicas.SpacesOf(req.Ranges)
	isOther := func(space replicas.KeySpace) bool { return !slices.Contains(s.spaces, space) }
	if !ok || len(req.Ranges) > rangesMax || slices.ContainsFunc(spaces, isOther) {
		return nil, errNotColumnar
	}
	v, err := s.run.e.open(ctx, req, s.run.view.opts.TS)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.close()) }()
	for _, kr := range req.Ranges {
		p, err := s.run.e.opts.Columnar.Store.Plan(&columnar.Scan{Start: kr.Start, End: kr.End, Columns: s.keys, Options: &v.opts})
		if err != nil {
			return plans, err
		}
		if plans = append(plans, p); readsRows(p) {
			return plans, errNotColumnar
		}
	}
	return plans, nil
}
