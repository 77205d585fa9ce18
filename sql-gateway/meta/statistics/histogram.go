// Package statistics holds the table statistics that ANALYZE collects, and estimates from them how many rows have a given value or
// lie in a key range.
//
// Values are compared in their key encoding (datum.AppendKey), which preserves the order of their type. One kind of histogram
// therefore serves both columns and multi-column indexes.
package statistics

import (
	"bytes"
	"encoding/binary"
	"math"
	"sort"
)

// Histogram is an equi-depth histogram of a column or index. Its buckets hold about the same number of rows, except that each
// frequent (top-N) value has a bucket of its own.
type Histogram struct {
	Min     []byte   `json:"min,omitempty"` // the smallest sampled value
	Buckets []Bucket `json:"buckets,omitempty"`
	// Complete is set if the sample covered all rows, so a value outside the buckets did not occur.
	Complete bool `json:"complete,omitempty"`
}

// Bucket covers the values above the previous bucket's Upper, up to and including its own. Keys are truncated to KeyMax bytes.
type Bucket struct {
	Upper    []byte  `json:"upper"`
	Rows     float64 `json:"rows"`
	Distinct float64 `json:"distinct"`
	// Single is set if Upper is the only value in the bucket.
	Single bool `json:"single,omitempty"`
}

// KeyMax is the number of bytes of a key that a histogram stores.
const KeyMax = 64

func truncateKey(key []byte) []byte { return key[:min(len(key), KeyMax)] }

// isCutBy reports whether a bound lies among the values that share the bucket's truncated key, whose order is unknown.
func (b *Bucket) isCutBy(bound []byte) bool {
	return !b.Single && len(bound) > KeyMax && bytes.Equal(bound[:KeyMax], b.Upper)
}

// find returns the index of the first bucket whose upper bound is at least key.
func (h *Histogram) find(key []byte) int {
	return sort.Search(len(h.Buckets), func(i int) bool { return bytes.Compare(h.Buckets[i].Upper, key) >= 0 })
}

// Equal estimates the number of rows with a value. ok is false if no bucket covers the value and the histogram is not complete.
func (h *Histogram) Equal(key []byte) (rows float64, ok bool) {
	key = truncateKey(key)
	i := h.find(key)
	if i == len(h.Buckets) || bytes.Compare(key, h.Min) < 0 {
		return 0, h.Complete
	}
	b := &h.Buckets[i]
	if b.Single && !bytes.Equal(b.Upper, key) {
		return 0, h.Complete
	}
	return b.Rows / math.Max(b.Distinct, 1), true
}

// IsTooCoarseFor reports whether the range [from, to) lies among values that share one truncated key.
func (h *Histogram) IsTooCoarseFor(from, to []byte) bool {
	i := h.find(truncateKey(from))
	return i < len(h.Buckets) && h.Buckets[i].isCutBy(from) && h.Buckets[i].isCutBy(to)
}

// Span is a row count estimate for a key range: a lower bound, the most likely value and an upper bound.
type Span struct{ Least, Likely, Most float64 }

// Between estimates the number of rows with keys in [from, to). A nil to means no upper bound.
func (h *Histogram) Between(from, to []byte) Span {
	var s Span
	whole := from
	from = truncateKey(from)
	lower := h.Min
	for i := h.find(from); i < len(h.Buckets); i++ {
		if i > 0 {
			lower = h.Buckets[i-1].Upper
		}
		b := &h.Buckets[i]
		above := to == nil || bytes.Compare(b.Upper, to) < 0
		if to != nil && bytes.Compare(lower, to) >= 0 || b.Single && !above {
			break
		}
		begin, end := 0.0, 1.0
		if !b.Single && bytes.Compare(from, lower) > 0 {
			begin = interpolate(from, lower, b.Upper)
		}
		if !above {
			end = interpolate(to, lower, b.Upper)
		}
		least := b.Rows
		if begin > 0 || !above || b.isCutBy(whole) || b.isCutBy(to) {
			least = 0
		}
		if b.isCutBy(whole) && b.isCutBy(to) { // the range is narrower than the histogram can show
			end = min(end, begin+1/max(b.Distinct, 1))
		}
		s.Least += least
		s.Likely += b.Rows * math.Max(end-begin, 0)
		s.Most += b.Rows
	}
	return s
}

// interpolate returns the relative position of key between lower and upper, from 0 to 1. It interpolates linearly on the 8 bytes
// that follow the common prefix of the bounds.
func interpolate(key, lower, upper []byte) float64 {
	n := 0
	for n < len(lower) && n < len(upper) && lower[n] == upper[n] {
		n++
	}
	a, b, k := keyAsFloat(lower, n), keyAsFloat(upper, n), keyAsFloat(key, n)
	if b <= a {
		return 0.5
	}
	return math.Min(math.Max((k-a)/(b-a), 0), 1)
}

func keyAsFloat(key []byte, from int) float64 {
	var buf [8]byte
	if from < len(key) {
		copy(buf[:], key[from:])
	}
	return float64(binary.BigEndian.Uint64(buf[:]))
}

// Rows returns the number of rows in all buckets, which excludes NULL values.
func (h *Histogram) Rows() float64 {
	sum := 0.0
	for i := range h.Buckets {
		sum += h.Buckets[i].Rows
	}
	return sum
}

// Collision estimates the probability that two random rows have the same value.
func (h *Histogram) Collision() float64 {
	rows, pairs := h.Rows(), 0.0
	for i := range h.Buckets {
		b := &h.Buckets[i]
		pairs += b.Rows * b.Rows / math.Max(b.Distinct, 1)
	}
	return pairs / math.Max(rows*rows, 1)
}
