package executor

import (
	"context"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// splitters are the sampled rows that end the ranges of a rangeSort, except the last. They are sorted. The range of a row is the
// number of splitters before it. Equal keys are ordered by their position in the input, so ranges are even however many rows tie.
//
// It is read-only after chooseSplitters.
type splitters struct {
	specs     []sortSpec
	keys      []arrow.Array
	positions []int
	words     [][]uint64            // the prefixes of each key
	exact     []bool                // see sortSpec.prefixes
	heads     [sortRangesMax]uint64 // words[0], padded with the greatest word
	// ties has, for each key and splitter, the splitters that equal it in all keys up to that one.
	ties [][]column.Run
	// common is a long prefix of the collation keys of all first keys, or nil. With it, words[0] comes from putSuffixes.
	common []byte
}

// samplesPerRange is the number of sampled rows for each range. The sizes of ranges then vary by about a quarter.
const samplesPerRange = 16

// commonPrefixMin is the length of a common prefix that leaves too little of a word to tell the splitters apart.
const commonPrefixMin = 5

func (s *splitters) ranges() int { return len(s.positions) + 1 }

func (r *rangeSort) chooseSplitters(ctx context.Context) (*splitters, error) {
	ranges := r.rangeCount()
	keys, positions, err := r.sample(min(r.rows, max(ranges, min(samplesPerRange*ranges, r.rows/samplesPerRange))))
	if err != nil {
		return nil, err
	}
	order := rowNumbers(len(positions))
	if err := sortRows(ctx, r.x, order, r.specs, keys); err != nil {
		return nil, err
	}
	s, chosen := &splitters{specs: r.specs}, make([]int32, ranges-1)
	for i := range chosen {
		chosen[i] = order[((i+1)*len(order)-1)/ranges]
		s.positions = append(s.positions, positions[chosen[i]])
	}
	s.keys = gatherAll(nil, keys, chosen)
	s.index()
	return s, nil
}

// sample returns the keys and positions of n rows, in input order: a pseudo-random one of each n-th of the input.
func (r *rangeSort) sample(n int) (keys []arrow.Array, positions []int, err error) {
	for i := range n {
		positions = append(positions, i*r.rows/n+int(simd.HashWord(uint64(i))%uint64(r.rows/n)))
	}
	cols := newBuilders(elementsAt(r.types, r.places))
	rest, rows, first := positions, make([]int32, 0, n), 0
	for _, c := range r.chunks {
		for _, p := range c.pieces {
			for rows = rows[:0]; len(rest) > 0 && rest[0] < first+p.Rows; rest = rest[1:] {
				rows = append(rows, int32(rest[0]-first))
			}
			for k, at := range r.places {
				if err := appendBounded(cols[k], p.Cols[at], rows); err != nil {
					return nil, nil, err
				}
			}
			first += p.Rows
		}
	}
	return arrays(cols), positions, nil
}

// index computes the fields that follow from the keys.
func (s *splitters) index() {
	n := len(s.positions)
	differs := make([]bool, n) // from the previous splitter, in one of the keys so far
	for k := range s.specs {
		words, exact := s.specs[k].prefixes(s.keys[k])
		compare, ties := s.specs[k].comparer(s.keys[k]), make([]column.Run, n)
		for from, to := 0, 1; from < n; to++ {
			if to < n && !differs[to] && compare(to-1, to) == 0 {
				continue
			}
			differs[from] = true
			for run := (column.Run{Start: int32(from), End: int32(to)}); from < to; from++ {
				ties[from] = run
			}
		}
		s.words, s.exact, s.ties = append(s.words, words), append(s.exact, exact), append(s.ties, ties)
	}
	if a, ok := s.keys[0].(*array.Binary); ok && s.specs[0].coll != nil {
		if common := s.specs[0].commonPrefix(a); len(common) >= commonPrefixMin {
			s.common, s.words[0], s.exact[0] = common, make([]uint64, n), false
			s.specs[0].putSuffixes(s.words[0], a, common)
		}
	}
	for i := copy(s.heads[:], s.words[0]); i < len(s.heads); i++ {
		s.heads[i] = math.MaxUint64
	}
}

// assign sets the range of each row of c, and where the ranges will start.
func (s *splitters) assign(c *sortChunk, places []int, w *rangeWorker) {
	c.ranges = make([]uint16, c.rows)
	at := 0
	for _, p := range c.pieces {
		s.findRanges(c.ranges[at:at+p.Rows], elementsAt(p.Cols, places), c.first+at, w)
		at += p.Rows
	}
	c.starts = make([]int32, s.ranges()+1)
	for _, at := range c.ranges {
		c.starts[at+1]++
	}
	for at := range s.ranges() {
		c.starts[at+1] += c.starts[at]
	}
}

// findRanges computes the ranges of rows that begin at position first of the input.
func (s *splitters) findRanges(ranges []uint16, keys []arrow.Array, first int, w *rangeWorker) {
	w.words = slices.Grow(w.words[:0], len(ranges))[:len(ranges)]
	clear(w.words)
	exact := false
	if s.common != nil {
		s.specs[0].putSuffixes(w.words, keys[0].(*array.Binary), s.common)
	} else {
		exact = s.specs[0].putPrefixes(w.words, keys[0], allWords)
	}
	for from := 0; from < len(ranges); from += column.BatchSize {
		s.countLess(ranges[from:min(from+column.BatchSize, len(ranges))], w.words[from:])
	}
	tied := w.order[:0]
	for row, at := range ranges {
		if s.heads[at%sortRangesMax] == w.words[row] {
			tied = append(tied, int32(row))
		}
	}
	if w.order = tied; len(tied) > 0 {
		t := s.newTieBreaker(keys, len(tied) > len(ranges)/8)
		t.words[0], t.exact[0] = w.words, exact
		for _, row := range tied {
			ranges[row] = uint16(t.rangeOf(int(row), first+int(row), int(ranges[row])))
		}
	}
}

// countLess adds to each count the number of splitters whose first prefix is less than its word. It takes each step of the binary
// search for all words, without branches, so that the searches overlap.
func (s *splitters) countLess(counts []uint16, words []uint64) {
	words = words[:len(counts)]
	for step := uint16(1) << (bits.Len(uint(len(s.positions))) - 1); step > 0; step /= 2 {
		for i, at := range counts {
			_, less := bits.Sub64(s.heads[(at+step-1)%sortRangesMax], words[i], 0)
			counts[i] = at + step&-uint16(less)
		}
	}
}

// tieBreaker finds the ranges of the rows of a chunk whose first prefix equals that of a splitter.
type tieBreaker struct {
	by      *splitters
	keys    []arrow.Array
	compare []func(row, splitter int) int
	many    bool       // so many rows tie that the prefixes of the other keys pay off
	words   [][]uint64 // of each key; nil: not computed
	exact   []bool
}

func (s *splitters) newTieBreaker(keys []arrow.Array, many bool) *tieBreaker {
	t := &tieBreaker{by: s, keys: keys, many: many, words: make([][]uint64, len(keys)), exact: make([]bool, len(keys))}
	for k := range keys {
		t.compare = append(t.compare, s.specs[k].comparerOf(keys[k], s.keys[k]))
	}
	return t
}

// rangeOf returns the range of a row at a position of the input. The splitters before from are before it.
func (t *tieBreaker) rangeOf(row, position, from int) int {
	to := len(t.by.positions)
	for k := range t.keys {
		at, equal := t.search(k, row, from, to)
		if !equal {
			return at
		}
		from, to = int(t.by.ties[k][at].Start), int(t.by.ties[k][at].End)
	}
	at, _ := slices.BinarySearch(t.by.positions[from:to], position)
	return from + at
}

// search returns a splitter in [from, to) whose k-th key equals that of the row, or else the first with a greater one.
func (t *tieBreaker) search(k, row, from, to int) (at int, equal bool) {
	if t.words[k] == nil && t.many {
		t.words[k], t.exact[k] = t.by.specs[k].prefixes(t.keys[k])
	}
	if t.words[k] != nil {
		word, words := t.words[k][row], t.by.words[k]
		if k > 0 {
			from += lowerBound(words[from:to], word)
		}
		if from == to || words[from] != word {
			return from, false
		}
		if t.exact[k] && t.by.exact[k] {
			return from, true
		}
	}
	for at = from; from < to; at = (from + to) / 2 {
		switch c := t.compare[k](row, at); {
		case c == 0:
			return at, true
		case c < 0:
			to = at
		default:
			from = at + 1
		}
	}
	return from, false
}
