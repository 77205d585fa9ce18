package agg

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
)

// Runs implements run aggregation: it partitions the rows of a batch by group, so that a function processes all rows of a group at
// once. It requires at most FewGroups groups in the batch. A sum then stays in a register instead of being stored and reloaded for
// each row, and the columns need not be compacted to the selected rows.
type Runs struct {
	groups []uint32 // the group of each run
	ends   []int32  // the end of each run in rows
	rows   []int32  // physical row numbers, ascending within a run
	all    bool     // one group has the whole batch, which has total rows
	total  int

	local []uint32 // for each row, the index of its group in groups
	codes codeTable
}

// FewGroups is the largest number of groups that Runs supports.
const FewGroups = 64

// Run is the rows of one group.
type Run struct {
	Group uint32
	Rows  []int32 // physical row numbers, ascending; nil means the whole batch
	N     int
}

// RunAccumulator is an Accumulator that can add all rows of a group at once.
type RunAccumulator interface {
	Accumulator
	// UpdateRun adds the rows of a run. args are the columns of the whole batch. If TakesEncoded is true for the function, they may
	// be encoded, as expr.Expr.EvalEncoded returns them.
	UpdateRun(run Run, args []arrow.Array) error
}

// Each calls f for each group that has rows.
func (r *Runs) Each(f func(run Run) error) error {
	if r.all {
		return f(Run{Group: r.groups[0], N: r.total})
	}
	from := int32(0)
	for i, g := range r.groups {
		to := r.ends[i]
		if from == to {
			continue
		}
		if err := f(Run{Group: g, Rows: r.rows[from:to], N: int(to - from)}); err != nil {
			return err
		}
		from = to
	}
	return nil
}

// SetOne assigns all selected rows of a batch to group 0.
func (r *Runs) SetOne(sel []int32, rows int) {
	r.groups, r.total = append(r.groups[:0], 0), rows
	if r.all = sel == nil; !r.all {
		r.rows, r.ends = append(r.rows[:0], sel...), append(r.ends[:0], int32(len(sel)))
	}
}

// SetGroups partitions the selected rows by their groups. Every group number must be less than n, and n at most FewGroups.
func (r *Runs) SetGroups(groups []uint32, n int, sel []int32) {
	r.groups = r.groups[:0]
	for g := range n {
		r.groups = append(r.groups, uint32(g))
	}
	r.sort(groups, sel)
}

// sort orders the rows by their index in r.groups, with a counting sort. It interleaves the two halves of the batch with separate
// counters, because consecutive updates of one counter form a dependency chain.
func (r *Runs) sort(local []uint32, sel []int32) {
	if r.all = len(r.groups) == 1 && sel == nil; r.all {
		r.total = len(local)
		return
	}
	var at [2][FewGroups]int32
	half := len(local) / 2
	low, high := local[:half], local[half:][:half]
	for i, g := range low {
		at[0][g%FewGroups]++
		at[1][high[i]%FewGroups]++
	}
	if len(local)%2 == 1 {
		at[1][local[len(local)-1]%FewGroups]++
	}
	r.ends = r.ends[:0]
	end := int32(0)
	for g := range r.groups {
		n, m := at[0][g], at[1][g]
		at[0][g], at[1][g] = end, end+n
		end += n + m
		r.ends = append(r.ends, end)
	}
	r.rows = resize(r.rows, len(local))
	if sel == nil {
		sel = column.Ascending(len(local))
	}
	lowRows, highRows := sel[:half], sel[half:][:half]
	for i, g := range low {
		a, b := &at[0][g%FewGroups], &at[1][high[i]%FewGroups]
		r.rows[*a], r.rows[*b] = lowRows[i], highRows[i]
		*a++
		*b++
	}
	if last := len(local) - 1; len(local)%2 == 1 {
		r.rows[at[1][local[last]%FewGroups]] = sel[last]
	}
}

// resize returns s with length n. Its contents are undefined.
func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// codeTable numbers the combinations of key codes in a batch, in order of first appearance.
type codeTable struct {
	numbers []uint16 // by combined code: its number plus 1, or 0 if not seen
	codes   []uint16 // the combined code of each row
	seen    []uint16
	first   []int32 // the first row of each code in seen
}

// codesMax is the largest number of code combinations for which a direct-indexed array is used.
const codesMax = 1 << 12

// SetCodes groups the selected rows by the codes of their encoded key columns, without decoding them (encoded execution). The
// grouper sees only one row of each group. Every key must have small codes and no NULLs, with at most codesMax combinations, and
// the batch must have at most FewGroups groups. Otherwise ok is false.
func (r *Runs) SetCodes(g *Grouper, keys []arrow.Array, sel []int32, rows int) (ok bool) {
	t := &r.codes
	if rows > column.BatchSize || !t.combine(keys, sel, rows) {
		return false
	}
	if t.numbers == nil {
		t.numbers = make([]uint16, codesMax)
	}
	numbers := (*[codesMax]uint16)(t.numbers)
	r.local = resize(r.local, len(t.codes))
	for i, c := range t.codes {
		number := numbers[c%codesMax]
		if number == 0 {
			t.seen, t.first = append(t.seen, c), append(t.first, int32(i))
			number = uint16(len(t.seen))
			numbers[c%codesMax] = number
		}
		r.local[i] = uint32(number - 1)
	}
	for _, c := range t.seen {
		numbers[c%codesMax] = 0
	}
	if len(t.seen) > FewGroups {
		return false
	}
	if sel != nil {
		for i, at := range t.first {
			t.first[i] = sel[at]
		}
	}
	firstRows := make([]arrow.Array, len(keys))
	for i, k := range keys {
		firstRows[i] = column.Take(k, t.first)
	}
	r.groups = g.Group(firstRows, len(t.first), r.groups)
	r.sort(r.local, sel)
	return true
}

// combine computes one mixed-radix code for each row from the codes of all keys.
func (t *codeTable) combine(keys []arrow.Array, sel []int32, rows int) (ok bool) {
	t.seen, t.first = t.seen[:0], t.first[:0]
	combinations := 1
	for i, k := range keys {
		codes, n, ok := column.SmallCodes(k)
		if combinations *= n; !ok || k.NullN() > 0 || combinations > codesMax || len(codes) < rows {
			return false
		}
		if i == 0 {
			t.codes = firstCodes(t.codes, codes[:rows], sel)
		} else {
			addCodes(t.codes, codes[:rows], uint16(n), sel)
		}
	}
	return true
}

func firstCodes(dst []uint16, codes []byte, sel []int32) []uint16 {
	if sel == nil {
		dst = resize(dst, len(codes))
		for i, c := range codes {
			dst[i] = uint16(c)
		}
		return dst
	}
	dst = resize(dst, len(sel))
	for i, row := range sel {
		dst[i] = uint16(codes[row])
	}
	return dst
}

func addCodes(dst []uint16, codes []byte, n uint16, sel []int32) {
	if sel == nil {
		codes = codes[:len(dst)]
		for i := range dst {
			dst[i] = dst[i]*n + uint16(codes[i])
		}
		return
	}
	sel = sel[:len(dst)]
	for i := range dst {
		dst[i] = dst[i]*n + uint16(codes[sel[i]])
	}
}
