package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/exec/safeguard"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// planCache holds one session's cached plans for one statement. A statement may need several plans, for example when a parameter is
// NULL, is a string instead of a number, or selects a much larger range.
type planCache struct {
	plans []cachedPlan // most recently used first
	exprs *dml.KeptExprs
	key   planKey // the statement's key in the shared caches
	// shape is that of the statement without a plan, in the database shapeDB. It is nil before the first execution.
	shape   *history.Shape
	shapeDB string
	// misses counts the cacheable plans that were built since the last hit in plans.
	misses int
}

type cachedPlan struct {
	*planner.Reusable
	columns []wire.Column
	stored  *read.Records // nil in the shared cache, and for plans that need operators
	usage   *read.PlanUsage
}

const (
	// plansMax is the maximum number of cached plans for one statement.
	plansMax = 8
	// missesMax is the number of consecutive misses at which new plans of a statement are no longer cached. The plans of such a
	// statement depend on its parameter values.
	missesMax = 64
)

// find returns a cached plan that is valid for e, or nil if the statement must be planned. It tries the
// session's plans, then the shared plans. c may be nil.
func (c *planCache) find(e *execution, node ast.Node) (*plan, error) {
	if c == nil {
		return nil, nil
	}
	p, i, err := e.firstValidPlan(c.plans, node)
	if p != nil {
		hit := c.plans[i]
		copy(c.plans[1:i+1], c.plans[:i])
		c.plans[0], c.misses = hit, 0
	}
	if p != nil || err != nil {
		return p, err
	}
	if p, _, err = e.firstValidPlan(e.s.gw.plans.get(c.key), node); p != nil {
		c.addToSession(p)
	}
	return p, err
}

// firstValidPlan returns the first plan in list that is valid for this execution, and its index. It returns nil if there is none.
func (e *execution) firstValidPlan(list []cachedPlan, node ast.Node) (*plan, int, error) {
	if len(list) == 0 {
		return nil, 0, nil
	}
	ctx, room := e.pinnedContext(), e.m.frame.newBinding()
	for i, cached := range list {
		p, err := cached.For(ctx, room)
		if err == nil && p != nil {
			err = safeguard.CheckPlan(e.s.vars, node, p)
		}
		if err != nil {
			return nil, 0, err
		}
		if p != nil {
			e.m.setPlan(p)
			bound := plan{Plan: p, columns: cached.columns, reusable: cached.Reusable, stored: cached.stored, usage: cached.usage}
			return e.planRoom.Of(bound), i, nil
		}
	}
	return nil, 0, nil
}

// add stores a new plan in the session's cache and the shared cache, if the plan is cacheable. c may be nil.
func (c *planCache) add(e *execution, p *plan) {
	if c == nil || p.reusable == nil {
		return
	}
	if c.misses++; c.misses < missesMax {
		e.s.gw.plans.update(c.key, func(have []cachedPlan) []cachedPlan { // newest first; a full list loses the oldest
			return slices.Concat([]cachedPlan{{p.reusable, p.columns, nil, p.usage}}, have[:min(len(have), plansMax-1)])
		})
		c.addToSession(p)
	}
}

// addToSession stores a plan in the session's cache only.
func (c *planCache) addToSession(p *plan) {
	c.plans = slices.Insert(c.plans[:min(len(c.plans), plansMax-1)], 0, cachedPlan{p.reusable, p.columns, storedRecords(p), p.usage})
}

// cachesPlans reports whether this execution may cache plans and compiled expressions for later executions.
func (e *execution) cachesPlans() bool {
	return e.cache != nil && (!e.prepared || e.s.vars.At(sysvar.TiDBEnablePreparedPlanCache).On) && e.s.txn.Snapshot() == nil
}

// planCache returns the cache for the plan of node, or nil if that plan must not be cached.
func (e *execution) planCache(node ast.Node) *planCache {
	if !e.cachesPlans() || node != ast.Node(e.node) || e.exports != nil {
		return nil
	}
	switch node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.InsertStmt:
		return e.cache
	default:
		return nil
	}
}
