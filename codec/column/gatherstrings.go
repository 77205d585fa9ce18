package column

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/internal/simd"
)

// shortCopyBytes is the length up to which a string is copied with two fixed-size moves instead of a call to memmove. Besides the
// call, that saves the length-dependent branches that keep the cache misses of consecutive rows from overlapping.
const shortCopyBytes = 16

// gatheredSize returns the total length of the given rows of a. A negative row is empty.
func gatheredSize(a *array.Binary, rows []int32) (size int) {
	offsets := a.ValueOffsets()
	simd.Prefetch(offsets, rows)
	for _, r := range rows {
		if r >= 0 {
			size += int(offsets[r+1] - offsets[r])
		}
	}
	return size
}

// copyStrings writes the given rows of a to dst, starting at offset at, and the offset of each row's end to ends. dst must end
// where the last string does.
func copyStrings(dst []byte, at int, ends []int32, a *array.Binary, rows []int32) {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	ends = ends[:len(rows)]
	if simd.ExceedsCache(data) {
		starts := ends[:min(len(rows), simd.PrefetchRows)]
		for i := range starts {
			starts[i] = offsets[max(rows[i], 0)] - offsets[0]
		}
		simd.Prefetch(data, starts)
	}
	for i, r := range rows {
		if r >= 0 {
			from, n := int(offsets[r]-offsets[0]), int(offsets[r+1]-offsets[r])
			if n <= shortCopyBytes && from+shortCopyBytes <= len(data) && at+shortCopyBytes <= len(dst) {
				in, out := (*[shortCopyBytes]byte)(data[from:]), (*[shortCopyBytes]byte)(dst[at:])
				binary.LittleEndian.PutUint64(out[:], binary.LittleEndian.Uint64(in[:]))
				binary.LittleEndian.PutUint64(out[8:], binary.LittleEndian.Uint64(in[8:]))
			} else {
				copy(dst[at:], data[from:from+n])
			}
			at += n
		}
		ends[i] = int32(at)
	}
}

// Select returns the listed rows, which must not be negative, as a column with the same dictionary.
func (c *Coded) Select(rows []int32) *Coded {
	codes, size := make([]byte, len(rows)), 0
	for i, r := range rows {
		codes[i] = c.Codes[r]
		size += int(c.lengths[codes[i]])
	}
	valid, nulls := gatherValid(c, rows)
	return NewCoded(codes, c.lengths, c.slots, size, valid, nulls)
}
