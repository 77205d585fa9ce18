package rewrite

import (
	"math"
	"math/bits"
	"strings"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Adaptive re-optimization (adaptive_reoptimization) repairs a join order at run time, because no estimate is reliable after many
// joins of correlated tables. The gateway materializes some joins anyway, for an index join, a runtime filter or a broadcast. If
// one of them has far more rows than estimated, and later joins would multiply them, the query stops before its first row. It is
// then planned once more, with the observed size (V. Markl and others, "Robust query processing through progressive optimization",
// SIGMOD 2004).
//
// This file marks the joins that are worth checking, and corrects the estimates of the second plan. exec/checkpoint.go checks them.

const (
	// reoptimizedTablesMin is the smallest group that is checked. Smaller ones have few bad orders.
	reoptimizedTablesMin = 5
	// A join is checked only if a later one is expansionMin times as large. Otherwise most of the work is done when the error
	// shows.
	expansionMin = 3
	// rawRowsMin bounds the correction of an estimate that is zero, or nearly so.
	rawRowsMin = 1e-6
)

// name returns the JoinSubset.Group of g, or "" if the group is not adaptive.
func (g *joinGroup) name() string {
	if len(g.leaves) < expr.Threshold(g.b.Ctx.Expr, reoptimizedTablesMin, 3) || !g.b.Enabled(optimization.AdaptiveReoptimization) {
		return ""
	}
	references := make([]string, len(g.leaves))
	for i, n := range g.leaves {
		if s := scanBelow(n); s != nil {
			references[i] = s.Reference
		}
	}
	return strings.Join(references, ",")
}

// subset returns the logical.Join.Subset of a set. peak is the size of the largest join above it, or 0 if there is none.
func (g *joinGroup) subset(s *joinSet, peak float64) *logical.JoinSubset {
	if g.adaptiveName == "" || g.b.Underestimate != nil || peak <= expr.Threshold(g.b.Ctx.Expr, expansionMin, 0.0)*s.rows {
		return nil
	}
	return &logical.JoinSubset{Group: g.adaptiveName, Leaves: s.mask, Rows: s.rows, Raw: max(s.rawRows, rawRowsMin), Peak: peak}
}

// correction returns the factor by which an observed underestimate changes the estimate of a set of leaves. It is not known which
// of the observed joins were misestimated, so each gets an equal part of the error. Otherwise the optimizer would merely avoid the
// observed set, in favor of a similar one with the same error.
func (g *joinGroup) correction(set uint64) float64 {
	u := g.b.Underestimate
	if u == nil || u.Group != g.adaptiveName {
		return 1
	}
	joins := max(bits.OnesCount64(set&u.Leaves)-1, 0)
	return math.Pow(u.Observed/u.Raw, float64(joins)/float64(bits.OnesCount64(u.Leaves)-1))
}
