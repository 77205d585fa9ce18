package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// flushGroups is the number of groups at which an early flush emits the table. The state of that many groups fits in the CPU cache.
const flushGroups = 8 << 10

// keyOrder implements early flushing of a partial hash aggregation over ordered input (part of
// optimization.PartialAggregationBypass).
//
//	FinalAgg(PartialAgg[GROUP BY k, ...](scan ordered by k))
//
// Precondition: the result may contain a group more than once, and the first group-by column is an integer. While that column
// ascends, as a primary key does in a scan, earlier groups rarely recur. The aggregation then emits its table and starts an empty
// one whenever it holds flushGroups groups. A group that does recur is emitted twice, and the final aggregation merges the two.
type keyOrder struct{ last uint64 }

// newKeyOrder returns nil if the plan does not allow early flushing.
func newKeyOrder(p *groupPlan) *keyOrder {
	if !p.allowsDuplicateGroups() {
		return nil
	}
	switch column.KindOf(p.keys()[0]) {
	case column.Int64, column.Uint64:
		return &keyOrder{}
	}
	return nil
}

// ascends reports whether a, the next values of the column, has no NULLs and continues the ascending order.
func (o *keyOrder) ascends(a arrow.Array) bool {
	if a.NullN() > 0 || a.Len() == 0 {
		return a.Len() == 0
	}
	var first, last uint64
	var sorted bool
	switch a := a.(type) {
	case *array.Int64:
		vals := a.Int64Values()
		first, last, sorted = orderedUint64(vals[0]), orderedUint64(vals[len(vals)-1]), slices.IsSorted(vals)
	case *array.Uint64:
		vals := a.Uint64Values()
		first, last, sorted = vals[0], vals[len(vals)-1], slices.IsSorted(vals)
	}
	sorted = sorted && o.last <= first
	o.last = last
	return sorted
}

// shouldFlush reports whether to emit the table now that cols have been added. A spill or an out-of-order key disables early
// flushing.
func (a *aggregation) shouldFlush(cols []arrow.Array) bool {
	if a.order == nil {
		return false
	}
	if a.parts != nil || !a.order.ascends(cols[a.plan.keysAt]) {
		a.order = nil
		return false
	}
	return a.table.count >= a.flushThreshold()
}

func (a *aggregation) flushThreshold() int {
	return expr.Threshold(a.plan.env.Expr, flushGroups, loweredBatchRows)
}

// resumeAfterFlush fills the next table after a flush, either by aggregating more input or by bypassing one batch.
func (a *aggregation) resumeAfterFlush(ctx context.Context) (err error) {
	a.flushed, a.next = false, 0
	if a.gain != nil && a.gain.left > 0 {
		return a.bypassBatch(ctx)
	}
	a.cuts.reset()
	if a.table, err = a.plan.newTable(); err != nil {
		return err
	}
	a.table.grouper.Reserve(a.flushThreshold())
	return a.consume(ctx)
}
