package executor

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// singletonBypass aggregates input in which most groups have a single row, without partitioning those or a hash table for them
// (optimization.SingletonBypass).
//
//	workers -> buffer with key hashes -> hash occurs once:  the row is finalized as its own group
//	                                     hash may repeat:   the row goes to the radixAggregation
//
// Precondition: the plan has simple states, and its first rows had almost no repeated keys. Equal keys have equal hashes, so a row
// with a unique hash is a whole group. If too many keys repeat after all, or memory runs low, the buffered rows are aggregated as
// usual. Any subset of the keys serves for the hash, which omits the strings for as long as the other keys are nearly unique.
//
// Workers call add. The statement's goroutine does everything else, while no worker adds.
type singletonBypass struct {
	memory *Memory
	keys   []int // those that are hashed, counted from the first key
	sample keySample

	mu             sync.Mutex
	batches        []*hashedBatch
	rows, reviewAt int
	size, peak     int64 // of the batches; size is charged
}

// hashedBatch is a dense batch with the hashes of its keys. In the end, Sel lists its single-row groups.
type hashedBatch struct {
	Batch
	morsel int
	hashes []uint64
}

func (b *hashedBatch) bytes() int64 { return column.Size(b.Batch) + int64(8*b.Rows) }

const (
	// repeatRatioMax is the inverse of the fraction of rows that may repeat an earlier key, and subsetRatioMax that for a subset of
	// the keys.
	repeatRatioMax, subsetRatioMax = 5, 32
	// singletonPercent is the ratio of groups to rows from which the bypass starts.
	singletonPercent = 96
)

// chooseKeys selects the keys with or without the strings, and discards the sample.
func (s *singletonBypass) chooseKeys(p *groupPlan, withStrings bool) {
	s.keys, s.sample = nil, keySample{}
	for i, ft := range p.keys() {
		if withStrings || column.KindOf(ft) != column.Bytes {
			s.keys = append(s.keys, i)
		}
	}
	if s.keys == nil {
		s.chooseKeys(p, true)
	}
}

// keyHasher hashes the keys that a singletonBypass has chosen. It belongs to one worker.
type keyHasher struct {
	*agg.Hasher
	keys int
}

// hash returns the hashes of dense rows of the plan's input.
func (h *keyHasher) hash(p *groupPlan, keys []int, b Batch) (_ []uint64, err error) {
	if h.keys != len(keys) {
		if h.Hasher, err = agg.NewLocalHasher(elementsAt(p.keys(), keys), p.env.Expr); err != nil {
			return nil, err
		}
		h.keys = len(keys)
	}
	return h.Hash(elementsAt(b.Cols[p.keysAt:], keys), b.Rows, make([]uint64, 0, b.Rows)), nil
}

// add buffers a lasting batch, and reports whether review is due.
func (s *singletonBypass) add(b *hashedBatch) bool {
	s.sample.add(b.hashes)
	s.memory.Overdraw(b.bytes())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.batches, s.rows, s.size = append(s.batches, b), s.rows+b.Rows, s.size+b.bytes()
	s.peak = max(s.peak, s.size)
	return s.rows >= s.reviewAt || s.memory.Tight(s.size)
}

// isSelective reports whether a subset of the keys is nearly unique. A frequent value that the sample misses leaves it too small.
func (s *singletonBypass) isSelective() bool {
	return s.sample.repeats() <= s.rows/subsetRatioMax && 4*s.sample.groups() >= 3*s.rows
}

// review reports whether the bypass still pays off. It hashes all keys if a subset has too many repetitions.
func (s *singletonBypass) review(ctx context.Context, p *groupPlan) (pays bool, err error) {
	if s.memory.Tight(s.size) {
		return false, nil
	}
	s.reviewAt = 2 * s.rows
	if len(s.keys) < p.groupBy && !s.isSelective() {
		s.chooseKeys(p, true)
		hashers := make([]keyHasher, p.env.Parallel.Width())
		err = p.env.Parallel.ForEach(ctx, len(s.batches), func(worker, i int) (err error) {
			b := s.batches[i]
			b.hashes, err = hashers[worker].hash(p, s.keys, b.Batch)
			s.sample.add(b.hashes)
			return err
		})
	}
	return s.sample.repeats() <= s.rows/repeatRatioMax, err
}

// morsels returns a morsel for each batch. With release, the bypass gives them up.
func (s *singletonBypass) morsels(p *groupPlan, release bool, open func(*Worker, *hashedBatch) (Operator, error)) *Morsels {
	return &Morsels{fields: p.fields, at: func(i int) (m morsel, ok bool) {
		if i == len(s.batches) {
			return m, false
		}
		b := s.batches[i]
		if release {
			s.batches[i], m.bytes, s.size = nil, b.bytes(), s.size-b.bytes()
			s.memory.Shrink(m.bytes)
		}
		m.open = func(w *Worker) (Operator, error) { return open(w, b) }
		return m, true
	}}
}

func (s *singletonBypass) close() {
	if s != nil {
		s.memory.Shrink(s.size)
		s.batches, s.size = nil, 0
	}
}

// startSingletons begins the bypass, at most once, if its precondition holds.
func (p *parallelAggregation) startSingletons() {
	plan := p.of.plan
	if p.singles == nil && len(p.distinct) == 0 && plan.hasSimpleStates() && plan.env.Expr.Enabled(optimization.SingletonBypass) {
		p.singles = &singletonBypass{memory: plan.env.Memory, reviewAt: expr.Threshold(plan.env.Expr, 4*aggSampleRows, loweredBatchRows)}
		p.singles.chooseKeys(plan, false)
		p.bypassing = true
	}
}

// reviewSingletons abandons the bypass if it does not pay off. last is set at the end of the input.
func (p *parallelAggregation) reviewSingletons(ctx context.Context, last bool) error {
	s := p.singles
	if !p.bypassing || !last && s.rows < s.reviewAt && !s.memory.Tight(s.size) {
		return nil
	}
	if pays, err := s.review(ctx, p.of.plan); err != nil || pays && p.final.parts == nil {
		return err
	}
	p.bypassing = false
	defer s.close()
	return p.partitionSingletons(ctx, nil)
}

// partitionSingletons passes the buffered rows to the final aggregation: those whose keys may repeat, or without a filter all.
func (p *parallelAggregation) partitionSingletons(ctx context.Context, filter *agg.RepeatFilter) error {
	slices.SortStableFunc(p.singles.batches, func(a, b *hashedBatch) int { return cmp.Compare(a.morsel, b.morsel) })
	sinks := make([]*groupSink, p.of.plan.env.Parallel.Width())
	m := p.singles.morsels(p.of.plan, filter == nil, func(w *Worker, b *hashedBatch) (Operator, error) {
		rows := b.Batch
		if filter != nil {
			var repeated []int32
			b.Sel, repeated = filter.Split(b.hashes, nil, nil)
			rows = Batch{Cols: gatherAll(nil, b.Cols, repeated), Rows: len(repeated)}
		}
		if rows.Rows == 0 {
			return NewValues(nil), nil
		}
		return NewValues(nil), sinks[w.Number].addDense(w.team.ctx, rows.Cols, rows.Rows, b.morsel)
	})
	return p.run(ctx, m, func(w *Worker, in Operator) (_ Operator, err error) {
		sinks[w.Number], err = p.newSink(w, nil, p.of.plan.in(w.Env))
		return in, err
	})
}

// finishSingletons ends a bypass after the local tables are flushed. It returns the single-row groups, or nil without a bypass.
func (p *parallelAggregation) finishSingletons(ctx context.Context) (*Morsels, error) {
	if err := p.reviewSingletons(ctx, true); err != nil || !p.bypassing {
		return nil, err
	}
	p.bypassing = false
	s, plan, earlier := p.singles, p.of.plan, p.final.chunks
	filter := agg.NewRepeatFilter(s.rows+p.final.rows, s.sample.repeats())
	s.size += filter.Bytes()
	s.memory.Overdraw(filter.Bytes())
	hashers := make([]keyHasher, plan.env.Parallel.Width())
	err := plan.env.Parallel.ForEach(ctx, len(s.batches)+len(earlier), func(worker, i int) error {
		if i < len(s.batches) {
			filter.Add(s.batches[i].hashes)
			return nil
		}
		hashes, err := hashers[worker].hash(p.final.plan, s.keys, earlier[i-len(s.batches)].Batch)
		filter.Add(hashes)
		return err
	})
	if err != nil {
		return nil, err
	}
	optimization.SingletonBypass.Applied()
	return s.morsels(plan, true, func(w *Worker, b *hashedBatch) (Operator, error) {
		out, err := plan.in(w.Env).ungrouped(b.Batch)
		if out.Sel = b.Sel; err != nil { // it may concern a row that is only a part of its group
			out, err = plan.in(w.Env).ungrouped(column.Compact(b.Batch))
		}
		if len(b.Sel) == out.Rows {
			out.Sel = nil
		}
		return NewValues(plan.fields, out), err
	}), p.partitionSingletons(ctx, filter)
}

// ungrouped returns a group for each row of a dense batch, with its results.
func (p *groupPlan) ungrouped(b Batch) (Batch, error) {
	t, err := p.newStates()
	if err != nil {
		return Batch{}, err
	}
	t.setGroups(b.Rows)
	if err := t.update(groupPerRow(b.Rows), b.Cols); err != nil {
		return Batch{}, err
	}
	cols, err := t.results(0, b.Rows, false)
	return Batch{Cols: append(cols, b.Cols[p.keysAt:][:p.groupBy]...), Rows: b.Rows}, err
}
