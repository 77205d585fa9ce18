package executor

import (
	"context"
	"math"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/simd"
)

// topNThreshold is an upper bound on the N-th smallest sort-key prefix (see sortSpec.prefixes) seen so far. A row with a greater
// prefix cannot be among the first N, and is dropped before it is copied (optimization.TopNThreshold).
//
//	TopN(x)  =>  TopN(Filter[prefix <= threshold](x))
//
// Precondition: there is an ORDER BY column. Each batch may lower the threshold before any of its rows are collected. Few rows are
// therefore collected even if every batch sorts before all earlier ones, as in a query for the latest rows of a table that was
// written in time order.
type topNThreshold struct {
	limit    int
	shared   *sharedBound
	last     *boundRow // the N-th row of an earlier batch; may be nil
	prefixes []uint64  // of the current batch
	least    []uint64  // scratch space for the N-th prefix
	rows     []int32   // result of filter; never nil, which would select all rows
}

// sharedBound is an upper bound on the N-th row, which the workers of a TopN share. It only ever falls. The zero value bounds
// nothing.
type sharedBound struct {
	complement atomic.Uint64 // of the prefix
	// last is the N-th row at the latest prune. The rows that have yet to be filtered come after it in the input.
	last atomic.Pointer[boundRow]
}

// boundRow holds the sort columns of a row, and their prefix.
type boundRow struct {
	keys   []arrow.Array
	prefix uint64
}

func (b *sharedBound) prefix() uint64 { return ^b.complement.Load() }

func (b *sharedBound) lower(prefix uint64) {
	for old := b.complement.Load(); ^prefix > old && !b.complement.CompareAndSwap(old, ^prefix); {
		old = b.complement.Load()
	}
}

// setLast records the sort columns of a row that has at least N-1 rows before it.
func (b *sharedBound) setLast(specs []sortSpec, row []arrow.Array) {
	prefixes, _ := specs[0].prefixes(row[0])
	b.last.Store(&boundRow{row, prefixes[0]})
	b.lower(prefixes[0])
}

func newTopNThreshold(limit int, shared *sharedBound) topNThreshold {
	return topNThreshold{limit: limit, shared: shared, rows: []int32{}}
}

// dropTies removes from t.rows those with the prefix of the last row that do not sort before it. Prefixes alone drop nothing if
// most rows tie, as in ORDER BY COUNT(*) DESC, name, or for strings that begin alike.
func (t *topNThreshold) dropTies(specs []sortSpec, keys []arrow.Array, last *boundRow) {
	comparers := make([]func(i, j int) int, len(specs))
	for k := range specs {
		comparers[k] = specs[k].comparerOf(keys[k], last.keys[k])
	}
	t.rows = slices.DeleteFunc(t.rows, func(r int32) bool {
		if t.prefixes[r] != last.prefix {
			return false
		}
		for _, compare := range comparers {
			if c := compare(int(r), 0); c != 0 {
				return c > 0
			}
		}
		return true // the sort is stable
	})
}

// filter selects the rows of b that may be among the first N. keys are the ORDER BY columns.
func (t *topNThreshold) filter(b Batch, specs []sortSpec, keys []arrow.Array) []int32 {
	spec, values := &specs[0], keys[0]
	bound, last := t.shared.prefix(), t.shared.last.Load()
	if bound == math.MaxUint64 && last == nil && b.Len() <= t.limit {
		return b.Sel
	}
	t.prefixes = slices.Grow(t.prefixes[:0], values.Len())[:values.Len()]
	clear(t.prefixes)
	spec.putPrefixes(t.prefixes, values, bound)
	prefixes := arrow.Int64Traits.CastFromBytes(arrow.Uint64Traits.CastToBytes(t.prefixes))
	if b.Sel == nil {
		prefixes = prefixes[:b.Rows]
	}
	t.rows = simd.SelectRange(slices.Grow(t.rows[:0], b.Len()), prefixes, b.Sel, 0, int64(bound), false)
	for _, row := range [...]*boundRow{t.last, last} {
		if row != nil && row.prefix == bound && len(t.rows) > 0 {
			t.dropTies(specs, keys, row)
		}
	}
	if len(t.rows) <= t.limit {
		return t.rows
	}
	t.least = t.least[:0]
	for _, r := range t.rows {
		t.least = append(t.least, t.prefixes[r])
	}
	bound = agg.Quickselect(t.least, t.limit-1)
	t.shared.lower(bound)
	t.rows = slices.DeleteFunc(t.rows, func(r int32) bool { return t.prefixes[r] > bound })
	return t.rows
}

// keepFirst reduces the result of filter to the first N rows, and bounds the following batches by the last of them. It is for a
// batch in which so many rows tie that they would keep the statement's goroutine busy.
func (t *topNThreshold) keepFirst(ctx context.Context, x *expr.Context, specs []sortSpec, keys []arrow.Array) ([]int32, error) {
	err := sortRows(ctx, x, t.rows, specs, keys)
	t.rows = t.rows[:t.limit]
	t.last = &boundRow{gatherAll(nil, keys, t.rows[t.limit-1:]), t.prefixes[t.rows[t.limit-1]]}
	slices.Sort(t.rows)
	return t.rows, err
}

// TopRows exposes the threshold of a TopN to the scan below it, for top-N block skipping. It refers to the first ORDER BY column.
// It is safe for concurrent use.
type TopRows struct {
	desc      bool
	threshold *sharedBound
}

// TopScan is a scan that reads blocks and knows the minimum and maximum of each.
type TopScan interface {
	// Top is called before the first batch. The scan may then skip the blocks that top rejects, and return the others in any order.
	Top(col int, top *TopRows)
}

// TellTop passes top to op if op is a TopScan.
func TellTop(op Operator, col int, top *TopRows) {
	if s, ok := op.(TopScan); ok {
		s.Top(col, top)
	}
}

func (s *scanSelection) Top(col int, top *TopRows) { TellTop(s.Scan, col, top) }

// FirstInt64 returns the smallest sort-key prefix that a block can contain if its values are in [low, high]. nulls means that it
// also contains NULLs.
func (t *TopRows) FirstInt64(low, high int64, nulls bool) uint64 {
	return t.FirstUint64(signedWord(low), signedWord(high), nulls)
}

// FirstUint64 is FirstInt64 for unsigned numbers.
func (t *TopRows) FirstUint64(low, high uint64, nulls bool) uint64 {
	switch {
	case t.desc:
		return ^high
	case nulls:
		return 0
	}
	return low
}

// Wants reports whether a block whose smallest possible prefix is first may contain one of the first N rows.
func (t *TopRows) Wants(first uint64) bool { return first <= t.threshold.prefix() }
