package coprocessor

import (
	"cmp"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// topBlocks implements top-N block skipping (optimization.TopNBlockSkipping). Once a TopN has N rows, the scan below it skips each
// block whose zone map lies entirely beyond the TopN's threshold.
//
//	TopN[ORDER BY c](scan)  =>  TopN[ORDER BY c](scan of the blocks whose [min, max] of c reaches the threshold)
//
// Precondition: the first ORDER BY item is a column of the scan for which canSkipBlocks holds. The zero value skips nothing.
type topBlocks struct {
	col int
	top *executor.TopRows // nil if no TopN has registered
}

var _ executor.TopScan = (*columnScan)(nil)

// Top implements executor.TopScan.
func (s *columnScan) Top(col int, top *executor.TopRows) {
	if s.x.Enabled(optimization.TopNBlockSkipping) && s.canSkipBlocks(col) {
		s.top = topBlocks{col, top}
	}
}

// minPrefix returns the smallest sort-key prefix that a row of b can have.
func (t topBlocks) minPrefix(b *columnar.Block) uint64 {
	zone := b.Zone(t.col)
	switch {
	case !zone.Bounded:
		return 0
	case zone.Kind == column.Int64 || zone.Kind == column.Decimal64:
		return t.top.FirstInt64(zone.Min.Int64, zone.Max.Int64, zone.Nulls > 0)
	case zone.Kind == column.Uint64:
		return t.top.FirstUint64(zone.Min.Uint64, zone.Max.Uint64, zone.Nulls > 0)
	}
	return 0
}

// sort orders blocks by minPrefix, so that the threshold drops early.
func (t topBlocks) sort(blocks []piece) {
	if t.top != nil {
		slices.SortStableFunc(blocks, func(a, b piece) int { return cmp.Compare(t.minPrefix(a.block), t.minPrefix(b.block)) })
	}
}

// skips reports whether block lies beyond the threshold, and if so counts its rows as skipped.
func (b *blockBatch) skips(block *columnar.Block) bool {
	if b.top.top == nil || b.top.top.Wants(b.top.minPrefix(block)) {
		return false
	}
	b.usage.Record(optimization.TopNBlockSkipping)
	b.counts.skipped += int64(block.Rows())
	return true
}
