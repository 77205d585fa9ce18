package physical

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Exchange sends the rows of a reader to a task on each store, by a hash of the keys. It is an input of a reader's pushed plan, which the tasks run: a leaf
// there, as it is not the same stores' regions that are read below.
type Exchange struct {
	Base
	Reader *Reader
	Keys   []*scalar.Expr
}

// Inputs implements Node.
func (p *Exchange) Inputs() []Node { return nil }

// Children implements Plan.
func (p *Exchange) Children() []Plan { return plans(p.Reader.Child) }

// Explain implements Plan.
func (p *Exchange) Explain() Explain {
	return p.line("ExchangeType: HashPartition, Hash Cols: [" + scalar.JoinStrings(p.Keys) + "]")
}

// Exchanges are the inputs of a reader's pushed plan if the stores exchange them: the sides of a join, or the rows of a grouping. Else there are none.
func (p *Reader) Exchanges() []*Exchange {
	above := p.Child
	for len(above.Inputs()) > 0 {
		below := above.Inputs()[0]
		if left, ok := below.(*Exchange); ok {
			if j, ok := above.(*Join); ok {
				return []*Exchange{left, j.Right.(*Exchange)}
			}
			return []*Exchange{left}
		}
		above = below
	}
	return nil
}

// Variables that decide about exchanges, as in TiDB.
const (
	varAllowMPP   = "tidb_allow_mpp"
	varEnforceMPP = "tidb_enforce_mpp"
)

// exchangeRows is how many rows the smaller side of a join has at least for its stores to exchange rows.
const exchangeRows = 64 << 10

// exchange has the stores run a hash join of two large tables: each sends the rows that it reads to the store that joins their part of the keys. What
// stands above the join can follow it there. It gives nil where another way costs less, or a side is more than the rows of a table.
func (pl *Planner) exchange(j *Join, n *logical.Join) Node {
	left, right := exchangeable(j.Left), exchangeable(j.Right)
	switch {
	case left == nil || right == nil || j.Lookup != nil || j.NullAware || len(j.LeftKeys) == 0:
		return nil
	case !pl.pushable(j.LeftKeys) || !pl.pushable(j.RightKeys) || !pl.pushable(j.Other) || !pl.pushable(j.InEq):
		return nil
	case !pl.exchangePays(j, pl.Estimate(n.Left).Rows, pl.Estimate(n.Right).Rows) || !pl.Apply(optimization.ExchangeJoin):
		return nil
	}
	outputs := joinColumns(j, n.Mark)
	j.Left, j.Right, j.Cols = pl.newExchange(left, j.LeftKeys), pl.newExchange(right, j.RightKeys), outputs
	var needed []*scalar.Column
	for _, c := range outputs {
		if n.Needed[c] {
			needed = append(needed, c)
		}
	}
	if len(needed) == 0 {
		needed = outputs[:1]
	}
	return pl.readTasks(j, needed, left)
}

// exchangeGroups has the stores group the rows of a reader by many values: each gets all rows of its part of the groups. It gives nil where another way costs
// less.
func (pl *Planner) exchangeGroups(n *logical.Aggregate, child Node, groups float64) Node {
	r := exchangeable(child)
	if _, known := n.Shape(); r == nil || !known || len(n.Keys) == 0 || !pl.pushable(n.Keys) || !pl.pushableAggs(n.Aggs) {
		return nil // other functions depend on more than stores are told
	}
	if slices.ContainsFunc(n.Keys, func(k *scalar.Expr) bool { return scalar.EvalOf(k.Type) == scalar.EvalJSON }) {
		return nil // see agg.NewExchangeHasher
	}
	if !pl.exchanges(r.Rows, func(stores int) bool { return cost.ExchangeGroupsPays(r.Rows, groups, stores) }) ||
		!pl.Apply(optimization.ExchangeAggregation) {
		return nil
	}
	a := pl.wholeAgg(n, pl.newExchange(r, n.Keys), groups)
	return pl.readTasks(a, a.Basics().Cols, r)
}

// readTasks reads what tasks give. They have no scan: its place is held by one without columns and rows, whose order nobody can want.
func (pl *Planner) readTasks(plan Node, cols []*scalar.Column, of *Reader) *Reader {
	table := of.Scan.Path.Table
	none := &Scan{Base: Base{name: "NoScan"}, Scan: &logical.Scan{Table: table}, Path: &access.Path{Table: table}}
	return &Reader{Base: pl.newBase("TableReader", cols, plan.Basics().Rows), Child: plan, Scan: none}
}

// passesGroups reports whether a pushed plan gives whole groups, so that what stands above can follow.
func passesGroups(p Node) bool {
	switch p := p.(type) {
	case *Aggregate:
		_, ok := p.Child.(*Exchange)
		return ok
	case *Select:
		return passesGroups(p.Child)
	}
	return false
}

func (pl *Planner) newExchange(r *Reader, keys []*scalar.Expr) *Exchange {
	return &Exchange{Base: pl.newBase("ExchangeSender", r.Cols, r.Rows), Reader: r, Keys: keys}
}

// exchangeable is p if it reads rows of a table whose order does not matter.
func exchangeable(p Node) *Reader {
	r := pushTarget(p)
	if r == nil || r.Order != nil || r.Apart || r.Exchanges() != nil {
		return nil
	}
	return r
}

func (pl *Planner) exchangePays(j *Join, left, right float64) bool {
	probe, build := left, right
	if j.BuildLeft {
		probe, build = build, probe
	}
	return pl.exchanges(math.Min(left, right), func(stores int) bool { return cost.ExchangePays(probe, build, j.Rows, stores, pl.reduced) })
}

// exchanges decides whether stores exchange inputs of which the smallest has so many rows.
func (pl *Planner) exchanges(rows float64, pays func(stores int) bool) bool {
	enforced := pl.isOn(varEnforceMPP)
	if !enforced && rows < pl.MinRows(exchangeRows) || !pl.isOn(varAllowMPP) {
		return false
	}
	text, _ := pl.Ctx.Vars.SysVar(sysvar.ExchangeStores, false)
	stores, err := strconv.Atoi(text)
	return err == nil && stores > 0 && (enforced || stores > 1 && pays(stores))
}

// isOn reads a switch of the session.
func (pl *Planner) isOn(name string) bool {
	if pl.Ctx.Vars == nil {
		return false
	}
	text, ok := pl.Ctx.Vars.SysVar(name, false)
	return ok && (text == "1" || strings.EqualFold(text, "ON"))
}
