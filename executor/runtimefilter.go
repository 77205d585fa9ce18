package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
)

// Narrower is an operator that accepts a runtime filter (sideways information passing). A hash join passes the keys of its build
// side down its probe side, where a scan skips the blocks that contain none of them.
//
//	HashJoin(Selection(scan), build)  =>  HashJoin(Selection(scan[col in keys of build]), build)
//
// Precondition: the join discards unmatched probe rows, and the key is a column that needs no conversion and fits a KeySet.
type Narrower interface {
	// Narrow declares that only rows whose column col is in keys are needed. It is called before the first batch. The operator may
	// still return other rows.
	Narrow(col int, keys *KeySet)
}

// Narrow passes a runtime filter to op if op is a Narrower.
func Narrow(op Operator, col int, keys *KeySet) {
	if n, ok := op.(Narrower); ok {
		n.Narrow(col, keys)
	}
}

func (s *selection) Narrow(col int, keys *KeySet)     { Narrow(s.Operator, col, keys) }
func (s *scanSelection) Narrow(col int, keys *KeySet) { Narrow(s.Scan, col, keys) }

// Narrow implements Narrower. It forwards a filter on a probe-side column to the probe input, unless the join emits build rows
// depending on whether they matched.
func (j *hashJoin) Narrow(col int, keys *KeySet) {
	left := len(j.left.Fields())
	switch {
	case j.buildKept():
	case !j.buildLeft && col < left:
		Narrow(j.left, col, keys)
	case j.buildLeft && col >= left:
		Narrow(j.right, col-left, keys)
	}
}

// pushRuntimeFilters passes the build side's keys to the probe input if the join discards unmatched probe rows.
func (j *hashJoin) pushRuntimeFilters() {
	if !j.probeDropped() {
		return
	}
	for i, keys := range j.build.sets {
		if at := j.probe.refs[i]; at >= 0 && keys != nil && j.probe.convert[i] == nil {
			Narrow(j.probe.in, at, keys)
		}
	}
}

// KeySet summarizes one key column of a join's build side: integers, decimals of up to 18 digits, or times. It holds all values if
// there are few, and otherwise the minimum and the maximum.
type KeySet struct {
	values  []uint64 // ascending; signed values are mapped by signedWord
	isRange bool     // values holds only the minimum and the maximum
}

// keySetMax is the maximum number of values in a KeySet. It is tested against blocks of thousands of rows, and a larger set would
// exclude few of them.
const keySetMax = 1 << 14

// newKeySet returns the set of a column without NULLs. It returns nil if the column is empty or has an unsupported type.
func newKeySet(ctx context.Context, q scheduler.Query, x *expr.Context, a arrow.Array) (*KeySet, error) {
	set := KeySet{isRange: a.Len() > expr.Threshold(x, keySetMax, loweredBatchRows)}
	words, _ := agg.IntegersOf(a)
	if len(words) == 0 {
		return nil, nil
	}
	if set.isRange {
		r, err := agg.RangeOf(ctx, q, x, a)
		if err != nil {
			return nil, err
		}
		words = []uint64{r.Low, r.High}
	}
	set.values = slices.Clone(words)
	if _, signed := a.(*array.Int64); signed {
		for i, w := range words {
			set.values[i] = signedWord(int64(w))
		}
	}
	if slices.Sort(set.values); !set.isRange {
		set.values = slices.Compact(set.values)
	}
	return &set, nil
}

// MeetsInt64 reports whether a set of signed keys may contain a key in [low, high].
func (k *KeySet) MeetsInt64(low, high int64) bool {
	return k.MeetsUint64(signedWord(low), signedWord(high))
}

// MeetsUint64 is MeetsInt64 for unsigned numbers.
func (k *KeySet) MeetsUint64(low, high uint64) bool {
	if k.isRange {
		return low <= k.values[1] && k.values[0] <= high
	}
	at, _ := slices.BinarySearch(k.values, low)
	return at < len(k.values) && k.values[at] <= high
}
