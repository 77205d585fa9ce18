package physical

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// windowGroup is a list of windows that must run in one place, because they rely on the order of the same input.
type windowGroup struct {
	windows []*Window // the one above first
	sort    *Sort     // below the last; nil if they need no order, or their input has it
	input   Node
}

func (p *Window) needsOrder() bool { return !p.Unsorted && len(p.Node.SortItems()) > 0 }

func groupOf(top *Window) windowGroup {
	g := windowGroup{windows: []*Window{top}, input: top.Child}
	if !top.needsOrder() {
		return g
	}
	for w, ok := g.input.(*Window); ok; w, ok = g.input.(*Window) {
		g.windows, g.input = append(g.windows, w), w.Child
	}
	if s, ok := g.input.(*Sort); ok {
		g.sort, g.input = s, s.Child
	}
	return g
}

// useOrder records that the order of the rows of p matters. If it stems from the sort of a window, the rows of all its partitions
// must stay in that order.
func useOrder(p Node) {
	for ; len(p.Inputs()) > 0; p = p.Inputs()[0] {
		if s, ok := p.(*Sort); ok {
			s.orderUsed = true
			return
		}
	}
}

// window finds the alternatives for a window, together with its sort and the other windows that share it. Each task of a stage can
// compute them for some of the partitions (rule exchange_window):
//
//	Window[PARTITION BY k ORDER BY x](Sort[k, x](Reader(t)))  =>  Reader(Window[...](Sort[k, x](Exchange[k](Reader(t)))))
//
// The exchange is by the partition keys that all the windows have. If there are none, it has a single task. If an ORDER BY relies
// on the sort, the gateway merges the results.
func (d *distributor) window(top *Window, want demand) (a alternatives) {
	g := groupOf(top)
	exprs := g.expressions()
	needs := demand{cols: want.cols, firstRows: want.firstRows && g.sort == nil}.with(exprs)
	presorted := g.sort == nil && top.needsOrder()
	if presorted {
		useOrder(g.input)
	}
	cols, in := g.input.Basics().Cols, d.place(g.input, needs)
	work := float64(len(g.windows)) * d.cluster.Window(top.Rows)
	sorted := in.gateway
	if g.sort != nil {
		sorted = d.sortOf(g.sort, in, needs).gateway
	}
	a.gateway = sorted.then(work, g.over)
	keys, ok := g.exchangeKeys()
	if !ok || presorted || !d.pushable(exprs) || !d.Enabled(optimization.ExchangeWindow) {
		return a
	}
	for _, s := range in.inStores() {
		if s = d.colocate(s, needs, cols, keys); s == nil {
			continue
		}
		if g.sort != nil {
			s = s.then(d.cluster.Sort(needs.flow(s.rows, cols))-d.bonus, top.Rows, g.sort.over)
		}
		s = s.then(work-d.bonus, top.Rows, func(input Node) Node {
			optimization.ExchangeWindow.Applied()
			return g.over(input)
		})
		if g.sort != nil && g.sort.orderUsed {
			a.offerGateway(d.merge(s, g.sort, want, top.Cols))
		} else {
			a.offer(s)
		}
	}
	return a
}

// expressions returns all that the windows and their sort evaluate.
func (g windowGroup) expressions() (exprs []*scalar.Expr) {
	for _, w := range g.windows {
		w.Node.Expressions(func(e *scalar.Expr) { exprs = append(exprs, e) })
	}
	if g.sort != nil {
		exprs = append(exprs, OrderExprs(g.sort.By)...)
	}
	return exprs
}

// exchangeKeys returns the partition keys that the operators have in common. ok is false if they have to run in the gateway.
func (g windowGroup) exchangeKeys() (keys []*scalar.Expr, ok bool) {
	keys = hashableKeys(g.windows[0].Node.Partition)
	keepAmong := func(others []*scalar.Expr) {
		keys = slices.DeleteFunc(keys, func(k *scalar.Expr) bool {
			return !slices.ContainsFunc(others, func(o *scalar.Expr) bool { return scalar.SameExpr(k, o) })
		})
	}
	for _, w := range g.windows {
		keepAmong(w.Node.Partition)
		for _, f := range w.Node.Funcs {
			// Stores do not receive group_concat_max_len. A function without any order sees the rows as the gateway has them.
			if f.Tp == tipb.ExprType_GroupConcat || f.Tp == agg.TypeWasm || len(w.Node.SortItems()) == 0 && !f.TakesAnyOrder() {
				return nil, false
			}
		}
	}
	if s := g.sort; s != nil && s.TopN {
		keepAmong(OrderExprs(s.By[:s.Keys]))
		return keys, s.Keys > 0
	}
	return keys, true
}

// over puts the windows above sorted rows, which have at least the columns that are needed.
func (g windowGroup) over(input Node) Node {
	for _, w := range slices.Backward(g.windows) {
		w.Child, w.Cols = input, slices.Clip(input.Basics().Cols)
		for _, f := range w.Node.Funcs {
			w.Cols = append(w.Cols, f.Out)
		}
		input = w
	}
	return input
}
