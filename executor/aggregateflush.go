package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// flushGroups is how many groups a table has before they are put out, where that is possible: their state stays in the processor's cache.
const flushGroups = 8 << 10

// keyOrder watches the first group-by column of an aggregation whose result is partial. As long as its values ascend, as a primary key's do in
// a scan, groups that have come will hardly come again: the table is put out and begins anew whenever it has flushGroups. A group that
// does come again is in the result twice, which partial results may have.
type keyOrder struct{ last uint64 }

// newKeyOrder is nil where there is nothing to watch.
func newKeyOrder(p *groupPlan) *keyOrder {
	if !p.repeats() {
		return nil
	}
	switch column.KindOf(p.keys()[0]) {
	case column.Int64, column.Uint64:
		return &keyOrder{}
	}
	return nil
}

// ascends takes the next values.
func (o *keyOrder) ascends(a arrow.Array) bool {
	if a.NullN() > 0 || a.Len() == 0 {
		return a.Len() == 0
	}
	var first, last uint64
	var sorted bool
	switch a := a.(type) {
	case *array.Int64:
		vals := a.Int64Values()
		first, last, sorted = ordered(vals[0]), ordered(vals[len(vals)-1]), slices.IsSorted(vals)
	case *array.Uint64:
		vals := a.Uint64Values()
		first, last, sorted = vals[0], vals[len(vals)-1], slices.IsSorted(vals)
	}
	sorted = sorted && o.last <= first
	o.last = last
	return sorted
}

// flushes tells, after rows have been added, whether to put the table out.
func (a *aggregation) flushes(cols []arrow.Array) bool {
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

// goOn begins a new table after one was flushed.
func (a *aggregation) goOn(ctx context.Context) (err error) {
	a.flushed, a.next = false, 0
	if a.gain != nil && a.gain.left > 0 {
		return a.pass(ctx)
	}
	a.cuts.reset()
	if a.table, err = a.plan.newTable(); err != nil {
		return err
	}
	a.table.grouper.Reserve(a.flushThreshold())
	return a.consume(ctx)
}
