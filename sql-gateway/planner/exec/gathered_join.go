package exec

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// gatheredJoin is the common part of the joins that gather their outer side before they open the other one. Such a join is a leaf
// of one executor tree, and builds others for its sides and for the hash join. It passes on to these which columns its consumer
// uses, so that a chain of joins does not copy the keys of all earlier ones.
type gatheredJoin struct {
	gatherer
	p *physical.Join
	// used has the offsets of the columns that the consumer uses. It is nil if it uses all.
	used                          []uint32
	allowsEncoded, acceptsMorsels bool
}

func (o *opener) gatheredJoin(p *physical.Join) gatheredJoin {
	return gatheredJoin{gatherer: gatherer{o: o, fields: p.Types()}, p: p}
}

// Prune implements executor.Prunable.
func (g *gatheredJoin) Prune(isUsed func(int) bool) {
	g.used = make([]uint32, 0, len(g.fields))
	for i := range g.fields {
		if isUsed(i) {
			g.used = append(g.used, uint32(i))
		}
	}
}

// AllowEncoded is called by executor.AllowEncoded.
func (g *gatheredJoin) AllowEncoded() { g.allowsEncoded = true }

// AcceptMorsels is called by executor.AcceptMorsels.
func (g *gatheredJoin) AcceptMorsels() { g.acceptsMorsels = true }

// Lasting implements executor.Lasting.
func (g *gatheredJoin) Lasting() bool { return executor.IsLasting(g.join) }

// openOuter opens the side that is gathered.
func (g *gatheredJoin) openOuter(side physical.Node) error {
	op, err := g.o.openColumns(side, g.usedOf(side))
	if err == nil {
		g.outer = g.o.once(op)
	}
	return err
}

// usedOf returns the offsets of the columns of a side that the join or its consumer uses, or nil for all.
func (g *gatheredJoin) usedOf(side physical.Node) []uint32 {
	if _, isJoin := side.(*physical.Join); !isJoin || g.used == nil || g.p.Lookup != nil && g.p.Lookup.FirstMatch != nil {
		return nil
	}
	used := scalar.ColumnSet{}
	used.AddColumns(slices.Concat(g.p.LeftKeys, g.p.RightKeys, g.p.Other, g.p.InEq)...)
	for _, at := range g.used {
		used[g.p.Cols[at]] = true
	}
	offsets := make([]uint32, 0, len(used))
	for i, c := range side.Basics().Cols {
		if used[c] {
			offsets = append(offsets, uint32(i))
		}
	}
	return offsets
}

// isSwapped reports whether the build side of the hash join is not the planned one.
func (g *gatheredJoin) isSwapped() bool { return g.single != nil || g.reversed }

// openShared is open with the operator of t.
func (g *gatheredJoin) openShared(t *compiledTree, sub *opener, outerSide physical.Node, inner *tipb.Executor) error {
	right, err := sub.build(inner, nil)
	if err != nil {
		return err
	}
	left := g.rest()
	if outerSide == g.p.Right {
		left, right = right, left
	}
	g.join, err = t.pipelines.Start(sub.env, left, right)
	return err
}

// open builds the hash join of the outer side, gathered rows first, and the inner one.
func (g *gatheredJoin) open(sub *opener, outerSide physical.Node, inner *tipb.Executor) error {
	outer := sub.leaf(nil, func() (executor.Operator, error) { return g.rest(), nil })
	left, right := outer, inner
	if outerSide == g.p.Right {
		left, right = inner, outer
	}
	e, err := sub.joinOf(g.p, left, right, g.isSwapped())
	if err != nil {
		return err
	}
	sub.stats.noteInner(g.p)
	if g.join, err = sub.build(e, g.used); err != nil {
		return err
	}
	if g.allowsEncoded {
		executor.AllowEncoded(g.join)
	}
	if g.acceptsMorsels {
		executor.AcceptMorsels(g.join)
	}
	return nil
}
