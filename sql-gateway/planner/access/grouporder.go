package access

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// GroupOrders returns orders of s that begin with by, and in which rows with equal values of the columns keys are adjacent. Each
// continues with the columns that by lacks, as one key of the table has them.
func (f *Finder) GroupOrders(s *logical.Scan, by []logical.OrderItem, keys []*scalar.Column) (orders [][]logical.OrderItem) {
	var handle []*scalar.Column
	for _, kc := range KeyColumns(s.Table, nil) {
		handle = append(handle, s.ColumnAt(kc.Offset))
	}
	switch {
	case !slices.ContainsFunc(handle, func(c *scalar.Column) bool { return !slices.Contains(keys, c) }):
		keys = handle // a group has one row of s
	case slices.ContainsFunc(by, func(o logical.OrderItem) bool { return !slices.Contains(keys, o.Expr.Col) }):
		return nil
	}
	if slices.ContainsFunc(keys, func(c *scalar.Column) bool { return !f.isOrdered(c.Type) }) {
		return nil
	}
	for _, ix := range allowedKeys(s) {
		order, missing, backward := slices.Clone(by), scalar.SetOf(keys), false
		for _, o := range by {
			delete(missing, o.Expr.Col)
		}
		for _, kc := range slices.Concat(KeyColumns(s.Table, ix), KeyColumns(s.Table, nil)) {
			if i := slices.IndexFunc(by, func(o logical.OrderItem) bool { return s.Reads(o.Expr.Col, kc.Offset) }); i >= 0 {
				backward = by[i].Desc != kc.Desc
			} else if c := s.ColumnAt(kc.Offset); missing[c] {
				delete(missing, c)
				order = append(order, logical.OrderItem{Expr: scalar.Ref(c), Desc: backward != kc.Desc})
			}
		}
		isKnown := func(other []logical.OrderItem) bool { return logical.BeginsWith(other, order) }
		if len(missing) == 0 && !slices.ContainsFunc(orders, isKnown) {
			orders = append(orders, order)
		}
	}
	return orders
}
