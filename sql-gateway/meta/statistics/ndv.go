package statistics

import (
	"hash/maphash"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
)

// repeats tells from how often values come again in a sample how many there are in all rows.
type repeats struct{ hashes []uint64 }

var seed = maphash.MakeSeed()

func (r *repeats) add(value []byte) { r.hashes = append(r.hashes, maphash.Bytes(seed, value)) }

// distinct estimates the values of rows rows, of which the sample is a part. With n rows in the sample, d values, and f of them met once, that is
// d / (1 - (1-n/rows) f/n): right where all values have as many rows, and too low where a few have most of them (P. Haas and others,
// "Sampling-based estimation of the number of distinct values of an attribute", VLDB 1995).
func (r *repeats) distinct(rows float64) float64 {
	n := len(r.hashes)
	if n == 0 {
		return 0
	}
	values, once := r.count()
	unseen := math.Max(1-float64(n)/rows, 0)
	left := 1 - unseen*float64(once)/float64(n)
	return math.Min(float64(values)/left, math.Max(rows, 1))
}

// count gives the number of values in the sample, and how many of them it has once.
func (r *repeats) count() (values, once int) {
	n := len(r.hashes)
	slices.Sort(r.hashes)
	for i := 0; i < n; {
		end := i + 1
		for end < n && r.hashes[end] == r.hashes[i] {
			end++
		}
		if values++; end == i+1 {
			once++
		}
		i = end
	}
	return values, once
}

// Distinct estimates how many combinations of values some columns have in a table of so many rows, of which sampled ones are given; 0 if it cannot.
//
// The sample of a large table comes from the part of it that ANALYZE has read, in pieces. Rows of one combination often lie together, as those of an order: then
// other pieces have others. The more combinations the sample has only once, the more of them are taken to be new in what was not read.
func Distinct(columns []arrow.Array, types []*tipb.FieldType, sampled int, rows int64) float64 {
	h, err := agg.NewHasher(types)
	if err != nil {
		return 0
	}
	r := repeats{h.Hash(columns, sampled, nil)}
	looked := math.Min(float64(rows), lookedRows)
	read := r.distinct(looked)
	_, once := r.count()
	return math.Min(read*math.Pow(float64(rows)/math.Max(looked, 1), float64(once)/math.Max(float64(sampled), 1)), math.Max(float64(rows), 1))
}
