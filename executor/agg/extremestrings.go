package agg

import (
	"encoding/binary"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/internal/simd"
)

// extremeBytes is MIN or MAX of strings in the order of their collation. Of equal strings it keeps the first.
type extremeBytes struct {
	in, out *tipb.FieldType
	best    [][]byte // nil: none yet
	size    int64    // of all best
	better  func(a, b []byte) bool
	prefix  *prefixOrder // nil for JSON
	ranks   []uint64     // a lower bound of the rank of each best
	rows    []int32
	// offered has for each row of source the last group that it was offered to, plus 1.
	source  column.SourceKey
	offered []uint32
}

var _ RunAccumulator = (*extremeBytes)(nil)

// prefixOrder ranks strings by the first eight bytes of their sort keys. A string with a lower rank than another is not the
// better one; for equal ranks, the whole strings decide.
type prefixOrder struct {
	text    *textbatch.Table // nil if strings compare bytewise
	trimmed bool
	flip    uint64 // all ones for MIN
	words   []uint64
	starts  []uint32
}

func newPrefixOrder(ft *tipb.FieldType, isMax bool) (*prefixOrder, error) {
	c, err := newKeyColumn(ft)
	if err != nil {
		return nil, err
	}
	p := &prefixOrder{trimmed: c.trimmed}
	if c.isCollated() {
		p.text = textbatch.For(c.coll.(value.Collator))
	}
	if !isMax {
		p.flip = ^uint64(0)
	}
	return p, nil
}

// lowerBound returns a bound of the rank of s.
func (p *prefixOrder) lowerBound(s []byte) uint64 {
	if p.text != nil {
		b := p.text.Bounds(s)
		return min(b.Low()^p.flip, b.High()^p.flip)
	}
	if p.trimmed {
		s = value.TrimSpaces(s)
	}
	return bits.ReverseBytes64(lastString(s[:min(len(s), 8)])) ^ p.flip
}

// upperBounds returns a bound of the rank of each string in a run. It reads the offsets of all strings before any of their bytes,
// so that the cache misses overlap.
func (p *prefixOrder) upperBounds(run Run, a *array.Binary) []uint64 {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	p.words = resize(p.words, run.N)
	words := p.words
	simd.Prefetch(offsets, run.Rows)
	for k := range words {
		i := run.at(k)
		words[k] = uint64(offsets[i])<<32 | uint64(offsets[i+1]-offsets[i])
	}
	if p.text != nil {
		p.boundCollated(words, data)
		return words
	}
	for k, w := range words {
		from, n := int(w>>32), min(uint32(w), 8)
		if from+8 <= len(data) {
			w = binary.BigEndian.Uint64(data[from:]) &^ (^uint64(0) >> (8 * n))
		} else {
			w = bits.ReverseBytes64(lastString(data[from:][:n]))
		}
		words[k] = w ^ p.flip
	}
	if p.trimmed && p.flip != 0 { // any space may be a trailing one, which counts as a zero byte
		const spaces, low7 = 0x2020202020202020, 0x7f7f7f7f7f7f7f7f
		for k, w := range words {
			x := ^w ^ spaces
			words[k] = w | ^(x&low7+low7|x|low7)>>2
		}
	}
	return words
}

// boundCollated replaces the offset and length of each string by an upper bound of its rank.
func (p *prefixOrder) boundCollated(words []uint64, data []byte) {
	if simd.ExceedsCache(data) {
		p.starts = resize(p.starts, len(words))
		for k, w := range words {
			p.starts[k] = uint32(w >> 32)
		}
		simd.Prefetch(data, p.starts)
	}
	for k, w := range words {
		b := p.text.Bounds(data[w>>32:][:uint32(w)])
		words[k] = max(b.Low()^p.flip, b.High()^p.flip)
	}
}

func (e *extremeBytes) Resize(groups int) {
	e.best, e.ranks = grow(e.best, groups), grow(e.ranks, groups)
}
func (e *extremeBytes) Bytes() int64 { return e.size + int64(32*cap(e.best)+4*cap(e.offered)) }

func (e *extremeBytes) Update(groups []uint32, args []arrow.Array) error {
	a := args[0].(*array.Binary)
	valid := column.NullBits(a)
	var bounds []uint64
	if e.prefix != nil && len(groups) > 0 {
		bounds = e.prefix.upperBounds(Run{N: len(groups)}, a)
	}
	for i, g := range groups {
		if (bounds == nil || bounds[i] >= e.ranks[g]) && column.IsValid(valid, i) {
			e.offer(g, a.Value(i))
		}
	}
	return nil
}

// offer makes v the value of group g if it is better than the present one.
func (e *extremeBytes) offer(g uint32, v []byte) {
	if best := e.best[g]; best == nil || e.better(v, best) {
		e.size += int64(len(v) - len(best))
		e.best[g] = append(append(best[:0], v...), 0)[:len(v)] // never nil
		if e.prefix != nil {
			e.ranks[g] = e.prefix.lowerBound(v)
		}
	}
}

// UpdateRun implements RunAccumulator. It reads encoded strings in place.
func (e *extremeBytes) UpdateRun(run Run, args []arrow.Array) error {
	e.updateRun(run, args[0])
	return nil
}

func (e *extremeBytes) updateRun(run Run, a arrow.Array) {
	run = run.valid(a)
	switch a := a.(type) {
	case *column.Coded:
		var seen [column.EntriesMax]bool
		for k := range run.N {
			if code := a.Codes[run.at(k)]; !seen[code] {
				seen[code] = true
				e.offer(run.Group, a.Entry(int(code)))
			}
		}
	case *column.Picked:
		source, rows := a.Source()
		if run.Rows != nil {
			e.rows = resize(e.rows, run.N)
			for k, r := range run.Rows {
				e.rows[k] = rows[r]
			}
			rows = e.rows
		}
		if rows = rows[:run.N]; e.trackSource(a, len(rows)) {
			rows = e.newRows(run.Group, rows)
		}
		if len(rows) > 0 {
			e.updateRun(Run{Group: run.Group, Rows: rows, N: len(rows)}, source)
		}
	case *array.Binary:
		e.offerRows(run, a)
	}
}

// trackSource prepares newRows for a run of a column.Picked, and reports whether its rows are likely to repeat. Those of a lasting
// source, such as the build side of a join, also repeat in later batches.
func (e *extremeBytes) trackSource(p *column.Picked, rows int) bool {
	if e.source.Matches(p) {
		return true
	}
	source, _ := p.Source()
	if repeats := minRowsPerCode*source.Len() <= rows || p.IsLasting() && source.Len() <= maxSourceRatio*rows; !repeats {
		return false
	}
	e.source, e.offered = p.SourceKey(), grow(e.offered[:0], source.Len())
	return true
}

// newRows omits the rows of the source that have been offered to the group. rows may be e.rows.
func (e *extremeBytes) newRows(group uint32, rows []int32) []int32 {
	e.rows = e.rows[:0]
	for _, r := range rows {
		if e.offered[r] != group+1 {
			e.offered[r], e.rows = group+1, append(e.rows, r)
		}
	}
	return e.rows
}

// offerRows offers the strings of a run without NULLs.
func (e *extremeBytes) offerRows(run Run, a *array.Binary) {
	if e.prefix == nil {
		for k := range run.N {
			e.offer(run.Group, a.Value(int(run.at(k))))
		}
		return
	}
	for k, bound := range e.prefix.upperBounds(run, a) {
		if bound >= e.ranks[run.Group] {
			e.offer(run.Group, a.Value(int(run.at(k))))
		}
	}
}

func (e *extremeBytes) Merge(groups []uint32, state []arrow.Array) error {
	return e.Update(groups, state)
}

func (e *extremeBytes) Partial(from, to int) ([]arrow.Array, error) {
	return oneColumn(e.Final(from, to))
}

func (e *extremeBytes) Final(from, to int) (arrow.Array, error) {
	return retype(stringColumn(e.in, e.best[from:to]), e.in, e.out)
}
