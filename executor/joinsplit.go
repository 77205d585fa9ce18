package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

// joinSplit takes a join apart whose build side does not fit in memory. The rows of both sides go to files by a hash of
// their keys; then each pair of files is joined by a join of its own, whose build side may be split further by other bits
// of the hash. All that a row can match is in its pair; so the parts' results together are the result. What a null-aware
// join wants to know of the whole build side, whether it has rows and NULLs, is told to each part.
//
// No hash divides the rows of one key, or those of a join without keys. Such a pair is a blockJoin.
type joinSplit struct {
	join  *hashJoin
	depth int

	keys    int         // the number of keys that are hashed: all or none
	parts   *partitions // of the side being read
	sides   [2][]*spill.Run
	peaks   [fanOut]int64 // of the memory of each pair
	started bool
	next    int       // the pair that comes next
	part    *pairJoin // the pair being joined by the statement's goroutine
}

// Places of sides.
const (
	sideBuild = iota
	sideProbe
)

// active reports whether rows of the build side have gone to files.
func (s *joinSplit) active() bool { return s != nil && s.started }

// beginSide begins the files of a side.
func (s *joinSplit) beginSide(in Operator) {
	j := s.join
	if s.started = true; !j.nullAware || j.cond == nil { // otherwise a row with a NULL key meets all rows of the other side
		s.keys = len(j.build.keyTypes)
	}
	s.parts = newPartitions(&j.account, in.Fields(), j.build.keyTypes[:s.keys], s.depth)
}

// splitBuild moves the collected rows of the build side to files.
func (s *joinSplit) splitBuild(ctx context.Context) error {
	b := s.join.build
	if s.parts == nil {
		s.beginSide(b.in)
	}
	for _, rows := range b.rows.all() {
		keys, err := b.converted(elementsAt(rows.Cols, b.rows.places))
		if err != nil {
			return err
		}
		rows, keys = s.useful(Batch{Cols: rows.Cols[:b.rows.inputs], Rows: rows.Rows}, keys[:s.keys])
		if err := s.parts.addLater(ctx, s.workers(), rows, keys); err != nil {
			return err
		}
	}
	err := s.parts.addPending(ctx, s.workers())
	b.rows.reset()
	b.refused = nil // the conditions are looked at again
	return cmp.Or(err, s.join.set(s.parts.bytes()))
}

func (s *joinSplit) workers() scheduler.Query {
	return s.join.env.workersFor(optimization.ParallelJoin)
}

// useful selects the rows of the build side but for those that no result depends on: they have NULL in a key and are not
// put out themselves.
func (s *joinSplit) useful(all Batch, keys []arrow.Array) (Batch, []arrow.Array) {
	b := s.join.build
	if !slices.ContainsFunc(keys, hasNulls) {
		b.elsewhere.rows = b.elsewhere.rows || all.Rows > 0
		return all, keys
	}
	sel := make([]int32, 0, all.Rows)
	for r := range int32(all.Rows) {
		if !anyNull(keys, int(r)) {
			sel = append(sel, r)
		}
	}
	b.elsewhere.rows = b.elsewhere.rows || len(sel) > 0
	b.elsewhere.nulls = b.elsewhere.nulls || len(sel) < all.Rows
	if s.join.buildKept() {
		return all, keys
	}
	all.Sel = sel
	return all, gatherAll(nil, keys, sel)
}

// finishBuild ends the build side.
func (s *joinSplit) finishBuild(ctx context.Context) error {
	if err := s.splitBuild(ctx); err != nil {
		return err
	}
	b := s.join.build
	b.grouper, b.cols, b.order, b.starts, b.nulls = nil, nil, nil, nil, nil
	return s.finishSide(sideBuild)
}

// finishSide ends the files of the side being read.
func (s *joinSplit) finishSide(side int) (err error) {
	if s.sides[side], err = s.parts.finishAll(); err != nil {
		return err
	}
	s.parts = nil
	return s.join.set(0)
}

// splitProbe reads the other side to its end. The pairs then reserve memory only for the operand tables that it needs.
func (s *joinSplit) splitProbe(ctx context.Context) error {
	j := s.join
	s.beginSide(j.probe.in)
	in, index, nulls := ReadInParallel(j.probe.in, j.env), newNullAwareIndex(j), map[operandSet]bool{0: true}
	err := EachBatch(ctx, &in, func(b Batch) error {
		index.noteNulls(b, nulls)
		return s.addProbe(ctx, retain(b, &in))
	})
	if err = cmp.Or(err, in.stop()); err == nil {
		err = s.parts.addPending(ctx, s.workers())
	}
	if j.build.operandTables = min(j.build.operandTables, len(nulls)); err != nil {
		return err
	}
	return s.finishSide(sideProbe)
}

// addProbe takes a lasting batch.
func (s *joinSplit) addProbe(ctx context.Context, b Batch) (err error) {
	p := s.join.probe
	if p.filter != nil && !p.keep {
		if b.Sel, err = p.filter.Apply(b); err != nil {
			return err
		}
		b.Sel = slices.Clone(b.Sel)
	}
	if b.Len() == 0 {
		return nil
	}
	if err := p.evalKeys(b); err != nil {
		return err
	}
	keys := column.Compact(Batch{Cols: p.values[:s.keys], Rows: b.Len()})
	return cmp.Or(s.parts.addLater(ctx, s.workers(), b, keys.Cols), s.join.set(s.parts.bytes()))
}

// nextBatch gives the results of one pair after another. Workers join several at a time if memory allows it.
func (s *joinSplit) nextBatch(ctx context.Context) (b Batch, err error) {
	for j := s.join; err == nil; {
		if b, err = j.parallel.next(ctx); !errors.Is(err, io.EOF) {
			return b, err
		}
		if s.part != nil {
			if b, err = s.part.Next(ctx); !errors.Is(err, io.EOF) {
				return b, err
			}
			err, s.part = s.part.Close(), nil
			continue
		}
		if s.next == fanOut {
			break
		}
		if width := s.pairsAtOnce(); width > 1 {
			err = j.parallel.start(ctx, s.morsels(width), j.env, optimization.ParallelJoin)
			continue
		}
		if s.part, err = s.open(s.next, j.env); err == nil && j.parallel.accepted {
			AcceptMorsels(s.part.Operator)
		}
		s.next++
	}
	if errors.Is(err, io.EOF) { // no worker runs
		s.join.peak = max(s.join.peak, slices.Max(s.peaks[:]))
	}
	return Batch{}, err
}

// pairsAtOnce returns how many of the remaining pairs have room for their tables in a quarter of the query's memory.
func (s *joinSplit) pairsAtOnce() int {
	if !s.join.canUseWorkers() || s.keys == 0 {
		return 1
	}
	largest := int64(1)
	for _, run := range s.sides[sideBuild][s.next:] {
		largest = max(largest, run.RawBytes()+run.Rows()*(s.join.build.rowBytes()+int64(8*len(s.join.build.in.Fields()))))
	}
	return int(min(s.join.env.Memory.Share(2*spillAbove, math.MaxInt64)/largest, int64(fanOut-s.next)))
}

// morsels hands over the remaining pairs. A pair that does not fit after all is split again by its worker.
func (s *joinSplit) morsels(width int) *Morsels {
	first := s.next
	s.next = fanOut
	m := numberedMorsels(s.join.fields, fanOut-first, func(w *Worker, i int) (Operator, error) {
		env := *w.Env
		env.Spill = s.join.env.Spill
		part, err := s.open(first+i, &env)
		if err != nil {
			return nil, err
		}
		part.retains = true
		return part, nil
	})
	m.width = width
	return m
}

// pairJoin joins a pair of files, and removes them when it is closed.
type pairJoin struct {
	Operator
	split   *joinSplit
	pair    int
	retains bool // its batches are lasting
}

// open begins a pair. It may be called for different pairs concurrently.
func (s *joinSplit) open(pair int, env *Env) (*pairJoin, error) {
	build, probe := s.sides[sideBuild][pair], s.sides[sideProbe][pair]
	if build.Rows()+probe.Rows() == 0 {
		return &pairJoin{Operator: NewValues(s.join.fields), split: s, pair: pair}, nil
	}
	b, err := newRunSource(s.join.build.in.Fields(), build)
	if err != nil {
		return nil, err
	}
	all := int64(0)
	for _, run := range s.sides[sideBuild] {
		all += run.Rows()
	}
	if s.depth+1 == maxSplits || 2*build.Rows() > all {
		return &pairJoin{Operator: newBlockJoin(s.join, b, build.Rows(), probe, env), split: s, pair: pair}, nil
	}
	p, err := newRunSource(s.join.probe.in.Fields(), probe)
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	part, err := s.join.over(b, p, env)
	if err != nil {
		return nil, errors.Join(err, b.Close(), p.Close())
	}
	part.split.depth = s.depth + 1
	return &pairJoin{Operator: part, split: s, pair: pair}, nil
}

func (p *pairJoin) Next(ctx context.Context) (Batch, error) {
	b, err := p.Operator.Next(ctx)
	if err == nil && p.retains {
		b = retain(b, p.Operator)
	}
	return b, err
}

func (p *pairJoin) Close() error {
	s := p.split
	if j, ok := p.Operator.(interface{ memoryMax() int64 }); ok {
		s.peaks[p.pair] = j.memoryMax()
	}
	return errors.Join(p.Operator.Close(), s.sides[sideBuild][p.pair].Remove(), s.sides[sideProbe][p.pair].Remove())
}

func (s *joinSplit) close() error {
	if s == nil {
		return nil
	}
	var err error
	if s.part != nil {
		err = s.part.Close()
		s.part = nil
	}
	return errors.Join(err, s.parts.abort(), removeRuns(s.sides[sideBuild]), removeRuns(s.sides[sideProbe]))
}
