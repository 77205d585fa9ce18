package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// eliminateGroupKeys removes functionally dependent group keys from n, in place (rule group_key_elimination).
//
// Precondition: the key's output column is not needed, the key has no side effect, and it references only one table of which the
// group keys cover a unique key. The groups are then the same with or without it.
//
//	Aggregate[item.id, item.name; SUM(x)](t)  =>  Aggregate[item.id; SUM(x)](t)
func (r *Rewriter) eliminateGroupKeys(n *logical.Aggregate, needed scalar.ColumnSet) {
	if len(n.Keys) < 2 || !slices.ContainsFunc(n.KeyCols, func(c *scalar.Column) bool { return !needed[c] }) {
		return
	}
	var joined joinedTables
	joined.collect(n.Child)
	known := scalar.ColumnSet{}
	for _, k := range n.Keys {
		if k.IsCol() && k.HasOwnCollation() {
			known[k.Col] = true
		}
	}
	joined.addEqual(known)
	// A key that determines a table's row must stay, or two keys that determine each other would both be dropped.
	determinants := scalar.ColumnSet{}
	for _, s := range joined.scans {
		for _, c := range s.Cols {
			determinants[c] = isUniqueKeyColumn(s, c)
		}
	}
	joined.addEqual(determinants)
	for _, s := range joined.scans {
		have := map[int]bool{}
		for i, c := range s.Cols {
			have[s.Offsets[i]] = have[s.Offsets[i]] || known[c]
		}
		if !r.IsKey(s.Table, have) {
			continue
		}
		own := scalar.SetOf(s.Cols)
		for i := len(n.Keys) - 1; i >= 0; i-- {
			k := n.Keys[i]
			if needed[n.KeyCols[i]] || k.HasEffect() || !referencesOnly(k, own) || k.IsCol() && determinants[k.Col] ||
				!r.Apply(optimization.GroupKeyElimination) {
				continue
			}
			n.Keys, n.KeyCols = slices.Delete(slices.Clone(n.Keys), i, i+1), slices.Delete(slices.Clone(n.KeyCols), i, i+1)
		}
	}
}

// isUniqueKeyColumn reports whether c is a column of the handle or of a unique index of the scanned table. It also returns true for
// a column that s does not read.
func isUniqueKeyColumn(s *logical.Scan, c *scalar.Column) bool {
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

// joinedTables lists the tables of which each joined row contains at most one row, and the columns that inner joins equate.
type joinedTables struct {
	scans []*logical.Scan
	equal [][2]*scalar.Column
}

func (t *joinedTables) collect(n logical.Node) {
	switch n := n.(type) {
	case *logical.Scan:
		t.scans = append(t.scans, n)
	case *logical.Select:
		t.collect(n.Child)
	case *logical.Project:
		t.collect(n.Child)
	case *logical.Join:
		for _, c := range n.On {
			if a, b, ok := scalar.EquatedColumns(c); ok && n.Kind == logical.JoinInner {
				t.equal = append(t.equal, [2]*scalar.Column{a, b})
			}
		}
		t.collect(n.Left)
		if n.Kind.RightColumns() {
			t.collect(n.Right)
		}
	}
}

// addEqual extends a set by all columns that equal one of its members.
func (t *joinedTables) addEqual(set scalar.ColumnSet) {
	for grown := true; grown; {
		grown = false
		for _, pair := range t.equal {
			if set[pair[0]] != set[pair[1]] {
				set[pair[0]], set[pair[1]], grown = true, true, true
			}
		}
	}
}
