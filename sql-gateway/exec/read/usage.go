package read

import (
	"slices"
	"sync/atomic"

	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// PlanUsage lists the counters of the indexes and tables that a plan uses; see insight.TableUsage. It is computed with the plan and
// cached with it, and never changes afterwards.
type PlanUsage struct {
	// Shape is the plan in the activity history. The session sets it before it caches the plan.
	Shape *history.Shape
	// Demand is set with Shape, for the values of the first execution; see package demand.
	Demand float64

	counters []*atomic.Uint64
	fullScan bool
}

// UsageOf returns the usage of the plan of a statement.
func UsageOf(all *insight.TableUsage, p *planner.Plan) *PlanUsage {
	u := &PlanUsage{}
	add := func(n *atomic.Uint64) {
		if !slices.Contains(u.counters, n) {
			u.counters = append(u.counters, n)
		}
	}
	p.EachScan(func(scan *physical.Scan) {
		if scan.Path.Table.Files != nil {
			u.fullScan = true
			return
		}
		key := insight.UsageKey{Table: scan.Path.Table.ID, Index: insight.NoIndex}
		switch {
		case scan.Path.Index != nil:
			key.Index = scan.Path.Index.ID
		case exec.UsesPrimaryKey(scan):
			key.Index = insight.PrimaryKey
		default:
			u.fullScan = true
		}
		add(&all.Of(key).Searches)
	})
	return u
}

// Count records an execution of the plan, and reports whether it reads a table without an index. u may be nil.
func (u *PlanUsage) Count() (fullScan bool) {
	if u == nil {
		return false
	}
	for _, n := range u.counters {
		n.Add(1)
	}
	return u.fullScan
}
