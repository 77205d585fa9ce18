package coprocessor

import (
	"cmp"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// topBlocks are the blocks that a TopN above a scan has a use for. Once it has as many rows as it wants, whole blocks are beyond the last of these. The zero
// value wants all.
type topBlocks struct {
	col int
	top *executor.TopRows // nil: nobody has told
}

var (
	_ executor.TopScan = (*columnScan)(nil)
	_ executor.TopScan = (*morselScan)(nil)
)

// Top implements executor.TopScan.
func (s *columnScan) Top(col int, top *executor.TopRows) {
	if s.x.Enabled(optimization.TopNBlockSkipping) && s.mayPassOver(col) {
		s.top = topBlocks{col, top}
	}
}

// Top implements executor.TopScan.
func (s *morselScan) Top(col int, top *executor.TopRows) {
	if s.x.Enabled(optimization.TopNBlockSkipping) && s.crew.run.columns[0].mayPassOver(col) {
		s.top = topBlocks{col, top}
	}
}

// first is the best place that a row of a block can have in the order.
func (t topBlocks) first(b *columnar.Block) uint64 {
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

// sort puts the blocks first that may have the first rows.
func (t topBlocks) sort(blocks []*columnar.Block) {
	if t.top != nil {
		slices.SortStableFunc(blocks, func(a, b *columnar.Block) int { return cmp.Compare(t.first(a), t.first(b)) })
	}
}

// skips tells whether the batch may do without a block, and counts it then.
func (b *blockBatch) skips(block *columnar.Block) bool {
	if b.top.top == nil || b.top.top.Wants(b.top.first(block)) {
		return false
	}
	b.usage.Record(optimization.TopNBlockSkipping)
	from, to := block.Part()
	b.counts.skipped += int64(to - from)
	return true
}
