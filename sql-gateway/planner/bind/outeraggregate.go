package bind

import (
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// An aggregate function in a subquery may belong to an enclosing query: (SELECT SUM(t.v) FROM u) sums the rows of t. The rules are
// MySQL's. The level of a function is the innermost query that supplies a column of its arguments. The function belongs to the
// outermost query up to that level that encloses it in its select list, HAVING or ORDER BY. A function without columns belongs to
// its own query, unless it stands in a clause that cannot aggregate.

// aggregationClause returns the clause of the query that aggregates n: c, or that of an enclosing query.
func (c *clause) aggregationClause(n *ast.AggregateFuncExpr) (*clause, error) {
	if c.scope.parent == nil || n.F == ast.AggFuncFirstRow { // ANY_VALUE is not an aggregate function in SQL
		return c, nil
	}
	level, err := c.aggregateLevel(n)
	if err != nil || level == c.scope || level == nil && c.mayAggregate() {
		return c, err
	}
	home := c
	for s := c.scope.parent; s != nil; s = s.parent {
		if s.owner != nil && s.owner.query != nil && s.owner.mayAggregate() {
			home = s.owner
		}
		if s == level {
			break
		}
	}
	return home, nil
}

func (c *clause) mayAggregate() bool {
	return c.where == "field list" || c.where == "having clause" || c.where == "order clause" || c.where == "qualify clause"
}

// aggregateLevel returns the innermost scope that supplies a column to the arguments of n, or nil if they have no columns.
func (c *clause) aggregateLevel(n *ast.AggregateFuncExpr) (*scope, error) {
	f := &argumentFinder{b: c.b}
	for _, a := range n.Args {
		astutil.Inspect(a, f.visit)
	}
	if n.Order != nil {
		astutil.Inspect(n.Order, f.visit)
	}
	used := map[*scope]bool{}
	for _, cn := range f.names {
		used[c.scopeOf(cn)] = true
	}
	if !used[c.scope] {
		for _, sub := range f.subqueries {
			if err := c.probeScopes(sub, used); err != nil {
				return nil, err
			}
		}
	}
	s := c.scope
	for s != nil && !used[s] {
		s = s.parent
	}
	return s, nil
}

// scopeOf returns the scope in which a name resolves. Aliases, and names that the binding will reject, count as the clause's own.
func (c *clause) scopeOf(cn *ast.ColumnName) *scope {
	for s := c.scope; s != nil; s = s.parent {
		if found, err := c.b.findColumn(s, cn, c.where, account.Select); found != nil || err != nil {
			return s
		}
		isAlias := func(it *selectItem) bool { return it.alias == cn.Name.L && cn.Table.L == "" && !it.isColumn() }
		if s == c.scope && c.aliases != nil && slices.ContainsFunc(c.aliases.items, isAlias) {
			break
		}
	}
	return c.scope
}

// probeScopes binds a subquery, adds the scopes in which its names resolve to used, and discards the result.
func (c *clause) probeScopes(sub *ast.SubqueryExpr, used map[*scope]bool) error {
	b := c.b
	rollback, outer := b.checkpoint(), b.probe
	b.probe = used
	var plan logical.Node = &logical.Values{}
	trial := &clause{b: b, scope: c.scope, where: c.where, plan: &plan, aliases: c.aliases}
	_, err := trial.subquery(sub)
	b.probe = outer
	rollback()
	return err
}

// aggregates reports whether a query without GROUP BY is an aggregate query, that is, whether some aggregate function belongs to
// it.
func (q *selectBuilder) aggregates() (bool, error) {
	if q.b.grouped[q.s] {
		return true, nil
	}
	list, having := &argumentFinder{b: q.b}, &argumentFinder{b: q.b}
	for _, it := range q.list.items {
		if it.node != nil {
			astutil.Inspect(it.node, list.visit)
		}
	}
	for i := range q.s.WindowSpecs {
		astutil.Inspect(&q.s.WindowSpecs[i], list.visit)
	}
	if q.s.Having != nil {
		astutil.Inspect(q.s.Having.Expr, having.visit) // includes QUALIFY
	}
	for i, n := range slices.Concat(list.aggregates, having.aggregates) {
		c := q.clause("field list")
		if i >= len(list.aggregates) {
			c.aliases = q.list
		}
		if home, err := c.aggregationClause(n); err != nil || home == c {
			return true, err
		}
	}
	return false, nil
}

// groupNeeded is the error that aborts the building of a SELECT when one of its subqueries contains an aggregate function that
// belongs to the SELECT.
type groupNeeded struct{ stmt *ast.SelectStmt }

func (groupNeeded) Error() string {
	return "planner: an inner query has an aggregate function of an outer one"
}

// retryGrouped builds a SELECT. If that fails with groupNeeded, it builds the SELECT again as an aggregate query.
func (b *builder) retryGrouped(s *ast.SelectStmt, build func() (*rel, error)) (*rel, error) {
	rollback := b.checkpoint()
	r, err := build()
	var need groupNeeded
	if !errors.As(err, &need) || need.stmt != s || b.grouped[s] {
		return r, err
	}
	if b.grouped == nil {
		b.grouped = map[*ast.SelectStmt]bool{}
	}
	b.grouped[s] = true
	rollback()
	return build()
}

// argumentFinder collects the columns, subqueries and aggregate functions of an expression. It does not descend into the latter
// two.
type argumentFinder struct {
	b          *builder
	names      []*ast.ColumnName
	subqueries []*ast.SubqueryExpr
	aggregates []*ast.AggregateFuncExpr
}

func (f *argumentFinder) visit(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.SubqueryExpr:
		f.subqueries = append(f.subqueries, n)
		return false
	case *ast.AggregateFuncExpr, *ast.FuncCallExpr, *dialect.AggregateCall:
		return !f.enterCall(n)
	case *ast.ColumnNameExpr:
		f.names = append(f.names, n.Name)
	}
	return true
}

// enterCall reports whether n is an aggregate function, or one that is used as a window function. The operands of the latter belong
// to the surrounding expression.
func (f *argumentFinder) enterCall(n ast.Node) bool {
	modified, _ := n.(*dialect.AggregateCall)
	call, ok, _ := f.b.aggregateCallOf(n) // an error is left to the binding of n
	switch {
	case ok && modified != nil && modified.Over != nil:
		astutil.Inspect(modified.Over, f.visit)
		for _, operand := range call.operands().Args {
			astutil.Inspect(operand, f.visit)
		}
	case ok:
		f.aggregates = append(f.aggregates, call.operands())
	}
	return ok
}
