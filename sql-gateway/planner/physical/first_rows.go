package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// This file plans inputs that are read only as far as their consumer needs them, where no LIMIT says how far that is. count is an
// estimate. The functions return nil if there is no such plan, or if it would cost more than budget.

// firstRowsPlanner plans n so that it returns its rows in the order by.
type firstRowsPlanner func(n logical.Node, by []logical.OrderItem, count float64) (Node, error)

// throughRows plans the projections and filters at the top of n, which keep the order of their input. input plans what is below.
func (pl *Planner) throughRows(n logical.Node, by []logical.OrderItem, count float64, input firstRowsPlanner) (Node, error) {
	switch n := n.(type) {
	case *logical.Project:
		p, err := pl.throughRows(n.Child, below(by, n.Exprs, n.Out), count, input)
		if p == nil {
			return nil, err
		}
		return pl.newProjection(p, n.Exprs, n.Out), nil
	case *logical.Select:
		share := pl.ShareOf(n)
		p, err := pl.throughRows(n.Child, by, math.Min(count/share, pl.Estimate(n.Child).Rows), input)
		if p == nil {
			return nil, err
		}
		return pl.newSelection(p, n.Conds, share), nil
	case *logical.Lock:
		if locksAllRows(n) && pl.locksAny(n) {
			p, err := pl.throughRows(n.Child, by, count, input)
			if p == nil {
				return nil, err
			}
			return pl.lock(n, p), nil
		}
	}
	return input(n, by, count)
}

// rowsInOrder plans n, which is the scan s or a join of it, in an order of the columns of s.
func (pl *Planner) rowsInOrder(n logical.Node, s *logical.Scan, by []logical.OrderItem, count, budget float64) (Node, error) {
	if n != logical.Node(s) {
		return pl.joinInBatches(n, s, by, count, budget, nil)
	}
	if NeverHolds(s.Conds) {
		return nil, nil
	}
	if path := pl.FirstPath(s, by, count, pl.ChoosePath(s, true)); path != nil {
		if p := pl.readerOn(s, path); pl.useScanOrder(p, by, true) {
			return p, nil
		}
	}
	return nil, nil
}

// firstJoinedRows plans the joins of n in batches of one table (rule batched_join). Without an order, any table may drive them.
func (pl *Planner) firstJoinedRows(n logical.Node, by []logical.OrderItem, count uint64, budget float64) (Node, error) {
	if logical.IsVolatile(n) {
		return nil, nil
	}
	return pl.throughRows(n, by, float64(count), func(n logical.Node, by []logical.OrderItem, count float64) (best Node, _ error) {
		for _, s := range pl.drivingScans(n) {
			if pl.orderingScan(s, by) != nil {
				p, err := pl.joinInBatches(n, s, by, count, budget, nil)
				if err != nil {
					return nil, err
				}
				best = cheaper(best, p)
			}
		}
		return best, nil
	})
}

// firstRowsOfJoin returns a batched join for count rows of n in any order (rule first_rows_join), or whole if its first rows cost
// no more. whole is the plan of all rows, and stays as the fallback for far fewer matches than estimated.
//
//	Limit(HashJoin(a, b))  =>  Limit(BatchedJoin(scan of a, IndexJoin(Part of a, b)))
func (pl *Planner) firstRowsOfJoin(n logical.Node, count uint64, whole Node) (Node, error) {
	// Each candidate plans the join again, so nested ones would take exponential time.
	if count > maxPushedTopN || !pl.Enabled(optimization.FirstRowsJoin) || !hasJoin(n) || pl.locksAny(n) ||
		hasOtherOperator(n) || pl.hintsHash(n) || selectsUnmatched(n, false) {
		return whole, nil
	}
	budget := math.Inf(1)
	if pl.Enabled(optimization.SizeThresholds) {
		budget = firstRowsCost(whole, batchedJoinMargin*float64(count)/math.Max(pl.Estimate(n).Rows, 1))
	}
	first, err := pl.firstJoinedRows(n, nil, count, budget)
	if first == nil {
		return whole, err
	}
	optimization.FirstRowsJoin.Applied()
	if free := replaceScans(n, unpinned); free != n { // a binding describes the batches, and would make the fallback slow
		if whole, err = pl.under(true, free); err != nil {
			return nil, err
		}
	}
	return pl.withFallback("FirstRows", first, pl.pushLimit(whole, count), count), nil
}

// selectsUnmatched reports whether n may keep only rows that have no match. No statistics estimate these, and often there are none.
// filtered says that a filter is above n.
func selectsUnmatched(n logical.Node, filtered bool) bool {
	switch n := n.(type) {
	case *logical.Select:
		filtered = true
	case *logical.Join:
		if n.Kind == logical.JoinAnti || filtered && n.Kind != logical.JoinInner && n.Kind != logical.JoinSemi {
			return true
		}
	}
	return slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return selectsUnmatched(in, filtered) })
}

// unpinned returns s without the hints of a binding.
func unpinned(s *logical.Scan) logical.Node {
	if s.Hints.Unpinned == nil {
		return s
	}
	free := *s
	free.Hints = *s.Hints.Unpinned
	return &free
}

// hintsHash reports whether a hint asks for a hash join in n.
func (pl *Planner) hintsHash(n logical.Node) bool {
	j, joins := n.(*logical.Join)
	return joins && pl.wantsHash(j) || slices.ContainsFunc(n.Inputs(), pl.hintsHash)
}

// budgetFor returns the cost that an alternative to whole has to stay below.
func (pl *Planner) budgetFor(whole Node) float64 {
	if !pl.Enabled(optimization.SizeThresholds) {
		return math.Inf(1)
	}
	return Cost(whole)
}

// cheaper returns the plan that costs less. Either may be nil.
func cheaper(a, b Node) Node {
	if a == nil || b != nil && Cost(b) < Cost(a) {
		return b
	}
	return a
}

func hasJoin(n logical.Node) bool {
	_, joins := n.(*logical.Join)
	return joins || slices.ContainsFunc(n.Inputs(), hasJoin)
}
