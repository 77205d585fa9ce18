package bind

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// inWrittenOrder returns the conditions on the rows of n so that an assignment to a user variable is evaluated before the
// conditions that follow it, as in MySQL. It makes these a part of the assigning condition, which no rule splits.
//
//	[(@c := @c + 1) <= 2, v < 50]  =>  [(@c := @c + 1) <= 2 AND v < 50]
//
// MySQL, too, evaluates a condition earlier if it searches an index by it, or in a join. Those stay apart.
func (b *builder) inWrittenOrder(n logical.Node, conds []*scalar.Expr) []*scalar.Expr {
	if !b.Acts || !slices.ContainsFunc(conds, assignsVariable) {
		return conds
	}
	scans, _ := sourceScans(n, true)
	if len(scans) > 1 {
		return conds
	}
	var out []*scalar.Expr
	last, assigned := -1, false // the last condition of out with a side effect, and whether any of them assigns
	for _, c := range conds {
		switch {
		case c.HasEffect():
			last, assigned = len(out), assigned || assignsVariable(c)
		case assigned && !c.IsConst() && (scans == nil || !searchesKey(n, scans[0], c, conds)):
			out[last] = scalar.JoinAnd([]*scalar.Expr{out[last], c})
			continue
		}
		out = append(out, c)
	}
	return out
}

// searchesKey reports whether cond, one of the conditions all on the rows of n, can narrow the search of a key of scan.
func searchesKey(n logical.Node, scan *logical.Scan, cond *scalar.Expr, all []*scalar.Expr) bool {
	bounds := func(offset int) func(*scalar.Expr) bool {
		return func(c *scalar.Expr) bool {
			return boundsColumn(c, func(col *scalar.Column) bool { return scan.Reads(baseColumn(n, col), offset) })
		}
	}
	searches := func(key []int) bool {
		for _, offset := range key {
			if bounds(offset)(cond) {
				return true
			}
			if !slices.ContainsFunc(all, bounds(offset)) {
				break
			}
		}
		return false
	}
	return searches(scan.Table.HandleColumns()) ||
		slices.ContainsFunc(scan.Table.Indexes, func(ix *schema.Index) bool { return scan.Hints.Allow(ix) && searches(offsetsOf(ix)) })
}

func offsetsOf(ix *schema.Index) []int {
	offsets := make([]int, len(ix.Columns))
	for i, c := range ix.Columns {
		offsets[i] = c.Offset
	}
	return offsets
}

// boundsColumn reports whether e compares a column that satisfies is with constants, in each of its alternatives.
func boundsColumn(e *scalar.Expr, is func(*scalar.Column) bool) bool {
	bounds := func(arg *scalar.Expr) bool { return boundsColumn(arg, is) }
	switch e.Sig {
	case tipb.ScalarFuncSig_LogicalAnd:
		return slices.ContainsFunc(e.Args, bounds)
	case tipb.ScalarFuncSig_LogicalOr:
		return !slices.ContainsFunc(e.Args, func(arg *scalar.Expr) bool { return !bounds(arg) })
	}
	variable := slices.DeleteFunc(slices.Clone(e.Args), (*scalar.Expr).IsConst)
	return slices.Contains(rangeOperators, e.Name) && len(variable) == 1 && variable[0].IsCol() && is(variable[0].Col)
}

// rangeOperators are the names of the functions from which key ranges are derived.
var rangeOperators = []string{"eq", "nulleq", "ne", "lt", "le", "gt", "ge", "in", "isnull", "like"}
