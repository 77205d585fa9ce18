package statistics

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

const (
	// bucketsMax is the number of equi-depth buckets that the rows are divided into. topNMax limits the frequent values, which each
	// get a single-value bucket.
	bucketsMax = 128
	topNMax    = 100
	// topNMinSamples is how often a value must occur in a partial sample to count as frequent.
	topNMinSamples = 4
	// topNMinRatio is how many times more rows than the average value a frequent value must have.
	topNMinRatio = 2
)

// sample is a sampled value and the number of table rows that it represents.
type sample struct {
	key  []byte
	rows float64
	// head and next are the first 16 bytes of key as big-endian integers. They cover most keys completely and decide most
	// comparisons.
	head, next uint64
	// tail is a hash of the bytes that key has lost by truncation, or 0. It distinguishes long values with a common prefix.
	tail uint64
}

func newSample(key []byte, rows float64) sample {
	var first [16]byte
	copy(first[:], key)
	return sample{key: key, rows: rows, head: binary.BigEndian.Uint64(first[:]), next: binary.BigEndian.Uint64(first[8:])}
}

func (a *sample) compare(b *sample) int {
	switch {
	case a.head != b.head:
		return cmp.Compare(a.head, b.head)
	case a.next != b.next:
		return cmp.Compare(a.next, b.next)
	default:
		return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(a.tail, b.tail))
	}
}

// valueCount aggregates the samples of one key. A truncated key may stand for several values.
type valueCount struct {
	key     []byte
	rows    float64
	samples int
	values  int
	single  bool
}

// newHistogram builds a histogram from the samples of a column or index. distinct is the estimated number of distinct values in the
// table. complete is set if the samples cover all rows.
func newHistogram(samples []sample, distinct float64, complete bool) Histogram {
	if len(samples) == 0 {
		return Histogram{Complete: complete}
	}
	values := countValues(samples)
	total, sampled := 0.0, 0
	for _, v := range values {
		total += v.rows
		sampled += v.values
	}
	singles := markTopN(values, total, complete)
	h := Histogram{Min: values[0].key, Complete: complete}
	depth := total / bucketsMax
	// Distinct values that the sample missed are assumed to be distributed over the buckets like the sampled ones.
	unseen := 1.0
	if rest := sampled - singles; rest > 0 {
		unseen = math.Max((distinct-float64(singles))/float64(rest), 1)
	}
	open := false // whether the last bucket has room for more values
	for _, v := range values {
		if v.single {
			h.Buckets = append(h.Buckets, Bucket{Upper: v.key, Rows: v.rows, Distinct: 1, Single: true})
			open = false
			continue
		}
		if !open {
			h.Buckets = append(h.Buckets, Bucket{})
		}
		b := &h.Buckets[len(h.Buckets)-1]
		b.Upper, b.Rows, b.Distinct = v.key, b.Rows+v.rows, b.Distinct+unseen*float64(v.values)
		open = b.Rows < depth
	}
	for i := range h.Buckets {
		b := &h.Buckets[i]
		b.Distinct = math.Max(math.Min(b.Distinct, b.Rows), 1)
	}
	return h
}

// countValues sorts the samples and merges those with equal keys.
func countValues(samples []sample) []valueCount {
	slices.SortFunc(samples, func(a, b sample) int { return a.compare(&b) })
	var out []valueCount
	for i, s := range samples {
		if n := len(out); n > 0 && bytes.Equal(out[n-1].key, s.key) {
			out[n-1].rows += s.rows
			out[n-1].samples++
			if s.tail != samples[i-1].tail {
				out[n-1].values++
			}
			continue
		}
		out = append(out, valueCount{key: s.key, rows: s.rows, samples: 1, values: 1})
	}
	return out
}

// markTopN marks the values that get single-value buckets, and returns their number. It marks the most frequent values, or all
// reliably counted ones if there are few distinct values.
func markTopN(values []valueCount, total float64, complete bool) (n int) {
	frequent := make([]int, 0, len(values))
	mean := total / float64(len(values))
	for i, v := range values {
		if v.values > 1 {
			continue
		}
		if len(values) <= topNMax && (complete || v.samples >= topNMinSamples) ||
			v.samples >= topNMinSamples && v.rows >= topNMinRatio*mean {
			frequent = append(frequent, i)
		}
	}
	slices.SortStableFunc(frequent, func(a, b int) int {
		switch {
		case values[a].rows > values[b].rows:
			return -1
		case values[a].rows < values[b].rows:
			return 1
		}
		return 0
	})
	frequent = frequent[:min(len(frequent), topNMax)]
	for _, i := range frequent {
		values[i].single = true
	}
	return len(frequent)
}
