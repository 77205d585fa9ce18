package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// groupByClause returns the GROUP BY of the query, or nil. It replaces ALL with the positions of the select items that use a column
// and contain no aggregate or window function. Without such items, the clause is empty and all rows form one group.
func (q *selectBuilder) groupByClause() *ast.GroupByClause {
	by := q.s.GroupBy
	if by == nil || len(by.Items) != 1 {
		return by
	}
	if g := dialect.GroupingOf(by.Items[0].Expr); g == nil || g.Kind != dialect.GroupByAll {
		return by
	}
	keys := &ast.GroupByClause{Rollup: by.Rollup}
	for i, it := range q.list.items {
		if it.node == nil || q.b.isGroupKey(it.node) {
			keys.Items = append(keys.Items, &ast.ByItem{Expr: &ast.PositionExpr{N: i + 1}})
		}
	}
	return keys
}

func (b *builder) isGroupKey(item ast.ExprNode) bool {
	f := &argumentFinder{b: b}
	afterGrouping := false // the item has another function that is evaluated after the grouping
	astutil.Inspect(item, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.WindowFuncExpr:
			afterGrouping = true
		case *dialect.AggregateCall:
			afterGrouping = afterGrouping || n.Over != nil
		case *ast.FuncCallExpr:
			// An error is left to the binding of the select list.
			if r, _ := b.ctx.wasmFunc(n); r != nil && r.Aggregate || n.FnName.L == ast.Grouping || n.FnName.L == ast.AnyValue {
				afterGrouping = true
			}
		}
		return f.visit(n)
	})
	return len(f.names)+len(f.subqueries) > 0 && len(f.aggregates) == 0 && !afterGrouping
}
