package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// maxGroupingSets limits the number of grouping sets, and so how often each row is aggregated.
const maxGroupingSets = 256

// groupingSets expands GROUP BY items that include ROLLUP (...), CUBE (...) or GROUPING SETS (...). A grouping set is a sorted list
// of indexes into the grouping's keys. Several items yield the cross product of their sets.
type groupingSets struct {
	g *grouping
	c *clause
}

// isGroupingSets reports whether an item is ROLLUP, CUBE or GROUPING SETS.
func isGroupingSets(it *ast.ByItem) bool { return dialect.GroupingOf(it.Expr) != nil }

// plainRollup returns the keys of GROUP BY ROLLUP (a, b), which equals GROUP BY a, b WITH ROLLUP. It returns nil for any other
// clause.
func plainRollup(by *ast.GroupByClause) []*ast.ByItem {
	call := dialect.GroupingOf(by.Items[0].Expr)
	if len(by.Items) != 1 || by.Rollup || call == nil || call.Kind != dialect.Rollup {
		return nil
	}
	var items []*ast.ByItem
	for _, e := range call.Args {
		if _, ok := e.(*ast.RowExpr); ok {
			return nil
		}
		items = append(items, &ast.ByItem{Expr: e, NullOrder: true})
	}
	return items
}

// expand adds the keys of all items to the grouping, and returns the grouping sets.
func (s groupingSets) expand(items []*ast.ByItem) ([][]int, error) {
	sets := [][]int{nil}
	for _, it := range items {
		more, err := s.element(it.Expr)
		if err != nil {
			return nil, err
		}
		if len(sets)*len(more) > maxGroupingSets {
			return nil, sqlerr.NotSupported("more than %d grouping sets", maxGroupingSets)
		}
		product := make([][]int, 0, len(sets)*len(more))
		for _, a := range sets {
			for _, b := range more {
				product = append(product, union(a, b))
			}
		}
		sets = product
	}
	return sets, nil
}

// union returns the sorted keys that are in a or b.
func union(a, b []int) []int {
	out := slices.Concat(a, b)
	slices.Sort(out)
	return slices.Compact(out)
}

// element returns the grouping sets of a GROUP BY item or of an argument of GROUPING SETS.
func (s groupingSets) element(e ast.ExprNode) ([][]int, error) {
	call := dialect.GroupingOf(e)
	if call == nil || call.Kind == dialect.EmptySet || call.Kind == dialect.GroupByAll {
		set, err := s.keys(e)
		return [][]int{set}, err
	}
	if call.Kind == dialect.GroupingSets {
		var sets [][]int
		for _, arg := range call.Args {
			more, err := s.element(arg)
			if err != nil {
				return nil, err
			}
			sets = append(sets, more...)
		}
		return sets, nil
	}
	parts := make([][]int, len(call.Args))
	for i, arg := range call.Args {
		var err error
		if parts[i], err = s.keys(arg); err != nil {
			return nil, err
		}
	}
	if call.Kind == dialect.Rollup {
		return rollupSets(parts), nil
	}
	return cubeSets(parts)
}

// rollupSets returns the grouping sets of ROLLUP: every prefix of parts, longest first.
func rollupSets(parts [][]int) (sets [][]int) {
	for n := len(parts); n >= 0; n-- {
		sets = append(sets, union(nil, slices.Concat(parts[:n]...)))
	}
	return sets
}

// cubeSets returns the grouping sets of CUBE: every subset of parts.
func cubeSets(parts [][]int) (sets [][]int, err error) {
	if len(parts) > 8 {
		return nil, sqlerr.NotSupported("CUBE of more than 8 expressions")
	}
	for without := range 1 << len(parts) {
		var set []int
		for i, keys := range parts {
			if without>>(len(parts)-1-i)&1 == 0 {
				set = union(set, keys)
			}
		}
		sets = append(sets, set)
	}
	return sets, nil
}

// keys returns the grouping set of (a, b), a or ().
func (s groupingSets) keys(e ast.ExprNode) ([]int, error) {
	list := []ast.ExprNode{e}
	if row, ok := e.(*ast.RowExpr); ok {
		list = row.Values
	} else if g := dialect.GroupingOf(e); g != nil && g.Kind == dialect.EmptySet {
		list = nil
	}
	var set []int
	for _, e := range list {
		key, err := s.key(e)
		if err != nil {
			return nil, err
		}
		set = union(set, []int{key})
	}
	return set, nil
}

// key returns the index of an expression among the grouping keys, and adds the expression if it is new.
func (s groupingSets) key(e ast.ExprNode) (int, error) {
	it := &ast.ByItem{Expr: e}
	key, err := s.c.build(byItem(it))
	if err != nil {
		return 0, err
	}
	if i := slices.IndexFunc(s.g.agg.Keys, func(k *scalar.Expr) bool { return scalar.SameExpr(k, key) }); i >= 0 {
		return i, nil
	}
	s.g.addTotaledKey(key, s.c.aliases)
	s.g.name(it, key)
	return len(s.g.agg.Keys) - 1, nil
}
