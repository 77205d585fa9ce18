package export

import (
	"bytes"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
)

// dictionary finds the distinct values of a column in one row group. It has no entries if they are too many to be worth it.
type dictionary struct {
	// entries has the position of the first occurrence of each distinct value, and indexes the entry of each value.
	entries, indexes []uint32
	// slots is a hash table or a direct one. It holds indexes plus one.
	slots []uint32
}

const (
	// repeatsMin is the least average number of occurrences of an entry.
	repeatsMin = 5
	// A column gets no dictionary if nearly all of its first probeValues differ.
	probeValues = 4096
)

func (d *dictionary) reset() { d.entries = d.entries[:0] }

// begin prepares for n values and a table of the given size.
func (d *dictionary) begin(n, slots int) {
	d.indexes, d.slots = column.Grow(d.indexes[:0], n)[:n], column.Grow(d.slots[:0], slots)[:slots]
	clear(d.slots)
}

// beginHashing is begin with a table that stays at most half full. It returns the shift that makes a slot of a hash.
func (d *dictionary) beginHashing(n int) (shift int) {
	size := bits.Len(uint(n/repeatsMin)) + 1
	d.begin(n, 1<<size)
	return 64 - size
}

// add makes value i an entry. If that is one too many, it abandons the dictionary and returns false.
func (d *dictionary) add(slot uint64, i int) bool {
	if len(d.entries) >= len(d.indexes)/repeatsMin || len(d.entries) == probeValues && i < probeValues+probeValues/32 {
		d.reset()
		return false
	}
	d.entries = append(d.entries, uint32(i))
	d.slots[slot] = uint32(len(d.entries))
	return true
}

// ofWords builds the dictionary of numbers that exceed least by at most span.
func (d *dictionary) ofWords(words []uint64, least, span uint64) {
	if span < uint64(len(words)) {
		d.begin(len(words), int(span)+1)
		for i, word := range words {
			if d.slots[word-least] == 0 && !d.add(word-least, i) {
				return
			}
			d.indexes[i] = d.slots[word-least] - 1
		}
		return
	}
	const golden = 0x9e3779b97f4a7c15
	shift := d.beginHashing(len(words))
	for i, word := range words {
		slot := (word ^ word>>32) * golden >> shift
		for d.slots[slot] != 0 && words[d.entries[d.slots[slot]-1]] != word {
			slot = (slot + 1) & uint64(len(d.slots)-1)
		}
		if d.slots[slot] == 0 && !d.add(slot, i) {
			return
		}
		d.indexes[i] = d.slots[slot] - 1
	}
}

// ofStrings builds the dictionary of strings. Its entries take at most pageBytes.
func (d *dictionary) ofStrings(s byteStrings) {
	shift, size := d.beginHashing(s.len()), 0
	for i := range s.len() {
		v := s.at(i)
		slot := xxh3.Hash(v) >> shift
		for d.slots[slot] != 0 && !bytes.Equal(s.at(int(d.entries[d.slots[slot]-1])), v) {
			slot = (slot + 1) & uint64(len(d.slots)-1)
		}
		if d.slots[slot] == 0 {
			if size += len(v); size > pageBytes || !d.add(slot, i) {
				d.reset()
				return
			}
		}
		d.indexes[i] = d.slots[slot] - 1
	}
}
