package physical

import (
	"strings"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Window computes window functions over sorted rows.
type Window struct {
	Base
	Child Node
	Node  *logical.Window
	// Unsorted: the rows of a partition need not be side by side.
	Unsorted bool
}

func (p *Window) Inputs() []Node { return []Node{p.Child} }

// Explain lists the functions and their window.
func (p *Window) Explain(v Bindings) Explain {
	parts := make([]string, len(p.Node.Funcs))
	for i, f := range p.Node.Funcs {
		args := v.list(f.Args)
		if f.Distinct {
			args = "distinct " + args
		}
		if f.IgnoreNulls {
			args += " ignore nulls"
		}
		parts[i] = f.Name + "(" + args + ")->" + f.Out.Name
	}
	var over []string
	if len(p.Node.Partition) > 0 {
		over = append(over, "partition by "+v.list(p.Node.Partition))
	}
	if len(p.Node.Order) > 0 {
		over = append(over, "order by "+v.order(p.Node.Order))
	}
	if p.Node.Frame != nil {
		over = append(over, p.Node.Frame.Text)
	}
	return p.line(strings.Join(parts, ", ") + " over(" + strings.Join(over, " ") + ")")
}

func (pl *Planner) windowed(n *logical.Window) (Node, error) {
	child, err := pl.under(false, n.Child)
	if err != nil || len(n.Funcs) == 0 {
		return child, err
	}
	unsorted := false
	if sort, ok := child.(*Sort); ok && !sort.TopN && pl.needsNoOrder(n, sort.Rows) && pl.Apply(optimization.HashWindow) {
		child, unsorted = sort.Child, true
	}
	cols := child.Basics().Cols
	cols = cols[:len(cols):len(cols)]
	for _, f := range n.Funcs {
		cols = append(cols, f.Out)
	}
	return &Window{pl.newBase("Window", cols, child.Basics().Rows), child, n, unsorted}, nil
}

// partitionSize is how many rows partitions have on average at least where a table of them is better than to sort all rows.
const partitionSize = 4

// needsNoOrder tells windows whose functions aggregate whole partitions.
func (pl *Planner) needsNoOrder(n *logical.Window, rows float64) bool {
	if len(n.Partition) == 0 || len(n.Order) > 0 || n.Frame != nil || n.SharesSort {
		return false
	}
	for _, k := range n.Partition {
		if scalar.EvalOf(k.Type) == scalar.EvalJSON {
			return false
		}
	}
	for _, f := range n.Funcs {
		if !f.TakesAnyOrder() {
			return false
		}
	}
	by := &logical.Sort{Child: n.Child, By: n.SortItems(), Keys: len(n.Partition)}
	return partitionSize*pl.estimateTopN(by, 1, rows) <= rows
}

// isOrdered reports whether an operator gives its rows in an order because of a sort below it.
func isOrdered(p Node, by []logical.OrderItem) bool {
	switch p := p.(type) {
	case *Sort:
		return logical.BeginsWith(p.By, by)
	case *Window:
		return isOrdered(p.Child, by)
	case *Select:
		return isOrdered(p.Child, by)
	case *Project:
		return isOrdered(p.Child, p.below(by))
	}
	return false
}

// below restates an order by what a projection's columns are computed from.
func (p *Project) below(by []logical.OrderItem) []logical.OrderItem {
	return below(by, p.Exprs, p.Cols)
}

// maxOrderGrowth is the number of nodes by which an item of an order may be inflated; see scalar.Expr.Inflates.
const maxOrderGrowth = 128

// below substitutes exprs for cols in an order. It does not change an item that this would inflate. Such an item still refers to
// cols, so it matches no order below them.
func below(by []logical.OrderItem, exprs []*scalar.Expr, cols []*scalar.Column) []logical.OrderItem {
	m := map[*scalar.Column]*scalar.Expr{}
	for i, c := range cols {
		m[c] = exprs[i]
	}
	out := make([]logical.OrderItem, len(by))
	for i, o := range by {
		if !o.Expr.Inflates(m, maxOrderGrowth) {
			o.Expr = o.Expr.Substitute(m)
		}
		out[i] = o
	}
	return out
}
