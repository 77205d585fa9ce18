package rewrite

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// groupCond is a condition over several leaves.
type groupCond struct {
	expr    *scalar.Expr
	mask    uint64
	implied []*scalar.Expr // what it says of single leaves, which is applied there
}

// eqClass is a set of columns that are equal in every row of the result.
type eqClass struct {
	cols    []*scalar.Column
	leaf    []int
	mask    uint64                             // the set of those leaves
	conds   map[[2]*scalar.Column]*scalar.Expr // equalities as they were written
	domain  float64                            // distinct values the columns draw from; 0 if unknown
	known   bool                               // of every column how many it has
	written []writtenEquality                  // conds in the order of the columns
}

// writtenEquality is an equality of the statement, and the leaves of its columns.
type writtenEquality struct {
	expr        *scalar.Expr
	left, right uint64
}

// flatten collects the leaves and conditions of nested inner joins.
func (g *joinGroup) flatten(n logical.Node, conds []*scalar.Expr) []*scalar.Expr {
	switch n := n.(type) {
	case *logical.Join:
		g.b.simplifyJoin(n, conds)
		if n.Kind == logical.JoinInner && !n.Straight {
			conds = append(conds, n.On...)
			return g.flatten(n.Right, g.flatten(n.Left, conds))
		}
	case *logical.Select:
		return g.flatten(n.Child, g.b.mergeFilters(conds, n.Conds))
	}
	g.leaves = append(g.leaves, n)
	return conds
}

func (g *joinGroup) maskOf(e *scalar.Expr) uint64 {
	var m uint64
	for i, s := range g.cols {
		if e.Touches(s) {
			m |= 1 << i
		}
	}
	return m
}

// assign sorts conditions: equalities of columns to classes, conditions of one leaf to it, the rest to conds.
func (g *joinGroup) assign(conds []*scalar.Expr) ([][]*scalar.Expr, error) {
	local := make([][]*scalar.Expr, len(g.leaves))
	var singles []*scalar.Expr
	for _, c := range conds {
		m := g.maskOf(c)
		switch {
		case m == 0 || c.IsVolatile():
			g.floating = append(g.floating, c)
		case bits.OnesCount64(m) == 1:
			local[bits.TrailingZeros64(m)] = append(local[bits.TrailingZeros64(m)], c)
			singles = append(singles, c)
		case g.equate(c):
		default:
			cond := groupCond{expr: c, mask: m}
			for i, s := range g.cols {
				if e := g.b.impliedBy(c, s, g.othersThan(i)); m&(1<<i) != 0 && e != nil {
					local[i], cond.implied = append(local[i], e), append(cond.implied, e)
				}
			}
			g.conds = append(g.conds, cond)
		}
	}
	return local, g.spread(singles, local)
}

func (g *joinGroup) othersThan(i int) scalar.ColumnSet {
	s := scalar.ColumnSet{}
	for k, cols := range g.cols {
		if k != i {
			for c := range cols {
				s[c] = true
			}
		}
	}
	return s
}

// equate enters a = b of plain columns of one type into the classes.
func (g *joinGroup) equate(c *scalar.Expr) bool {
	x, y, ok := scalar.EquatedColumns(c)
	if !ok {
		return false
	}
	cx, cy := g.classOf(x), g.classOf(y)
	if cx != cy {
		cx.cols, cx.leaf, cx.mask = append(cx.cols, cy.cols...), append(cx.leaf, cy.leaf...), cx.mask|cy.mask
		for k, e := range cy.conds {
			cx.conds[k] = e
		}
		for i, cl := range g.classes {
			if cl == cy {
				g.classes = append(g.classes[:i], g.classes[i+1:]...)
				break
			}
		}
	}
	cx.conds[[2]*scalar.Column{x, y}] = c
	return true
}

func (g *joinGroup) classOf(c *scalar.Column) *eqClass {
	for _, cl := range g.classes {
		for _, m := range cl.cols {
			if m == c {
				return cl
			}
		}
	}
	cl := &eqClass{cols: []*scalar.Column{c}, conds: map[[2]*scalar.Column]*scalar.Expr{}}
	for i, s := range g.cols {
		if s[c] {
			cl.leaf, cl.mask = []int{i}, 1<<i
		}
	}
	g.classes = append(g.classes, cl)
	return cl
}

// spread carries comparisons of a column with constants to all columns that equal it, and equates columns of one leaf.
func (g *joinGroup) spread(singles []*scalar.Expr, local [][]*scalar.Expr) error {
	for _, cl := range g.classes {
		for i, c := range cl.cols {
			for k, d := range cl.cols[:i] {
				if cl.leaf[i] == cl.leaf[k] {
					eq, err := g.b.Compare(scalar.CmpEQ, scalar.Ref(d), scalar.Ref(c))
					if err != nil {
						return err
					}
					local[cl.leaf[i]] = append(local[cl.leaf[i]], eq)
					break
				}
			}
			for _, s := range singles {
				if !comparesConstants(s, c) || !g.b.Apply(optimization.TransitivePredicates) {
					continue
				}
				for k, d := range cl.cols {
					if d != c {
						local[cl.leaf[k]] = append(local[cl.leaf[k]], s.Substitute(map[*scalar.Column]*scalar.Expr{c: scalar.Ref(d)}))
					}
				}
			}
		}
	}
	return nil
}

// comparesConstants reports whether e compares the column c with constants, in c's own collation, and does nothing else.
func comparesConstants(e *scalar.Expr, c *scalar.Column) bool {
	_, ok := scalar.CmpOpOf(e.Sig)
	if e.Kind != scalar.KindFunc || !ok && e.Name != "in" || !e.Args[0].IsCol() || e.Args[0].Col != c {
		return false
	}
	for _, a := range e.Args[1:] {
		if !a.IsConst() {
			return false
		}
	}
	return e.RespectsEquality(scalar.ColumnSet{c: true})
}

// domains estimates how many values the columns of each class draw from: that of the key among them, if there is one.
func (g *joinGroup) domains() {
	for _, cl := range g.classes {
		cl.sortEqualities()
		cl.known = true
		for i, c := range cl.cols {
			values := g.est[cl.leaf[i]].Ndv[c]
			cl.domain, cl.known = math.Max(cl.domain, values), cl.known && values > 0
		}
	}
}

// classEqualities equate a leaf's columns of some classes with something outside of the leaf.
func (g *joinGroup) classEqualities(leaf int, shared uint64) []*scalar.Expr {
	var eqs []*scalar.Expr
	for k, cl := range g.classes {
		for m, col := range cl.cols {
			if shared&(1<<k) != 0 && cl.leaf[m] == leaf {
				outside := scalar.Ref(&scalar.Column{Type: col.Type})
				eqs = append(eqs, &scalar.Expr{Kind: scalar.KindFunc, Sig: scalar.CmpSig(scalar.CmpEQ, scalar.EvalOf(col.Type)), Args: []*scalar.Expr{scalar.Ref(col), outside}})
			}
		}
	}
	return eqs
}

// inClasses reports whether an equality stands for one of some classes.
func (g *joinGroup) inClasses(classes uint64, c *scalar.Expr) bool {
	for k, cl := range g.classes[:min(len(g.classes), 64)] {
		if classes&(1<<k) != 0 && c.Args[0].IsCol() && slices.Contains(cl.cols, c.Args[0].Col) {
			return true
		}
	}
	return false
}

// domainOf returns the number of values that two equated columns draw from, and whether that is known of all columns of their
// class. Columns of different types, such as a signed and an unsigned integer, have no common class.
func (g *joinGroup) domainOf(a, b *scalar.Column) (values float64, known bool) {
	for _, cl := range g.classes {
		if slices.Contains(cl.cols, a) && slices.Contains(cl.cols, b) {
			return cl.domain, cl.known
		}
	}
	var ofA, ofB float64
	for _, e := range g.est {
		ofA, ofB = max(ofA, e.Ndv[a]), max(ofB, e.Ndv[b])
	}
	return max(ofA, ofB), ofA > 0 && ofB > 0
}

// conditions are those that a join of two sets applies: one equality of each class they share, and what touches both.
func (g *joinGroup) conditions(l, r uint64) []*scalar.Expr {
	var out []*scalar.Expr
	for _, cl := range g.classes {
		if e := g.classCondition(cl, l, r); e != nil {
			out = append(out, e)
		}
	}
	for _, c := range g.conds {
		if c.mask&^(l|r) == 0 && c.mask&l != 0 && c.mask&r != 0 {
			out = append(out, c.expr)
		}
	}
	return out
}

func (g *joinGroup) classCondition(cl *eqClass, l, r uint64) *scalar.Expr {
	if cl.mask&l == 0 || cl.mask&r == 0 {
		return nil
	}
	for _, w := range cl.written {
		if l&w.left != 0 && r&w.right != 0 || r&w.left != 0 && l&w.right != 0 {
			return w.expr
		}
	}
	var x, y *scalar.Column
	for i, c := range cl.cols {
		switch {
		case l&(1<<cl.leaf[i]) != 0 && x == nil:
			x = c
		case r&(1<<cl.leaf[i]) != 0 && y == nil:
			y = c
		}
	}
	if x == nil || y == nil {
		return nil
	}
	e, err := g.b.Compare(scalar.CmpEQ, scalar.Ref(x), scalar.Ref(y))
	if err != nil {
		return nil
	}
	return e
}

// sortEqualities lists the equalities that were written between columns of a class.
func (cl *eqClass) sortEqualities() {
	at := make(map[*scalar.Column]int, len(cl.cols))
	for i, c := range cl.cols {
		at[c] = i
	}
	pairs := slices.SortedFunc(maps.Keys(cl.conds), func(a, b [2]*scalar.Column) int {
		return cmp.Or(cmp.Compare(at[a[0]], at[b[0]]), cmp.Compare(at[a[1]], at[b[1]]))
	})
	for _, p := range pairs {
		cl.written = append(cl.written, writtenEquality{cl.conds[p], 1 << cl.leaf[at[p[0]]], 1 << cl.leaf[at[p[1]]]})
	}
}
