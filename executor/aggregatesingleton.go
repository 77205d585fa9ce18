package executor

import (
	"context"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// singletonBypass aggregates input in which most groups have a single row, without a hash table for those
// (optimization.SingletonBypass).
//
//	input -> buffer with key hashes -> hash occurs once:  the row is finalized as its own group
//	                                   hash may repeat:   the row goes to the hash table
//
// Precondition: the plan is partitionable, and a groupSample has found almost no repeated keys. Equal keys have equal hashes, so a
// row with a unique hash is a whole group. If too many keys repeat after all, or memory runs low, the buffered rows are aggregated
// as usual.
//
// Any subset of the keys serves for the hash. It therefore omits the strings for as long as the other keys are nearly unique.
type singletonBypass struct {
	keys    []int         // the columns that are hashed
	hashers []*agg.Hasher // one for each worker
	batches []hashedBatch
	hashed  int // the first batches have hashes
	rows    int // of these
	size    int64

	sampled     map[uint64]struct{} // the hashes that are multiples of repeatSampleStep
	sampledRows int

	filter           *agg.RepeatFilter // set at the end of the input
	single, repeated []int32
}

// hashedBatch is a dense batch with the hashes of its keys.
type hashedBatch struct {
	Batch
	hashes []uint64
}

func (b hashedBatch) bytes() int64 { return column.Size(b.Batch) + int64(8*b.Rows) }

const (
	// repeatSampleStep is the inverse of the fraction of keys whose repetitions are counted.
	repeatSampleStep = 256
	// repeatRatioMax is the inverse of the fraction of rows that may repeat an earlier key. At that point, up to 40 % of the rows need
	// the hash table, which a single goroutine fills.
	repeatRatioMax = 5
	// subsetRatioMax is repeatRatioMax for a subset of the keys.
	subsetRatioMax = 32
	// hashBatches is the number of batches that the workers hash at a time.
	hashBatches = 16
	// singletonPercent is the ratio of estimated groups to rows in a groupSample from which the bypass starts. The estimate is 94 %
	// for unique keys.
	singletonPercent = 90
	// sampledHashBytes is the memory of an element of singletonBypass.sampled.
	sampledHashBytes = 24
)

// add buffers a dense batch that the caller does not reuse.
func (s *singletonBypass) add(b Batch) {
	hb := hashedBatch{Batch: b}
	s.batches, s.size = append(s.batches, hb), s.size+hb.bytes()
}

// chooseKeys discards all hashes, and prepares for those of the keys with or without the strings.
func (s *singletonBypass) chooseKeys(p *groupPlan, withStrings bool) (err error) {
	var types []*tipb.FieldType
	s.keys, s.hashed, s.rows, s.sampled, s.sampledRows = nil, 0, 0, map[uint64]struct{}{}, 0
	for i, ft := range p.keys() {
		if withStrings || column.KindOf(ft) != column.Bytes {
			s.keys, types = append(s.keys, p.keysAt+i), append(types, ft)
		}
	}
	if types == nil {
		return s.chooseKeys(p, true)
	}
	for i := 0; i < len(s.hashers) && err == nil; i++ {
		s.hashers[i], err = agg.NewLocalHasher(types, p.env.Expr)
	}
	return err
}

// hash computes the missing hashes.
func (s *singletonBypass) hash(ctx context.Context, p *groupPlan) error {
	batches := s.batches[s.hashed:]
	err := p.env.Parallel.ForEach(ctx, len(batches), func(worker, i int) error {
		b := &batches[i]
		b.hashes = s.hashers[worker].Hash(pickColumns(b.Cols, s.keys), b.Rows, slices.Grow(b.hashes[:0], b.Rows))
		return nil
	})
	if err != nil {
		return err
	}
	for _, b := range batches {
		s.sample(b.hashes)
	}
	if s.hashed = len(s.batches); len(s.keys) == p.groupBy || s.isSelective() {
		return nil
	}
	if err := s.chooseKeys(p, true); err != nil {
		return err
	}
	return s.hash(ctx, p)
}

func (s *singletonBypass) sample(hashes []uint64) {
	s.rows += len(hashes)
	for _, h := range hashes {
		if h>>32%repeatSampleStep == 0 {
			s.sampled[h] = struct{}{}
			s.sampledRows++
		}
	}
}

// repeats estimates the number of rows that repeat an earlier key.
func (s *singletonBypass) repeats() int { return (s.sampledRows - len(s.sampled)) * repeatSampleStep }

// isSelective reports whether a subset of the keys is nearly unique. A frequent value that the sample misses leaves it too small.
func (s *singletonBypass) isSelective() bool {
	return s.repeats() <= s.rows/subsetRatioMax && 4*repeatSampleStep*len(s.sampled) >= 3*s.rows
}

// pop removes and returns the oldest batch.
func (s *singletonBypass) pop() hashedBatch {
	b := s.batches[0]
	s.batches[0], s.batches, s.size = hashedBatch{}, s.batches[1:], s.size-b.bytes()
	return b
}

func (s *singletonBypass) bytes() int64 {
	if s == nil {
		return 0
	}
	n := s.size + int64(sampledHashBytes*len(s.sampled))
	if s.filter != nil {
		n += s.filter.Bytes()
	}
	return n
}

// startSingletons begins a singletonBypass with the rows of the sample.
func (a *aggregation) startSingletons(ctx context.Context, t *groupSample) error {
	a.singletons = &singletonBypass{hashers: make([]*agg.Hasher, t.workers)}
	for _, b := range t.batches {
		a.singletons.add(b)
	}
	if err := a.singletons.chooseKeys(a.plan, false); err != nil {
		return err
	}
	return a.singletons.hash(ctx, a.plan)
}

// addSingletons buffers dense rows. It copies them unless they are stable.
func (a *aggregation) addSingletons(ctx context.Context, b Batch, stable bool) error {
	if !stable {
		b = column.Compact(b)
	}
	s := a.singletons
	s.add(b)
	tight, err := a.resize(a.bytes())
	if err != nil || !tight && len(s.batches)-s.hashed < expr.Threshold(a.plan.env.Expr, hashBatches, 2) {
		return err
	}
	return a.reviewSingletons(ctx, tight)
}

// reviewSingletons hashes the buffered rows, if there are any. It abandons the bypass if that does not pay off or memory is tight.
func (a *aggregation) reviewSingletons(ctx context.Context, tight bool) error {
	s := a.singletons
	if s == nil {
		return nil
	}
	if !tight {
		if err := s.hash(ctx, a.plan); err != nil || s.repeats() <= s.rows/repeatRatioMax {
			return err
		}
		if err := a.startPartitions(len(s.hashers)); err != nil {
			return err
		}
	}
	for len(s.batches) > 0 {
		if err := checkpoint(ctx); err != nil {
			return err
		}
		b := s.pop()
		if err := a.addGrouped(ctx, b.Cols, b.Rows); err != nil {
			return err
		}
	}
	a.singletons = nil
	return nil
}

// nextSingletons returns the next single-row groups after the end of the input, and adds the other rows to the table. At io.EOF
// the table is complete.
func (a *aggregation) nextSingletons(ctx context.Context) (Batch, error) {
	s := a.singletons
	if s == nil {
		return Batch{}, io.EOF
	}
	if s.filter == nil {
		s.filter = agg.NewRepeatFilter(s.rows, s.repeats())
		for _, b := range s.batches {
			if err := checkpoint(ctx); err != nil {
				return Batch{}, err
			}
			s.filter.Add(b.hashes)
		}
	}
	for len(s.batches) > 0 {
		if err := checkpoint(ctx); err != nil {
			return Batch{}, err
		}
		b := s.pop()
		s.single, s.repeated = s.filter.Split(b.hashes, s.single, s.repeated)
		out, ok := a.plan.finalizeRows(b.Batch)
		if !ok {
			s.single, s.repeated = s.single[:0], append(s.repeated, s.single...)
			slices.Sort(s.repeated)
		}
		if len(s.repeated) > 0 {
			if err := a.add(ctx, gatherAll(nil, b.Cols, s.repeated), len(s.repeated), 0); err != nil {
				return Batch{}, err
			}
			out.Sel = slices.Clone(s.single)
		}
		if len(s.single) > 0 {
			a.usage.Record(optimization.SingletonBypass)
			return out, nil
		}
	}
	a.singletons = nil
	if err := a.finish(ctx, 0); err != nil {
		return Batch{}, err
	}
	return Batch{}, io.EOF
}

// finalizeRows returns the results for a dense batch as if each row were a group. ok is false if that fails for some row. The
// rows must then be grouped, which reports the error unless it arose only because the row is a part of its group.
func (p *groupPlan) finalizeRows(b Batch) (out Batch, ok bool) {
	out, err := p.ungrouped(b, false)
	return out, err == nil
}

// ungrouped returns a group for each row of a dense batch: its results, or with state its partial state.
func (p *groupPlan) ungrouped(b Batch, state bool) (Batch, error) {
	t, err := p.newStates()
	if err != nil {
		return Batch{}, err
	}
	t.setGroups(b.Rows)
	if err := t.update(groupPerRow(b.Rows), b.Cols); err != nil {
		return Batch{}, err
	}
	cols, err := t.results(0, b.Rows, state)
	return Batch{Cols: append(cols, b.Cols[p.keysAt:][:p.groupBy]...), Rows: b.Rows}, err
}
