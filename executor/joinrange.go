package executor

import (
	"context"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
)

// rangeJoin implements the range join and the disjunctive join (optimization.RangeJoin). It finds the candidates of a probe row by
// binary search, instead of pairing the row with all build rows of its key. The join still evaluates its conditions on those
// candidates, unless the search is exact.
//
//	Join[cond](probe, all build rows of the key)  =>  Join[cond](probe, binary search in the sorted build rows)
//
// Precondition: keys have many build rows, or the join has no key; no condition is volatile; and the conditions have one of two
// forms:
//
//   - Ranges, as in ON a.at BETWEEN b.since AND b.until. The build rows of each key are sorted by their operand of the first
//     comparison. Each comparison has a list of bounds: the prefix maxima or the suffix minima of its normalized keys. Both ascend,
//     so a binary search finds where the rows that may satisfy the comparison begin or end.
//   - A disjunction in a join without keys, as in ON a.phone = b.phone OR a.mail = b.mail. For one equality of each disjunct, all
//     build rows are sorted by normalized key. The candidates are the union of the rows that these equalities find.
type rangeJoin struct {
	list        []*sideComparison
	disjunctive bool
	// sole means that the only condition of the join is an inequality of two columns whose normalized keys are exact.
	sole     bool
	found    []int32 // cached result of unionCandidates
	foundRow int     // the probe row that found belongs to; -1 if none
}

// rangeIndex is the build-side index of a rangeJoin. keys has one ascending list per comparison. For a disjunction, rows holds the
// build row of each key. For ranges, rows is nil and the lists are parallel to joinTable.order.
type rangeIndex struct {
	keys [][]uint64
	rows [][]int32
	// hasNulls means that the operand of some comparison is NULL in a build row. Such rows may lie within the ranges.
	hasNulls bool
}

const (
	// rangeJoinCandidatesMin is the average number of candidates per row above which a rangeIndex is worth building.
	rangeJoinCandidatesMin = 16
	// rangeComparisonsMax is the maximum number of comparisons that are indexed.
	rangeComparisonsMax = 8
)

// newRangeJoin returns nil if the conditions of j do not allow a range join.
func newRangeJoin(j *hashJoin) *rangeJoin {
	conds := j.desc.OtherConditions
	if len(conds) == 0 || slices.ContainsFunc(conds, expr.IsVolatile) || !j.env.Expr.Enabled(optimization.RangeJoin) {
		return nil
	}
	sides := j.sides()
	if len(j.desc.LeftJoinKeys) == 0 {
		for _, c := range conds {
			if list := sides.disjunctEqualities(c); list != nil {
				return &rangeJoin{list: list, disjunctive: true}
			}
		}
	}
	if list := sides.comparisons(conds, false); len(list) > 0 {
		sole := len(operands(conds, tipb.ScalarFuncSig_LogicalAnd)) == 1 && len(j.desc.OtherEqConditionsFromIn) == 0
		return &rangeJoin{list: list[:min(len(list), rangeComparisonsMax)], sole: sole && list[0].exact}
	}
	return nil
}

// disjunctEqualities returns one equality from each disjunct of c. It returns nil if a disjunct has none or there are too many.
func (s *joinSides) disjunctEqualities(c *tipb.Expr) (list []*sideComparison) {
	for _, e := range disjuncts(c) {
		equal := s.comparisons([]*tipb.Expr{e}, true)
		if len(equal) == 0 || len(list) == rangeComparisonsMax {
			return nil
		}
		list = append(list, equal[0])
	}
	return list
}

// hasLongLists reports whether a build row shares its key with more than threshold rows on average.
func (t *joinTable) hasLongLists(threshold int) bool { return t.listLength > float64(threshold) }

// measureLists sets listLength.
func (t *joinTable) measureLists() {
	pairs := int64(0)
	for g := 1; g < len(t.starts); g++ {
		n := int64(t.starts[g] - t.starts[g-1])
		pairs += n * n
	}
	t.listLength = float64(pairs) / float64(max(len(t.order), 1))
}

// index builds the rangeIndex of t. It does nothing if s is nil or a build-side expression fails to evaluate.
func (s *rangeJoin) index(ctx context.Context, q scheduler.Query, t *joinTable) (err error) {
	if s == nil || slices.ContainsFunc(s.list, func(c *sideComparison) bool {
		return !c.build.eval(Batch{Cols: t.cols, Rows: t.size})
	}) {
		return nil
	}
	t.shortcut = &rangeIndex{}
	optimization.RangeJoin.Applied()
	if s.disjunctive {
		err = s.indexDisjuncts(ctx, q, t)
	} else {
		err = s.indexRanges(ctx, q, t)
	}
	for _, c := range s.list {
		t.shortcut.hasNulls = t.shortcut.hasNulls || c.build.valid != nil
		c.build = normalizedKeys{} // release the keys of all build rows
	}
	return err
}

// sortedBy returns build rows sorted by normalized key, reusing items. An equality omits the rows whose value is NULL, and an
// inequality has them at the end that its ranges do not include.
func (c *sideComparison) sortedBy(rows []int32, sorter *radixSorter, items []keyedRow) []keyedRow {
	items = slices.Grow(items[:0], len(rows))
	for _, r := range rows {
		if column.IsValid(c.build.valid, int(r)) {
			items = append(items, keyedRow{c.build.keys[r], r})
		} else if c.order != 0 {
			items = append(items, keyedRow{uint64(min(c.order, 0)), r})
		}
	}
	sorter.sort(items)
	return items
}

func (s *rangeJoin) indexDisjuncts(ctx context.Context, q scheduler.Query, t *joinTable) error {
	t.shortcut.keys, t.shortcut.rows = make([][]uint64, len(s.list)), make([][]int32, len(s.list))
	return q.ForEach(ctx, len(s.list), func(_, k int) error {
		sorter := &radixSorter{stop: &interrupt{ctx: ctx}}
		items := s.list[k].sortedBy(t.order, sorter, nil)
		keys, rows := make([]uint64, len(items)), make([]int32, len(items))
		for i, it := range items {
			keys[i], rows[i] = it.key, it.row
		}
		t.shortcut.keys[k], t.shortcut.rows[k] = keys, rows
		return sorter.stop.err
	})
}

// indexRanges gives each task an equal share of the keys.
func (s *rangeJoin) indexRanges(ctx context.Context, q scheduler.Query, t *joinTable) error {
	for range s.list {
		t.shortcut.keys = append(t.shortcut.keys, column.Uninitialized[uint64](len(t.order)))
	}
	t.inOrder = false
	keys, tasks := len(t.starts)-1, q.Width()*morselsPerWorker
	return q.ForEach(ctx, tasks, func(_, task int) error {
		var items []keyedRow
		sorter := &radixSorter{stop: &interrupt{ctx: ctx}}
		for g := keys * task / tasks; g < keys*(task+1)/tasks; g++ {
			from, to := t.starts[g], t.starts[g+1]
			rows := t.order[from:to]
			items = s.list[0].sortedBy(rows, sorter, items)
			for i, it := range items {
				rows[i] = it.row
			}
			for k, c := range s.list {
				c.putBounds(t.shortcut.keys[k][from:to], rows)
			}
		}
		return sorter.stop.err
	})
}

// putBounds fills bounds with the prefix maxima of the rows' keys if the build value must be greater, else with the suffix minima.
func (c *sideComparison) putBounds(bounds []uint64, rows []int32) {
	if c.order > 0 {
		greatest := uint64(0)
		for i, r := range rows {
			if column.IsValid(c.build.valid, int(r)) {
				greatest = max(greatest, c.build.keys[r])
			}
			bounds[i] = greatest
		}
		return
	}
	least := uint64(math.MaxUint64)
	for i, r := range slices.Backward(rows) {
		if column.IsValid(c.build.valid, int(r)) {
			least = min(least, c.build.keys[r])
		}
		bounds[i] = least
	}
}

func (t *rangeIndex) bytes() (n int64) {
	if t == nil {
		return 0
	}
	for _, keys := range t.keys {
		n += int64(12 * len(keys))
	}
	return n
}

// start computes the keys of a probe batch and reports whether the index can be used for it.
func (s *rangeJoin) start(b Batch) bool {
	s.foundRow = -1
	return !slices.ContainsFunc(s.list, func(c *sideComparison) bool { return !c.probe.eval(b) })
}

// isExact reports whether all candidates that the index finds satisfy the join's conditions.
func (s *rangeJoin) isExact(index *rangeIndex) bool { return s.sole && !index.hasNulls }

// candidates returns the build rows of key number g that may match the probe row. The result is valid until the next call.
func (s *rangeJoin) candidates(t *joinTable, g int32, row int) []int32 {
	if s.disjunctive {
		return s.unionCandidates(t.shortcut, row)
	}
	from, to := int(t.starts[g]), int(t.starts[g+1])
	for k, c := range s.list {
		if !column.IsValid(c.probe.valid, row) {
			return nil
		}
		// Where keys are exact, a build row with the probe row's key cannot satisfy a strict comparison.
		bounds, key, skipsEqual := t.shortcut.keys[k][from:to], c.probe.keys[row], c.exact && c.strict
		switch {
		case c.order > 0 && skipsEqual:
			from += upperBound(bounds, key)
		case c.order > 0:
			from += lowerBound(bounds, key)
		case skipsEqual:
			to = from + lowerBound(bounds, key)
		default:
			to = from + upperBound(bounds, key)
		}
	}
	return t.order[from:to]
}

// unionCandidates returns the build rows that any of the equalities finds, without duplicates.
func (s *rangeJoin) unionCandidates(t *rangeIndex, row int) []int32 {
	if row == s.foundRow {
		return s.found
	}
	s.found, s.foundRow = s.found[:0], row
	for k, c := range s.list {
		if keys, key := t.keys[k], c.probe.keys[row]; column.IsValid(c.probe.valid, row) {
			for at := lowerBound(keys, key); at < len(keys) && keys[at] == key; at++ {
				s.found = append(s.found, t.rows[k][at])
			}
		}
	}
	slices.Sort(s.found)
	s.found = slices.Compact(s.found)
	return s.found
}

// lowerBound returns the number of sorted keys that are less than key.
func lowerBound[T int64 | uint64](keys []T, key T) int {
	n, _ := slices.BinarySearch(keys, key)
	return n
}

// upperBound returns the number of sorted keys that are not greater than key.
func upperBound[T int64 | uint64](keys []T, key T) int {
	if key+1 < key {
		return len(keys)
	}
	return lowerBound(keys, key+1)
}
