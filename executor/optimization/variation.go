package optimization

import (
	"cmp"
	"math"
	"sync/atomic"
)

// Variation decides what disabling [SizeThresholds] does. Lowering all thresholds at once would hide some paths behind others:
// an aggregation that spills early never becomes parallel. The zero value lowers all thresholds.
type Variation struct {
	// BatchRows is the number of rows in a batch. 0 means 16.
	BatchRows int
	// Seed, if not 0, selects about a third of the thresholds, which keep their normal values.
	Seed uint64
	// Workers, if not 0, is the number of cores that a query acts as if it had.
	Workers int
}

// DefaultBatchRows is the size of a batch with lowered thresholds, unless a Variation has another.
const DefaultBatchRows = 16

var variation atomic.Pointer[Variation]

// Vary sets the Variation of this process. It is for tests, and affects only statements that have disabled [SizeThresholds].
func Vary(v Variation) { variation.Store(&v) }

// CurrentVariation returns the Variation of this process, with its defaults applied.
func CurrentVariation() (v Variation) {
	if p := variation.Load(); p != nil {
		v = *p
	}
	v.BatchRows = cmp.Or(v.BatchRows, DefaultBatchRows)
	return v
}

// Lowers reports whether the threshold with a normal value is lowered. All uses of one constant get the same answer.
func (v Variation) Lowers(normal float64) bool {
	const mix = 0x9e3779b97f4a7c15
	h := (v.Seed*mix ^ math.Float64bits(normal)) * mix
	return v.Seed == 0 || (h^h>>32)*mix>>32%3 != 0
}
