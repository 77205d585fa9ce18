package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/planner/stats"
)

// dropKeys takes the keys out of a grouping that nobody wants to see, and that others decide: those that come from a table of which a unique key is among the
// others. GROUP BY item.id, item.name has a group for each item with or without the name.
func (r *Rewriter) dropKeys(n *logical.Aggregate, needed scalar.ColumnSet) {
	if len(n.Keys) < 2 || !slices.ContainsFunc(n.KeyCols, func(c *scalar.Column) bool { return !needed[c] }) {
		return
	}
	var tables []*logical.Scan
	same := scalar.ColumnSet{} // keys, and what equals them
	for _, k := range n.Keys {
		if k.IsCol() && k.HasOwnCollation() {
			same[k.Col] = true
		}
	}
	joinedTables(n.Child, same, &tables)
	for _, s := range tables {
		have := map[int]bool{}
		for i, c := range s.Cols {
			have[s.Offsets[i]] = have[s.Offsets[i]] || same[c]
		}
		if !stats.CoversUnique(s.Table, have) {
			continue
		}
		own := scalar.SetOf(s.Cols)
		for i := len(n.Keys) - 1; i >= 0; i-- {
			k := n.Keys[i]
			if needed[n.KeyCols[i]] || k.HasEffect() || !isOver(k, own) || k.IsCol() && isUniquePart(s, k.Col) ||
				!r.Apply(optimization.GroupKeyElimination) {
				continue
			}
			n.Keys, n.KeyCols = slices.Delete(slices.Clone(n.Keys), i, i+1), slices.Delete(slices.Clone(n.KeyCols), i, i+1)
		}
	}
}

// isUniquePart tells columns of a table's unique keys.
func isUniquePart(s *logical.Scan, c *scalar.Column) bool {
	i := slices.Index(s.Cols, c)
	if i < 0 || s.Offsets[i] < 0 || s.Offsets[i] == s.Table.IntHandle {
		return true
	}
	for _, ix := range s.Table.Indexes {
		for _, part := range ix.Columns {
			if (ix.Unique || ix.Primary) && part.Offset == s.Offsets[i] {
				return true
			}
		}
	}
	return false
}

// joinedTables finds the tables whose rows, or none of them, stand in each row of a join, and adds to a set what inner joins equate with its columns.
func joinedTables(n logical.Node, same scalar.ColumnSet, tables *[]*logical.Scan) {
	switch n := n.(type) {
	case *logical.Scan:
		*tables = append(*tables, n)
	case *logical.Select:
		joinedTables(n.Child, same, tables)
	case *logical.Project:
		joinedTables(n.Child, same, tables)
	case *logical.Join:
		for _, c := range n.On {
			info, _ := scalar.CmpOpOf(c.Sig)
			if n.Kind != logical.JoinInner || c.Kind != scalar.KindFunc || info.Op != scalar.CmpEQ || !c.Args[0].IsCol() || !c.Args[1].IsCol() {
				continue
			}
			a, b := c.Args[0].Col, c.Args[1].Col
			if equalIsSame(a) && sameDomain(a, b) && (same[a] || same[b]) {
				same[a], same[b] = true, true
			}
		}
		joinedTables(n.Left, same, tables)
		if n.Kind.RightColumns() {
			joinedTables(n.Right, same, tables)
		}
	}
}
