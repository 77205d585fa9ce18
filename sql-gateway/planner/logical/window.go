package logical

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Window adds the columns of window functions over one window to its child's rows, which are sorted by the partition
// and then by the order.
type Window struct {
	Child     Node
	Partition []*scalar.Expr
	Order     []OrderItem
	Frame     *Frame // nil: the default, or functions that have none
	Funcs     []*WindowFunc
	// SharesSort is set if a window above relies on the sort below this one.
	SharesSort bool
}

// WindowFunc is one function of a Window. Counts (of LEAD, NTILE ...) are constants among the arguments.
type WindowFunc struct {
	Tp   tipb.ExprType
	Name string
	Args []*scalar.Expr
	Out  *scalar.Column

	Distinct    bool
	IgnoreNulls bool
	Description []byte // as in AggFunc
}

// Frame is ROWS or RANGE between two bounds.
type Frame struct {
	Rows       bool
	Start, End Bound
	Text       string // for EXPLAIN
}

// Bound is one end of a frame.
type Bound struct {
	Tp        ast.BoundType
	Unbounded bool
	Rows      uint64
	Value     *scalar.Expr // RANGE n: what the order's key is compared with
	Text      string       // for EXPLAIN
}

// HasFrame tells the functions of a frame from those of a partition.
func (f *WindowFunc) HasFrame() bool { return executor.HasFrame(f.Tp) }

// TakesAnyOrder tells functions whose result over a frame does not depend on the order of its rows.
func (f *WindowFunc) TakesAnyOrder() bool {
	switch f.Tp {
	case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max:
		return !f.Distinct
	}
	return false
}

// Key is a text that equal functions share.
func (f *WindowFunc) Key() string {
	call := &AggFunc{Tp: f.Tp, Name: f.Name, Args: f.Args, Distinct: f.Distinct, Description: f.Description}
	return call.Key() + "/" + strconv.FormatBool(f.IgnoreNulls)
}

// SortItems are the partition's keys and the order's.
func (n *Window) SortItems() []OrderItem {
	by := make([]OrderItem, 0, len(n.Partition)+len(n.Order))
	for _, e := range n.Partition {
		by = append(by, OrderItem{e, false})
	}
	return append(by, n.Order...)
}

// SortKey is a text that windows with the same partition and order share.
func (n *Window) SortKey() string {
	return strconv.Itoa(len(n.Partition)) + (&AggFunc{OrderBy: n.SortItems()}).Key()
}

func (n *Window) Columns() []*scalar.Column {
	cols := n.Child.Columns()
	cols = cols[:len(cols):len(cols)]
	for _, f := range n.Funcs {
		cols = append(cols, f.Out)
	}
	return cols
}

func (n *Window) Inputs() []Node { return []Node{n.Child} }

// Expressions calls visit with every expression of the node.
func (n *Window) Expressions(visit func(*scalar.Expr)) {
	for _, o := range n.SortItems() {
		visit(o.Expr)
	}
	for _, f := range n.Funcs {
		for _, a := range f.Args {
			visit(a)
		}
	}
	if n.Frame != nil {
		for _, b := range [2]*Bound{&n.Frame.Start, &n.Frame.End} {
			if b.Value != nil {
				visit(b.Value)
			}
		}
	}
}

// HasValues reports whether a bound is a value: RANGE n PRECEDING.
func (f *Frame) HasValues() bool { return f.Start.Value != nil || f.End.Value != nil }

// mapValues replaces the bounds that are values. f may be nil.
func (f *Frame) mapValues(with func(*scalar.Expr) *scalar.Expr) {
	if f == nil {
		return
	}
	for _, b := range [2]*Bound{&f.Start, &f.End} {
		if b.Value != nil {
			b.Value = with(b.Value)
		}
	}
}

// Key tells frames apart; the default's is empty.
func (f *Frame) Key() string {
	if f == nil {
		return ""
	}
	k := f.Text
	for _, e := range []*scalar.Expr{f.Start.Value, f.End.Value} {
		if e != nil {
			k += "/" + e.Key()
		}
	}
	return k
}
