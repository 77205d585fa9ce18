// Package statistics has what ANALYZE finds out about the values of a table, and what follows from it: how many rows have a
// value, or a key between two others.
//
// Values are compared in their key form (datum.AppendKey), which orders them as their type does. So one kind of histogram
// serves columns and keys of several columns.
package statistics

import (
	"bytes"
	"encoding/binary"
	"math"
	"sort"
)

// Histogram tells how rows are spread over the values of a column or a key. Its buckets have about as many rows each, but for
// those of a single value, which is so frequent that it counts alone.
type Histogram struct {
	Min     []byte   `json:"min,omitempty"` // the least value seen
	Buckets []Bucket `json:"buckets,omitempty"`
	// Complete: every row was seen, so that a value that is in no bucket was nowhere.
	Complete bool `json:"complete,omitempty"`
}

// Bucket has the rows whose values are greater than those of the bucket before, up to Upper. Keys are cut to KeyMax bytes.
type Bucket struct {
	Upper    []byte  `json:"upper"`
	Rows     float64 `json:"rows"`
	Distinct float64 `json:"distinct"`
	// Single: Upper is the only value.
	Single bool `json:"single,omitempty"`
}

// KeyMax is how much of a value a histogram keeps.
const KeyMax = 64

func cut(key []byte) []byte { return key[:min(len(key), KeyMax)] }

// find gives the first bucket whose upper bound is not below key.
func (h *Histogram) find(key []byte) int {
	return sort.Search(len(h.Buckets), func(i int) bool { return bytes.Compare(h.Buckets[i].Upper, key) >= 0 })
}

// Equal is the number of rows with a value. ok is false where the histogram has nothing to say: it has seen no such value, but not
// every row.
func (h *Histogram) Equal(key []byte) (rows float64, ok bool) {
	key = cut(key)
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

// Span is what a histogram knows of the rows in a range: at least and at most so many, and probably Likely.
type Span struct{ Least, Likely, Most float64 }

// Between estimates the rows whose keys are in [from, to); to is nil for no end.
func (h *Histogram) Between(from, to []byte) Span {
	var s Span
	from = cut(from)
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
			begin = place(from, lower, b.Upper)
		}
		if !above {
			end = place(to, lower, b.Upper)
		}
		least := b.Rows
		if begin > 0 || !above {
			least = 0
		}
		s.Least += least
		s.Likely += b.Rows * math.Max(end-begin, 0)
		s.Most += b.Rows
	}
	return s
}

// place tells where between two keys another one is, from 0 to 1, as if keys were numbers: what follows the bytes that both
// bounds have in common.
func place(key, lower, upper []byte) float64 {
	n := 0
	for n < len(lower) && n < len(upper) && lower[n] == upper[n] {
		n++
	}
	a, b, k := number(lower, n), number(upper, n), number(key, n)
	if b <= a {
		return 0.5
	}
	return math.Min(math.Max((k-a)/(b-a), 0), 1)
}

func number(key []byte, from int) float64 {
	var word [8]byte
	if from < len(key) {
		copy(word[:], key[from:])
	}
	return float64(binary.BigEndian.Uint64(word[:]))
}

// Rows is the number of rows in all buckets: those whose value is not NULL.
func (h *Histogram) Rows() float64 {
	sum := 0.0
	for i := range h.Buckets {
		sum += h.Buckets[i].Rows
	}
	return sum
}
