package statistics

import (
	"hash/maphash"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
)

// ndvEstimator estimates the number of distinct values (NDV) in a table from how often values repeat in a sample.
type ndvEstimator struct{ hashes []uint64 }

var seed = maphash.MakeSeed()

func (r *ndvEstimator) add(value []byte) { r.hashes = append(r.hashes, maphash.Bytes(seed, value)) }

// distinct estimates the number of distinct values in a table with the given number of rows. For a sample of n rows with d distinct
// values, f of which occur once, the estimate is d / (1 - (1-n/rows) f/n). It is accurate for uniform data and too low for skewed
// data (P. Haas and others, "Sampling-based estimation of the number of distinct values of an attribute", VLDB 1995).
func (r *ndvEstimator) distinct(rows float64) float64 {
	n := len(r.hashes)
	if n == 0 {
		return 0
	}
	values, once := r.count()
	unseen := math.Max(1-float64(n)/rows, 0)
	left := 1 - unseen*float64(once)/float64(n)
	return math.Min(float64(values)/left, math.Max(rows, 1))
}

// count returns the number of distinct values in the sample, and how many of them occur exactly once.
func (r *ndvEstimator) count() (values, once int) {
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

// An estimate is inversely proportional to the number of repetitions in the sample. Fewer than repeatsMin of them among at least
// sampledMin rows are as likely to be chance, and would make nearly unique keys look worth aggregating early.
const (
	repeatsMin = 3
	sampledMin = 100
)

// Distinct estimates the number of distinct value combinations of some columns in a table with the given number of rows. columns
// hold a sample of sampled rows. It returns 0 if the types cannot be hashed.
//
// Rows with a NULL are estimated as a separate stratum. NULL is often the only frequent value of a foreign key, and the estimator
// would take its repetitions as typical of all values.
func Distinct(columns []arrow.Array, types []*tipb.FieldType, sampled int, rows int64) float64 {
	h, err := agg.NewHasher(types)
	if err != nil {
		return 0
	}
	var complete, withNull ndvEstimator
	for i, hash := range h.Hash(columns, sampled, nil) {
		if slices.ContainsFunc(columns, func(c arrow.Array) bool { return c.IsNull(i) }) {
			withNull.hashes = append(withNull.hashes, hash)
		} else {
			complete.hashes = append(complete.hashes, hash)
		}
	}
	scanned, distinct := math.Min(float64(rows), ScanRowsMax), 0.0
	for _, r := range []ndvEstimator{complete, withNull} {
		if len(r.hashes) > 0 {
			share := float64(len(r.hashes)) / float64(sampled)
			distinct += r.extrapolate(share*scanned, share*float64(rows))
		}
	}
	return math.Min(distinct, math.Max(float64(rows), 1))
}

// extrapolate estimates the number of distinct values in rows rows, if the sample was drawn from scanned of them.
//
// ANALYZE scans only some key ranges of a large table. Rows with the same combination are often adjacent, like the line items of an
// order, so unscanned ranges hold other combinations. The larger the share of combinations that occur once in the sample, the more
// new ones are assumed in the unscanned rows.
func (r *ndvEstimator) extrapolate(scanned, rows float64) float64 {
	sampled := len(r.hashes)
	values, once := r.count()
	if sampled-values < repeatsMin && sampled >= sampledMin && scanned > float64(sampled) {
		return rows
	}
	scale := math.Pow(rows/math.Max(scanned, 1), float64(once)/float64(sampled))
	return math.Min(r.distinct(scanned)*scale, math.Max(rows, 1))
}
