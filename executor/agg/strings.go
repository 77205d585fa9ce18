package agg

import (
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// stringTable is a hash table for a single string key that compares bytewise. It has no key storage of its own and refers to the
// strings that the grouper stores, so a string is copied once for each group instead of being serialized for each row.
type stringTable struct {
	hashSlots
	inline  *inlineTable    // used instead of hashSlots while it can hold the keys; nil afterwards
	strings *column.Builder // owned by the grouper
	trimmed bool            // trailing spaces are ignored
	null    uint32          // the number of the NULL key plus 1, or 0 if there is none
	empty   uint32          // likewise of the empty string, once it has been found in hashSlots
	listed  []int32         // see list
}

func newStringTable(strings *column.Builder, trimmed bool) *stringTable {
	inline := newInlineTable(keyColumn{trimmed: trimmed})
	return &stringTable{hashSlots: newHashSlots(), inline: inline, strings: strings, trimmed: trimmed}
}

func (t *stringTable) size() int64 {
	if t.inline != nil {
		return t.inline.size()
	}
	return t.hashSlots.size()
}

// leaveInline moves the keys of the inline table to hashSlots.
func (t *stringTable) leaveInline() {
	t.hashes = make([]uint64, 0, t.inline.used)
	t.inline.each(func(key []byte) {
		hash := xxh3.Hash(key)
		if key == nil { // NULL must not be found as the empty string
			hash, t.null = 0, uint32(len(t.hashes)+1)
		}
		t.hashes = append(t.hashes, hash)
	})
	t.rehash(len(t.inline.slots))
	t.inline = nil
}

func (t *stringTable) trim(s []byte) []byte {
	if t.trimmed && len(s) > 0 && s[len(s)-1] == ' ' {
		return value.TrimSpaces(s)
	}
	return s
}

// list returns the rows of a batch that need a look-up. The others are empty strings, whose number is known. Sparse columns consist
// mostly of these, at unpredictable rows, so the loop has no branch for them.
func (t *stringTable) list(a *array.Binary, valid []byte) []int32 {
	t.listed = resize(t.listed, a.Len())
	rows, offsets, n := t.listed, a.ValueOffsets(), 0
	for i := range rows {
		length := offsets[i+1] - offsets[i]
		if t.empty == 0 || !column.IsValid(valid, i) {
			length = 1
		}
		rows[n] = int32(i)
		n += int(uint32(-length) >> 31)
	}
	return rows[:n]
}

// hashAndPrefetch hashes the listed strings of a batch and prefetches their slots.
func (t *stringTable) hashAndPrefetch(a *array.Binary, rows []int32) {
	hash := t.begin(len(rows))
	for k, i := range rows {
		hash[k] = xxh3.Hash(t.trim(a.Value(int(i))))
	}
	t.fetch()
	prefetchStrings(&t.hashSlots, t.strings.Ends, t.strings.Data)
}

// probe returns the number of s, the k-th string that hashAndPrefetch has processed, or else -1 and the free slot where it
// belongs. The strings of the groups below stored are in t.strings. Those of later groups are still in the batch, at the rows in
// fresh.
func (t *stringTable) probe(a *array.Binary, s []byte, k, stored int, fresh []int32) (id int32, slot int) {
	equal := func(id uint32) bool {
		if int(id) >= stored {
			return string(t.trim(a.Value(int(fresh[int(id)-stored])))) == string(s)
		}
		return string(t.trim(t.strings.Data[t.strings.Ends[id]:t.strings.Ends[id+1]])) == string(s)
	}
	h, first := t.hash[k], t.first[k]
	if first.id != 0 && first.tag == uint32(h>>32) && equal(first.id-1) {
		return int32(first.id - 1), 0
	}
	return t.lookup(h, equal)
}

func (t *stringTable) insert(keys *batchKeys, next int, out []uint32, fresh []int32) ([]uint32, []int32) {
	if t.inline != nil {
		if out, fresh, ok := t.inline.insert(keys, out, fresh); ok {
			return out, fresh
		}
		t.leaveInline()
	}
	rows := t.list(keys.strings, keys.valid)
	t.hashAndPrefetch(keys.strings, rows)
	out = resize(out, keys.rows)
	if len(t.hashes) == 0 {
		t.hashes = column.Grow(t.hashes, min(keys.rows, firstGroups))
	}
	for i := range out {
		out[i] = t.empty - 1
	}
	for k, i := range rows {
		if !column.IsValid(keys.valid, int(i)) {
			if t.null == 0 {
				t.hashes = append(column.Grow(t.hashes, 1), 0) // NULL has a number but no slot
				t.null, fresh = uint32(len(t.hashes)), append(fresh, i)
			}
			out[i] = t.null - 1
			continue
		}
		s := t.trim(keys.strings.Value(int(i)))
		id, slot := t.probe(keys.strings, s, k, next, fresh)
		if id < 0 {
			id = t.add(t.hash[k], slot)
			fresh = append(fresh, i)
		}
		if out[i] = uint32(id); len(s) == 0 {
			t.empty = out[i] + 1
		}
	}
	return out, fresh
}

func (t *stringTable) find(keys *batchKeys, out []int32) []int32 {
	if t.inline != nil {
		return t.inline.find(keys, out)
	}
	rows := t.list(keys.strings, keys.valid)
	t.hashAndPrefetch(keys.strings, rows)
	first := len(out)
	for range keys.rows {
		out = append(out, int32(t.empty)-1)
	}
	for k, i := range rows {
		out[first+int(i)], _ = t.probe(keys.strings, t.trim(keys.strings.Value(int(i))), k, len(t.hashes), nil)
	}
	return out
}

func (t *stringTable) finder() finder {
	if t.inline != nil {
		return &stringTable{inline: t.inline.finder()}
	}
	return &stringTable{hashSlots: t.hashSlots.withoutScratch(), strings: t.strings, trimmed: t.trimmed, null: t.null}
}
