package materialize

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// block is a tree of scans, inner joins, filters and projections, as a list of tables and conditions over their columns.
type block struct {
	scans []*logical.Scan
	conds []*scalar.Expr
	// computed has the expressions of the columns that projections define.
	computed map[*scalar.Column]*scalar.Expr
	// names identifies the columns of the scans by the position of the scan and the ID of the column.
	names map[*scalar.Column]string
}

// maxGrowth is the number of nodes by which the inlining of projections may inflate an expression.
const maxGrowth = 256

// flatten returns n as a block. Otherwise it returns the name of a construct that a block cannot have.
func flatten(n logical.Node) (_ *block, obstacle string) {
	b := &block{computed: map[*scalar.Column]*scalar.Expr{}}
	if obstacle := b.add(n); obstacle != "" {
		return nil, obstacle
	}
	return b, ""
}

func (b *block) add(n logical.Node) (obstacle string) {
	if obstacle := obstacleOf(n); obstacle != "" {
		return obstacle
	}
	for _, in := range n.Inputs() {
		if obstacle := b.add(in); obstacle != "" {
			return obstacle
		}
	}
	switch n := n.(type) {
	case *logical.Scan:
		b.scans = append(b.scans, n)
	case *logical.Select:
		b.addConditions(n.Conds)
	case *logical.Join:
		b.addConditions(n.On)
	case *logical.Project:
		for c, e := range n.Mapping() {
			if e.Inflates(b.computed, maxGrowth) {
				return "deeply nested computed columns"
			}
			b.computed[c] = b.inline(e)
		}
	}
	return ""
}

func (b *block) addConditions(conds []*scalar.Expr) {
	for _, c := range conds {
		b.conds = scalar.SplitAnd(b.conds, b.inline(c))
	}
}

// obstacleOf names the construct of a node that a block cannot have, and returns "" for others.
func obstacleOf(n logical.Node) string {
	switch n := n.(type) {
	case *logical.Scan:
		if n.Partitions != nil {
			return "PARTITION"
		}
		return ""
	case *logical.Select, *logical.Project:
		return ""
	case *logical.Join:
		switch n.Kind {
		case logical.JoinInner:
			return ""
		case logical.JoinLeft, logical.JoinFull:
			return "outer joins"
		}
		return "subqueries"
	case *logical.Apply, *logical.Single:
		return "subqueries"
	case *logical.Aggregate:
		return "more than one GROUP BY or DISTINCT"
	case *logical.Expand:
		return "ROLLUP and GROUPING SETS"
	case *logical.Window:
		return "window functions"
	case *logical.Sort:
		return "ORDER BY"
	case *logical.Limit:
		return "LIMIT"
	case *logical.Union:
		return "UNION"
	case *logical.Recursive:
		return "recursive common table expressions"
	case *logical.Values:
		return "queries without a table"
	case *logical.JSONTable:
		return "JSON_TABLE"
	case *logical.Series:
		return "generate_series"
	}
	return "this kind of query"
}

// inline returns e over the columns of the scans.
func (b *block) inline(e *scalar.Expr) *scalar.Expr { return e.Substitute(b.computed) }

// nameColumns gives the columns their canonical names. It follows any change of the order of the scans.
func (b *block) nameColumns() {
	b.names = map[*scalar.Column]string{}
	for i, s := range b.scans {
		for k, c := range s.Cols {
			id := int64(s.Offsets[k])
			if id >= 0 {
				id = s.Table.Columns[id].ID
			}
			b.names[c] = fmt.Sprint(i, ".", id, c.InUTC)
		}
	}
}

// text returns the canonical text of an inlined expression. Two expressions of blocks with the same tables have the same text
// only if they have the same value. Unlike scalar.Expr.Key, it does not depend on the statement.
func (b *block) text(e *scalar.Expr) string {
	switch {
	case e.IsConst():
		return e.Plain().Key() + typeText(e.Type)
	case e.IsCol() && b.names[e.Col] == "":
		return "outer " + e.Key()
	case e.IsCol():
		return b.names[e.Col] + typeText(e.Type)
	}
	args := make([]string, len(e.Args))
	for i, a := range e.Args {
		args[i] = b.text(a)
	}
	if info, ok := scalar.CmpOpOf(e.Sig); ok && info.Op == scalar.CmpEQ {
		slices.Sort(args)
	}
	return fmt.Sprint(int(e.Sig), ":", e.Type.Flen, typeText(e.Type), "(", strings.Join(args, ","), ")")
}

// constraintFlags say nothing about the values of an expression.
const constraintFlags = column.FlagNotNull | column.FlagPrimaryKey | column.FlagUniqueKey | flagMultipleKey | column.FlagAutoIncr

const flagMultipleKey = 8

func typeText(ft *tipb.FieldType) string {
	return fmt.Sprintf("<%d %d %d %d %q>", ft.Tp, ft.Flag&^constraintFlags, ft.Decimal, ft.Collate, ft.Elems)
}

// join returns a new plan for the block, in which leaf provides the rows of each scan.
func (b *block) join(leaf func(i int) logical.Node, conds []*scalar.Expr) logical.Node {
	root, pending := leaf(0), slices.Clone(conds)
	for i := 1; i < len(b.scans); i++ {
		later := scalar.ColumnSet{}
		for _, s := range b.scans[i+1:] {
			later.Add(s.Cols)
		}
		j := &logical.Join{Kind: logical.JoinInner, Left: root, Right: leaf(i)}
		pending = slices.DeleteFunc(pending, func(c *scalar.Expr) bool {
			if !c.Touches(later) {
				j.On = append(j.On, c)
			}
			return !c.Touches(later)
		})
		root = j
	}
	return logical.NewSelect(root, pending)
}

// copyScan returns a scan that the optimizer may change.
func copyScan(s *logical.Scan) *logical.Scan {
	own := *s
	own.Cols, own.Offsets, own.Generated = slices.Clone(s.Cols), slices.Clone(s.Offsets), slices.Clone(s.Generated)
	return &own
}
