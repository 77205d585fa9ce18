package agg

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/simd"
)

// Index is Group for an empty grouper that takes all of its keys at once and will then only be asked to Find: Keys has
// nothing to give. If no key comes twice, their numbers are those of the rows; else they may be in another order. Keys of one word go to a
// table for that purpose, see indexFor. Many keys are taken in pieces, between which stop is asked whether to go on: an error
// of it ends the work. It may be asked by several goroutines, as many as Workers allows.
func (g *Grouper) Index(cols []arrow.Array, rows int, stop func() error) ([]uint32, error) {
	for g.form == formWord || g.form == formLanes {
		keys, ok := g.encode(cols, rows)
		if !ok {
			g.promote(cols)
			continue
		}
		if keys.valid != nil {
			break
		}
		g.words = nil // the keys are all that there will be
		workers := max(g.Workers, 1)
		if workers > 1 && (rows < expr.Threshold(g.x, parallelMinKeys, 32) || !g.x.Apply(optimization.ParallelJoin)) {
			workers = 1
		}
		t := g.indexFor(cols[0])
		g.index = t
		g.usage.Record(optimization.PackedKeys)
		ids, count, err := t.fill(keys.words, workers, stop)
		g.count = count
		return ids, err
	}
	return g.indexPieces(cols, rows, stop)
}

// indexPiece is a number of keys that a table takes in some 20 ms, if they are long strings.
const indexPiece = 1 << 16

func (g *Grouper) indexPieces(cols []arrow.Array, rows int, stop func() error) ([]uint32, error) {
	size := expr.Threshold(g.x, indexPiece, 8)
	if rows <= 2*size {
		return g.Group(cols, rows, nil), stop()
	}
	ids := make([]uint32, 0, rows)
	piece, list := make([]arrow.Array, len(cols)), make([]int32, size)
	for from := 0; from < rows; from += size {
		list = list[:min(size, rows-from)]
		for i := range list {
			list[i] = int32(from + i)
		}
		for c, a := range cols {
			piece[c] = column.Gather(a, list)
		}
		ids = append(ids, g.Group(piece, len(list), nil)...)
		if err := stop(); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

// index is a table of words that takes all keys at once.
type index interface {
	finder
	// fill takes the keys into an empty table, and returns their numbers and how many are different. Each of workers has a part of the table, and
	// goes through all keys for it. Between pieces it asks stop whether to go on.
	fill(words []uint64, workers int, stop func() error) ([]uint32, int, error)
}

// indexFor makes an empty table for the keys, of which a is the first column: where they are a column of integers, one that suits how far apart
// they lie.
func (g *Grouper) indexFor(a arrow.Array) index {
	if g.form != formWord || !g.x.Enabled(optimization.DirectIndexing) {
		return &indexTable{}
	}
	lo, span, ok := spanOf(a)
	keys := a.Len()
	switch {
	case ok && span < uint64(denseFactor*keys+expr.Threshold(g.x, denseMin, 0)):
		optimization.DirectIndexing.Applied()
		return &denseTable{lo: lo, ids: make([]uint32, span+1), bits: &keyBitmap{lo: lo, span: span}}
	case ok && span < uint64(rankFactor*keys):
		optimization.DirectIndexing.Applied()
		return newRankTable(lo, span)
	case ok && span < uint64(max(bitmapMaxSpan, bitmapSpanPerKey*keys)):
		return &indexTable{bits: &keyBitmap{lo: lo, span: span, after: expr.Threshold(g.x, bitmapSampleProbes, 16)}}
	}
	return &indexTable{}
}

// An array of 4 bytes a key value needs no comparison: it may be this much larger than the keys are many.
const (
	denseFactor = 8
	denseMin    = 1024
)

// denseTable has id+1 at key-lo, 0 for no key. Keys to find may lie anywhere.
type denseTable struct {
	lo   uint64
	ids  []uint32
	bits *keyBitmap
}

func (t *denseTable) size() int64 { return int64(4*len(t.ids)) + t.bits.size() }

// fill implements index.
func (t *denseTable) fill(words []uint64, workers int, stop func() error) ([]uint32, int, error) {
	ids, keys := make([]uint32, len(words)), atomic.Int64{}
	err := parallelRanges(workers, len(t.ids), func(from, to uint64) error {
		return forEachChunk(words, stop, func(first int, piece []uint64) { keys.Add(t.place(piece, first, ids, from, to)) })
	})
	if err != nil {
		return nil, 0, err
	}
	if int(keys.Load()) < len(words) {
		numberKeys(ids)
		for i, id := range t.ids {
			if id > 0 {
				t.ids[i] = ids[id-1] + 1
			}
		}
	}
	return ids, int(keys.Load()), nil
}

// place is indexTable.place for the places [from, to) of the array.
func (t *denseTable) place(words []uint64, first int, ids []uint32, from, to uint64) (keys int64) {
	part, lo := t.ids[from:to], t.lo+from
	for i, k := range words {
		if i%missedMax == 0 {
			simd.PrefetchKeys(part, words[i:min(i+missedMax, len(words))], lo)
		}
		at := k - lo
		if at >= uint64(len(part)) {
			continue
		}
		row := uint32(first + i)
		if part[at] == 0 {
			part[at] = row + 1
			keys++
		}
		ids[row] = part[at] - 1
	}
	return keys
}

func (t *denseTable) find(keys *batchKeys, out []int32) []int32 {
	ids, lo := t.ids, t.lo
	first := len(out)
	out = slices.Grow(out, len(keys.words))[:first+len(keys.words)]
	found, last := out[first:][:len(keys.words)], uint64(len(ids)-1)
	simd.PrefetchKeys(ids, keys.words, lo)
	for i, k := range keys.words { // branch-free, because a key outside the range is unpredictable
		_, outside := bits.Sub64(last, k-lo, 0)
		mask := outside - 1
		found[i] = int32(ids[(k-lo)&mask]&uint32(mask)) - 1
	}
	return out
}

func (t *denseTable) finder() finder { return t }
