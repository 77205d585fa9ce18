package physical

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// pushJoinPredicates turns j into an index join with a derived table (rule join_predicate_pushdown). The keys of the outer side
// select the rows of one table below the derived table's aggregation or window, or the stored rows of a materialized view.
//
// Precondition: the join keeps no unmatched rows of the inner side. It equates outer values with columns that pass unchanged from a
// key of that table through the group keys of each aggregation and the partition of each window. A key then selects whole groups,
// so the rows that can match are the same.
//
//	Join[c.id = customer](c, Aggregate[customer; SUM(total)](orders))
//	=>  IndexJoin(c, Aggregate[customer; SUM(total)](Part of orders with customer IN the keys))
//
// The planned side stays as the fallback for more keys or rows than expected.
func (pl *Planner) pushJoinPredicates(j *Join, n *logical.Join) (err error) {
	// Each application plans a side again, so nested ones would take exponential time.
	if pl.inDerivedLookup || n.Kind == logical.JoinFull || !pl.Enabled(optimization.JoinPredicatePushdown) {
		return nil
	}
	pl.inDerivedLookup = true
	defer func() { pl.inDerivedLookup = false }()
	if j.Lookup, err = pl.derivedLookup(n, n.Left, n.Right, j.Right); j.Lookup != nil {
		j.Right = j.Lookup.Inner
	} else if err == nil && (n.Kind == logical.JoinInner || n.Kind == logical.JoinSemi) {
		if j.Lookup, err = pl.derivedLookup(n, n.Right, n.Left, j.Left); j.Lookup != nil {
			j.Left = j.Lookup.Inner
		}
	}
	return err
}

// derivedLookupMargin is the factor by which look-ups must be cheaper than the whole side, which the stores aggregate in parallel.
const derivedLookupMargin = 2

// derivedLookup returns the look-up of inner by the keys of outer, or nil. whole is the plan of all of inner.
func (pl *Planner) derivedLookup(n *logical.Join, outer, inner logical.Node, whole Node) (*lookupSide, error) {
	locks := pl.mayRestrict(inner) // any side is then worth restricting
	if !groupsTables(inner) && !locks || logical.IsVolatile(inner) || logical.ReadsWorking(outer) {
		return nil, nil
	}
	s, on := traceKeys(inner, innerKeys(n.On, scalar.SetOf(outer.Columns()), scalar.SetOf(inner.Columns())))
	if s == nil || s.Hints.NoPush || s.Hints.Push == nil && pl.wantsHash(n) {
		return nil, nil
	}
	outerRows, hinted := pl.Estimate(outer).Rows, *s
	if s.Hints.Push != nil {
		hinted.Hints = *s.Hints.Push
	}
	path := pl.lookupInto(&hinted, on, outerRows)
	if path == nil {
		return nil, nil
	}
	fetch, err := pl.joinSide(s, path, outerRows, false)
	if err != nil {
		return nil, err
	}
	part := &logical.Part{Alias: s.Alias, Out: fetch.Basics().Cols, Rows: max(fetch.Basics().Rows, 1)}
	pl.fetches = map[*logical.Part]Node{part: fetch}
	derived, err := pl.under(false, withPart(inner, s, part))
	if err != nil || s.Hints.Push == nil && !locks && derivedLookupMargin*Cost(derived) >= pl.budgetFor(whole) {
		return nil, err
	}
	optimization.JoinPredicatePushdown.Applied()
	return &lookupSide{
		Inner: pl.Arrange(derived, whole.Basics().Cols), Fetch: fetch, Part: part, Path: path, Whole: whole, EntriesMax: pl.entriesMax(s),
	}, nil
}

// groupsTables reports whether n has an aggregation or window below its projections and filters, and reads only tables. The
// stored rows of a materialized view count as an aggregation.
func groupsTables(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Scan:
		return n.OfView
	case *logical.Project, *logical.Select:
		return groupsTables(n.Inputs()[0])
	case *logical.Aggregate, *logical.Window:
		return !hasOtherOperator(n)
	}
	return false
}

// hasOtherOperator reports whether n has an operator that replaceScans does not copy.
func hasOtherOperator(n logical.Node) bool {
	switch n.(type) {
	case *logical.Scan, *logical.Project, *logical.Select, *logical.Aggregate, *logical.Window, *logical.Sort, *logical.Join:
		return slices.ContainsFunc(n.Inputs(), hasOtherOperator)
	}
	return true
}

// innerKey is an equality of a join, with the column that it compares at some depth of the inner side.
type innerKey struct {
	equality, outer *scalar.Expr
	col             *scalar.Column
}

func innerKeys(on []*scalar.Expr, outer, inner scalar.ColumnSet) (keys []innerKey) {
	for _, c := range on {
		if value, key, ok := cost.EquiPair(c, outer, inner); ok && isPlainColumn(key) {
			keys = append(keys, innerKey{c, value, key.Col})
		}
	}
	return keys
}

func isPlainColumn(e *scalar.Expr) bool { return e.IsCol() && e.HasOwnCollation() }

// traceKeys follows keys from the output of n to a scan, and returns it with the equalities over its columns. It drops the keys
// that could select a part of a group, and returns nil if none is left.
func traceKeys(n logical.Node, keys []innerKey) (_ *logical.Scan, on []*scalar.Expr) {
	cols := scalar.SetOf(n.Columns())
	if keys = slices.DeleteFunc(slices.Clone(keys), func(k innerKey) bool { return !cols[k.col] }); len(keys) == 0 {
		return nil, nil
	}
	switch n := n.(type) {
	case *logical.Scan:
		for _, k := range keys {
			equality := *k.equality
			equality.Args = []*scalar.Expr{scalar.Ref(k.col), k.outer}
			on = append(on, &equality)
		}
		return n, on
	case *logical.Select, *logical.Lock:
		return traceKeys(n.Inputs()[0], keys)
	case *logical.Project:
		return traceKeys(n.Child, keysBelow(keys, n.Exprs, n.Out))
	case *logical.Aggregate:
		return traceKeys(n.Child, keysBelow(keys, n.Keys, n.KeyCols))
	case *logical.Window:
		return traceKeys(n.Child, keysOfPartition(keys, n.Partition))
	case *logical.Sort:
		if n.First > 0 {
			keys = keysOfPartition(keys, OrderExprs(n.By[:n.Keys]))
		}
		return traceKeys(n.Child, keys)
	case *logical.Join:
		return traceKeysInJoin(n, keys)
	}
	return nil, nil
}

// traceKeysInJoin is traceKeys for the sides of a join that it does not extend with NULL.
func traceKeysInJoin(n *logical.Join, keys []innerKey) (*logical.Scan, []*scalar.Expr) {
	if n.Kind == logical.JoinFull {
		return nil, nil
	}
	if s, on := traceKeys(n.Left, keys); s != nil || n.Kind != logical.JoinInner {
		return s, on
	}
	return traceKeys(n.Right, keys)
}

// keysOfPartition removes the keys that are not among the columns of a partition.
func keysOfPartition(keys []innerKey, partition []*scalar.Expr) []innerKey {
	return slices.DeleteFunc(keys, func(k innerKey) bool {
		return !slices.ContainsFunc(partition, func(e *scalar.Expr) bool { return isPlainColumn(e) && e.Col == k.col })
	})
}

// keysBelow returns the keys whose columns in out are copies of input columns, over these.
func keysBelow(keys []innerKey, exprs []*scalar.Expr, out []*scalar.Column) (below []innerKey) {
	for _, k := range keys {
		i := slices.Index(out, k.col)
		if i < 0 || !isPlainColumn(exprs[i]) {
			continue
		}
		if from := exprs[i].Col; sameKind(from.Type.Tp, k.col.Type.Tp) && from.Type.Collate == k.col.Type.Collate {
			below = append(below, innerKey{k.equality, k.outer, from})
		}
	}
	return below
}

// sameKind reports whether a copy of type to compares like its original of type from. A materialized view stores texts as VARCHAR.
func sameKind(from, to int32) bool {
	return from == to || from == column.TypeVarchar && (to == column.TypeString || to == column.TypeVarString)
}
