package agg

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/scree-db/scree/internal/simd"
)

// RepeatFilter finds the hashes that may occur more than once, with two blocked Bloom filters: one of all hashes, and one of those
// that the first already contained when they were added. It has false positives, but no false negatives.
type RepeatFilter struct {
	seen, repeated []uint64
}

// hashesPerWord is the greatest average number of hashes in a word of a filter. It leaves about 1 % of false positives.
const hashesPerWord = 4

// NewRepeatFilter returns a filter for n hashes, of which about the given number are repetitions.
func NewRepeatFilter(n, repeats int) *RepeatFilter {
	words := func(n int) []uint64 { return make([]uint64, 1<<bits.Len(uint(n/hashesPerWord))) }
	return &RepeatFilter{seen: words(n), repeated: words(repeats + n/64)}
}

// filterBits returns the four bits that a hash sets. The word is chosen by other bits of the hash.
func filterBits(h uint64) uint64 { return 1<<(h>>58) | 1<<(h>>52&63) | 1<<(h>>46&63) | 1<<(h>>40&63) }

// contains returns 1 if word has all bits of set, or else 0. Split counts with it instead of branching, so that its cache
// misses overlap.
func contains(word, set uint64) int { return boolToInt(word&set == set) }

// Add adds hashes. It is safe for concurrent use.
func (f *RepeatFilter) Add(hashes []uint64) {
	seen, mask := f.seen, uint64(len(f.seen)-1)
	for piece := range slices.Chunk(hashes, simd.PrefetchRows) {
		simd.PrefetchSlots(seen, piece)
		for _, h := range piece {
			if set := filterBits(h); atomic.OrUint64(&seen[h&mask], set)&set == set {
				atomic.OrUint64(&f.repeated[h&uint64(len(f.repeated)-1)], set)
			}
		}
	}
}

// Split returns the positions of the hashes that were added exactly once, and those of the others, in the memory of its arguments.
// It may put some of the former among the latter, but always all occurrences of a hash in the same list.
func (f *RepeatFilter) Split(hashes []uint64, single, repeated []int32) (_, _ []int32) {
	single, repeated = resize(single, len(hashes)), resize(repeated, len(hashes))
	mask, n := uint64(len(f.repeated)-1), 0
	simd.PrefetchSlots(f.repeated, hashes)
	for i, h := range hashes {
		single[i-n], repeated[n] = int32(i), int32(i)
		n += contains(f.repeated[h&mask], filterBits(h))
	}
	return single[:len(hashes)-n], repeated[:n]
}

// Bytes returns the size of the filter.
func (f *RepeatFilter) Bytes() int64 { return int64(8 * (len(f.seen) + len(f.repeated))) }
