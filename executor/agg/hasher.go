package agg

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/internal/simd"
)

// Hasher hashes keys: those that a Grouper takes for the same have the same hash. It splits rows between files, so its
// hashes have nothing in common with those of the tables that the rows will then meet.
type Hasher struct {
	cols   []keyColumn
	words  []uint64
	key    []byte
	caches []spellingCache[uint64] // by column; nil unless the hashes stay in the process
}

// NewHasher makes a hasher for keys of the given types.
func NewHasher(types []*tipb.FieldType) (*Hasher, error) {
	h := &Hasher{}
	for _, ft := range types {
		c, err := newKeyColumn(ft)
		if err != nil {
			return nil, err
		}
		h.cols = append(h.cols, c)
	}
	return h, nil
}

// NewLocalHasher is NewHasher for hashes that are neither stored nor sent to another process. It is faster for collated text.
func NewLocalHasher(types []*tipb.FieldType, x *expr.Context) (*Hasher, error) {
	h, err := NewHasher(types)
	if err != nil {
		return nil, err
	}
	for i := range h.cols {
		h.cols[i].useLocalKeys(x)
	}
	h.caches = make([]spellingCache[uint64], len(types))
	return h, nil
}

// hasherOf returns a local hasher for the columns of a grouper.
func hasherOf(cols []keyColumn) *Hasher {
	return &Hasher{cols: cols, caches: make([]spellingCache[uint64], len(cols))}
}

// NewExchangeHasher is NewHasher for rows that stores send to each other. Stores of all releases must agree on the hashes, so JSON
// values are hashed as bytes. The planner therefore does not partition by JSON keys.
func NewExchangeHasher(types []*tipb.FieldType) (*Hasher, error) {
	h, err := NewHasher(types)
	if err != nil {
		return nil, err
	}
	for i, ft := range types {
		if ft.Tp == column.TypeJSON {
			h.cols[i].coll = nil
		}
	}
	return h, nil
}

const (
	hashSeed = 0x5851f42d4c957f2d
	nullWord = 0x14057b7ef767814f
)

// Hash returns the hashes of the rows of cols, dense columns, in out's memory.
func (h *Hasher) Hash(cols []arrow.Array, rows int, out []uint64) []uint64 {
	out = out[:0]
	for range rows {
		out = append(out, hashSeed)
	}
	for k := range h.cols {
		words := h.wordsOf(k, cols[k])
		valid := column.NullBits(cols[k])
		for i, w := range words {
			if !column.IsValid(valid, i) {
				w = nullWord
			}
			out[i] ^= w
		}
		simd.Hash(out, out)
	}
	return out
}

// wordsOf makes a word of each value; long ones are hashed into it.
func (h *Hasher) wordsOf(col int, a arrow.Array) []uint64 {
	c := &h.cols[col]
	h.words = grow(h.words[:0], a.Len())
	switch a := a.(type) {
	case *array.Int64, *array.Uint64, *array.Float64:
		c.putWords(h.words, 1, a, false)
		return h.words
	case *array.Binary:
		if c.coll == nil || c.trimmed {
			c.hashStrings(h.words, a)
			return h.words
		}
		if c.text != nil {
			return h.caches[col].apply(c, a, h.words, func(a arrow.Array, _ []int32, out []uint64) []uint64 {
				return hashKeys(c.text, a.(*array.Binary), out[:a.Len()])
			})
		}
	}
	for i := range h.words {
		h.key = c.appendKey(h.key[:0], a, i)
		h.words[i] = xxh3.Hash(h.key)
	}
	return h.words
}

// hashStrings hashes strings that compare bytewise.
func (c *keyColumn) hashStrings(out []uint64, a *array.Binary) {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	for i := range out {
		from, to := c.bounds(offsets, data, i)
		out[i] = xxh3.Hash(data[from:to])
	}
}

// hashKeys hashes the sort keys of strings.
func hashKeys(t *textbatch.Table, a *array.Binary, out []uint64) []uint64 {
	keys, offsets := t.Keys(a.ValueBytes()), a.ValueOffsets()
	defer keys.Release()
	for i := range out {
		out[i] = xxh3.Hash(keys.Of(offsets[i]-offsets[0], offsets[i+1]-offsets[0]))
	}
	return out
}
