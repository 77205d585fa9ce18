package coprocessor

import (
	"context"
	"math"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/storage"
)

// freeBatches is how many batches a request may read before it needs a slot. Scans begin with small ones: a request of some hundred
// rows is over by then, and would have waited, and been woken, more than once.
const freeBatches = 8

// NewScheduler returns a scheduler with the concurrency and the clock of o.
func (o *Options) NewScheduler() *scheduler.Scheduler {
	return scheduler.New(scheduler.Options{Slots: max(o.Concurrency, 0), Now: o.Now, Sleep: o.Sleep})
}

// priorityOf is how urgent a request is.
func priorityOf(pb *kvrpcpb.Context) priority.Priority {
	return priority.Priority(pb.GetResourceControlContext().GetOverridePriority())
}

// queue returns the slot of a request, not held yet. A request that asks for it is refused when it would have to wait
// longer than it is ready to.
func (e *Endpoint) queue(pb *kvrpcpb.Context) (*scheduler.Slot, error) {
	wait := e.opts.Scheduler.Wait().Milliseconds()
	if limit := pb.GetBusyThresholdMs(); limit > 0 && wait > int64(limit) {
		return nil, &storage.RegionError{Pb: &errorpb.Error{
			Message: "the server is busy: queries wait for others",
			ServerIsBusy: &errorpb.ServerIsBusy{
				Reason: "estimated wait time exceeds threshold", EstimatedWaitMs: uint32(min(wait, math.MaxUint32)),
			},
		}}
	}
	return e.opts.Scheduler.NewSlot(priorityOf(pb)), nil
}

// acquire is queue, and then waits for the slot.
func (e *Endpoint) acquire(ctx context.Context, pb *kvrpcpb.Context) (*scheduler.Slot, error) {
	slot, err := e.queue(pb)
	if err != nil {
		return nil, err
	}
	return slot, slot.Acquire(ctx)
}

// workersOf returns a request's share of the idle cores.
func (e *Endpoint) workersOf(pb *kvrpcpb.Context) scheduler.Query {
	return e.opts.Scheduler.Query(priorityOf(pb)).AtMost(e.opts.Concurrency)
}
