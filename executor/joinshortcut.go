package executor

import (
	"context"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// shortcuts spare a join most candidates that its conditions would refuse, where a key has many rows, or there is no key. The conditions still judge those
// that are left. There are two kinds:
//
//   - Ranges, as in ON a.at BETWEEN b.since AND b.until. The rows of each key are sorted by what the first comparison has of them. For each comparison there
//     is a list of bounds: the greatest word up to each row, or the least one from there on. These ascend, so that a search tells where the rows begin, or end,
//     that may meet it.
//   - Alternatives, as in ON a.phone = b.phone OR a.mail = b.mail. For an equality of each alternative all rows are sorted by their words, and the
//     candidates are those that one or another finds.
type shortcuts struct {
	list         []*sideComparison
	alternatives bool
	found        []int32 // of the alternatives
	foundRow     int     // of which row of the batch; -1: none
}

// shortcutTable is what shortcuts know of the build side: for each comparison words that ascend, and for alternatives the rows that they are of. Those
// of ranges are of joinTable.order.
type shortcutTable struct {
	words [][]uint64
	rows  [][]int32
}

const (
	// shortcutRows is how many candidates a row must have for shortcuts to be worth making.
	shortcutRows = 16
	// shortcutsMax is how many comparisons are used.
	shortcutsMax = 8
)

// shortcutsOf is nil if the conditions of a join allow none.
func shortcutsOf(j *hashJoin) *shortcuts {
	conds := j.desc.OtherConditions
	if len(conds) == 0 || slices.ContainsFunc(conds, expr.IsVolatile) || !j.env.Expr.Enabled(optimization.RangeJoin) {
		return nil
	}
	quiet := *j.env.Expr
	quiet.Warnings = nil
	sides := &joinSides{fields: slices.Concat(j.left.Fields(), j.right.Fields()), left: len(j.left.Fields()), buildLeft: j.buildLeft, quiet: &quiet}
	if len(j.desc.LeftJoinKeys) == 0 {
		for _, c := range conds {
			if list := sides.alternatives(c); list != nil {
				return &shortcuts{list: list, alternatives: true}
			}
		}
	}
	if list := sides.comparisons(conds, false); len(list) > 0 {
		return &shortcuts{list: list[:min(len(list), shortcutsMax)]}
	}
	return nil
}

// alternatives are an equality of each way in which a condition can hold; nil if one has none.
func (s *joinSides) alternatives(c *tipb.Expr) (list []*sideComparison) {
	for _, e := range disjuncts(c) {
		equal := s.comparisons([]*tipb.Expr{e}, true)
		if len(equal) == 0 || len(list) == shortcutsMax {
			return nil
		}
		list = append(list, equal[0])
	}
	return list
}

// hasLongLists reports whether the rows of a table share their keys with many others.
func (t *joinTable) hasLongLists(threshold int) bool {
	pairs := 0.0
	for g := 1; g < len(t.starts); g++ {
		n := float64(t.starts[g] - t.starts[g-1])
		pairs += n * n
	}
	return pairs > float64(threshold)*float64(len(t.order))
}

// index makes the table's shortcuts, if there are any.
func (s *shortcuts) index(ctx context.Context, t *joinTable) error {
	if s == nil || slices.ContainsFunc(s.list, func(c *sideComparison) bool { return !c.build.eval(Batch{Cols: t.cols, Rows: t.size}) }) {
		return nil
	}
	sorter := &wordSorter{stop: &interrupt{ctx: ctx}}
	t.shortcut = &shortcutTable{}
	optimization.RangeJoin.Applied()
	if s.alternatives {
		s.indexAlternatives(t, sorter)
	} else {
		s.indexRanges(t, sorter)
	}
	for _, c := range s.list {
		c.build = sideWords{} // has the memory of all rows
	}
	return sorter.stop.err
}

// sortedBy sorts rows by their words, without those that are NULL if it drops them.
func (s *sideWords) sortedBy(rows []int32, sorter *wordSorter, items []wordRow, dropsNulls bool) []wordRow {
	items = slices.Grow(items[:0], len(rows))
	for _, r := range rows {
		if !dropsNulls || column.IsValid(s.valid, int(r)) {
			items = append(items, wordRow{s.words[r], r})
		}
	}
	sorter.sort(items)
	return items
}

func (s *shortcuts) indexAlternatives(t *joinTable, sorter *wordSorter) {
	var items []wordRow
	for _, c := range s.list {
		items = c.build.sortedBy(t.order, sorter, items, true)
		words, rows := make([]uint64, len(items)), make([]int32, len(items))
		for i, it := range items {
			words[i], rows[i] = it.word, it.row
		}
		t.shortcut.words, t.shortcut.rows = append(t.shortcut.words, words), append(t.shortcut.rows, rows)
	}
}

func (s *shortcuts) indexRanges(t *joinTable, sorter *wordSorter) {
	for range s.list {
		t.shortcut.words = append(t.shortcut.words, make([]uint64, len(t.order)))
	}
	t.inOrder = false
	var items []wordRow
	for g := 1; g < len(t.starts); g++ {
		from, to := t.starts[g-1], t.starts[g]
		rows := t.order[from:to]
		items = s.list[0].build.sortedBy(rows, sorter, items, false)
		for i, it := range items {
			rows[i] = it.row
		}
		for k, c := range s.list {
			c.putBounds(t.shortcut.words[k][from:to], rows)
		}
	}
}

// putBounds notes the greatest word up to each row if the build side is to be greater, else the least one from there on.
func (c *sideComparison) putBounds(bounds []uint64, rows []int32) {
	if c.order > 0 {
		greatest := uint64(0)
		for i, r := range rows {
			if column.IsValid(c.build.valid, int(r)) {
				greatest = max(greatest, c.build.words[r])
			}
			bounds[i] = greatest
		}
		return
	}
	least := uint64(math.MaxUint64)
	for i, r := range slices.Backward(rows) {
		if column.IsValid(c.build.valid, int(r)) {
			least = min(least, c.build.words[r])
		}
		bounds[i] = least
	}
}

func (t *shortcutTable) bytes() (n int64) {
	if t == nil {
		return 0
	}
	for _, words := range t.words {
		n += int64(12 * len(words))
	}
	return n
}

// start takes a batch of the probe side, and reports whether there are shortcuts for it.
func (s *shortcuts) start(b Batch) bool {
	s.foundRow = -1
	return !slices.ContainsFunc(s.list, func(c *sideComparison) bool { return !c.probe.eval(b) })
}

// candidates are the rows of key number g that a row of the batch may be a pair with. They are valid until the next call.
func (s *shortcuts) candidates(t *joinTable, g int32, row int) []int32 {
	if s.alternatives {
		return s.either(t.shortcut, row)
	}
	from, to := int(t.starts[g]), int(t.starts[g+1])
	for k, c := range s.list {
		if !column.IsValid(c.probe.valid, row) {
			return nil
		}
		if bounds, word := t.shortcut.words[k][from:to], c.probe.words[row]; c.order > 0 {
			from += wordsBelow(bounds, word)
		} else {
			to = from + wordsUpTo(bounds, word)
		}
	}
	return t.order[from:to]
}

// either are the rows that one of the alternatives finds, each once.
func (s *shortcuts) either(t *shortcutTable, row int) []int32 {
	if row == s.foundRow {
		return s.found
	}
	s.found, s.foundRow = s.found[:0], row
	for k, c := range s.list {
		if words, word := t.words[k], c.probe.words[row]; column.IsValid(c.probe.valid, row) {
			for at := wordsBelow(words, word); at < len(words) && words[at] == word; at++ {
				s.found = append(s.found, t.rows[k][at])
			}
		}
	}
	slices.Sort(s.found)
	s.found = slices.Compact(s.found)
	return s.found
}

// wordsBelow and wordsUpTo count ascending words that are less than one, and that are not greater.
func wordsBelow(words []uint64, word uint64) int {
	n, _ := slices.BinarySearch(words, word)
	return n
}

func wordsUpTo(words []uint64, word uint64) int {
	if word == math.MaxUint64 {
		return len(words)
	}
	return wordsBelow(words, word+1)
}
