package physical

import (
	"fmt"
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// FirstRows guards a plan that was chosen because a limit is expected to end it early. It returns the rows of Ordered, unless that
// spends Budget before it ends. It then returns those of Whole, which does not depend on the limit. A wrong estimate therefore
// costs at most about twice as much as Whole.
//
// Invariant: both plans have the same columns and no side effects, and return at most maxPushedTopN rows. The gateway sees all work
// of Ordered in time: a read is either paid for before it starts, or returns each index entry that it scans. Only a filtered scan
// in primary key order does neither. It costs as much as one scan of the table at most.
type FirstRows struct {
	Base
	Ordered, Whole Node
	Budget         float64 // in the units of Work
}

// Inputs implements Node.
func (p *FirstRows) Inputs() []Node { return []Node{p.Ordered, p.Whole} }

// Explain shows when the second plan runs.
func (p *FirstRows) Explain(Bindings) Explain {
	return p.line(fmt.Sprintf("fall back at cost %.0f", p.Budget))
}

const (
	// minBudget lets a plan make the few requests that it needs for tables of any size.
	minBudget = 16 * cost.RequestCost
	// budgetShare is the part of the fallback's estimated work that a plan may spend. The rest is a margin for the estimate.
	budgetShare = 0.5
)

// withFallback returns count rows of first, guarded by whole. It returns whole if first is expected to exceed its budget.
func (pl *Planner) withFallback(name string, first, whole Node, count uint64) Node {
	budget := minBudget + budgetShare*Work(whole)
	if Work(first) > budget && pl.Enabled(optimization.SizeThresholds) {
		return whole
	}
	return pl.newFirstRows(name, first, whole, count, budget)
}

func (pl *Planner) newFirstRows(name string, first, whole Node, count uint64, budget float64) Node {
	have, rows := scalar.SetOf(first.Basics().Cols), math.Min(whole.Basics().Rows, float64(count))
	cols := slices.DeleteFunc(slices.Clone(whole.Basics().Cols), func(c *scalar.Column) bool { return !have[c] })
	first = pl.Arrange(pl.exposeEntries(first, budget), cols)
	first = &Limit{Base: pl.newBase("Limit", cols, rows), Child: first, Count: count}
	return &FirstRows{pl.newBase(name, cols, rows), first, pl.Arrange(whole, cols), budget}
}

// mayFallBack reports whether count rows of n can be held back, and computed again by another plan. With range locks, that would
// lock the whole table.
func (pl *Planner) mayFallBack(n logical.Node, count uint64) bool {
	return count <= maxPushedTopN && !pl.LocksRanges && !logical.IsVolatile(n)
}

// mayExceed reports whether reading all entries of an index may cost more than budget. lookUp includes their rows.
func (pl *Planner) mayExceed(p *access.Path, lookUp bool, budget float64) bool {
	rows, _ := pl.TableRows(p.Table)
	return p.Index != nil && (cost.IndexCost(rows*p.Share, !lookUp) > budget || !pl.Enabled(optimization.SizeThresholds))
}

// exposeEntries moves the filter of the ordered index scan that drives p to the gateway, if the scan may exceed budget. A store
// would otherwise search the whole index for a match in one request. The result may have more columns than p.
//
//	Reader(Select(IndexScan[keep order]))  =>  Select(Reader(IndexScan[keep order]))
func (pl *Planner) exposeEntries(p Node, budget float64) Node {
	switch p := p.(type) {
	case *Project:
		p.Child = pl.exposeEntries(p.Child, budget)
	case *Aggregate:
		p.Child = pl.exposeEntries(p.Child, budget)
	case *Select:
		p.Child = pl.Arrange(pl.exposeEntries(p.Child, budget), p.Cols)
	case *BatchedJoin:
		p.Outer = pl.Arrange(pl.exposeEntries(p.Outer, budget), p.Part.Out)
	case *Lookup:
		p.Filter, _ = pl.exposeEntries(p.Index, budget).(*Select)
	case *Reader:
		if filter, ok := p.Child.(*Select); ok && p.Grows() && pl.mayExceed(p.Scan.Path, false, budget) {
			needed := demand{cols: scalar.SetOf(p.Cols).With(filter.Conds...)}
			p.Child, p.Cols, p.Rows = p.Scan, needed.of(p.Scan.Cols), p.Scan.Rows
			filter.Child, filter.Cols = p, p.Cols
			return filter
		}
	}
	return p
}

// guardOrderedScan plans the first count rows of n, whose input ordered reads an index in their order until enough rows have passed
// its filter. The matches may all come late.
//
//	Limit(Select(IndexScan[a; keep order](t)))  =>  FirstRows(Limit(Select(IndexScan[a; keep order](t))), TopN[a](Select(t)))
//
// It returns nil if the whole index range costs little more than the best plan that sorts. It also does so if a hint demands the
// order, or if late_row_lookup may apply.
func (pl *Planner) guardOrderedScan(n *logical.Sort, ordered Node, count uint64) (Node, error) {
	s, _ := scanBelow(n.Child, nil)
	path := pl.first[s]
	if path == nil || path.Index == nil || len(pl.Others(s, path)) == 0 || !pl.mayFallBack(n, count) {
		return nil, nil
	}
	l, _ := lookupBelow(ordered, nil)
	if _, must := s.Hints.Orders(path.Index); must || l != nil && path.Offset > 0 && l.Table.IsScan() {
		return nil, nil
	}
	lookUp := l != nil && !l.Table.IsScan() // otherwise only matches are looked up
	if !pl.mayExceed(path, lookUp, 2*minBudget) {
		return nil, nil
	}
	delete(pl.first, s)
	unordered, err := pl.under(true, n.Child)
	if pl.first[s] = path; err != nil {
		return nil, err
	}
	whole := pl.topN(n, unordered, count)
	budget := minBudget + max(budgetShare*Work(whole), path.Cost)
	if !pl.mayExceed(path, lookUp, 2*budget) {
		return nil, nil
	}
	return pl.newFirstRows("FirstRows", ordered, whole, count, budget), nil
}
