package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// orderBy builds ORDER BY. Without that clause, a plain full-text search of one table is ordered by relevance.
func (q *selectBuilder) orderBy() error {
	switch {
	case q.s.OrderBy == nil:
		if q.relevance != nil && q.outermost && q.group == nil && !q.s.Distinct && len(q.scope.sources) == 1 {
			q.order = []logical.OrderItem{{Expr: q.relevance, Desc: true}}
		}
		return nil
	case q.group != nil && q.s.GroupBy == nil:
		return q.checkOrder()
	}
	order, err := q.orderItems()
	q.order = append(q.order, order...)
	return err
}

// checkOrder only resolves the names in ORDER BY, for an aggregate query without GROUP BY. Such a query has one row and needs no
// sort. The items may name any column, as they do when a client has replaced the select list by COUNT(*).
func (q *selectBuilder) checkOrder() error {
	node, input, aggs := q.node, q.group.agg.Child, len(q.group.agg.Aggs)
	rollback, windows, postponed := q.b.checkpoint(), slices.Clone(q.window.nodes), q.window.postponed
	q.group.oneRow = true
	_, err := q.orderItems()
	q.group.oneRow = false
	rollback()
	q.node, q.window.nodes, q.window.postponed, q.group.agg.Child = node, windows, postponed, input
	if aggs > 0 {
		q.group.agg.Aggs = q.group.agg.Aggs[:aggs]
	}
	return err
}

// orderItems builds the items of ORDER BY that are not constant.
func (q *selectBuilder) orderItems() ([]logical.OrderItem, error) {
	c := q.clause("order clause")
	c.aliases, c.windows = q.list, q.window
	order, err := c.sortKeys(q.s.OrderBy.Items, func(it *ast.ByItem) (*scalar.Expr, error) {
		_, name := astutil.Unparen(it.Expr).(*ast.ColumnNameExpr)
		c.columnsFirst = !name
		c.item++
		e, err := c.build(byItem(it))
		if err != nil {
			return nil, err
		}
		return c.finish(e)
	})
	return withoutConstants(order), err
}

// sortKeys builds the items of any ORDER BY. An item whose NULLs are greatest gets a preceding key that tests for NULL.
func (c *clause) sortKeys(items []*ast.ByItem, build func(*ast.ByItem) (*scalar.Expr, error)) ([]logical.OrderItem, error) {
	var keys []logical.OrderItem
	for _, it := range items {
		nulls, greatest := it.Expr.(*dialect.NullsGreatest)
		if greatest {
			it = &ast.ByItem{Expr: nulls.Key, Desc: nulls.Desc}
		}
		e, err := build(it)
		if err != nil {
			return nil, err
		}
		if greatest {
			isNull, err := c.b.IsNull(e)
			if err != nil {
				return nil, err
			}
			keys = append(keys, logical.OrderItem{Expr: isNull, Desc: it.Desc})
		}
		keys = append(keys, logical.OrderItem{Expr: e, Desc: it.Desc})
	}
	return keys, nil
}

func withoutConstants(keys []logical.OrderItem) []logical.OrderItem {
	return slices.DeleteFunc(keys, func(o logical.OrderItem) bool { return o.Expr.IsConst() })
}

// aggregateInOrder returns the error for an aggregate function in the ORDER BY of a query that is not aggregated.
func aggregateInOrder(item int) error {
	return &sqlerr.Error{Code: sqlerr.AggregateInOrder, Message: "Expression #" + strconv.Itoa(item) +
		" of ORDER BY contains aggregate function and applies to the result of a non-aggregated query"}
}
