package physical

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Session variables that control exchanges, as in TiDB.
const (
	varAllowMPP   = "tidb_allow_mpp"
	varEnforceMPP = "tidb_enforce_mpp"
)

const (
	// minExchangeRows is the size of the largest scan from which exchanges are considered, unless tidb_enforce_mpp is set.
	minExchangeRows = 64 << 10
	// enforcedBonus is subtracted from the cost of each operator that tidb_enforce_mpp moves into a stage.
	enforcedBonus = 1e13
)

// Distribute moves joins, aggregations, windows and sorts of a finished plan into stages, where that costs less by cost.Cluster. It
// returns a plan with the same columns.
//
// It runs after all other choices, so it sees the estimates that runtime filters have lowered, and the plan without exchanges is
// always one of its alternatives. For each node, bottom-up, it finds the cheapest way to have the rows in the gateway, in the
// requests of a scan, and in the tasks of a stage. Only the alternatives that the root uses are built, by changing the nodes in
// place.
func (pl *Planner) Distribute(p Node) Node {
	enforced := func() bool { return pl.isOn(varEnforceMPP) }
	if !pl.hasCandidate(p) || largestScan(p) < pl.MinRows(minExchangeRows) && !enforced() || !pl.isOn(varAllowMPP) {
		return p
	}
	stores := ExchangeStores(pl.Ctx.Vars)
	if stores < 1 || stores == 1 && !enforced() {
		return p
	}
	d := &distributor{Planner: pl, cluster: cost.Cluster{Stores: float64(stores)}}
	if enforced() {
		d.bonus = enforcedBonus
	}
	return d.whole(p, false).build()
}

// ExchangeStores returns the number of stores that can exchange rows. Unless tidb_enforce_mpp is set, it is 0 if all of them are in
// the gateway's process.
func ExchangeStores(vars scalar.Vars) int {
	if vars == nil {
		return 0
	}
	text, _ := vars.SysVar(sysvar.ExchangeStores, false)
	stores, err := strconv.Atoi(text)
	if err != nil {
		return 0
	}
	return stores
}

// hasCandidate reports whether p has an operator with which a stage can start.
func (pl *Planner) hasCandidate(p Node) bool {
	switch p := p.(type) {
	case *Join:
		if p.Lookup == nil {
			return true
		}
	case *Aggregate:
		if len(p.Keys) > 0 || p.isHolistic() {
			return true
		}
	case *Sort:
		if pl.sortsMany(p) {
			return true
		}
	case *Window:
		return true
	}
	return slices.ContainsFunc(p.Inputs(), pl.hasCandidate)
}

func largestScan(p Node) (rows float64) {
	if s, ok := p.(*Scan); ok {
		return s.Rows
	}
	for _, in := range p.Inputs() {
		rows = max(rows, largestScan(in))
	}
	return rows
}

// isOn reports whether a boolean session variable is set.
func (pl *Planner) isOn(name string) bool {
	if pl.Ctx.Vars == nil {
		return false
	}
	text, ok := pl.Ctx.Vars.SysVar(name, false)
	return ok && (text == "1" || strings.EqualFold(text, "ON"))
}

type distributor struct {
	*Planner
	cluster cost.Cluster
	bonus   float64 // enforcedBonus, or 0
}

// demand holds the requirements of the operators above a node.
type demand struct {
	cols scalar.ColumnSet
	// firstRows says that a limit may stop the node early. A shuffle would send all rows regardless.
	firstRows bool
	// reader is the one whose pushed plan contains the node, or nil for an operator of the gateway.
	reader *Reader
}

func (w demand) with(exprs ...[]*scalar.Expr) demand {
	w.cols = w.cols.With(slices.Concat(exprs...)...)
	return w
}

// of returns the wanted ones among cols, but at least one: rows without columns have no wire format.
func (w demand) of(cols []*scalar.Column) []*scalar.Column {
	kept := slices.DeleteFunc(slices.Clone(cols), func(c *scalar.Column) bool { return !w.cols[c] })
	if len(kept) == 0 && len(cols) > 0 {
		return cols[:1:1]
	}
	return kept
}

// flow returns the size of rows with the wanted ones among cols.
func (w demand) flow(rows float64, cols []*scalar.Column) cost.Flow {
	f := cost.Flow{Rows: rows}
	for _, c := range w.of(cols) {
		f.Width += cost.Width(c.Type)
	}
	return f
}

// inGateway is a way to have the rows of a node in the gateway. The node that build returns has at least the wanted columns.
type inGateway struct {
	cost  float64
	build func() Node
}

// inStores is a way to have the rows of a node in the stores. The pushed plan of the reader that build returns has at least the
// wanted columns; the caller chooses the reader's own.
type inStores struct {
	cost, rows float64
	isStage    bool // the plan runs in tasks instead of the requests of a scan
	inOneStore bool // it is a scan that is too small to be spread over the stores
	distribution
	build func() *Reader
}

// alternatives holds the cheapest way for each place. gateway is nil for a pushed operator, and the others if there is no way.
type alternatives struct {
	gateway     *inGateway
	scan, stage *inStores
}

func (a *alternatives) offerGateway(g *inGateway) {
	if a.gateway == nil || g.cost < a.gateway.cost {
		a.gateway = g
	}
}

func (a *alternatives) offer(s *inStores) {
	best := &a.scan
	if s.isStage {
		best = &a.stage
	}
	if *best == nil || s.cost < (*best).cost {
		*best = s
	}
}

// gatewayRows estimates the rows that an operator of the gateway gets from p, whose alternatives are a. The plan's own estimate for
// partial aggregates and pushed top-Ns is that of a single region.
func (a *alternatives) gatewayRows(p Node) float64 {
	if _, fromStores := p.(*Reader); fromStores && a.scan != nil {
		return a.scan.rows
	}
	return p.Basics().Rows
}

func (a *alternatives) inStores() []*inStores {
	return slices.DeleteFunc([]*inStores{a.scan, a.stage}, func(s *inStores) bool { return s == nil })
}

// exchangeable returns the ways in the stores that can be the input of an exchange.
func (d *distributor) exchangeable(a alternatives) []*inStores {
	if !d.Enabled(optimization.ExchangeStages) {
		a.stage = nil
	}
	return a.inStores()
}

// then returns s with an operator on top, which attach puts above its input.
func (s *inStores) then(work, rows float64, attach func(input Node) Node) *inStores {
	next := *s
	next.cost, next.rows = s.cost+work, rows
	next.build = func() *Reader {
		r := s.build()
		r.Child = attach(r.Child)
		r.Cols, r.Rows = r.Child.Basics().Cols, r.Child.Basics().Rows
		return r
	}
	return &next
}

// then returns g with an operator on top, which attach puts above its input.
func (g *inGateway) then(work float64, attach func(input Node) Node) *inGateway {
	return &inGateway{g.cost + cost.GatewayWeight*work, func() Node { return attach(g.build()) }}
}

// gather returns s with its wanted columns, which are among cols, sent to the gateway.
func (d *distributor) gather(s *inStores, want demand, cols []*scalar.Column) *inGateway {
	return &inGateway{s.cost + d.cluster.Gather(want.flow(s.rows, cols)), func() Node {
		r := s.build()
		r.Cols = want.of(r.Child.Basics().Cols)
		return r
	}}
}

// whole returns the cheapest way to have p in the gateway with all its columns in their order.
func (d *distributor) whole(p Node, firstRows bool) *inGateway {
	cols := p.Basics().Cols
	best := d.place(p, demand{cols: scalar.SetOf(cols), firstRows: firstRows}).gateway
	return best.then(0, func(built Node) Node { return d.Arrange(built, cols) })
}

// place finds the alternatives for p.
func (d *distributor) place(p Node, want demand) (a alternatives) {
	switch p := p.(type) {
	case *Scan:
		return alternatives{scan: d.scan(p, want.reader)}
	case *Reader:
		a = d.readerOf(p, want)
	case *Select:
		a = d.selection(p, want)
	case *Project:
		a = d.projection(p, want)
	case *Sort:
		a = d.sort(p, want)
	case *Limit:
		a = d.limit(p, want)
	case *Aggregate:
		a = d.aggregate(p, want)
	case *Join:
		a = d.join(p, want)
	case *Window:
		a = d.window(p, want)
	default:
		return d.gatewayOnly(p, want)
	}
	if a.stage != nil && want.reader == nil {
		a.offerGateway(d.gather(a.stage, want, p.Basics().Cols))
	}
	return a
}

func (d *distributor) scan(p *Scan, r *Reader) *inStores {
	s := &inStores{rows: p.Rows, build: func() *Reader {
		own := *r // r keeps its columns, which operators above may refer to
		own.Child, own.Cols, own.Rows = p, p.Cols, p.Rows
		return &own
	}}
	s.inOneStore = p.Rows < d.MinRows(cost.SpreadRows) && d.bonus == 0
	if col, _ := p.LeadingKey(); col != nil && !s.inOneStore {
		s.rangesOf, s.rangeCols = p, scalar.ColumnSet{col: true}
	}
	return s
}

func (d *distributor) readerOf(r *Reader, want demand) alternatives {
	if r.Order != nil || r.Apart || r.Boundary != nil || r.Prefixes != nil || r.Scan.Path.Loose || len(r.Cols) == 0 || hasEffects(r) ||
		r.IsLocal() {
		return alternatives{gateway: &inGateway{build: func() Node { return r }}}
	}
	cols := r.Cols
	a := d.place(r.Child, demand{cols: scalar.SetOf(want.of(cols)), firstRows: want.firstRows, reader: r})
	scan := a.scan
	a.gateway = &inGateway{scan.cost + d.cluster.Gather(want.flow(scan.rows, cols)), func() Node {
		r.Child = scan.build().Child
		have := demand{cols: scalar.SetOf(r.Child.Basics().Cols)} // a stage below a broadcast returns only the wanted columns
		r.Cols = have.of(cols)
		return r
	}}
	return a
}

// hasEffects reports whether p assigns variables or calls stored functions. It must then not run below an exchange, which may be
// repeated.
func hasEffects(p Node) bool {
	_, stepwise := p.(*Stepwise)
	return stepwise || slices.ContainsFunc(p.Inputs(), hasEffects)
}

// gatewayOnly keeps p in the gateway, and distributes the inputs that it reads once.
func (d *distributor) gatewayOnly(p Node, want demand) alternatives {
	var inputs []*inGateway
	var slots []*Node
	total := 0.0
	for _, slot := range plainInputs(p) {
		in := d.whole(*slot, want.firstRows)
		inputs, slots, total = append(inputs, in), append(slots, slot), total+in.cost
	}
	return alternatives{gateway: &inGateway{total, func() Node {
		for i, in := range inputs {
			*slots[i] = in.build()
		}
		return p
	}}}
}

// plainInputs returns the inputs of p that can be replaced by any plan with the same rows and columns.
func plainInputs(p Node) (slots []*Node) {
	switch p := p.(type) {
	case *Union:
		for i := range p.Parts {
			slots = append(slots, &p.Parts[i])
		}
	case *Join: // an index join
		if p.Lookup.Inner == p.Left {
			return []*Node{&p.Right}
		}
		return []*Node{&p.Left}
	case *Single:
		return []*Node{&p.Child}
	case *Expand:
		return []*Node{&p.Child}
	case *GrandTotal:
		return []*Node{&p.Child}
	case *Stepwise:
		return []*Node{&p.Child}
	case *Series:
		return []*Node{&p.Child}
	case *Precompute:
		return []*Node{&p.Child}
	case *JSONTable:
		return []*Node{&p.Child}
	case *Lock:
		return []*Node{&p.Child}
	case *FirstRows:
		return []*Node{&p.Whole}
	case *Apply:
		return []*Node{&p.Left}
	case *Recursive:
		return []*Node{&p.Seed}
	}
	return slots
}

func (d *distributor) selection(p *Select, want demand) (a alternatives) {
	in := d.place(p.Child, want.with(p.Conds))
	attach := func(input Node) Node {
		p.Child, p.Cols = input, input.Basics().Cols
		return p
	}
	if in.gateway != nil {
		a.gateway = in.gateway.then(0, attach)
	}
	if want.reader == nil && (!d.pushable(p.Conds) || !d.Enabled(optimization.PredicatePushdown)) {
		return a
	}
	for _, s := range in.inStores() {
		if !p.Groups || !s.isStage { // only a scan knows which groups are complete
			a.offer(s.then(0, p.Rows, attach))
		}
	}
	return a
}

func (d *distributor) projection(p *Project, want demand) (a alternatives) {
	in := d.place(p.Child, demand{firstRows: want.firstRows, reader: want.reader}.with(p.Exprs))
	attach := func(input Node) Node {
		p.Child = input
		return p
	}
	if in.gateway != nil {
		a.gateway = in.gateway.then(0, attach)
	}
	if len(p.Exprs) == 0 || !d.pushable(p.Exprs) {
		return a
	}
	for _, s := range in.inStores() {
		projected := s.then(0, s.rows, attach)
		projected.distribution = s.through(p.Exprs, p.Cols)
		a.offer(projected)
	}
	return a
}

func (d *distributor) sort(p *Sort, want demand) alternatives {
	want = want.with(OrderExprs(p.By))
	want.firstRows = false
	return d.sortOf(p, d.place(p.Child, want), want)
}

// over gives the sort another input, and returns it.
func (p *Sort) over(input Node) Node {
	p.Child, p.Cols = input, input.Basics().Cols
	return p
}

// sortOf places a sort whose input has the alternatives in. want includes the columns of its order.
func (d *distributor) sortOf(p *Sort, in alternatives, want demand) alternatives {
	var partial func(Node) Node
	if p.TopN && !p.Ranked && p.Count <= maxPushedTopN && d.pushable(OrderExprs(p.By)) && d.Enabled(optimization.TopNPushdown) {
		partial = func(input Node) Node {
			top := *p
			top.Base, top.Child = d.newBase("TopN", input.Basics().Cols, p.Rows), input
			return &top
		}
	}
	a := d.cutOff(p, in, want, p.over, partial)
	if want.reader == nil && d.sortsMany(p) {
		a.gateway.cost += cost.GatewayWeight * d.cluster.Sort(want.flow(in.gatewayRows(p.Child), p.Cols))
		d.offerMerged(&a, p, in, want)
	}
	return a
}

func (d *distributor) limit(p *Limit, want demand) alternatives {
	want.firstRows = p.Found != logical.FoundAll
	in := d.place(p.Child, want)
	attach := func(input Node) Node {
		p.Child, p.Cols = input, input.Basics().Cols
		return p
	}
	var partial func(Node) Node
	if want.firstRows && p.Count <= math.MaxUint64-p.Offset && d.Enabled(optimization.LimitPushdown) {
		partial = func(input Node) Node {
			return &Limit{Base: d.newBase("Limit", input.Basics().Cols, p.Rows), Child: input, Count: p.Offset + p.Count}
		}
	}
	return d.cutOff(p, in, want, attach, partial)
}

// cutOff places a sort or a limit p, whose input has the alternatives in. One in the gateway stays there. partial, if not nil,
// makes a copy that the tasks of a stage apply first.
func (d *distributor) cutOff(p Node, in alternatives, want demand, attach, partial func(Node) Node) (a alternatives) {
	kept := func(s *inStores) float64 { return math.Min(s.rows, p.Basics().Rows*d.cluster.Stores) }
	if want.reader != nil {
		for _, s := range in.inStores() {
			a.offer(s.then(0, kept(s), attach))
		}
		return a
	}
	a.gateway = in.gateway.then(0, attach)
	if s := in.stage; s != nil && partial != nil && s.rows > p.Basics().Rows*d.cluster.Stores {
		a.offerGateway(d.gather(s.then(0, kept(s), partial), want, p.Basics().Cols).then(0, attach))
	}
	return a
}
