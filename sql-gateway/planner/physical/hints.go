package physical

import (
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// wantsLookup reports whether a hint requests an index join with side as its inner side.
func wantsLookup(side logical.Node) bool {
	s := plainScan(side)
	return s != nil && s.Hints.Lookup
}

// wantsHash reports whether a hint requests a hash join or forbids an index join.
func (pl *Planner) wantsHash(n *logical.Join) bool {
	for _, kind := range []logical.JoinHintKind{logical.HintHash, logical.HintNoIndex, logical.HintBuild, logical.HintProbe} {
		if pl.hints.For(kind, n.Left) || pl.hints.For(kind, n.Right) {
			return true
		}
	}
	return false
}

// buildsLeft reports whether the left side is the build side of a hash join. cheaper is the cost-based choice, which hints
// override.
func (pl *Planner) buildsLeft(n *logical.Join, cheaper bool) bool {
	if pl.hints.IsPinned() {
		if side, builds := pl.hints.PinnedJoin(n.Left.Columns(), n.Right.Columns()); side != nil {
			return builds
		}
	}
	switch {
	case pl.hints.For(logical.HintBuild, n.Left), pl.hints.For(logical.HintProbe, n.Right):
		return true
	case pl.hints.For(logical.HintBuild, n.Right), pl.hints.For(logical.HintProbe, n.Left):
		return false
	}
	return cheaper
}

// checkHints adds a warning for each join hint that j does not follow.
func (pl *Planner) checkHints(j *Join, n *logical.Join) {
	for _, side := range []logical.Node{n.Left, n.Right} {
		if wantsLookup(side) && j.Lookup == nil {
			pl.warn("INL_JOIN", side)
		}
	}
	if j.NullAware && pl.buildsLeft(n, false) {
		pl.warn("HASH_JOIN_BUILD", n.Left)
	}
}

func (pl *Planner) warn(kind string, table logical.Node) {
	name := ""
	if s := plainScan(table); s != nil {
		name = s.Alias
	}
	if pl.Ctx.Expr != nil {
		message := "Optimizer Hint /*+ " + kind + "(" + name + ") */ is inapplicable"
		pl.Ctx.Expr.Warnings.Add(&value.Error{Code: hint.CodeInapplicable, Message: message})
	}
}
