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

// Exchange is a hash-partitioning exchange (shuffle). It sends each row of Reader to one of the tasks, one per store, by the hash
// of Keys. The tasks run the pushed plan of an enclosing reader. In that plan the exchange is a leaf, because its input is a
// separate request to other regions.
//
//	Reader(Join(Exchange(Reader(a)), Exchange(Reader(b))))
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

// Exchanges returns the exchanges at the leaves of the reader's pushed plan: two for a join, one for an aggregation, or nil.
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

// Session variables that control exchanges, as in TiDB.
const (
	varAllowMPP   = "tidb_allow_mpp"
	varEnforceMPP = "tidb_enforce_mpp"
)

// minExchangeRows is the minimum size of an exchanged input, unless tidb_enforce_mpp is set.
const minExchangeRows = 64 << 10

// exchangeJoin plans j as a partitioned (shuffle) hash join in the stores (rule exchange_join). Each store joins one hash partition
// of the keys. Operators above the join can then be pushed to the stores too.
//
// Precondition: j is a hash join with keys, is not null-aware, and has no volatile expression. Both inputs are unordered readers
// without aggregation or limit. They are large, and the exchange costs less than a broadcast and than a join in the gateway.
//
//	Join(Reader(a), Reader(b))  =>  Reader(Join(Exchange(Reader(a)), Exchange(Reader(b))))
//
// It returns nil if the rule does not apply.
func (pl *Planner) exchangeJoin(j *Join, n *logical.Join) Node {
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

// exchangeAggregation plans n as a partitioned (shuffle) aggregation in the stores (rule exchange_aggregation). Each store receives
// all rows of its hash partition of the groups, and returns complete groups.
//
// Precondition: the input is a large, unordered reader without aggregation or limit. There are keys, none of them JSON. The stores
// support all functions, and no expression is volatile. There are so many groups that partial aggregation costs more.
//
//	Aggregate[k](Reader(t))  =>  Reader(Aggregate[k](Exchange[k](Reader(t))))
//
// It returns nil if the rule does not apply.
func (pl *Planner) exchangeAggregation(n *logical.Aggregate, child Node, groups float64) Node {
	r := exchangeable(child)
	if _, known := n.Shape(); r == nil || !known || len(n.Keys) == 0 || !pl.pushable(n.Keys) || !pl.pushableAggs(n.Aggs) {
		return nil // other functions depend on state that the stores do not receive
	}
	if slices.ContainsFunc(n.Keys, func(k *scalar.Expr) bool { return scalar.EvalOf(k.Type) == scalar.EvalJSON }) {
		return nil // see agg.NewExchangeHasher
	}
	if !pl.shouldExchange(r.Rows, func(stores int) bool { return cost.ExchangeGroupsPays(r.Rows, groups, stores) }) ||
		!pl.Apply(optimization.ExchangeAggregation) {
		return nil
	}
	a := pl.wholeAgg(n, pl.newExchange(r, n.Keys), groups)
	return pl.readTasks(a, a.Basics().Cols, r)
}

// readTasks returns a reader of the exchange tasks that run plan. The tasks scan no table, so the reader gets a placeholder scan
// without columns or rows, which matches no requested order.
func (pl *Planner) readTasks(plan Node, cols []*scalar.Column, of *Reader) *Reader {
	table := of.Scan.Path.Table
	none := &Scan{Base: Base{name: "NoScan"}, Scan: &logical.Scan{Table: table}, Path: &access.Path{Table: table}}
	return &Reader{Base: pl.newBase("TableReader", cols, plan.Basics().Rows), Child: plan, Scan: none}
}

// returnsCompleteGroups reports whether a pushed plan returns complete groups, so that the operators above it can be pushed too.
func returnsCompleteGroups(p Node) bool {
	switch p := p.(type) {
	case *Aggregate:
		_, ok := p.Child.(*Exchange)
		return ok
	case *Select:
		return returnsCompleteGroups(p.Child)
	}
	return false
}

func (pl *Planner) newExchange(r *Reader, keys []*scalar.Expr) *Exchange {
	return &Exchange{Base: pl.newBase("ExchangeSender", r.Cols, r.Rows), Reader: r, Keys: keys}
}

// exchangeable returns p as a reader if its rows can be exchanged: it is unordered, neither aggregates nor limits its rows, and has
// no exchange yet. Otherwise it returns nil.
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
	return pl.shouldExchange(math.Min(left, right), func(stores int) bool {
		return cost.ExchangePays(probe, build, j.Rows, stores, pl.reduced)
	})
}

// shouldExchange reports whether to use an exchange. rows is the size of the smallest input, and pays compares the costs for a
// number of stores. tidb_enforce_mpp overrides both.
func (pl *Planner) shouldExchange(rows float64, pays func(stores int) bool) bool {
	enforced := pl.isOn(varEnforceMPP)
	if !enforced && rows < pl.MinRows(minExchangeRows) || !pl.isOn(varAllowMPP) {
		return false
	}
	text, _ := pl.Ctx.Vars.SysVar(sysvar.ExchangeStores, false)
	stores, err := strconv.Atoi(text)
	return err == nil && stores > 0 && (enforced || stores > 1 && pays(stores))
}

// isOn reports whether a boolean session variable is set.
func (pl *Planner) isOn(name string) bool {
	if pl.Ctx.Vars == nil {
		return false
	}
	text, ok := pl.Ctx.Vars.SysVar(name, false)
	return ok && (text == "1" || strings.EqualFold(text, "ON"))
}
