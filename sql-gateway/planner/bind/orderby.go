package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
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
func (q *selectBuilder) orderItems() (order []logical.OrderItem, err error) {
	c := q.clause("order clause")
	c.aliases, c.windows = q.list, q.window
	for i, it := range q.s.OrderBy.Items {
		c.item = i + 1
		nulls := dialect.NullOrder(it.Expr)
		if nulls != nil {
			it = &ast.ByItem{Expr: nulls, Desc: it.Desc}
		}
		_, name := astutil.Unparen(it.Expr).(*ast.ColumnNameExpr)
		c.columnsFirst = !name
		e, err := c.build(byItem(it))
		if err != nil {
			return nil, err
		}
		if e, err = c.finish(e); err != nil {
			return nil, err
		}
		if nulls != nil {
			if e, err = q.b.IsNull(e); err != nil {
				return nil, err
			}
		}
		if !e.IsConst() {
			order = append(order, logical.OrderItem{Expr: e, Desc: it.Desc})
		}
	}
	return order, nil
}

// aggregateInOrder returns the error for an aggregate function in the ORDER BY of a query that is not aggregated.
func aggregateInOrder(item int) error {
	return &sqlerr.Error{Code: sqlerr.AggregateInOrder, Message: "Expression #" + strconv.Itoa(item) +
		" of ORDER BY contains aggregate function and applies to the result of a non-aggregated query"}
}
