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

// spreadGroups are the groups of an aggregation that has very many: their hash cuts them into parts, each with a table of its own, which
// several goroutines fill. The number of parts is always the same, so that groups come out in an order that does not depend on
// how many goroutines there are.
type spreadGroups struct {
	hasher *agg.Hasher
	parts  [spreadParts]spreadPart
	queues []chan *groupRows // of the goroutines
	free   chan *groupRows
	done   sync.WaitGroup

	buf  []uint64
	rows [spreadParts][]int32

	ended bool
	err   atomic.Pointer[error] // the first
}

const (
	spreadParts = 8
	spreadRows  = column.BatchSize // that go to a table at a time
	// trialRows are looked at before groups are spread; it is worth while where trialShare of them are groups of their own.
	trialRows  = 32 << 10
	trialShare = 8
	trialBytes = 16 << 20
	// trialLeast is what these rows may take at least. They are not accounted for: with less memory groups are not spread, and go to files in time.
	trialLeast = 4 << 20
)

// spreadPart is a part's table, and its rows that are yet to be handed over.
type spreadPart struct {
	table *groupTable
	stage *groupRows
	bytes atomic.Int64 // of the table
}

// groupRows are rows of a part.
type groupRows struct {
	part int
	cols []*column.Builder
}

// groupTrial keeps the first rows of an aggregation until it is known whether its groups are many.
type groupTrial struct {
	workers int
	batches []Batch
	rows    int
	bytes   int64
}

// spreads tells plans whose groups can be spread: the functions are those whose state one goroutine changes without touching anything
// that others do.
func (p *groupPlan) spreads() bool {
	return p.groupBy > 0 && p.mergeable() && !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool {
		switch fn.f.Tp {
		case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			return false
		}
		return true
	})
}

// try keeps rows until there are enough to know whether to spread them.
func (a *aggregation) try(ctx context.Context, cols []arrow.Array, rows int) error {
	t := a.trial
	own := column.Compact(Batch{Cols: cols, Rows: rows})
	t.batches, t.rows, t.bytes = append(t.batches, own), t.rows+rows, t.bytes+column.Size(own)
	few := t.bytes < a.memory.Share(spillShare, trialBytes)
	if t.rows < expr.Threshold(a.plan.env.Expr, trialRows, 2*loweredBatchRows) && few {
		return nil
	}
	return a.endTrial(ctx, few)
}

// endTrial groups the rows that were kept: it spreads them if it may, and they are of many groups.
func (a *aggregation) endTrial(ctx context.Context, many bool) (err error) {
	t := a.trial
	if a.trial = nil; t == nil {
		return nil
	}
	if many {
		if a.spread, err = newSpreadGroups(a.plan, t.workers); err != nil {
			return err
		}
		if t.groups(a.spread.hasher, a.plan) < t.rows/trialShare {
			a.spread.stop()
			a.spread = nil
		} else {
			optimization.ParallelAggregation.Applied()
		}
	}
	for _, b := range t.batches {
		if a.spread != nil { // a spill ends the parallel phase
			err = a.addSpread(ctx, b.Cols, b.Rows)
		} else {
			err = a.add(ctx, b.Cols, b.Rows, 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// groups estimates how many groups the rows are of: it counts the places in a list that their hashes have.
func (t *groupTrial) groups(h *agg.Hasher, p *groupPlan) (n int) {
	var places [8 * trialRows / 64]uint64
	var hashes []uint64
	for _, b := range t.batches {
		hashes = h.Hash(b.Cols[p.keysAt:][:p.groupBy], b.Rows, hashes)
		for _, k := range hashes {
			places[k/64%uint64(len(places))] |= 1 << (k % 64)
		}
	}
	for _, word := range places {
		n += bits.OnesCount64(word)
	}
	return n
}

func newSpreadGroups(p *groupPlan, workers int) (s *spreadGroups, err error) {
	s = &spreadGroups{free: make(chan *groupRows, 4*spreadParts)}
	if s.hasher, err = agg.NewHasher(p.keys()); err != nil {
		return nil, err
	}
	for i := range s.parts {
		if s.parts[i].table, err = p.newTable(); err != nil {
			return nil, err
		}
		s.parts[i].stage = newGroupRows(p, i)
	}
	for range cap(s.free) {
		s.free <- newGroupRows(p, 0)
	}
	for range min(workers, spreadParts) {
		queue := make(chan *groupRows, cap(s.free))
		s.queues = append(s.queues, queue)
		s.done.Go(func() { s.fill(queue) })
	}
	return s, nil
}

func newGroupRows(p *groupPlan, part int) *groupRows {
	r := &groupRows{part: part}
	for _, ft := range p.types {
		r.cols = append(r.cols, column.NewBuilder(ft, 0))
	}
	return r
}

// fill puts the rows of a queue into their tables.
func (s *spreadGroups) fill(queue <-chan *groupRows) {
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

// add takes dense rows.
func (s *spreadGroups) add(plan *groupPlan, cols []arrow.Array, rows int) error {
	s.buf = s.hasher.Hash(cols[plan.keysAt:][:plan.groupBy], rows, s.buf)
	for i := range s.rows {
		s.rows[i] = s.rows[i][:0]
	}
	for i, h := range s.buf {
		at := h >> 61 // spreadParts are eight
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
		if p.stage.cols[0].Len() >= expr.Threshold(plan.env.Expr, spreadRows, 4) {
			s.hand(i)
		}
	}
	return s.failed()
}

// hand gives the rows of a part to its goroutine.
func (s *spreadGroups) hand(part int) {
	p := &s.parts[part]
	s.queues[part%len(s.queues)] <- p.stage
	p.stage = <-s.free
	p.stage.part = part
}

func (s *spreadGroups) bytes() (n int64) {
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

// finishSpread ends the input of spread groups, if there are any, and begins to put them out.
func (a *aggregation) finishSpread() error {
	if a.spread == nil {
		return nil
	}
	tables := a.spread.finish()
	if err := a.spread.failed(); err != nil {
		return err
	}
	a.output = newSpreadOutput(tables, len(a.spread.queues))
	return nil
}

// finish waits until all rows are in the tables, and returns these. It may be called again.
func (s *spreadGroups) finish() (tables []*groupTable) {
	if !s.ended {
		for i := range s.parts {
			if s.parts[i].stage.cols[0].Len() > 0 {
				s.hand(i)
			}
		}
	}
	s.stop()
	for i := range s.parts {
		tables = append(tables, s.parts[i].table)
	}
	return tables
}

// stop ends the goroutines.
func (s *spreadGroups) stop() {
	if s == nil || s.ended {
		return
	}
	s.ended = true
	for _, queue := range s.queues {
		close(queue)
	}
	s.done.Wait()
}

// failed is what went wrong in a goroutine.
func (s *spreadGroups) failed() error {
	if s == nil {
		return nil
	}
	if err := s.err.Load(); err != nil {
		return *err
	}
	return nil
}

// addSpread takes dense rows. Where memory is tight, all groups go to files, and what comes then is for one table again.
func (a *aggregation) addSpread(ctx context.Context, cols []arrow.Array, rows int) error {
	if err := a.spread.add(a.plan, cols, rows); err != nil {
		return err
	}
	tight, err := a.resize(a.spread.bytes())
	if !tight {
		return err
	}
	tables := a.spread.finish()
	if err := a.spread.failed(); err != nil {
		return err
	}
	a.spread = nil
	for _, t := range tables {
		a.table = t
		if err := a.split(ctx, 0); err != nil {
			return err
		}
	}
	return nil
}
