package textbatch

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

const (
	// chunkBytes is the size of a vector.
	chunkBytes = 32
	// windowBytes is how much text is translated at a time. It fits in the first-level cache together with its keys.
	windowBytes = 8 << 10
	// blockBytes is the step of translateWide.
	blockBytes = 2 * chunkBytes
	// If more than 1/failedShare of the chunks of a window fail, translateWide takes over for wideBytes of text.
	wideBytes   = 16 * windowBytes
	failedShare = 8
	// paddedBytes is the most that a kernel reads.
	paddedBytes = windowBytes + blockBytes + 3
	// SpareBytes may be read beyond the end of a key from Translated.
	SpareBytes = 24
)

// chunk describes the translation of chunkBytes of a window.
type chunk struct {
	kept   uint32 // the bytes that have produced a byte of a key
	start  uint16 // in Keys.keys
	failed uint16 // the number of earlier chunks that were not translated
}

// position maps the start of a character in a window to the keys.
type position struct {
	start  uint16 // in Keys.keys
	failed uint16 // the number of earlier characters that were not translated
}

// Keys returns the compact sort keys of strings that lie next to each other. It suits callers that need most of them, in ascending
// order. It is not safe for concurrent use.
type Keys struct {
	table *Table
	data  []byte
	// data[from:to] is the window. positions describes it if it begins before wideUntil, and otherwise chunks does.
	from, to, wideUntil int
	scratch             []byte

	// text has the window and then spaces.
	text      [paddedBytes]byte
	keys      [wideKeyMax*paddedBytes + SpareBytes]byte // an invalid byte may get the longest key
	chunks    [windowBytes/chunkBytes + 2]chunk
	positions [paddedBytes]position
}

var freeKeys = sync.Pool{New: func() any { return new(Keys) }}

// Keys prepares for the strings in data. The caller releases the result.
func (t *Table) Keys(data []byte) *Keys {
	k := freeKeys.Get().(*Keys)
	k.table, k.data, k.from, k.to, k.wideUntil = t, data, 0, -1, 0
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
	if key, ok := k.Translated(from, to); ok {
		return key
	}
	k.scratch = k.table.coll.AppendKey(k.scratch[:0], k.data[from:to])
	return k.scratch
}

// Prefix returns the value.KeyPrefix of data[from:to]. If it is exact, it determines the key.
func (k *Keys) Prefix(from, to int32) (_ uint64, exact bool) {
	if key, ok := k.Translated(from, to); ok {
		exact = len(key) == 0 || len(key) <= 8 && key[len(key)-1] != 0
		return binary.BigEndian.Uint64(key[:8]) &^ (math.MaxUint64 >> (8 * len(key))), exact
	}
	return value.KeyPrefix(k.table.coll, k.data[from:to], 0, math.MaxUint64, &k.scratch), false
}

// Translated is Of for the strings that the kernel translates. Their keys have a spare capacity of at least SpareBytes.
func (k *Keys) Translated(from, to int32) (key []byte, ok bool) {
	for k.table.pad && to > from && k.data[to-1] == ' ' {
		to--
	}
	if int(from) < k.from || int(to) > k.to {
		if k.table.lookups == nil || to-from > windowBytes {
			return nil, false
		}
		k.moveWindow(int(from))
	}
	i, j := uint(int(from)-k.from), uint(int(to)-k.from)
	// The kernels validate the window as a whole, in which two invalid strings may form a character.
	if !utf8.RuneStart(k.text[i]) || !utf8.RuneStart(k.text[j]) {
		return nil, false
	}
	if k.from < k.wideUntil {
		first, last := k.positions[i], k.positions[j]
		return k.keys[first.start:last.start], first.failed == last.failed
	}
	first, last := &k.chunks[i/chunkBytes], &k.chunks[j/chunkBytes]
	if first.failed != k.chunks[j/chunkBytes+1].failed {
		return nil, false
	}
	return k.keys[first.position(i):last.position(j)], true
}

// position maps an offset in the window, which lies in c, to one in the keys.
func (c *chunk) position(at uint) int {
	return int(c.start) + bits.OnesCount32(c.kept&(1<<(at%chunkBytes)-1))
}

// moveWindow translates the window that begins at from.
func (k *Keys) moveWindow(from int) {
	n := copy(k.text[:windowBytes], k.data[from:])
	copy(k.text[n:], padding)
	if k.from, k.to = from, from+n; from >= k.wideUntil {
		count := n/chunkBytes + 1
		translate(&k.keys[0], &k.text[0], &k.chunks[0], count, k.table.lookups)
		if failedShare*int(k.chunks[count].failed) <= count {
			return
		}
		k.wideUntil = from + wideBytes
	}
	translateWide(&k.keys[0], &k.text[0], &k.positions[0], n/blockBytes+1, k.table.wide())
}

var padding = strings.Repeat(" ", paddedBytes-windowBytes)
