package distsql

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// regionBatch is one task, or several that their leader aggregates in one request; coprocessor/regionbatch.go has the protocol.
//
// A batch of several is sent once. If that fails before any row is delivered, it is split into smaller ones, and only single tasks
// are retried. Invariant: each task that has not been answered is in exactly one batch.
type regionBatch []kvclient.Task

// batchRegionsMax bounds the segments that a request pins, and the work that is lost with it.
const batchRegionsMax = 64

// batchesRegions reports whether tasks should be batched. A Governor enforces its limits between requests, so it needs small ones.
func (r *Request) batchesRegions() bool {
	list := r.DAG.Executors
	return r.ManyGroups && r.From == kvclient.FromLeader && r.Governor == nil && len(r.Writes) == 0 &&
		list[0].Tp == tipb.ExecType_TypeTableScan && len(list[len(list)-1].GetAggregation().GetGroupBy()) > 0
}

// batch groups tasks by their leaders and physical tables, if the request allows that.
func (r *Request) batch(tasks []kvclient.Task) (batches []regionBatch) {
	if !r.batchesRegions() {
		return singly(tasks)
	}
	type target struct {
		store uint64
		table string
	}
	open := map[target]int{}
	for _, t := range tasks {
		start := t.Ranges[0].Start
		to := target{t.Region.Leader.GetStoreId(), string(start[:min(len(start), tablekey.TablePrefixLen)])}
		if at, ok := open[to]; ok && len(batches[at]) < batchRegionsMax {
			batches[at] = append(batches[at], t)
		} else {
			open[to], batches = len(batches), append(batches, regionBatch{t})
		}
	}
	return batches
}

func singly(tasks regionBatch) []regionBatch { return slices.Collect(slices.Chunk(tasks, 1)) }

// runUnordered runs all tasks with up to workers requests in flight. It passes each error to fail, which must cancel s.ctx.
func (s *selector) runUnordered(tasks []kvclient.Task, workers int, out *stream, fail func(error)) {
	queue := make(chan regionBatch, len(tasks))
	var pending atomic.Int64
	replace := func(done int, batches []regionBatch) {
		if pending.Add(int64(len(batches)-done)) == 0 {
			close(queue)
		}
		for _, b := range batches {
			queue <- b
		}
	}
	replace(0, s.req.batch(tasks))
	var running sync.WaitGroup
	for range min(workers, len(tasks)) {
		running.Go(func() {
			for b := range queue {
				var rest []regionBatch
				if err := executor.Guarded(func() (err error) { rest, err = s.askBatch(b, out); return err }); err != nil {
					fail(err)
				}
				replace(1, rest)
			}
		})
	}
	running.Wait()
}

// errSplit keeps the client from sending a batch again.
var errSplit = errors.New("the batch of regions must be split")

// askBatch has all of b answered, or none of it. In the second case, it returns smaller batches with the same tasks.
func (s *selector) askBatch(b regionBatch, out *stream) ([]regionBatch, error) {
	if len(b) == 1 {
		return nil, s.askAll(b[0], out)
	}
	var sent bool
	var last *coprocessor.Response
	once := func(
		ctx context.Context, st kvclient.Store, req *coprocessor.Request,
	) (_ *coprocessor.Response, delivered bool, err error) {
		if !sent {
			sent = true
			if last, delivered, err = s.call(out)(ctx, st, req); err != nil || delivered || !isRefusal(last) {
				return last, delivered, err
			}
		}
		return nil, false, kvclient.Permanent(errSplit)
	}
	req := &coprocessor.Request{Tp: dag.RequestSelect, Data: s.data, Tasks: b.storeTasks()}
	switch resp, rest, err := s.snap.Query(s.ctx, s.client.NewBackoff(), b[0], req, once); {
	case err == nil && len(rest) == 0:
		return nil, s.finish(resp)
	case err == nil, errors.Is(err, errSplit), errors.Is(err, executor.ErrNoRoom) && s.req.Env != nil:
		return b.split(last), nil
	default:
		return nil, err
	}
}

// isRefusal reports whether a store has declined some tasks of a batch, or the batch as such.
func isRefusal(resp *coprocessor.Response) bool {
	if len(resp.BatchResponses) > 0 {
		return resp.RegionError != nil
	}
	return resp.OtherError != ""
}

// storeTasks returns all tasks but the first, which is the request itself. Their IDs are their positions.
func (b regionBatch) storeTasks() (tasks []*coprocessor.StoreBatchTask) {
	for i, t := range b[1:] {
		task := &coprocessor.StoreBatchTask{
			TaskId: uint64(i + 1), RegionId: t.Region.Meta.Id, RegionEpoch: t.Region.Meta.RegionEpoch, Peer: t.Region.Leader,
		}
		for _, kr := range t.Ranges {
			task.Ranges = append(task.Ranges, &coprocessor.KeyRange{Start: kr.Start, End: kr.End})
		}
		tasks = append(tasks, task)
	}
	return tasks
}

// split separates the tasks that have failed according to resp, which may be nil. If it names none, all are separated.
func (b regionBatch) split(resp *coprocessor.Response) (batches []regionBatch) {
	failed := map[uint64]bool{0: resp.GetLocked() != nil || resp.GetRegionError() != nil && len(resp.BatchResponses) == 0}
	for _, task := range resp.GetBatchResponses() {
		failed[task.GetTaskId()] = true
	}
	var others regionBatch
	for i, t := range b {
		if failed[uint64(i)] {
			batches = append(batches, regionBatch{t})
		} else {
			others = append(others, t)
		}
	}
	if len(batches) == 0 || len(others) == 0 {
		return singly(b)
	}
	return append(batches, others)
}
