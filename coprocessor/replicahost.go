package coprocessor

import (
	"cmp"
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/mvcc"
)

// Replicas returns the manager of the store's columnar replicas, which may be nil.
func (e *Endpoint) Replicas() *replicas.Manager { return e.replicas }

// announce serves a dag.RequestColumns.
func (e *Endpoint) announce(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	plan, err := DecodeDAG(req.Data)
	if err != nil {
		return nil, err
	}
	if err := e.replicas.Announce(ctx, plan, req.Ranges); err != nil {
		return nil, err
	}
	return new(coprocessor.Response), prepareCollations(plan.Executors[0].TblScan.GetColumns())
}

// prepareCollations builds the tables for the text of a large table before its first query.
func prepareCollations(columns []*tipb.ColumnInfo) error {
	for _, c := range columns {
		if !value.IsBytewise(c.Collation) {
			coll, err := value.CollatorByID(c.Collation)
			if err != nil {
				return err
			}
			textbatch.Prepare(coll)
		}
	}
	return nil
}

// openRange implements replicas.Host.Open.
func (e *Endpoint) openRange(
	ctx context.Context, region *kvrpcpb.Context, start, end []byte, ts uint64,
) (storage.Snapshot, *mvcc.ReadOptions, error) {
	v, err := e.open(ctx, &coprocessor.Request{Context: region, Ranges: []*coprocessor.KeyRange{{Start: start, End: end}}}, ts)
	if err != nil {
		return nil, nil, err
	}
	return v.snap, &v.opts, nil
}

func (e *Endpoint) isBusy(now time.Time) bool {
	return e.Running() > 0 || e.opts.Scheduler.Priorities.Outranked(priority.Low, now)
}

// buildSlot implements replicas.Slot.
type buildSlot struct{ *scheduler.Slot }

func (e *Endpoint) newBuildSlot(request *kvrpcpb.Context) replicas.Slot {
	slot := e.opts.Scheduler.NewSlot(priorityOf(request))
	slot.Background = request == nil
	return buildSlot{slot}
}

func (b buildSlot) Yield(ctx context.Context) error {
	if err := b.Acquire(ctx); err != nil {
		return err
	}
	return cmp.Or(b.Slot.Yield(ctx), ctx.Err())
}

func (b buildSlot) Spare() (release func()) {
	if spare := b.Slot.Spare(); spare != nil {
		return spare.Release
	}
	return nil
}
