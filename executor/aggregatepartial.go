package executor

import (
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// This file adapts the groupSinks of a partial aggregation whose consumer merges its results, so that a group may be emitted more
// than once (optimization.PartialAggregationBypass). A sink emits its local table instead of partitioning it, and never spills.
//
//	the keys                        the sink
//	ascend, as in a primary key     emits its table whenever that fills the CPU cache
//	hardly repeat                   emits each row as the state of its own group for a while, and then samples again
//	repeat, but in many groups      partitions the rows, because every worker would store and emit nearly every group
//	are few                         emits its table at the end

// ScanProgress lets a partial aggregation estimate how much of its input is still to come.
type ScanProgress interface {
	// Scanned returns the fraction of a scan's rows that one worker has read, or 0 if that is unknown.
	Scanned() float64
}

const (
	// flushGroups is the number of groups whose states fit in the CPU cache.
	flushGroups = 8 << 10
	// bypassRows is the number of rows that bypass a table before it is tried again.
	bypassRows = 16 * aggSampleRows
	// bypassGroups is the cardinality at which a local table stops paying off: it cannot collect that many groups before they
	// recur. A sample is smaller, so the cardinality is estimated from how many of its rows share a group.
	bypassGroups = 256 << 10
	// partitionSampleRows is the number of rows from which a sink estimates whether partitioning pays off.
	partitionSampleRows = 8 << 10
	// groupCostRows is the number of rows that can be partitioned in the time that a group takes to be emitted and merged.
	groupCostRows = 16
	// rowsPerGroupMin is the size of groups below which a bypass is cheaper than partitioning.
	rowsPerGroupMin = 2
)

// expectedGroups returns the expected number of distinct groups among rows that are drawn uniformly from all groups.
func expectedGroups(rows int, all float64) int { return int(-all * math.Expm1(-float64(rows)/all)) }

// repeatsGroups reports whether the result may contain a group more than once.
func (p *groupPlan) repeatsGroups() bool { return p.env.Partial && p.env.Repeats && p.mergeable() }

// isAdaptive reports whether the plan's sinks adapt to their keys.
func (p *groupPlan) isAdaptive() bool {
	return p.groupBy > 0 && p.repeatsGroups() && p.env.Expr.Enabled(optimization.PartialAggregationBypass)
}

// adapt is review for a plan that repeatsGroups. keys are as for review.
func (s *groupSink) adapt(ctx context.Context, keys []arrow.Array) error {
	t, x := s.local.table, s.plan.env.Expr
	splits := s.plan.isAdaptive() && s.having == nil // HAVING needs the rows of a group together
	full, partitionSample := s.isFull(spillAbove), expr.Threshold(x, partitionSampleRows, loweredBatchRows)
	sampled := func(rows int) bool { return s.reviewed < rows && (s.rows >= rows || full) }
	defer func() { s.reviewed = s.rows }()
	switch s.ascending = s.ascending && (keys == nil || s.order.ascends(keys[0])); {
	case s.ascending && t.count >= expr.Threshold(x, flushGroups, loweredBatchRows):
		if splits && 4*t.count >= 3*s.rows {
			s.pass = s.passThreshold()
		}
	case s.ascending || !splits:
		if !full {
			return nil
		}
	case !s.of.saturated.Load() && (s.of.groupsMax.Load() > 0 || sampled(partitionSample) && s.startPartitioning(keys)):
		s.partitions = true
	case sampled(sampleThreshold(x)) && t.count >= expectedGroups(s.rows, bypassGroups):
		s.pass = s.passThreshold()
	case !full:
		return t.considerBytes(keys)
	}
	s.usage.Record(optimization.PartialAggregationBypass)
	if err := s.restart(ctx); err != nil || !s.ascending {
		return err
	}
	s.local.table.grouper.Reserve(t.count)
	return nil
}

// skipsTable reports whether the sink of an adaptive plan passes its rows to the radixAggregation.
func (s *groupSink) skipsTable() bool { return s.partitions && !s.of.saturated.Load() }

// reviewPartitioning ends it if the keys of all workers show more groups than the sample of one. Adjacent rows often have more in
// common than distant ones.
func (s *groupSink) reviewPartitioning() {
	rows, groups := s.of.partitioned.add(s.final.hashes)
	enough := rows >= expr.Threshold(s.plan.env.Expr, 4*aggSampleRows, keySampleStep)
	if enough && groups > expectedGroups(rows, float64(s.of.groupsMax.Load())) {
		s.of.saturated.Store(true)
	}
}

// startPartitioning does so if the table has as many groups as it would if those of the whole scan were worth partitioning. That
// would copy the strings of a join's build side for each row, which a local table hashes only once.
func (s *groupSink) startPartitioning(keys []arrow.Array) bool {
	isPicked := func(a arrow.Array) bool { _, ok := a.(*column.Picked); return ok }
	progress, workers := s.plan.env.Progress, s.of.of.plan.env.workersFor(optimization.ParallelAggregation).Width()
	if progress == nil || progress.Scanned() == 0 || workers == 1 || !s.plan.hasSimpleStates() || slices.ContainsFunc(keys, isPicked) {
		return false
	}
	rows, groups := float64(s.total)/progress.Scanned(), s.local.table.count
	least, most := min(bypassGroups, rows/float64(groupCostRows*(workers-1))), rows/rowsPerGroupMin
	pays := expectedGroups(s.rows, least) <= groups && groups <= expectedGroups(s.rows, most)
	if pays || !s.plan.env.Expr.Enabled(optimization.SizeThresholds) {
		s.of.groupsMax.Store(int64(most) + 1)
	}
	return s.of.groupsMax.Load() > 0
}

// keyOrder follows an integer column from batch to batch.
type keyOrder struct{ last uint64 }

// ascends reports whether a, the next values of the column, are integers without NULLs that continue the ascending order.
func (o *keyOrder) ascends(a arrow.Array) bool {
	if a.NullN() > 0 || a.Len() == 0 {
		return a.Len() == 0
	}
	var first, last uint64
	var sorted bool
	switch a := a.(type) {
	case *array.Int64:
		vals := a.Int64Values()
		first, last, sorted = signedWord(vals[0]), signedWord(vals[len(vals)-1]), slices.IsSorted(vals)
	case *array.Uint64:
		vals := a.Uint64Values()
		first, last, sorted = vals[0], vals[len(vals)-1], slices.IsSorted(vals)
	}
	sorted = sorted && o.last <= first
	o.last = last
	return sorted
}

// statesOfRows returns the partial state of a group for each dense row. It may alias cols.
func (p *groupPlan) statesOfRows(cols []arrow.Array, rows int) (Batch, error) {
	out, groups := make([]arrow.Array, 0, len(p.stateTypes)), groupPerRow(rows)
	for _, fn := range p.funcs {
		state, err := agg.StateOfRows(fn.f, fn.types, elementsAt(cols, fn.args), groups, p.env.Expr)
		if err != nil {
			return Batch{}, err
		}
		out = append(out, state...)
	}
	return Batch{Cols: append(out, cols[p.keysAt:][:p.groupBy]...), Rows: rows}, nil
}

// identityGroups maps row i to group i. It is read-only.
var identityGroups = numbered(column.BatchSize, 0)

func groupPerRow(rows int) []uint32 {
	if rows <= len(identityGroups) {
		return identityGroups[:rows]
	}
	return numbered(rows, 0)
}
