package coprocessor

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/storage/columnar"
)

// needsOnlyMinMax reports whether the aggregation above scan can be answered from zone maps (optimization.ZoneMapMinMax).
//
//	Agg[MIN(a), MAX(b)](scan)  =>  Agg[MIN(a), MAX(b)](the minimum and the maximum of each block)
//
// Precondition: the aggregation is directly above the scan, has no GROUP BY, and has only MIN and MAX of plain columns.
func (r *dagRun) needsOnlyMinMax(scan *tipb.Executor) bool {
	if !r.env.Expr.Enabled(optimization.ZoneMapMinMax) {
		return false
	}
	above := parentOf(r.root, scan)
	if above.GetTp() != tipb.ExecType_TypeAggregation || len(above.Aggregation.GroupBy) > 0 {
		return false
	}
	return !slices.ContainsFunc(above.Aggregation.AggFunc, func(f *tipb.Expr) bool {
		return f.Tp != tipb.ExprType_Min && f.Tp != tipb.ExprType_Max || agg.Merges(f) ||
			len(f.Children) != 1 || f.Children[0].Tp != tipb.ExprType_ColumnRef
	})
}

// hasExactBounds reports whether a column of type ft sorts like the integers that its zone maps store.
func hasExactBounds(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong,
		column.TypeDecimal, column.TypeDate, column.TypeDatetime:
		kind := column.KindOf(ft)
		return kind == column.Int64 || kind == column.Uint64 || kind == column.Decimal64
	}
	return false
}

// openMinMax returns a batch of two rows: the minimum and the maximum of each column. ok is false if the fast path does not apply,
// if the block is not a whole stored block, or if a column has no exact bounds.
func (b *blockBatch) openMinMax(block *columnar.Block) (out executor.Batch, ok bool) {
	if !b.minMaxOnly || !block.IsStored() {
		return out, false
	}
	for col, ft := range b.fields {
		zone := block.Zone(col)
		if b.times[col] != nil || !hasExactBounds(ft) || !zone.Bounded && zone.Nulls < zone.Rows {
			clear(b.cols)
			return out, false
		}
		bounds := column.NewBuilder(ft, 2)
		zonemap.AppendBounds(bounds, &zone, nil)
		b.cols[col] = bounds.Detach()
	}
	b.usage.Record(optimization.ZoneMapMinMax)
	b.counts.skipped += int64(block.Rows())
	return executor.Batch{Cols: b.cols, Rows: 2}, true
}
