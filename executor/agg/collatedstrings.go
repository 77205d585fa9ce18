package agg

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// collatedTable is a hash table for a single string key in a collation. It passes the sort keys of a batch to the tables for bytes:
// to an inlineTable while that can hold them, and then to a byteTable.
type collatedTable struct {
	*byteTable
	inline *inlineTable // nil once byteTable has the keys
	column keyColumn
	cache  spellingCache[uint32]
	keys   byteKeys // of the current batch: the sort key and keyEnd, or nothing for NULL
}

// keyEnd distinguishes an empty sort key from NULL.
const keyEnd = 1

// newTextTable returns a table for the strings of a column. Unless they are collated, the caller appends each new one to strings.
func (c *keyColumn) newTextTable(strings *column.Builder) table {
	if c.isCollated() {
		return &collatedTable{byteTable: newByteTable(), inline: newInlineTable(*c), column: *c}
	}
	return newStringTable(strings, c.trimmed)
}

func (t *collatedTable) size() int64 {
	if t.inline != nil {
		return t.inline.size() + t.cache.size()
	}
	return t.byteTable.size() + t.cache.size()
}

func (t *collatedTable) encode(keys *batchKeys) *batchKeys {
	data, ends := t.keys.data[:0], resize(t.keys.ends, keys.rows)
	text, offsets := t.column.text.Keys(keys.strings.ValueBytes()), keys.strings.ValueOffsets()
	defer text.Release()
	for i := range ends {
		if column.IsValid(keys.valid, i) {
			data = append(append(data, text.Of(offsets[i]-offsets[0], offsets[i+1]-offsets[0])...), keyEnd)
		}
		ends[i] = len(data)
	}
	t.keys = byteKeys{data: data, ends: ends}
	return &batchKeys{rows: keys.rows, bytes: &t.keys}
}

func (t *collatedTable) insert(keys *batchKeys, next int, out []uint32, fresh []int32) ([]uint32, []int32) {
	out = t.cache.apply(&t.column, keys.strings, out, func(a arrow.Array, rows []int32, out []uint32) []uint32 {
		from := len(fresh)
		out, fresh = t.insertKeys(&batchKeys{rows: a.Len(), strings: a.(*array.Binary), valid: column.NullBits(a)}, next, out[:0], fresh)
		for i := from; rows != nil && i < len(fresh); i++ {
			fresh[i] = rows[fresh[i]]
		}
		return out
	})
	return out, fresh
}

// insertKeys is insert without the cache.
func (t *collatedTable) insertKeys(keys *batchKeys, next int, out []uint32, fresh []int32) ([]uint32, []int32) {
	if t.inline != nil {
		if out, fresh, ok := t.inline.insert(keys, out, fresh); ok {
			return out, fresh
		}
		t.leaveInline()
	}
	return t.byteTable.insert(t.encode(keys), next, out, fresh)
}

func (t *collatedTable) find(keys *batchKeys, out []int32) []int32 {
	if t.inline != nil {
		return t.inline.find(keys, out)
	}
	return t.byteTable.find(t.encode(keys), out)
}

func (t *collatedTable) finder() finder {
	f := &collatedTable{byteTable: t.byteTable.finder().(*byteTable), column: t.column}
	if t.inline != nil {
		f.inline = t.inline.finder()
	}
	return f
}

// leaveInline moves the keys of the inline table to the byteTable. They keep their numbers.
func (t *collatedTable) leaveInline() {
	var kept byteKeys
	t.inline.each(func(key []byte) {
		if key != nil {
			kept.data = append(append(kept.data, key...), keyEnd)
		}
		kept.ends = append(kept.ends, len(kept.data))
	})
	t.inline = nil
	t.byteTable.insert(&batchKeys{rows: len(kept.ends), bytes: &kept}, 0, nil, nil)
}
