package agg

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

// quantiles is the accumulator of the percentile functions. The exact ones keep all items of a group.
//
// APPROX_PERCENTILE keeps a KLL sketch (Karnin, Lang and Liberty): a stack of levels, in which an item of level h stands for 2^h
// values. A level that exceeds its capacity is sorted, and every other item moves up. Capacities shrink geometrically from the top,
// so a sketch has at most about 3 * kllCapacity items, plus kllMinCapacity for each level.
//
// The partial state lists the levels from 0, each as a uvarint count and the items. That of an exact function is only written to
// spill files; it has 64-bit items in the form of spill.PackWords.
type quantiles[T cmp.Ordered] struct {
	percentileResult[T]
	approximate bool
	groups      []quantileGroup[T]
	bytes       int64
	batch       []uint64 // scratch for pushWords
}

// quantileGroup holds level 0 itself, and the higher levels behind a pointer, because most groups have none.
type quantileGroup[T cmp.Ordered] struct {
	items []T
	upper *upperLevels[T]
}

type upperLevels[T cmp.Ordered] struct {
	levels [][]T  // from level 1
	random uint64 // the state of the generator that chooses which items move up
}

const (
	// kllCapacity is the capacity of the top level. The percentiles of a group with at most so many values are exact.
	kllCapacity    = 1024
	kllMinCapacity = 64
	// kllMaxLevels bounds the levels of a decoded state.
	kllMaxLevels = 48
)

// kllCapacities holds the capacity of a level by its distance from the top.
var kllCapacities = func() (capacities [8]int) {
	c := kllCapacity
	for depth := range capacities {
		capacities[depth], c = max(c, kllMinCapacity), c*2/3
	}
	return capacities
}()

func newPercentile(f *tipb.Expr, arg *tipb.FieldType) (Accumulator, error) {
	p, err := parsePercentile(f, arg)
	if err != nil {
		return nil, err
	}
	approximate := f.Tp == TypeApproxPercentile
	if cellWidth(column.KindOf(p.Input)) == 8 {
		return &quantiles[uint64]{percentileResult: newPercentileResult[uint64](f, p, wordItems{}), approximate: approximate}, nil
	}
	keys, err := newSortKeyEncoder(f, p.Input)
	return &quantiles[string]{percentileResult: newPercentileResult(f, p, &cellItems{keys: keys}), approximate: approximate}, err
}

func (g *quantileGroup[T]) height() int {
	if g.upper == nil {
		return 1
	}
	return 1 + len(g.upper.levels)
}

// level returns level h, which it creates if necessary. That invalidates the pointers to other levels.
func (g *quantileGroup[T]) level(h int) *[]T {
	if h == 0 {
		return &g.items
	}
	if g.upper == nil {
		g.upper = new(upperLevels[T])
	}
	g.upper.levels = grow(g.upper.levels, h)
	return &g.upper.levels[h-1]
}

func (g *quantileGroup[T]) capacity(h int) int {
	return kllCapacities[min(g.height()-1-h, len(kllCapacities)-1)]
}

func (q *quantiles[T]) Resize(groups int) { q.groups = grow(q.groups, groups) }
func (q *quantiles[T]) Bytes() int64      { return q.bytes + int64(32*cap(q.groups)) }

func (q *quantiles[T]) push(level *[]T, item T) {
	before := cap(*level)
	if q.approximate {
		*level = append(*level, item)
	} else { // append grows long slices by a quarter, and so copies each item four times
		*level = append(column.Grow(*level, 1), item)
	}
	q.bytes += int64(q.items.heapSize(item))
	if grown := cap(*level) - before; grown > 0 {
		q.bytes += int64(grown * q.items.size())
	}
}

func (q *quantiles[T]) Update(groups []uint32, args []arrow.Array) error {
	valid := column.NullBits(args[0])
	if words := q.exactWords(); words != nil {
		pushWords(words, groups, args[0])
		return nil
	}
	for i, id := range groups {
		if !column.IsValid(valid, i) {
			continue
		}
		g := &q.groups[id]
		q.push(&g.items, q.items.item(args[0], i))
		if q.approximate && len(g.items) > g.capacity(0) {
			q.compact(g)
		}
	}
	return nil
}

// exactWords returns q if it computes exact percentiles of 64-bit values, and otherwise nil.
func (q *quantiles[T]) exactWords() *quantiles[uint64] {
	if words, ok := any(q).(*quantiles[uint64]); ok && !q.approximate {
		return words
	}
	return nil
}

// mergeWords adds the state of exact percentiles of 64-bit values to a group.
func mergeWords(q *quantiles[uint64], id uint32, state []byte) error {
	if len(state) == 0 {
		return nil
	}
	count, n := binary.Uvarint(state)
	if n <= 0 || count > uint64(len(state)) {
		return errDamagedState
	}
	before := q.groups[id].items
	items := column.Grow(before, int(count))[:len(before)+int(count)]
	if rest, ok := spill.UnpackWords(items[len(before):], 1, state[n:]); !ok || len(rest) > 0 {
		return errDamagedState
	}
	q.groups[id].items, q.bytes = items, q.bytes+int64(8*(cap(items)-cap(before)))
	return nil
}

// pushWords is Update for the exact percentiles of 64-bit values.
func pushWords(q *quantiles[uint64], groups []uint32, a arrow.Array) {
	q.batch = orderedWords(q.batch, a)
	words, valid := q.batch[:len(groups)], column.NullBits(a)
	for i, id := range groups {
		switch items := &q.groups[id].items; {
		case !column.IsValid(valid, i):
		case len(*items) < cap(*items):
			*items = append(*items, words[i])
		default:
			q.push(items, words[i])
		}
	}
}

// compact halves each level that exceeds its capacity. An odd item stays, so the weights still add up to the number of values.
func (q *quantiles[T]) compact(g *quantileGroup[T]) {
	for h := 0; h < g.height(); h++ {
		items, capacity := *g.level(h), g.capacity(h)
		if len(items) <= capacity {
			continue
		}
		slices.Sort(items)
		above, stay := g.level(h+1), len(items)%2
		g.upper.random = g.upper.random*6364136223846793005 + 1442695040888963407 // Knuth's linear congruential generator
		for i := stay + int(g.upper.random>>63); i < len(items); i += 2 {
			q.push(above, items[i])
		}
		for _, item := range items[stay:] {
			q.bytes -= int64(q.items.heapSize(item))
		}
		clear(items[stay:])
		if items = items[:stay]; cap(items) > 2*capacity { // the level was larger when it was nearer to the top
			smaller := slices.Clone(items)
			q.bytes -= int64((cap(items) - cap(smaller)) * q.items.size())
			items = smaller
		}
		*g.level(h) = items
	}
}

func (q *quantiles[T]) Merge(groups []uint32, state []arrow.Array) error {
	return eachState(groups, state[0], "partial state", func(id uint32, b []byte) (err error) {
		if words := q.exactWords(); words != nil {
			return mergeWords(words, id, b)
		}
		g := &q.groups[id]
		for h := 0; len(b) > 0; h++ {
			count, n := binary.Uvarint(b)
			if n <= 0 || h >= kllMaxLevels || h > 0 && !q.approximate {
				return errDamagedState
			}
			level := g.level(h)
			for b = b[n:]; count > 0; count-- {
				var item T
				if item, b, err = q.items.decode(b); err != nil {
					return err
				}
				q.push(level, item)
			}
		}
		if q.approximate {
			q.compact(g)
		}
		return nil
	})
}

func (q *quantiles[T]) Partial(from, to int) ([]arrow.Array, error) {
	return stateColumn(AnalyticalStateType(), from, to, func(dst []byte, id int) []byte {
		g := &q.groups[id]
		if len(g.items) == 0 && g.upper == nil {
			return dst
		}
		if words := q.exactWords(); words != nil {
			return spill.PackWords(binary.AppendUvarint(dst, uint64(len(g.items))), words.groups[id].items, 1)
		}
		for h := range g.height() {
			dst = binary.AppendUvarint(dst, uint64(len(*g.level(h))))
			for _, item := range *g.level(h) {
				dst = q.items.encode(dst, item)
			}
		}
		return dst
	})
}

func (q *quantiles[T]) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(q.out, to-from)
	for id := from; id < to; id++ {
		var err error
		if g := &q.groups[id]; g.upper == nil {
			err = q.appendTo(b, uint64(len(g.items)), (&rankSelector[T]{items: g.items}).at)
		} else {
			err = q.appendEstimate(b, g)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}

// appendEstimate appends the percentile of the weighted items of a sketch.
func (q *quantiles[T]) appendEstimate(b *column.Builder, g *quantileGroup[T]) error {
	type weighted struct {
		item   T
		weight uint64
	}
	var all []weighted
	total := uint64(0)
	for h := range g.height() {
		for _, item := range *g.level(h) {
			if total > math.MaxUint64-1<<h {
				return errDamagedState
			}
			all, total = append(all, weighted{item, 1 << h}), total+1<<h
		}
	}
	slices.SortFunc(all, func(a, b weighted) int { return cmp.Compare(a.item, b.item) })
	return q.appendTo(b, total, func(rank uint64) T {
		i := 0
		for ; rank >= all[i].weight; i++ {
			rank -= all[i].weight
		}
		return all[i].item
	})
}

// rankSelector finds items by their ascending rank, and reorders them. A rank next to the last one costs little.
type rankSelector[T cmp.Ordered] struct {
	items []T
	near  []T // the items of the ranks from first on
	first int
}

func (s *rankSelector[T]) at(rank uint64) T {
	if int(rank) < s.first || int(rank) >= s.first+len(s.near) {
		s.near, s.first = narrowDown(s.items, int(rank))
	}
	return Quickselect(s.near, int(rank)-s.first)
}

// narrowDown returns the items of some consecutive ranks that include rank, and the first of these, as Floyd and Rivest do. Two
// items of a sample almost certainly enclose the rank, and one pass with predictable branches finds the few items between them.
func narrowDown[T cmp.Ordered](items []T, rank int) (near []T, first int) {
	const (
		samples = 2048
		margin  = 80 // 3.5 standard deviations of the sample's rank
	)
	for len(items) >= 8*samples {
		sample := make([]T, samples)
		for i := range sample {
			sample[i] = items[i*len(items)/samples]
		}
		at := rank * samples / len(items)
		low, high := Quickselect(sample, max(at-margin, 0)), Quickselect(sample, min(at+margin, samples-1))
		below, between := 0, 0
		for i, v := range items {
			if v < low {
				below++
			}
			if min(max(v, low), high) == v {
				items[i], items[between] = items[between], v
				between++
			}
		}
		if rank < below || rank >= below+between || between > len(items)/2 {
			break
		}
		items, rank, first = items[:between], rank-below, first+below
	}
	return items, first
}

// Quickselect reorders items and returns the one of the given ascending rank. It takes linear time on average, and sorts what is
// left if too many pivots were poor.
func Quickselect[T cmp.Ordered](items []T, rank int) T {
	for tries := 2 * bits.Len(uint(len(items))); len(items) > 16 && tries > 0; tries-- {
		a, b, c := items[0], items[len(items)/2], items[len(items)-1]
		pivot := max(min(a, b), min(max(a, b), c))
		n := partition(items, pivot, false)
		if n == 0 { // the pivot is the least item
			if n = partition(items, pivot, true); rank < n {
				return pivot
			}
		}
		if rank < n {
			items = items[:n]
		} else {
			items, rank = items[n:], rank-n
		}
	}
	slices.Sort(items)
	return items[rank]
}

// partition moves the items below the pivot to the front, or else those that equal it, and returns their number. For numbers it
// has no branch on their values.
func partition[T cmp.Ordered](items []T, pivot T, equal bool) (n int) {
	for i, v := range items {
		items[i], items[n] = items[n], v
		if equal {
			n += boolToInt(v == pivot)
		} else {
			n += boolToInt(v < pivot)
		}
	}
	return n
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
