package agg

import (
	"context"
	"errors"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/internal/simd"
)

// RowLists has the rows of each key: those of key number g are Rows[Starts[g]:Starts[g+1]], ascending. Both are nil if no key comes
// twice. The number of a key is then its row.
type RowLists struct{ Starts, Rows []int32 }

// Index is Group for an empty grouper that takes all of its keys at once and will then only be asked to Find: Keys has nothing to
// give. cols have no NULLs, and must stay valid. The result does not depend on the number of workers.
func (g *Grouper) Index(ctx context.Context, q scheduler.Query, cols []arrow.Array, rows int) (RowLists, error) {
	b := newIndexBuild(ctx, q, g.x, cols, rows)
	for g.form == formWord || g.form == formLanes {
		switch err := b.encode(g); {
		case errors.Is(err, errKeyTooLarge):
			g.promote(cols)
		case err != nil:
			return RowLists{}, err
		default:
			return g.indexWords(b)
		}
	}
	if len(b.chunks) > 1 {
		if lists, err := g.indexDigests(b); !errors.Is(err, errDigestCollision) {
			return lists, err
		}
	}
	return g.indexByGrouping(b)
}

func (g *Grouper) indexWords(b *indexBuild) (lists RowLists, err error) {
	t, err := g.indexFor(b)
	if err != nil {
		return lists, err
	}
	g.usage.Record(optimization.PackedKeys)
	g.index = t
	lists, g.count, err = b.fill(t)
	return lists, err
}

// indexByGrouping inserts the keys into the grouper's own table, on one goroutine. Those tables are the fastest for few keys.
func (g *Grouper) indexByGrouping(b *indexBuild) (RowLists, error) {
	ids := make([][]uint32, len(b.chunks))
	for i := range ids {
		cols, rows := b.columnsOf(i)
		if ids[i] = g.Group(cols, rows, nil); b.ctx.Err() != nil {
			return RowLists{}, b.ctx.Err()
		}
	}
	if g.count == b.rows {
		return RowLists{}, nil
	}
	for i, list := range ids {
		words := make([]uint64, len(list))
		for r, id := range list {
			words[r] = uint64(id)
		}
		b.chunks[i].words = words
	}
	lists, _, err := b.fill(&denseTable{ids: make([]uint32, g.count)}) // it numbers ascending, so each id keeps its number
	return lists, err
}

// indexFor makes an empty table for the keys. For one column of integers, it suits how far apart they lie.
func (g *Grouper) indexFor(b *indexBuild) (index, error) {
	if g.form != formWord || !g.x.Enabled(optimization.DirectIndexing) {
		return newIndexTable(b.rows, nil), nil
	}
	r, err := RangeOf(b.ctx, b.workers, g.x, b.cols[0])
	lo, span := r.Low, r.High-r.Low
	switch {
	case err != nil:
		return nil, err
	case !r.Known:
	case span < uint64(denseFactor*b.rows+expr.Threshold(g.x, denseMin, 0)):
		optimization.DirectIndexing.Applied()
		return &denseTable{lo: lo, ids: column.Uninitialized[uint32](int(span) + 1), bits: &keyBitmap{lo: lo, span: span}}, nil
	case span < uint64(rankFactor*b.rows):
		optimization.DirectIndexing.Applied()
		return newRankTable(lo, span, r.ascending), nil
	case span < uint64(max(bitmapMaxSpan, bitmapSpanPerKey*b.rows)):
		return newIndexTable(b.rows, &keyBitmap{lo: lo, span: span}), nil
	}
	return newIndexTable(b.rows, nil), nil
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
func (t *denseTable) places() int { return len(t.ids) }

func (t *denseTable) locate(words, out []uint64) {
	for i, k := range words {
		out[i] = k - t.lo
	}
}

func (t *denseTable) insert(p *indexPart) (keys int) {
	ids, lo := t.ids, t.lo
	clear(ids[p.from:p.to])
	for run := range p.runs {
		simd.PrefetchKeys(ids, run.words, lo)
		for i, k := range run.words {
			keys += int((uint64(ids[k-lo]) - 1) >> 63)
			ids[k-lo] = uint32(run.row(i)) + 1
		}
	}
	return keys
}

func (t *denseTable) numbering(_ int, unique bool) (number func(*indexPart), byRow bool) {
	if unique {
		return nil, true
	}
	return func(p *indexPart) {
		ids, last := t.ids[p.from:p.to], uint32(p.firstKey)
		for i, id := range ids {
			used := min(id, 1)
			last += used
			ids[i] = last * used
		}
	}, false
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
