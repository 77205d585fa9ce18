// Package rewrite changes logical plans into others that give the same rows with less work: correlated subqueries become joins,
// conditions go down, joins find their order, columns nobody asks for go.
package rewrite

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Rewriter changes a logical plan into one that gives the same rows with less work.
type Rewriter struct {
	*scalar.Builder
	*access.Finder
	Hints *logical.Hints
	// JoinedFallible is set once a subquery has become a join that cannot defer all of its errors; see pushFallible.
	JoinedFallible bool
	// Records reads columns of records by their keys; nil: no records are read while planning.
	Records func(t *schema.Table, keys [][]byte, columns []int) (_ column.Batch, ok bool)
	// Underestimate stopped the previous plan of the statement. It may be nil.
	Underestimate *logical.UnderestimateError
	// Validator checks the result of each rule; nil: plans are not checked.
	Validator *logical.Validator
	// factored are the long disjunctions that factorOr has returned and would leave unchanged.
	factored map[*scalar.Expr]bool
	// paged are the results of pagedAggregation.
	paged []*logical.Aggregate
}

// Rewrite runs all passes over a plan that has to produce cols.
func (r *Rewriter) Rewrite(n logical.Node, cols []*scalar.Column) (logical.Node, error) {
	var err error
	prune := func(n logical.Node) logical.Node {
		r.Prune(n, scalar.SetOf(cols))
		return n
	}
	passes := [...]struct {
		name string
		run  func(logical.Node) logical.Node
	}{
		{"decorrelation", func(n logical.Node) logical.Node { n, err = r.Decorrelate(n); return n }},
		{"predicate pushdown", func(n logical.Node) logical.Node { n, err = r.Push(n, nil); return n }},
		{"column pruning", prune}, // the rules for aggregations depend on which keys are needed
		{"projection merge", r.HoistProjections},
		{"aggregation rewrites", r.RewriteAggregations},
		{"distinct elimination", r.EliminateDistinct},
		{"join below union", r.PushJoinsBelowUnions},
		{"semi-join reduction", r.ReduceBySemiJoins},
		{"column pruning", prune},
		{"invariant hoisting", func(n logical.Node) logical.Node { return r.hoistInvariants(n, cols) }},
	}
	contract := r.Validator.Begin(n, cols)
	for _, pass := range passes {
		if n = pass.run(n); err != nil {
			return nil, err
		}
		r.Validator.CheckPlan(pass.name, n, contract)
	}
	return n, r.Validator.Err()
}

// try runs a rule, unless it is disabled. The rule returns the replacement of a subtree, or nil if it does not apply.
func (r *Rewriter) try(id optimization.ID, rule func() logical.Node) logical.Node {
	if !r.Enabled(id) {
		return nil
	}
	n := rule()
	if n == nil {
		return nil
	}
	return r.applied(id, n)
}

// applied counts an application of a rule and validates its result n, which it returns.
func (r *Rewriter) applied(id optimization.ID, n logical.Node) logical.Node {
	id.Applied()
	r.Validator.CheckSubtree(id.String(), n)
	return n
}
