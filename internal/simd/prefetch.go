package simd

import "unsafe"

// The Prefetch functions start loading the table elements that a following loop will access. Out-of-order execution overlaps only
// as many cache misses as its window has iterations, and none beyond a mispredicted branch. A prefetch does not occupy the window.
//
// They are hints: they change nothing, ignore positions outside the table and beyond the first PrefetchRows, and do nothing for
// small tables or without assembly.

const (
	// PrefetchRows is the number of positions whose cache lines fit in the second-level cache together.
	PrefetchRows = maxRows
	// cachedBytes is the size up to which a table probably stays in the second-level cache.
	cachedBytes = 512 << 10
)

// ExceedsCache reports whether random accesses to table are worth prefetching.
func ExceedsCache[T any](table []T) bool {
	return hasPrefetch && uintptr(len(table))*unsafe.Sizeof(table[0]) > cachedBytes
}

// Prefetch prefetches table[row] for each row.
func Prefetch[T any, R int32 | uint32](table []T, rows []R) {
	if size := unsafe.Sizeof(table[0]); ExceedsCache(table) && isScattered(rows, size) {
		prefetchRows(unsafe.Pointer(&table[0]), len(table), size, unsafe.Pointer(&rows[0]), min(len(rows), PrefetchRows))
	}
}

// PrefetchKeys prefetches table[key-low] for each key.
func PrefetchKeys[T any](table []T, keys []uint64, low uint64) {
	if size := unsafe.Sizeof(table[0]); ExceedsCache(table) && isScattered(keys, size) {
		prefetchWords(unsafe.Pointer(&table[0]), len(table), size, &keys[0], min(len(keys), PrefetchRows), low, ^uint64(0))
	}
}

// PrefetchSlots prefetches table[hash%len(table)] for each hash. The length of table is a power of two.
func PrefetchSlots[T any](table []T, hashes []uint64) {
	if size := unsafe.Sizeof(table[0]); ExceedsCache(table) && len(hashes) > 0 {
		prefetchWords(unsafe.Pointer(&table[0]), len(table), size, &hashes[0], min(len(hashes), PrefetchRows), 0, uint64(len(table)-1))
	}
}

// isScattered guesses from a sample whether the positions are too far apart for the processor's own prefetching.
func isScattered[P int32 | uint32 | uint64](positions []P, size uintptr) bool {
	const samples = 4
	if len(positions) < samples {
		return false
	}
	low, high := positions[0], positions[0]
	for i := 1; i < samples; i++ {
		p := positions[i*len(positions)/samples]
		low, high = min(low, p), max(high, p)
	}
	return uint64(high-low) > uint64(cachedBytes/samples/size)
}
