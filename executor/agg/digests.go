package agg

import (
	"bytes"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// digestIndex finds many keys that do not fit in a word. It indexes their 64-bit hashes, and compares each hit with a row of the
// indexed columns, so it has no copy of the keys.
//
// Invariant: indexed keys with the same hash are equal. indexDigests checks that.
type digestIndex struct {
	words  *indexTable
	cols   []arrow.Array
	firsts []int32 // a row of each key number; nil if the number is the row

	// scratch of one goroutine
	hasher     *Hasher
	hashes     []uint64
	hits, rows []int32
	one, other []byte
}

var errDigestCollision = errors.New("agg: different keys have the same hash")

// indexDigests makes a digestIndex. After errDigestCollision, the grouper is still empty.
func (g *Grouper) indexDigests(b *indexBuild) (RowLists, error) {
	t := &digestIndex{words: newIndexTable(b.rows, nil), cols: b.cols, hasher: hasherOf(g.cols)}
	workers := make([]*digestIndex, b.workers.Width())
	for i := range workers {
		workers[i] = t.finder().(*digestIndex)
	}
	err := forEach(b.ctx, b.workers, len(b.chunks), func(worker, i int) error {
		cols, rows := b.columnsOf(i)
		b.chunks[i].words = workers[worker].hasher.Hash(cols, rows, make([]uint64, rows))
		return nil
	})
	if err != nil {
		return RowLists{}, err
	}
	lists, keys, err := b.fill(t.words)
	if err == nil && keys < b.rows {
		t.firsts = column.Uninitialized[int32](keys)
		err = forEach(b.ctx, b.workers, len(b.chunks), func(worker, i int) error {
			return workers[worker].checkLists(lists, t.firsts, i*b.chunkRows, min((i+1)*b.chunkRows, b.rows))
		})
	}
	if err == nil {
		g.index, g.count, g.form = t, keys, formDigests
	}
	return lists, err
}

// checkLists compares the key of each of lists.Rows[from:to] with that of its predecessor in the same list. It sets firsts for
// the lists that begin there.
func (t *digestIndex) checkLists(lists RowLists, firsts []int32, from, to int) (err error) {
	t.hits, t.rows = t.hits[:0], t.rows[:0]
	next, _ := slices.BinarySearch(lists.Starts, int32(from))
	for at := from; at < to; at++ {
		if int(lists.Starts[next]) == at {
			firsts[next] = lists.Rows[at]
			next++
		} else {
			t.hits, t.rows = append(t.hits, lists.Rows[at]), append(t.rows, lists.Rows[at-1])
		}
	}
	t.compare(t.cols, func(int32) { err = errDigestCollision })
	return err
}

func (t *digestIndex) size() int64 { return t.words.size() + int64(4*len(t.firsts)) }

func (t *digestIndex) finder() finder {
	return &digestIndex{words: t.words.finder().(*indexTable), cols: t.cols, firsts: t.firsts, hasher: hasherOf(t.hasher.cols)}
}

func (t *digestIndex) find(keys *batchKeys, out []int32) []int32 {
	t.hashes = t.hasher.Hash(keys.cols, keys.rows, t.hashes)
	keys.words = t.hashes
	out = t.words.find(keys, out)
	t.hits, t.rows = t.hits[:0], t.rows[:0]
	for i, id := range out {
		if id >= 0 {
			t.hits, t.rows = append(t.hits, int32(i)), append(t.rows, id)
		}
	}
	for i := 0; t.firsts != nil && i < len(t.rows); i++ {
		t.rows[i] = t.firsts[t.rows[i]]
	}
	t.compare(keys.cols, func(row int32) { out[row] = -1 })
	return out
}

// compare calls differs for those t.hits, which are rows of cols, whose keys are not those of the indexed t.rows.
func (t *digestIndex) compare(cols []arrow.Array, differs func(hit int32)) {
	for c, a := range cols {
		indexed := column.Gather(t.cols[c], t.rows) // which overlaps the cache misses
		if words, ok := IntegersOf(a); ok {
			have, _ := IntegersOf(indexed)
			for i, hit := range t.hits {
				if words[hit] != have[i] {
					differs(hit)
				}
			}
			continue
		}
		strings, _ := a.(*array.Binary)
		have, _ := indexed.(*array.Binary)
		for i, hit := range t.hits {
			if strings != nil && bytes.Equal(strings.Value(int(hit)), have.Value(i)) {
				continue
			}
			t.one, t.other = t.hasher.cols[c].appendKey(t.one[:0], a, int(hit)), t.hasher.cols[c].appendKey(t.other[:0], indexed, i)
			if !bytes.Equal(t.one, t.other) {
				differs(hit)
			}
		}
	}
}
