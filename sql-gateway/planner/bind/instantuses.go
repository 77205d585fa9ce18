package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// instantUses rewrites the operations on the instant of a TIMESTAMP column to use its UTC value; see instant.go. It runs when all
// names are resolved, because GROUP BY and DISTINCT match expressions as they are written.
type instantUses struct {
	*builder
	// sources are the nodes whose columns the current expression may read: the inputs of its node, and those of enclosing queries.
	sources []logical.Node
	// used, unless it is nil, receives the UTC column of each column that is rewritten.
	used    map[*scalar.Column]*scalar.Column
	visited map[*logical.SharedQuery]bool
	err     error
}

// useInstants rewrites the plan root and the independent subqueries.
func (b *builder) useInstants(root logical.Node) error {
	if !b.ctx.zoneShifts() {
		return nil
	}
	u := &instantUses{builder: b, visited: map[*logical.SharedQuery]bool{}}
	u.node(root, nil)
	for _, s := range b.scalars {
		u.node(s.Node, nil)
	}
	return u.err
}

// withInstants rewrites a value of SET. assigned are the columns that earlier items assign; it adds their UTC columns to them.
func (d *dmlBuilder) withInstants(e *scalar.Expr, assigned scalar.ColumnSet) (*scalar.Expr, error) {
	if !d.b.ctx.zoneShifts() {
		return e, nil
	}
	u := &instantUses{builder: d.b, sources: []logical.Node{d.node}, used: map[*scalar.Column]*scalar.Column{}}
	e = u.calls(e)
	for c, utc := range u.used {
		if assigned[c] {
			assigned[utc], d.assignedInstants[utc] = true, c
		}
	}
	return e, u.err
}

// node rewrites n and its inputs. outer are the nodes that its outer references come from.
func (u *instantUses) node(n logical.Node, outer []logical.Node) {
	switch n := n.(type) {
	case *logical.Shared:
		if !u.visited[n.Q] {
			u.visited[n.Q] = true
			n.Q.Node = u.keepingColumns(n.Q.Node, nil)
		}
	case *logical.Union, *logical.Recursive:
		logical.MapInputs(n, func(in logical.Node) logical.Node { return u.keepingColumns(in, outer) })
	case *logical.Apply:
		u.node(n.Left, outer)
		u.node(n.Right, append(slices.Clip(outer), n.Left))
	default:
		for _, in := range n.Inputs() {
			u.node(in, outer)
		}
	}
	u.sources = slices.Concat(n.Inputs(), outer)
	logical.MapExpressions(n, u.calls)
	switch n := n.(type) {
	case *logical.Sort:
		u.order(n.By)
	case *logical.Window:
		u.window(n)
	}
}

// keepingColumns rewrites a plan whose columns are used by position.
func (u *instantUses) keepingColumns(n logical.Node, outer []logical.Node) logical.Node {
	cols := slices.Clone(n.Columns())
	if u.node(n, outer); len(n.Columns()) == len(cols) {
		return n
	}
	return passColumns(n, cols)
}

// utc returns the UTC value of e, or e itself if it is not a copy of a table's TIMESTAMP column.
func (u *instantUses) utc(e *scalar.Expr) *scalar.Expr {
	if !e.IsCol() || e.Type.Tp != column.TypeTimestamp {
		return e
	}
	for _, n := range u.sources {
		if utc := (utcColumns{Builder: u.Builder, groups: true}).expose(n, e.Col); utc != nil {
			if u.used != nil {
				u.used[e.Col] = utc
			}
			return scalar.Ref(utc)
		}
	}
	return e
}

func (u *instantUses) order(by []logical.OrderItem) {
	for i := range by {
		by[i].Expr = u.utc(by[i].Expr)
	}
}

// window rewrites the keys of a window, whose sort is rewritten already. A RANGE of values is one of wall-clock times, and needs a
// sort by these.
func (u *instantUses) window(n *logical.Window) {
	for i, e := range n.Partition {
		n.Partition[i] = u.utc(e)
	}
	if !rangesOverTimestamp(n) {
		u.order(n.Order)
	}
	below := n.Child
	for w, ok := below.(*logical.Window); ok; w, ok = below.(*logical.Window) {
		below = w.Child
	}
	switch sort, ok := below.(*logical.Sort); {
	case !ok || logical.BeginsWith(sort.By, n.SortItems()):
	case below == n.Child:
		sort.By = n.SortItems()
	default:
		n.Child = &logical.Sort{Child: n.Child, By: n.SortItems()}
	}
}

// rangesOverTimestamp reports whether the frame of a window is a RANGE of TIMESTAMP values.
func rangesOverTimestamp(n *logical.Window) bool {
	return n.Frame != nil && n.Frame.HasValues() && len(n.Order) > 0 && n.Order[0].Expr.Type.Tp == column.TypeTimestamp
}

// calls rewrites UNIX_TIMESTAMP and AT TIME ZONE in e.
func (u *instantUses) calls(e *scalar.Expr) *scalar.Expr {
	return e.Rewrite(func(x *scalar.Expr) *scalar.Expr {
		atZone := x.Sig == tipb.ScalarFuncSig_ConvertTz && slices.Contains(u.sessionZones, x.Args[1])
		if !atZone && x.Sig != tipb.ScalarFuncSig_UnixTimestampInt && x.Sig != tipb.ScalarFuncSig_UnixTimestampDec {
			return x
		}
		utc := u.utc(x.Args[0])
		if utc == x.Args[0] {
			return x
		}
		var out *scalar.Expr
		var err error
		if atZone {
			out, err = u.Call(x.Sig, x.Name, x.Type, utc, u.TextConst("+00:00"), x.Args[2])
		} else {
			out, err = u.sinceEpoch(utc, x.Type)
		}
		if err != nil {
			u.err = err
			return x
		}
		return out
	})
}

// sinceEpoch builds UNIX_TIMESTAMP, of type ft, for a time in UTC. That of the zero date is 0.
func (b *builder) sinceEpoch(utc *scalar.Expr, ft *tipb.FieldType) (*scalar.Expr, error) {
	epoch := scalar.Const(datum.NewTime(value.MakeTime(1970, 1, 1, 0, 0, 0, 0)), utc.Type)
	t, err := b.Call(tipb.ScalarFuncSig_GreatestTime, ast.Greatest, utc.Type, utc, epoch)
	if err != nil {
		return nil, err
	}
	count := func(unit string) (*scalar.Expr, error) {
		return b.Call(tipb.ScalarFuncSig_TimestampDiff, ast.TimestampDiff, scalar.IntType(), b.TextConst(unit), epoch, t)
	}
	if scalar.EvalOf(ft) == scalar.EvalInt {
		return count("SECOND")
	}
	micros, err := count("MICROSECOND")
	if err != nil {
		return nil, err
	}
	seconds, err := b.Arithmetic(opcode.Mul, micros, b.ConstOf(datum.NewDecimal(value.DecimalFromScaled(1, value.MaxFsp)), nil))
	if err != nil {
		return nil, err
	}
	return b.Cast(seconds, ft)
}

// isSessionZone reports whether node is @@session.time_zone.
func isSessionZone(node ast.ExprNode) bool {
	v, ok := node.(*ast.VariableExpr)
	return ok && v.IsSystem && v.ExplicitScope && !v.IsGlobal && strings.EqualFold(v.Name, "time_zone")
}
