package insight

import (
	"math/bits"
	"slices"
	"time"
)

// A histogram has 2^bucketBits buckets for each doubling of the latency, so a bucket's bounds differ by at most a sixteenth.
const (
	bucketBits         = 4
	bucketsPerDoubling = 1 << bucketBits
)

// histogram counts latencies. It has only the buckets between the least and the greatest that it has seen, in whole doublings.
type histogram struct {
	first  int // the bucket of counts[0]
	counts []uint64
}

// bucketOf returns the exponent of d and the leading bits of its mantissa, as one number.
func bucketOf(d time.Duration) int {
	n := uint64(max(d, bucketsPerDoubling))
	shift := bits.Len64(n) - 1 - bucketBits
	return shift<<bucketBits + int(n>>shift) - bucketsPerDoubling
}

// upperBound returns the greatest latency of a bucket.
func upperBound(bucket int) time.Duration {
	return time.Duration(uint64(bucketsPerDoubling+bucket%bucketsPerDoubling+1)<<(bucket>>bucketBits) - 1)
}

func (h *histogram) add(d time.Duration) {
	bucket := bucketOf(d)
	start := bucket - bucket%bucketsPerDoubling
	if h.counts == nil {
		h.first = start
	}
	if start < h.first {
		h.first, h.counts = start, slices.Concat(make([]uint64, h.first-start), h.counts)
	}
	if missing := start + bucketsPerDoubling - h.first - len(h.counts); missing > 0 {
		h.counts = append(h.counts, make([]uint64, missing)...)
	}
	h.counts[bucket-h.first]++
}

// quantile returns a latency that at least perMille thousandths of the total count do not exceed.
func (h *histogram) quantile(total, perMille uint64) time.Duration {
	wanted, seen := total-total*(1000-perMille)/1000, uint64(0)
	for i, n := range h.counts {
		if seen += n; seen >= wanted {
			return upperBound(h.first + i)
		}
	}
	return 0
}
