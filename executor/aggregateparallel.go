package executor

import (
	"context"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// partitionedAgg implements partitioned parallel hash aggregation (optimization.ParallelAggregation).
//
//	input -> hash of the keys -> one table per partition, filled by workers -> partitionedOutput
//
// Precondition: the plan is partitionable, and a groupSample has found many groups. The number of partitions is fixed, so the
// output order does not depend on the number of workers.
//
// The operator's goroutine owns the struct and calls all methods but runWorker. The table of partition i belongs to worker i %
// len(queues) until stop returns. A partitionRows buffer has one owner at a time: it moves from a partition's stage through a queue
// to a worker, and back through free. Only err and aggPartition.bytes are shared, and they are atomic.
type partitionedAgg struct {
	hasher *agg.Hasher
	parts  [aggPartitions]aggPartition
	queues []chan *partitionRows // one per worker
	free   chan *partitionRows
	done   sync.WaitGroup

	buf  []uint64
	rows [aggPartitions][]int32

	ended bool
	err   atomic.Pointer[error] // the first error of a worker
}

const (
	aggPartitions   = 8
	aggDispatchRows = column.BatchSize // rows sent to a worker at a time
	// aggSampleRows is the sample size. Partitioning pays off if the sample has at least one group per aggSampleRatio rows.
	aggSampleRows  = 32 << 10
	aggSampleRatio = 8
	aggSampleBytes = 16 << 20
	// aggSampleBytesMin is the smallest memory allowance that permits a sample, which is not charged to the query. Below it, the
	// aggregation stays serial, so that spilling starts before the limit is exceeded.
	aggSampleBytesMin = 4 << 20
)

// aggPartition holds the table of one partition and the rows that have not been sent to its worker yet.
type aggPartition struct {
	table *groupTable
	stage *partitionRows
	bytes atomic.Int64 // size of table
}

// partitionRows is a buffer of rows that belong to one partition.
type partitionRows struct {
	part int
	cols []*column.Builder
}

// groupSample buffers the first rows of an aggregation until it can estimate the number of groups.
type groupSample struct {
	workers int
	batches []Batch
	rows    int
	bytes   int64
}

// partitionable reports whether the plan can run as a partitionedAgg. It needs GROUP BY and mergeable functions whose updates touch
// no state that is shared between goroutines.
func (p *groupPlan) partitionable() bool {
	return p.groupBy > 0 && p.mergeable() && !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool {
		switch fn.f.Tp {
		case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			return false
		case agg.TypePercentileCont, agg.TypePercentileDisc, tipb.ExprType_VarPop, tipb.ExprType_VarSamp, tipb.ExprType_StddevPop,
			tipb.ExprType_StddevSamp:
			return p.env.Partial // a partial aggregation could split their groups, which changes the digits of a variance
		}
		return true
	})
}

// addSample buffers rows, and ends the sample once it has enough rows or reaches its memory limit.
func (a *aggregation) addSample(ctx context.Context, cols []arrow.Array, rows int) error {
	t := a.trial
	own := column.Compact(Batch{Cols: cols, Rows: rows})
	t.batches, t.rows, t.bytes = append(t.batches, own), t.rows+rows, t.bytes+column.Size(own)
	withinLimit := t.bytes < a.memory.Share(spillShare, aggSampleBytes)
	if t.rows < expr.Threshold(a.plan.env.Expr, aggSampleRows, 2*loweredBatchRows) && withinLimit {
		return nil
	}
	return a.endSample(ctx, withinLimit)
}

// endSample aggregates the buffered rows. If mayPartition is set and they have many groups, it switches to partitioned aggregation
// or to a singletonBypass.
func (a *aggregation) endSample(ctx context.Context, mayPartition bool) error {
	t := a.trial
	if a.trial = nil; t == nil {
		return nil
	}
	if mayPartition {
		hasher, err := agg.NewHasher(a.plan.bytewiseKeys()) // spellings hardly change an estimate
		if err != nil {
			return err
		}
		groups := t.estimateGroups(hasher, a.plan)
		switch unique := 100*groups >= singletonPercent*t.rows; {
		case groups < t.rows/aggSampleRatio, unique && a.gain != nil: // aggBypass needs no buffer
		case unique && a.plan.env.Expr.Enabled(optimization.SingletonBypass):
			return a.startSingletons(ctx, t)
		default:
			if err := a.startPartitions(t.workers); err != nil {
				return err
			}
		}
	}
	for _, b := range t.batches {
		if err := a.addGrouped(ctx, b.Cols, b.Rows); err != nil {
			return err
		}
	}
	return nil
}

func (a *aggregation) startPartitions(workers int) (err error) {
	optimization.ParallelAggregation.Applied()
	a.spread, err = newPartitionedAgg(a.plan, workers)
	return err
}

// estimateGroups estimates the number of distinct keys by counting the occupied slots in a bitmap of their hashes.
func (t *groupSample) estimateGroups(h *agg.Hasher, p *groupPlan) (n int) {
	var slots [8 * aggSampleRows / 64]uint64
	var hashes []uint64
	for _, b := range t.batches {
		hashes = h.Hash(b.Cols[p.keysAt:][:p.groupBy], b.Rows, hashes)
		for _, k := range hashes {
			slots[k/64%uint64(len(slots))] |= 1 << (k % 64)
		}
	}
	for _, slotBits := range slots {
		n += bits.OnesCount64(slotBits)
	}
	return n
}

func newPartitionedAgg(p *groupPlan, workers int) (s *partitionedAgg, err error) {
	s = &partitionedAgg{free: make(chan *partitionRows, 4*aggPartitions)}
	if s.hasher, err = agg.NewLocalHasher(p.keys(), p.env.Expr); err != nil {
		return nil, err
	}
	for i := range s.parts {
		if s.parts[i].table, err = p.newTable(); err != nil {
			return nil, err
		}
		s.parts[i].stage = newPartitionRows(p, i)
	}
	for range cap(s.free) {
		s.free <- newPartitionRows(p, 0)
	}
	for range min(workers, aggPartitions) {
		queue := make(chan *partitionRows, cap(s.free))
		s.queues = append(s.queues, queue)
		s.done.Go(func() { s.runWorker(queue) })
	}
	return s, nil
}

func newPartitionRows(p *groupPlan, part int) *partitionRows {
	r := &partitionRows{part: part}
	for _, ft := range p.types {
		r.cols = append(r.cols, column.NewBuilder(ft, 0))
	}
	return r
}

// runWorker aggregates the buffers of a queue into their partitions' tables. After an error it only recycles them.
func (s *partitionedAgg) runWorker(queue <-chan *partitionRows) {
	for r := range queue {
		p := &s.parts[r.part]
		if s.err.Load() == nil {
			if err := Guarded(func() error { return p.table.add(arrays(r.cols), r.cols[0].Len()) }); err != nil {
				s.err.CompareAndSwap(nil, &err)
			}
			p.bytes.Store(p.table.bytes())
		}
		for _, b := range r.cols {
			b.Reset()
		}
		s.free <- r
	}
}

// add distributes dense rows among the partitions.
func (s *partitionedAgg) add(plan *groupPlan, cols []arrow.Array, rows int) error {
	s.buf = s.hasher.Hash(cols[plan.keysAt:][:plan.groupBy], rows, s.buf)
	for i := range s.rows {
		s.rows[i] = s.rows[i][:0]
	}
	for i, h := range s.buf {
		at := h >> 61 // the top 3 bits select one of the 8 partitions
		s.rows[at] = append(s.rows[at], int32(i))
	}
	for i, list := range s.rows {
		if len(list) == 0 {
			continue
		}
		p := &s.parts[i]
		for c, b := range p.stage.cols {
			if err := appendBounded(b, cols[c], list); err != nil {
				return err
			}
		}
		if p.stage.cols[0].Len() >= expr.Threshold(plan.env.Expr, aggDispatchRows, 4) {
			s.dispatch(i)
		}
	}
	return s.firstError()
}

// dispatch sends the staged rows of a partition to its worker. It blocks until a free buffer is available.
func (s *partitionedAgg) dispatch(part int) {
	p := &s.parts[part]
	s.queues[part%len(s.queues)] <- p.stage
	p.stage = <-s.free
	p.stage.part = part
}

func (s *partitionedAgg) bytes() (n int64) {
	if s == nil {
		return 0
	}
	for i := range s.parts {
		n += s.parts[i].bytes.Load()
		for _, b := range s.parts[i].stage.cols {
			n += b.Bytes()
		}
	}
	return n
}

// finishPartitioned ends the input of a partitioned aggregation, if there is one, and starts its output.
func (a *aggregation) finishPartitioned() error {
	if a.spread == nil {
		return nil
	}
	tables := a.spread.finish()
	if err := a.spread.firstError(); err != nil {
		return err
	}
	a.output = newPartitionedOutput(tables, len(a.spread.queues))
	return nil
}

// finish waits until all rows are aggregated and returns the tables. It is idempotent.
func (s *partitionedAgg) finish() (tables []*groupTable) {
	if !s.ended {
		for i := range s.parts {
			if s.parts[i].stage.cols[0].Len() > 0 {
				s.dispatch(i)
			}
		}
	}
	s.stop()
	for i := range s.parts {
		tables = append(tables, s.parts[i].table)
	}
	return tables
}

// stop closes the queues and waits for the workers.
func (s *partitionedAgg) stop() {
	if s == nil || s.ended {
		return
	}
	s.ended = true
	for _, queue := range s.queues {
		close(queue)
	}
	s.done.Wait()
}

// firstError returns the first error of a worker, or nil.
func (s *partitionedAgg) firstError() error {
	if s == nil {
		return nil
	}
	if err := s.err.Load(); err != nil {
		return *err
	}
	return nil
}

// addPartitioned aggregates dense rows in parallel. If memory runs low, it spills all groups, and the aggregation continues
// serially with one table.
func (a *aggregation) addPartitioned(ctx context.Context, cols []arrow.Array, rows int) error {
	if err := a.spread.add(a.plan, cols, rows); err != nil {
		return err
	}
	tight, err := a.resize(a.bytes())
	if !tight {
		return err
	}
	tables := a.spread.finish()
	if err := a.spread.firstError(); err != nil {
		return err
	}
	a.spread = nil
	groups := 0
	for _, t := range tables {
		a.table, groups = t, groups+t.count
		if err := a.split(ctx, 0); err != nil {
			return err
		}
	}
	a.noteSpill(groups)
	return nil
}
