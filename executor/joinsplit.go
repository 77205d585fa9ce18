package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// joinSplit takes a join apart whose build side does not fit in memory. The rows of both sides go to files by a hash of
// their keys; then each pair of files is joined by a join of its own, whose build side may be split further by other bits
// of the hash. All that a row can match is in its pair; so the parts' results together are the result. What a null-aware
// join wants to know of the whole build side, whether it has rows and NULLs, is told to each part.
//
// No hash divides the rows of one key. So a pair whose build side is too large builds from its probe side if that is smaller (role
// reversal).
type joinSplit struct {
	join  *hashJoin
	depth int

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

// possible reports whether rows of the build side may go to files.
func (s *joinSplit) possible() bool { return s != nil && s.depth < maxSplits }

// active reports whether they have.
func (s *joinSplit) active() bool { return s != nil && s.started }

// splitBuild moves the collected rows of the build side to files.
func (s *joinSplit) splitBuild() (err error) {
	b := s.join.build
	s.started = true
	if s.parts == nil {
		if s.parts, err = newPartitions(&s.join.account, b.in.Fields(), b.keyTypes, s.depth); err != nil {
			return err
		}
	}
	for _, rows := range b.rows.all() {
		keys, err := b.converted(elementsAt(rows.Cols, b.rows.places))
		if err != nil {
			return err
		}
		if err := s.parts.add(s.useful(Batch{Cols: rows.Cols[:b.rows.inputs], Rows: rows.Rows}, keys)); err != nil {
			return err
		}
	}
	b.rows.reset()
	b.refused = nil // the conditions are looked at again
	return s.join.set(s.parts.bytes())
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
func (s *joinSplit) finishBuild() error {
	if err := s.splitBuild(); err != nil {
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

// splitProbe reads the other side to its end.
func (s *joinSplit) splitProbe(ctx context.Context) (err error) {
	p := s.join.probe
	if s.parts, err = newPartitions(&s.join.account, p.in.Fields(), s.join.build.keyTypes, s.depth); err != nil {
		return err
	}
	if err := EachBatch(ctx, p.in, s.addProbe); err != nil {
		return err
	}
	return s.finishSide(sideProbe)
}

func (s *joinSplit) addProbe(b Batch) (err error) {
	p := s.join.probe
	if p.filter != nil && !p.keep {
		if b.Sel, err = p.filter.Apply(b); err != nil {
			return err
		}
	}
	if b.Len() == 0 {
		return nil
	}
	if err := p.evalKeys(b); err != nil {
		return err
	}
	if err := s.parts.add(b, p.values); err != nil {
		return err
	}
	return s.join.set(s.parts.bytes())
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
	if !s.join.canUseWorkers() {
		return 1
	}
	largest := int64(1)
	for _, run := range s.sides[sideBuild][s.next:] {
		largest = max(largest, joinTableBytes(run, s.join.build.in))
	}
	return int(min(s.join.env.Memory.Share(2*spillAbove, math.MaxInt64)/largest, int64(fanOut-s.next)))
}

// joinTableBytes estimates the memory of a table of some rows of side.
func joinTableBytes(run *spill.Run, side Operator) int64 {
	return run.RawBytes() + run.Rows()*int64(tableRowBytes+8*len(side.Fields()))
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
	p, err := newRunSource(s.join.probe.in.Fields(), probe)
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	size := joinTableBytes(build, b)
	reversed := !s.join.nullAware && size > env.Memory.Share(spillAbove, math.MaxInt64) && joinTableBytes(probe, p) < size/2
	part, err := s.join.over(b, p, reversed, env)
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
	if j, ok := p.Operator.(*hashJoin); ok {
		s.peaks[p.pair] = j.peak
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
