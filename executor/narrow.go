package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// Narrower is an operator that can pass over rows early. A join tells its probe side which keys the build side has: a scan below
// may have blocks of rows without any of them.
type Narrower interface {
	// Narrow tells that rows are of no use whose column col has none of the keys. It is called before the first batch. Such rows may
	// come all the same.
	Narrow(col int, keys *KeySet)
}

// Narrow tells op, if it is a Narrower.
func Narrow(op Operator, col int, keys *KeySet) {
	if n, ok := op.(Narrower); ok {
		n.Narrow(col, keys)
	}
}

func (s *selection) Narrow(col int, keys *KeySet)     { Narrow(s.Operator, col, keys) }
func (s *scanSelection) Narrow(col int, keys *KeySet) { Narrow(s.Scan, col, keys) }
func (o *observed) Narrow(col int, keys *KeySet)      { Narrow(o.Operator, col, keys) }

// Narrow implements Narrower: rows of the probe side that a join above has no use for need not be looked up, unless what they meet
// decides about rows of the build side.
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

// narrowProbe tells the probe side which keys there are, if its rows without a partner are dropped.
func (j *hashJoin) narrowProbe() {
	if !j.probeDropped() {
		return
	}
	for i, keys := range j.build.sets {
		if at := j.probe.refs[i]; at >= 0 && keys != nil && j.probe.convert[i] == nil {
			Narrow(j.probe.in, at, keys)
		}
	}
}

// KeySet is what is known of a join's keys in one column of integers, decimals of up to 18 digits, or times: all values where they are few,
// else the least and the greatest.
type KeySet struct {
	values []uint64 // ascending, as ordered makes them
	filled bool     // there may be keys anywhere between the two
}

// keysMax is how many values a KeySet has: it is asked about blocks of thousands of rows, of which more keys would leave out few.
const keysMax = 1 << 14

// ordered makes signed numbers unsigned ones in the same order.
func ordered(v int64) uint64 { return uint64(v) ^ 1<<63 }

// newKeySet makes the set of a column without NULLs; nil of other types, and of no values.
func newKeySet(a arrow.Array, limit int) *KeySet {
	switch a := a.(type) {
	case *array.Int64:
		return keySetOf(a.Int64Values(), limit, ordered)
	case *array.Uint64:
		return keySetOf(a.Uint64Values(), limit, func(v uint64) uint64 { return v })
	}
	return nil
}

func keySetOf[T int64 | uint64](list []T, limit int, word func(T) uint64) *KeySet {
	switch {
	case len(list) == 0:
		return nil
	case len(list) > limit:
		return &KeySet{[]uint64{word(slices.Min(list)), word(slices.Max(list))}, true}
	}
	words := make([]uint64, len(list))
	for i, v := range list {
		words[i] = word(v)
	}
	slices.Sort(words)
	return &KeySet{values: slices.Compact(words)}
}

// MeetsInt64 tells whether there may be a key in [low, high], of a column of signed numbers.
func (k *KeySet) MeetsInt64(low, high int64) bool { return k.MeetsUint64(ordered(low), ordered(high)) }

// MeetsUint64 is MeetsInt64 for unsigned numbers.
func (k *KeySet) MeetsUint64(low, high uint64) bool {
	if k.filled {
		return low <= k.values[1] && k.values[0] <= high
	}
	at, _ := slices.BinarySearch(k.values, low)
	return at < len(k.values) && k.values[at] <= high
}
