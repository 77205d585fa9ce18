package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// planCache has the plans of one statement. A statement may want several: for a parameter that is NULL, a text instead of a number, or whose
// range is much larger.
type planCache struct {
	allowed allowed // for whom the statement was found right
	point   keptPlan
	plans   []cachedPlan // the last used first
	exprs   *dml.KeptExprs
	key     planKey // of the statement, among the plans of all sessions
	// missed counts executions for which no plan held, since one did.
	missed int
}

type cachedPlan struct {
	*planner.Reusable
	columns []wire.Column
	stored  *storedRows // of one session; nil for queries of other kinds, and among the plans of all sessions
}

const (
	// plansMost bounds the plans of one statement.
	plansMost = 8
	// missedMost is how often a statement is planned to be kept in a row without any use of it. Its plans depend on the values of its parameters.
	missedMost = 64
)

// find gives the plan for an execution, nil if the statement has to be planned.
func (c *planCache) find(e *execution, node ast.Node) (*plan, error) {
	if c == nil {
		return nil, nil
	}
	if p := c.point.plan(e); p != nil {
		return p, nil
	}
	p, i, err := e.firstOf(c.plans, node)
	if p != nil {
		have := c.plans[i]
		copy(c.plans[1:i+1], c.plans[:i])
		c.plans[0], c.missed = have, 0
	}
	if p != nil || err != nil {
		return p, err
	}
	if p, _, err = e.firstOf(e.s.srv.caches.plans.of(c.key), node); p != nil {
		c.take(e, p)
	}
	return p, err
}

// firstOf gives the first of some plans that holds for the execution, and its place.
func (e *execution) firstOf(list []cachedPlan, node ast.Node) (*plan, int, error) {
	if len(list) == 0 {
		return nil, 0, nil
	}
	ctx := e.planContext()
	for i, have := range list {
		p, err := have.For(ctx)
		if err == nil && p != nil {
			err = e.checkPlan(node, p)
		}
		if err != nil {
			return nil, 0, err
		}
		if p != nil {
			e.m.planned(p)
			return &plan{Plan: p, columns: have.columns, reusable: have.Reusable, stored: have.stored}, i, nil
		}
	}
	return nil, 0, nil
}

// keep takes over what of a plan can be used again.
func (c *planCache) keep(e *execution, p *plan) {
	if c == nil || p.reusable == nil {
		return
	}
	if c.missed++; c.missed < missedMost {
		e.s.srv.caches.plans.add(c.key, cachedPlan{p.reusable, p.columns, nil})
		c.take(e, p)
	}
}

// take keeps a plan for this session.
func (c *planCache) take(e *execution, p *plan) {
	if _, query := e.node.(*ast.SelectStmt); !query || p.locks() || !c.point.keep(e, p) {
		c.plans = slices.Insert(c.plans[:min(len(c.plans), plansMost-1)], 0, cachedPlan{p.reusable, p.columns, newStoredRows(p)})
	}
}

// keepsPlans reports whether later executions of the statement may use what is made for this one.
func (e *execution) keepsPlans() bool {
	return e.kept != nil && (!e.prepared || e.s.vars.At(sysvar.TiDBEnablePreparedPlanCache).On) && e.s.txn.Snapshot() == nil
}

// planCache is where the plan of the statement may be kept; nil: it is for this execution alone.
func (e *execution) planCache(node ast.Node) *planCache {
	if !e.keepsPlans() || node != ast.Node(e.node) {
		return nil
	}
	switch node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.InsertStmt:
		return e.kept
	default:
		return nil
	}
}
