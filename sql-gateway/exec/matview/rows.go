package matview

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// Rows are all groups of a view as of one timestamp, in memory and in the format of its stored rows. They are immutable.
type Rows struct {
	ts    uint64
	build buildID // that of the stored rows from which they descend
	pairs []*pair // in key order
	bytes int
}

type pair struct{ key, val []byte }

// pairBytes is the memory of a pair apart from its key and value.
const pairBytes = 56

func (p *pair) size() int { return len(p.key) + len(p.val) + pairBytes }

// loadRows reads the stored rows that a state of the same snapshot describes.
func loadRows(ctx context.Context, at *kvclient.Snapshot, view int64, state *State) (*Rows, error) {
	r := &Rows{ts: state.TS, build: state.build(), pairs: make([]*pair, 0, state.Rows)}
	err := kvutil.Each(at.Scan(ctx, kvclient.KeyRange(tablekey.RecordRange(view)), false), func(key, val []byte) error {
		both := slices.Concat(key, val)
		r.append(&pair{both[:len(key):len(key)], both[len(key):]})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// size returns the memory of r, which may be nil.
func (r *Rows) size() int {
	if r == nil {
		return 0
	}
	return r.bytes
}

func (r *Rows) append(p *pair) { r.pairs, r.bytes = append(r.pairs, p), r.bytes+p.size() }

// patched returns the rows as of ts, given the writes of their patch. It shares the unchanged rows with r.
func (r *Rows) patched(ts uint64, writes map[string][]byte) *Rows {
	next := &Rows{ts: ts, build: r.build, pairs: r.pairs, bytes: r.bytes}
	if len(writes) == 0 {
		return next
	}
	next.pairs = make([]*pair, 0, len(r.pairs)+len(writes))
	rest := r.pairs
	for _, text := range slices.Sorted(maps.Keys(writes)) {
		key := []byte(text)
		n, found := search(rest, key)
		if next.pairs, rest = append(next.pairs, rest[:n]...), rest[n:]; found {
			next.bytes, rest = next.bytes-rest[0].size(), rest[1:]
		}
		if val := writes[text]; val != nil {
			next.append(&pair{key, val})
		}
	}
	next.pairs = append(next.pairs, rest...)
	return next
}

func search(pairs []*pair, key []byte) (int, bool) {
	return slices.BinarySearchFunc(pairs, key, func(p *pair, key []byte) int { return bytes.Compare(p.key, key) })
}

// Len returns the number of rows.
func (r *Rows) Len() int { return len(r.pairs) }

// BatchGet returns those of some rows that exist, by key.
func (r *Rows) BatchGet(_ context.Context, keys [][]byte) (map[string][]byte, error) {
	found := make(map[string][]byte, len(keys))
	for _, key := range keys {
		if i, ok := search(r.pairs, key); ok {
			found[string(key)] = r.pairs[i].val
		}
	}
	return found, nil
}

// Scan iterates over the rows in some ascending, bounded ranges.
func (r *Rows) Scan(ranges []kvclient.KeyRange, desc bool) kvclient.Iterator {
	it := &rowIterator{desc: desc}
	for _, kr := range ranges {
		start, _ := search(r.pairs, kr.Start)
		if end, _ := search(r.pairs, kr.End); start < end {
			it.runs = append(it.runs, r.pairs[start:end])
		}
	}
	if desc {
		slices.Reverse(it.runs)
	}
	return it
}

type rowIterator struct {
	runs [][]*pair // none is empty
	desc bool
}

// Next implements kvclient.Iterator.
func (it *rowIterator) Next() (key, val []byte, ok bool, err error) {
	if len(it.runs) == 0 {
		return nil, nil, false, nil
	}
	run := it.runs[0]
	p, rest := run[0], run[1:]
	if it.desc {
		p, rest = run[len(run)-1], run[:len(run)-1]
	}
	if it.runs[0] = rest; len(rest) == 0 {
		it.runs = it.runs[1:]
	}
	return p.key, p.val, true, nil
}

// Close implements kvclient.Iterator.
func (*rowIterator) Close() {}
