package exec

import (
	"context"
	"errors"
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// Seeker is a Runtime whose stores can seek from one group of keys to the next.
type Seeker interface {
	// Seeks reports whether a physical.GroupLimit over ranges would run in the stores. In the gateway it reads all their keys.
	Seeks(ctx context.Context, ranges []kvclient.KeyRange) (bool, error)
}

// fetchedRows are the rows of one run of physical.KeyBatch.First, which were read ahead.
type fetchedRows struct {
	of   *physical.Limit
	rows [][]datum.Datum
}

// prefetch reads ahead for the runs of the next left rows of b, starting at from. It returns the end of those rows. A run whose
// range is not exact reads for itself, as does a single one.
func (a *applyOp) prefetch(ctx context.Context, b executor.Batch, from int) (end int, err error) {
	a.fetched = nil
	batch := a.p.Batch
	rt, ok := a.o.rt.(Seeker)
	if batch == nil || !ok || b.Len()-from < 2 {
		return b.Len(), nil
	}
	if a.alone < rowByRowMax && a.o.locksAny(batch.Rows) {
		a.alone++
		return from + 1, nil
	}
	end = min(b.Len(), from+max(expr.Threshold(a.o.env.Expr, physical.MaxBatchedRows, 8)/int(batch.First.Count), 2))
	byRun, byPrefix := map[string]*fetchedRows{}, map[string]*fetchedRows{}
	var ranges []kvclient.KeyRange
	for i := from; i < end; i++ {
		binds, run := a.outerValues(b, b.Row(i))
		if _, known := a.memo[run]; byRun[run] != nil || known && a.o.env.Expr.Enabled(optimization.SubqueryCache) {
			continue
		}
		path := a.o.with(binds).bindPath(batch.Path)
		own, exact := path.Ranges()
		if !exact {
			continue
		}
		rows := &fetchedRows{of: batch.First}
		if len(own) > 0 {
			prefix, ok := path.PrefixOf(path.PointValues(batch.Keys))
			if !ok {
				continue
			}
			if byPrefix[string(prefix)] == nil {
				byPrefix[string(prefix)], ranges = rows, append(ranges, own...)
			}
			rows = byPrefix[string(prefix)]
		}
		byRun[run] = rows
	}
	if len(byPrefix) < 2 {
		return end, nil
	}
	ranges = access.SortRanges(ranges)
	if ok, err = rt.Seeks(ctx, ranges); !ok || err != nil {
		return end, err
	}
	optimization.BatchedKeyAccess.Applied()
	a.fetched = byRun
	return end, a.o.fetchFirstRows(batch, ranges, byPrefix)
}

// fetchFirstRows reads ranges, and adds their first rows to the lists of their key prefixes.
func (o *opener) fetchFirstRows(batch *physical.KeyBatch, ranges []kvclient.KeyRange, byPrefix map[string]*fetchedRows) error {
	sub := *o
	sub.batch, sub.batchRanges = batch.Rows, ranges
	rows, err := sub.run(batch.Rows, math.MaxInt)
	if err != nil {
		return err
	}
	width := len(batch.First.Cols)
	for _, row := range rows {
		prefix, _ := batch.Path.PrefixOf(row[width:])
		to := byPrefix[string(prefix)]
		if to == nil {
			return errors.New("planner: a row of a batched key access belongs to no outer row")
		}
		if uint64(len(to.rows)) < batch.First.Count {
			to.rows = append(to.rows, row[:width:width])
		}
	}
	return nil
}

// rangesOf returns the ranges that p reads instead of those of its path, or nil.
func (o *opener) rangesOf(p physical.Node) []kvclient.KeyRange {
	if p == o.batch {
		return o.batchRanges
	}
	return nil
}

// open returns the rows as an operator.
func (f *fetchedRows) open() (executor.Operator, error) {
	types := f.of.Types()
	if len(f.rows) == 0 {
		return executor.NewValues(types), nil
	}
	sink := newRowSink(types)
	for _, row := range f.rows {
		if err := sink.appendDatums(0, row); err != nil {
			return nil, err
		}
	}
	b := sink.batch()
	b.Rows = len(f.rows) // there may be no columns
	return executor.NewValues(types, b), nil
}
