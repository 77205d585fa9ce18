package textbatch

import (
	"encoding/binary"
	"math"
	"math/bits"
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

const (
	// chunkBytes is the size of a vector.
	chunkBytes = 32
	// windowBytes is how much text is translated at a time. It fits in the first-level cache together with its keys.
	windowBytes = 8 << 10
	// pauseBytes is how much text is left to the collator after a window in which more than 1/failedShare of the chunks failed.
	pauseBytes  = 8 * windowBytes
	failedShare = 4
)

// chunk describes the translation of chunkBytes of a window.
type chunk struct {
	kept   uint32 // the bytes that have produced a byte of a key
	start  uint16 // in Keys.keys
	failed uint16 // the number of earlier chunks that were not translated
}

// Keys returns the compact sort keys of strings that lie next to each other. It suits callers that need most of them, in ascending
// order. It is not safe for concurrent use.
type Keys struct {
	table *Table
	data  []byte
	// data[from:to] is the window. No other is translated before the offset resume.
	from, to, resume int
	size             int // of the window's keys
	scratch          []byte

	// text has the window and then spaces.
	text   [windowBytes + 2*chunkBytes]byte
	keys   [windowBytes + 2*chunkBytes]byte
	chunks [windowBytes/chunkBytes + 2]chunk
}

var freeKeys = sync.Pool{New: func() any { return new(Keys) }}

// Keys prepares for the strings in data. The caller releases the result.
func (t *Table) Keys(data []byte) *Keys {
	k := freeKeys.Get().(*Keys)
	if k.table, k.data, k.from, k.to, k.resume = t, data, 0, -1, 0; t.lookups == nil {
		k.resume = len(data) + 1
	}
	return k
}

// Release ends the use of k and of its keys.
func (k *Keys) Release() {
	if k.data = nil; cap(k.scratch) > windowBytes {
		k.scratch = nil
	}
	freeKeys.Put(k)
}

// Of returns the key of data[from:to]. It is valid until the next call.
func (k *Keys) Of(from, to int32) []byte {
	if int(from) >= k.resume {
		if key, ok := k.translated(from, to); ok {
			return key
		}
	}
	k.scratch = k.table.coll.AppendKey(k.scratch[:0], k.data[from:to])
	return k.scratch
}

// Prefix returns the value.KeyPrefix of data[from:to].
func (k *Keys) Prefix(from, to int32) uint64 {
	if key, ok := k.translated(from, to); ok {
		return binary.BigEndian.Uint64(key[:8]) &^ (math.MaxUint64 >> (8 * len(key)))
	}
	return value.KeyPrefix(k.table.coll, k.data[from:to], 0, math.MaxUint64, &k.scratch)
}

// translated is Of for the strings that the kernel translates. Their keys have a spare capacity of at least eight bytes.
func (k *Keys) translated(from, to int32) (key []byte, ok bool) {
	for k.table.pad && to > from && k.data[to-1] == ' ' {
		to--
	}
	start, end, ok := k.locate(int(from), int(to))
	return k.keys[start:end], ok
}

// locate returns the bounds in k.keys of the translation of data[from:to], including trailing spaces.
func (k *Keys) locate(from, to int) (start, end int, ok bool) {
	if from < k.from || to > k.to {
		if from < k.resume || to-from > windowBytes {
			return 0, 0, false
		}
		k.moveWindow(from)
	}
	i, j := uint(from-k.from), uint(to-k.from)
	first, last := &k.chunks[i/chunkBytes], &k.chunks[j/chunkBytes]
	// The kernel validates the window as a whole, in which two invalid strings may form a character.
	if first.failed != k.chunks[j/chunkBytes+1].failed || !utf8.RuneStart(k.text[i]) || !utf8.RuneStart(k.text[j]) {
		return 0, 0, false
	}
	return first.position(i), last.position(j), true
}

// position maps an offset in the window, which lies in c, to one in the keys.
func (c *chunk) position(at uint) int {
	return int(c.start) + bits.OnesCount32(c.kept&(1<<(at%chunkBytes)-1))
}

// moveWindow translates the window that begins at from.
func (k *Keys) moveWindow(from int) {
	const spaces = "                                 " // a chunk and the byte after it
	n := copy(k.text[:windowBytes], k.data[from:])
	copy(k.text[n:], spaces)
	count := n/chunkBytes + 1
	translate(&k.keys[0], &k.text[0], &k.chunks[0], count, k.table.lookups)
	if k.from, k.to, k.size = from, from+n, int(k.chunks[count].start); failedShare*int(k.chunks[count].failed) > count {
		k.resume = k.to + pauseBytes
	}
}
