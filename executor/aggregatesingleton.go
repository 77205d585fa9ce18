package executor

import (
	"context"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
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
type singletonBypass struct {
	hasher  *agg.Hasher
	workers int
	batches []hashedBatch
	rows    int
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

func (b hashedBatch) bytes() int64 { return column.Size(b.Batch) + int64(8*cap(b.hashes)) }

const (
	// repeatSampleStep is the inverse of the fraction of keys whose repetitions are counted.
	repeatSampleStep = 256
	// repeatRatioMax is the inverse of the fraction of rows that may repeat an earlier key. At that point, a quarter of the rows need
	// the hash table, which a single goroutine fills.
	repeatRatioMax = 8
	// singletonPercent is the ratio of estimated groups to rows in a groupSample from which the bypass starts. The estimate is 94 %
	// for unique keys.
	singletonPercent = 90
	// sampledHashBytes is the memory of an element of singletonBypass.sampled.
	sampledHashBytes = 24
)

// add buffers a dense batch that the caller does not reuse.
func (s *singletonBypass) add(p *groupPlan, b Batch) {
	hb := hashedBatch{Batch: b, hashes: s.hasher.Hash(b.Cols[p.keysAt:][:p.groupBy], b.Rows, make([]uint64, 0, b.Rows))}
	for _, h := range hb.hashes {
		if h>>32%repeatSampleStep == 0 {
			s.sampled[h] = struct{}{}
			s.sampledRows++
		}
	}
	s.batches, s.rows, s.size = append(s.batches, hb), s.rows+b.Rows, s.size+hb.bytes()
}

// repeats estimates the number of rows that repeat an earlier key.
func (s *singletonBypass) repeats() int { return (s.sampledRows - len(s.sampled)) * repeatSampleStep }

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
func (a *aggregation) startSingletons(t *groupSample, hasher *agg.Hasher) {
	a.singletons = &singletonBypass{hasher: hasher, workers: t.workers, sampled: map[uint64]struct{}{}}
	for _, b := range t.batches {
		a.singletons.add(a.plan, b)
	}
}

// addSingletons buffers dense rows, and abandons the bypass if it does not pay off or memory runs low.
func (a *aggregation) addSingletons(ctx context.Context, cols []arrow.Array, rows int) error {
	s := a.singletons
	s.add(a.plan, column.Compact(Batch{Cols: cols, Rows: rows}))
	tight, err := a.resize(a.bytes())
	if err != nil || !tight && s.repeats() <= s.rows/repeatRatioMax {
		return err
	}
	if !tight {
		if err := a.startPartitions(s.workers); err != nil {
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
