package statistics

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

const (
	// bucketsMax bounds the buckets of several values, and singlesMax the values that have buckets of their own.
	bucketsMax = 128
	singlesMax = 100
	// singleSamples is how often a value must be in an incomplete sample to count as frequent.
	singleSamples = 4
	// singleShare is how many times more rows a frequent value has than the others on average.
	singleShare = 2
)

// sample is a value of a sample with the rows it stands for.
type sample struct {
	key  []byte
	rows float64
	// head and next are the first sixteen bytes of key as numbers: all of most keys. Samples are compared by them where that is enough.
	head, next uint64
}

func newSample(key []byte, rows float64) sample {
	var first [16]byte
	copy(first[:], key)
	return sample{key, rows, binary.BigEndian.Uint64(first[:]), binary.BigEndian.Uint64(first[8:])}
}

func (a *sample) compare(b *sample) int {
	switch {
	case a.head != b.head:
		return cmp.Compare(a.head, b.head)
	case a.next != b.next:
		return cmp.Compare(a.next, b.next)
	default:
		return bytes.Compare(a.key, b.key)
	}
}

// valueCount is a value with all its samples.
type valueCount struct {
	key     []byte
	rows    float64
	samples int
	single  bool
}

// newHistogram makes one of the samples of a column or key, of which distinct values are known to exist. complete tells that the
// samples are all there is.
func newHistogram(samples []sample, distinct float64, complete bool) Histogram {
	if len(samples) == 0 {
		return Histogram{Complete: complete}
	}
	values := countValues(samples)
	total := 0.0
	for _, v := range values {
		total += v.rows
	}
	singles := markSingles(values, total, complete)
	h := Histogram{Min: values[0].key, Complete: complete}
	depth := total / bucketsMax
	// The values that the sample has not met are spread over the buckets as those that it has.
	unseen := 1.0
	if rest := len(values) - singles; rest > 0 {
		unseen = math.Max((distinct-float64(singles))/float64(rest), 1)
	}
	open := false // the last bucket may take more values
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
		b.Upper, b.Rows, b.Distinct = v.key, b.Rows+v.rows, b.Distinct+unseen
		open = b.Rows < depth
	}
	for i := range h.Buckets {
		b := &h.Buckets[i]
		b.Distinct = math.Max(math.Min(b.Distinct, b.Rows), 1)
	}
	return h
}

// countValues sorts the samples and adds up those of equal values.
func countValues(samples []sample) []valueCount {
	slices.SortFunc(samples, func(a, b sample) int { return a.compare(&b) })
	var out []valueCount
	for _, s := range samples {
		if n := len(out); n > 0 && bytes.Equal(out[n-1].key, s.key) {
			out[n-1].rows += s.rows
			out[n-1].samples++
			continue
		}
		out = append(out, valueCount{key: s.key, rows: s.rows, samples: 1})
	}
	return out
}

// markSingles chooses the values that get buckets of their own: all, if they are few, else the most frequent ones.
func markSingles(values []valueCount, total float64, complete bool) (n int) {
	frequent := make([]int, 0, len(values))
	mean := total / float64(len(values))
	for i, v := range values {
		if len(values) <= singlesMax && (complete || v.samples >= singleSamples) || v.samples >= singleSamples && v.rows >= singleShare*mean {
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
	frequent = frequent[:min(len(frequent), singlesMax)]
	for _, i := range frequent {
		values[i].single = true
	}
	return len(frequent)
}
