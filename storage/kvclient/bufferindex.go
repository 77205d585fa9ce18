package kvclient

import (
	"bytes"
	"hash/maphash"
	"math/bits"
)

// entryIndex is a hash table with linear probing that finds the entries of a buffer by key. A slot has 32 bits of the key's hash
// and the entry's number plus one, or 0. It has no pointers and no copies of keys, so the garbage collector does not scan it.
type entryIndex []uint64

var entrySeed = maphash.MakeSeed()

func hashKey(key []byte) uint32 { return uint32(maphash.Bytes(entrySeed, key)) }

// newEntryIndex indexes entries, whose keys are distinct.
func newEntryIndex(entries []entry) entryIndex {
	x := make(entryIndex, 2<<bits.Len(uint(len(entries)+4)))
	for i := range entries {
		x.place(uint64(hashKey(entries[i].key))<<32 | uint64(i+1))
	}
	return x
}

func (x entryIndex) place(slot uint64) {
	mask := uint64(len(x) - 1)
	at := slot >> 32 & mask
	for x[at] != 0 {
		at = (at + 1) & mask
	}
	x[at] = slot
}

// add returns the index with entry n, which is the next one and has a new key.
func (x entryIndex) add(key []byte, n int32) entryIndex {
	if 2*int(n) >= len(x) {
		old := x
		x = make(entryIndex, 2*len(old))
		for _, slot := range old {
			if slot != 0 {
				x.place(slot)
			}
		}
	}
	x.place(uint64(hashKey(key))<<32 | uint64(n+1))
	return x
}

func (x entryIndex) find(entries []entry, key []byte) (n int32, ok bool) {
	hash, mask := uint64(hashKey(key)), uint64(len(x)-1)
	for at := hash & mask; x[at] != 0; at = (at + 1) & mask {
		if n := int32(uint32(x[at])) - 1; x[at]>>32 == hash && bytes.Equal(entries[n].key, key) {
			return n, true
		}
	}
	return 0, false
}
