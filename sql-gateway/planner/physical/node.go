// Package physical chooses operators for a logical plan, and where they run: what is pushed to the stores, which side of a join is
// built, what is read by key.
package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Node is a node of the physical plan: an operator, where it runs, and the columns it gives by position.
type Node interface {
	Types() []*tipb.FieldType
	// Explain gives the operator's name ("HashJoin"), task, access object and info.
	Explain(v Bindings) Explain
	Basics() *Base
	Inputs() []Node
}

// Base is what all nodes have in common.
type Base struct {
	id   int
	name string
	Cols []*scalar.Column
	Rows float64
	// Needed, unless it is 0, is the number of rows beyond which the node reads ahead only a little; see Planner.Pace.
	Needed uint64
}

func (p *Base) Basics() *Base { return p }

// Types are the types of the node's columns.
func (p *Base) Types() []*tipb.FieldType { return TypesOf(p.Cols) }

// TypesOf are the types of columns.
func TypesOf(cols []*scalar.Column) []*tipb.FieldType {
	out := make([]*tipb.FieldType, len(cols))
	for i, c := range cols {
		out[i] = c.Type
	}
	return out
}

// Operators that tipb can describe run on either side: in a pushed DAG or at the root.
type (
	Scan struct {
		Base
		// InKeyOrder is set if the rows must not arrive in an arbitrary order, because of side effects or a LIMIT.
		InKeyOrder bool
		Scan       *logical.Scan
		Path       *access.Path
		Order      *scanOrder
		// Vector is nil for an exact scan.
		Vector *VectorSearch
	}
	Select struct {
		Base
		Child   Node
		Conds   []*scalar.Expr
		Filters []*KeyFilter // beside conds, once their values are known
		Groups  bool         // conds are about whole groups, see executor.OfWholeGroups
	}
	Project struct {
		Base
		Child Node
		Exprs []*scalar.Expr
	}
	Aggregate struct {
		Base
		Child Node
		Keys  []*scalar.Expr
		Aggs  []*AggFunc
		Mode  tipb.AggFunctionMode
		// Streams is set if groups are returned while the input is read. That has the rows of each group together, unless Unordered
		// says that a group is complete with its first row.
		Streams, Unordered bool
	}
	Sort struct {
		Base
		Child Node
		By    []logical.OrderItem
		// TopN: the first count rows, or those of each partition by the first keys items.
		TopN bool
		// Ranked: rows beyond rank count, or dense rank count, may be left out.
		Ranked, Dense bool
		Count         uint64
		Keys          int
		// Merges: the child is a stage whose tasks have sorted their rows.
		Merges bool
		// AnyOrder: the operator above needs the right rows, but not their order.
		AnyOrder bool
		// orderUsed: an operator above the windows that this sort is for relies on its order, too.
		orderUsed bool
	}
	Limit struct {
		Base
		Child         Node
		Offset, Count uint64
		Found         logical.FoundRows
	}
	Join struct {
		Base
		Kind                logical.JoinKind
		Left, Right         Node
		LeftKeys, RightKeys []*scalar.Expr
		NullAware           bool           // the keys are those of NOT IN
		InEq                []*scalar.Expr // equalities of NOT IN beside keys
		Other               []*scalar.Expr
		BuildLeft           bool
		// Lookup: one side is read by the keys of the other.
		Lookup *lookupSide
		// Filters: the keys of the side gathered go into readers below the other one.
		Filters  []*KeyFilter
		Gathered Node
		// ReversalRows is the size of the build side above which it becomes the probe side, or 0; see role_reversal.go.
		ReversalRows int
		// Subset is that of the logical join.
		Subset *logical.JoinSubset
		// broadcast: an operator of a reader's pushed plan, with the right side as its build side, see broadcastOp.
		broadcast bool
		// impliedFilter is a runtime filter that a broadcast join does not need, because it directly follows the scan. A shuffle join
		// does. impliedShare is its selectivity.
		impliedFilter *KeyFilter
		impliedShare  float64
	}
)

// AggFunc is an aggregate function; in final mode args are the columns of its partial state.
type AggFunc struct {
	*logical.AggFunc
	Args []*scalar.Expr
	Out  *scalar.Column
}

// scanOrder is the order in which a reader delivers rows.
type scanOrder struct{ Desc bool }

// Operators that only exist at the root.
type (
	// Reader runs the DAG under it on the stores.
	Reader struct {
		Base
		Child Node
		Scan  *Scan
		Order *scanOrder
		// Apart: the plan runs for each partition by itself, and gives the first rows of each. For a table without partitions, it
		// runs for each of the path's runs.
		Apart bool
		// Boundary, if not nil, shortens the ranges when the reader is opened.
		Boundary *Boundary
		// Prefixes, if not nil, returns the values of the leading key columns of a skip scan.
		Prefixes *Reader
	}
	// Lookup finds rows through an index: child reads handles, table rows by handle.
	Lookup struct {
		Base
		Index, Table *Reader
		Handle       []*scalar.Column
		// Merged are several index readers, Index first: rows are wanted that one or another leads to. nil: there is one.
		Merged []*Reader
		// Order: rows come in this order, which is that of the index.
		Order []logical.OrderItem
		// Limit, if not nil, is applied to the entries before their rows are looked up. It has no child.
		Limit *Limit
		// Filter, if not nil, is applied to the entries in the gateway. Its child is Index.
		Filter *Select
	}
	Union struct {
		Base
		Parts []Node
	}
	Values struct {
		Base
		Rows [][]*scalar.Expr
	}
	Virtual struct {
		Base
		Table   *schema.Table
		alias   string
		Offsets []int
	}
	Single struct {
		Base
		Child Node
		Count *scalar.Column // see logical.Single
	}
	// Stepwise evaluates expressions with effects, see logical.Stepwise.
	Stepwise struct {
		Base
		Child Node
		Conds []*scalar.Expr
		Exprs []*scalar.Expr
		Count uint64
	}
	Apply struct {
		Base
		Node        *logical.Apply
		Left, Right Node
		Batch       *KeyBatch // nil: each run reads its own rows
	}
)

// lookupSide says how the inner side of an index join is read.
type lookupSide struct {
	Inner Node // left or right of the join
	// Fetch is the reader or look-up that gets the keys. It is Inner, unless Inner is a derived table that reads its rows as Part.
	Fetch Node
	Part  *logical.Part
	Path  *access.Path
	// RangePaths, if not nil, refer to outer columns. Fetch reads their ranges for all outer rows, and Path only has their estimates.
	RangePaths []*access.Path
	// Operands are outer expressions that must not be NULL for RangePaths to apply.
	Operands []*scalar.Expr
	// Whole reads all of the side: what is done if there are more keys than Path.Limit, or if these have more than EntriesMax entries in an index that
	// leads to the rows.
	Whole      Node
	EntriesMax int
	// Filters are in Whole, for at most FilterRows outer rows.
	Filters    []*KeyFilter
	FilterRows int
	// FirstMatch, if not nil, replaces the join for a few outer rows, which it reads as Outer; see planFirstMatch.
	FirstMatch Node
	// FirstMatchRows is the number of outer rows beyond which FirstMatch costs too much.
	FirstMatchRows int
	Outer          *logical.Part
}

func (p *Scan) Inputs() []Node      { return nil }
func (p *Select) Inputs() []Node    { return []Node{p.Child} }
func (p *Project) Inputs() []Node   { return []Node{p.Child} }
func (p *Aggregate) Inputs() []Node { return []Node{p.Child} }
func (p *Sort) Inputs() []Node      { return []Node{p.Child} }
func (p *Limit) Inputs() []Node     { return []Node{p.Child} }
func (p *Join) Inputs() []Node      { return []Node{p.Left, p.Right} }
func (p *Reader) Inputs() []Node    { return []Node{p.Child} }
func (p *Lookup) Inputs() []Node {
	if p.Merged == nil {
		return []Node{p.Index, p.Table}
	}
	list := make([]Node, 0, len(p.Merged)+1)
	for _, r := range p.Merged {
		list = append(list, r)
	}
	return append(list, p.Table)
}
func (p *Union) Inputs() []Node    { return p.Parts }
func (p *Values) Inputs() []Node   { return nil }
func (p *Virtual) Inputs() []Node  { return nil }
func (p *Single) Inputs() []Node   { return []Node{p.Child} }
func (p *Stepwise) Inputs() []Node { return []Node{p.Child} }
func (p *Apply) Inputs() []Node    { return []Node{p.Left, p.Right} }

// Planner chooses the operators of one statement.
type Planner struct {
	*scalar.Builder
	*access.Finder
	// RoundsSums makes the stores return their sums of floating-point numbers as numbers.
	RoundsSums bool
	nextPlan   int
	Shared     map[*logical.SharedQuery]*SharedPlan
	// reduced: the rows of what is being planned are grouped or cut off by what stands above, on the stores if they can.
	reduced bool
	hints   *logical.Hints
	// first are ways to read tables that were chosen because only the first rows of an order are wanted.
	first map[*logical.Scan]*access.Path
	// limits are the numbers of rows that a LIMIT without an order needs of scans.
	limits map[*logical.Scan]uint64
	// fetches has the Part.Fetch of parts, and inDerivedLookup is set while they are planned; see pushJoinPredicates.
	fetches         map[*logical.Part]Node
	inDerivedLookup bool
	// readsVectors is set once a table with a vector index has been planned.
	readsVectors bool
}

// NewPlanner makes one for a statement.
func NewPlanner(exprs *scalar.Builder, paths *access.Finder, hints *logical.Hints) *Planner {
	return &Planner{
		hints: hints, Builder: exprs, Finder: paths, Shared: map[*logical.SharedQuery]*SharedPlan{},
		first: map[*logical.Scan]*access.Path{}, limits: map[*logical.Scan]uint64{},
	}
}

func (pl *Planner) newBase(name string, cols []*scalar.Column, rows float64) Base {
	pl.nextPlan++
	return Base{id: pl.nextPlan, name: name, Cols: cols, Rows: rows}
}

// Node chooses operators, bottom up.
func (pl *Planner) Plan(n logical.Node) (Node, error) {
	switch n := n.(type) {
	case *logical.Scan:
		pl.readsVectors = pl.readsVectors || len(n.Table.Vectors) > 0
		return pl.reader(n), nil
	case *logical.Select:
		child, err := pl.Plan(n.Child)
		if err != nil {
			return nil, err
		}
		return pl.newSelection(child, n.Conds, pl.ShareOf(n)), nil
	case *logical.Project:
		child, err := pl.Plan(n.Child)
		if err != nil {
			return nil, err
		}
		return pl.newProjection(child, n.Exprs, n.Out), nil
	case *logical.Join:
		return pl.hashJoin(n)
	case *logical.Apply:
		return pl.apply(n)
	case *logical.Aggregate:
		return pl.aggregation(n)
	case *logical.Sort:
		return pl.sorted(n, 0, false)
	case *logical.Limit:
		return pl.limited(n)
	case *logical.Window:
		return pl.windowed(n)
	case *logical.Expand:
		return pl.expanded(n)
	}
	return pl.rootOnly(n)
}

// under plans what stands under an operator that lets stores reduce its rows, or not.
func (pl *Planner) under(reduced bool, n logical.Node) (Node, error) {
	was := pl.reduced
	pl.reduced = reduced
	defer func() { pl.reduced = was }()
	return pl.Plan(n)
}

func (pl *Planner) rootOnly(n logical.Node) (Node, error) {
	var kids []Node
	_, united := n.(*logical.Union) // what stands above it may go on to its parts
	for _, c := range n.Inputs() {
		p, err := pl.planFirstRows(n, c)
		if p == nil && err == nil {
			p, err = pl.under(united && pl.reduced, c)
		}
		if err != nil {
			return nil, err
		}
		kids = append(kids, pl.Arrange(p, inputColumns(n, c, p)))
	}
	switch n := n.(type) {
	case *logical.Union:
		rows := 0.0
		for _, k := range kids {
			rows += k.Basics().Rows
		}
		return &Union{pl.newBase("Union", n.Out, rows), kids}, nil
	case *logical.Shared:
		return &Shared{pl.newBase("CTEFullScan", n.Out, n.Q.Rows), pl.Shared[n.Q]}, nil
	case *logical.Values:
		return &Values{pl.newBase("TableDual", n.Out, float64(len(n.Rows))), n.Rows}, nil
	case *logical.Recursive:
		return &Recursive{pl.newBase("CTE", n.Out, kids[0].Basics().Rows*recursiveRounds), n, kids[0], kids[1]}, nil
	case *logical.Working:
		return &Working{pl.newBase("CTETable", n.Out, 1), n.Of}, nil
	case *logical.Series:
		return &Series{pl.newBase("Series", n.Columns(), n.Rows), kids[0], n}, nil
	case *logical.Precompute:
		return pl.precompute(n, kids[0]), nil
	case *logical.JSONTable:
		return pl.jsonTable(n, kids[0]), nil
	case *logical.Part:
		return &Part{pl.newBase("BatchScan", n.Out, n.Rows), n, pl.fetches[n]}, nil
	case *logical.Lock:
		return pl.lock(n, kids[0]), nil
	case *logical.Stepwise:
		if r := PassingReader(kids[0]); r != nil && passesRows(r.Child) {
			r.Scan.InKeyOrder = true
		}
		return &Stepwise{pl.newBase("Projection", n.Out, kids[0].Basics().Rows), kids[0], n.Conds, n.Exprs, n.Count}, nil
	case *logical.Single:
		return &Single{pl.newBase("MaxOneRow", kids[0].Basics().Cols, pl.Estimate(n).Rows), kids[0], n.Count}, nil
	}
	return nil, sqlerr.NotSupported("%T", n)
}

// PassingReader returns the reader whose rows pass through p one after another, or nil.
func PassingReader(p Node) *Reader {
	for ; ; p = p.Inputs()[0] {
		switch p := p.(type) {
		case *Reader:
			return p
		case *Project, *Select, *Limit, *Lock:
		default:
			return nil
		}
	}
}

// inputColumns returns the columns that n receives from child, whose plan is p. An index look-up or a pushed join does not return
// the columns that only its conditions use. Operators that take their input by position have a projection below them.
func inputColumns(n, child logical.Node, p Node) []*scalar.Column {
	switch n.(type) {
	case *logical.Union, *logical.Recursive:
		return child.Columns()
	}
	if r, ok := p.(*Reader); ok && r.gives(child.Columns()) {
		return child.Columns()
	}
	have := scalar.SetOf(p.Basics().Cols)
	return slices.DeleteFunc(slices.Clone(child.Columns()), func(c *scalar.Column) bool { return !have[c] })
}

func isZero(d datum.Datum) bool { return d.Int64() == 0 }

// NeverHolds reports whether a condition is constantly false.
func NeverHolds(conds []*scalar.Expr) bool {
	for _, c := range conds {
		if c.IsConst() && (c.IsNull() || scalar.EvalOf(c.Type) == scalar.EvalInt && c.Is(isZero)) {
			return true
		}
	}
	return false
}

// newSelection applies conditions that leave a share of the rows.
func (pl *Planner) newSelection(child Node, conds []*scalar.Expr, share float64) Node {
	if len(conds) == 0 {
		return child
	}
	if NeverHolds(conds) {
		return &Values{Base: pl.newBase("TableDual", child.Basics().Cols, 0)}
	}
	rows := math.Max(child.Basics().Rows*share, 1)
	if r, ok := child.(*Reader); ok && len(r.Joins()) > 0 && passesRows(r.Child) && pl.pushable(conds) &&
		pl.Apply(optimization.PredicatePushdown) {
		r.Child, r.Rows = &Select{Base: pl.newBase("Selection", r.Child.Basics().Cols, rows), Child: r.Child, Conds: conds}, rows
		return r
	}
	pl.pushHaving(child, conds)
	return &Select{Base: pl.newBase("Selection", child.Basics().Cols, rows), Child: child, Conds: conds}
}

// newProjection is left out where it changes nothing but the order of columns nobody looks at by position.
func (pl *Planner) newProjection(child Node, exprs []*scalar.Expr, out []*scalar.Column) Node {
	child, exprs = pl.returnDistances(child, exprs)
	same := true
	have := scalar.SetOf(child.Basics().Cols)
	for i, e := range exprs {
		same = same && e.IsCol() && e.Col == out[i] && have[e.Col]
	}
	if same {
		return child
	}
	conformed := make([]*scalar.Expr, len(exprs))
	for i, e := range exprs {
		conformed[i] = scalar.Conform(e, out[i].Type)
	}
	return &Project{pl.newBase("Projection", out, child.Basics().Rows), child, conformed}
}

// Arrange makes a node give exactly cols.
func (pl *Planner) Arrange(p Node, cols []*scalar.Column) Node {
	have := p.Basics().Cols
	same := len(have) == len(cols)
	for i := 0; same && i < len(cols); i++ {
		same = have[i] == cols[i]
	}
	if same {
		return p
	}
	if r, ok := p.(*Reader); ok && r.gives(cols) {
		r.Cols = cols
		return r
	}
	exprs := make([]*scalar.Expr, len(cols))
	for i, c := range cols {
		exprs[i] = scalar.Ref(c)
	}
	return &Project{pl.newBase("Projection", cols, p.Basics().Rows), p, exprs}
}

// IsScan reports whether the stores are to give the rows of the scan as they are.
func (p *Reader) IsScan() bool { return p.Child == Node(p.Scan) }

// gives reports whether the pushed plan has all of cols.
func (p *Reader) gives(cols []*scalar.Column) bool {
	have := scalar.SetOf(p.Child.Basics().Cols)
	return !slices.ContainsFunc(cols, func(c *scalar.Column) bool { return !have[c] })
}

func (pl *Planner) limited(n *logical.Limit) (Node, error) {
	if n.Found == logical.FoundAll {
		child, err := pl.under(false, n.Child)
		if err != nil {
			return nil, err
		}
		readInKeyOrder(child)
		return &Limit{pl.newBase("Limit", child.Basics().Cols, float64(n.Count)), child, n.Offset, n.Count, n.Found}, nil
	}
	if n.Count == 0 {
		return &Values{Base: pl.newBase("TableDual", n.Columns(), 0)}, nil
	}
	total := n.Offset + n.Count
	if total < n.Offset {
		total = math.MaxUint64
	}
	if s, ok := n.Child.(*logical.Sort); ok {
		pl.chooseOffsetPath(s, n.Offset, total)
		p, err := pl.sorted(s, total, true)
		if err != nil || n.Offset == 0 {
			return p, err
		}
		return pl.skipEntries(&Limit{pl.newBase("Limit", p.Basics().Cols, float64(n.Count)), p, n.Offset, n.Count, n.Found}, total), nil
	}
	pl.noteLimit(n.Child, n.Count) // without the offset, so that all pages read the same key
	child, err := pl.under(true, n.Child)
	if err != nil {
		return nil, err
	}
	if child, err = pl.firstRowsOfJoin(n.Child, total, child); err != nil {
		return nil, err
	}
	if child, err = pl.firstGroups(n.Child, nil, total, pl.pushLimit(child, total)); err != nil {
		return nil, err
	}
	readInKeyOrder(child)
	rows := math.Min(child.Basics().Rows, float64(n.Count))
	return pl.skipEntries(&Limit{pl.newBase("Limit", child.Basics().Cols, rows), child, n.Offset, n.Count, n.Found}, total), nil
}

// pushLimit lets every store stop early; projections and selections do not stand in the way of a reader's own limit
// unless they drop rows.
func (pl *Planner) pushLimit(p Node, count uint64) Node {
	switch p := p.(type) {
	case *Reader:
		if _, isAgg := p.Child.(*Aggregate); !isAgg && pl.Apply(optimization.LimitPushdown) {
			p.scaleToLimit(float64(count))
			rows := math.Min(p.Child.Basics().Rows, float64(count))
			p.Child = &Limit{pl.newBase("Limit", p.Child.Basics().Cols, rows), p.Child, 0, count, logical.FoundNone}
			p.Rows = rows
		}
	case *Project:
		p.Child = pl.pushLimit(p.Child, count)
	case *Union:
		for i, part := range p.Parts {
			p.Parts[i] = pl.pushLimit(part, count)
		}
	case *Lookup:
		if p.Table.Child == Node(p.Table.Scan) { // no condition after the look-up
			pl.pushLimit(p.Index, count)
		}
	}
	return p
}

// sorted orders; with topN it keeps the first count rows. An order that the
// rows have already, from the reader's key or a sort below, costs nothing.
func (pl *Planner) sorted(n *logical.Sort, count uint64, topN bool) (Node, error) {
	if topN && n.Keys == 0 {
		if below, p := sortBelowProjection(n); p != nil && pl.Apply(optimization.LateProjection) {
			child, err := pl.limited(&logical.Limit{Child: below, Count: count})
			if err != nil {
				return nil, err
			}
			return pl.newProjection(child, p.Exprs, p.Out), nil
		}
		n = pl.pushTopNBelowJoin(n, count)
		pl.chooseOrderedPath(n, count)
		pl.chooseVectorPath(n, count)
		if p := pl.partialOrder(n, count); p != nil {
			rows := math.Min(p.Basics().Rows, float64(count))
			return &Sort{Base: pl.newBase("TopN", p.Basics().Cols, rows), Child: p, By: n.By, TopN: true, Count: count}, nil
		}
	}
	child, err := pl.under(topN || n.First > 0, n.Child)
	if err != nil {
		return nil, err
	}
	ordered := isOrdered(child, n.By) && pl.Apply(optimization.SortElimination) || pl.useScanOrder(child, n.By, topN)
	if ordered {
		useOrder(child)
	}
	if n.Ranked() && !topN {
		return pl.planRankLimit(n, child, ordered), nil
	}
	if n.First > 0 && !topN && !(ordered && n.Keys > 0) {
		count, topN = n.First, true
	}
	if ordered {
		if !topN {
			return child, nil
		}
		if p, err := pl.guardOrderedScan(n, child, count); p != nil || err != nil {
			return p, err
		}
		child = pl.pushLimit(child, count)
		rows := math.Min(child.Basics().Rows, float64(count))
		return &Limit{pl.newBase("Limit", child.Basics().Cols, rows), child, 0, count, logical.FoundNone}, nil
	}
	if !topN {
		return &Sort{Base: pl.newBase("Sort", child.Basics().Cols, child.Basics().Rows), Child: child, By: n.By, Keys: n.Keys}, nil
	}
	if n.Keys > 0 {
		return pl.topN(n, child, count), nil
	}
	switch first, err := pl.batchedJoin(n, count, child); {
	case err != nil:
		return nil, err
	case first == nil:
		return pl.firstGroups(n.Child, n.By, count, pl.topN(n, child, count))
	case pl.mayFallBack(n, count):
		return pl.withFallback("FirstRows", first, pl.topN(n, child, count), count), nil
	default:
		return &Limit{pl.newBase("Limit", first.Basics().Cols, first.Basics().Rows), first, 0, count, logical.FoundNone}, nil
	}
}

// topN sorts child, the plan of the input of n, and keeps the first count rows.
func (pl *Planner) topN(n *logical.Sort, child Node, count uint64) Node {
	rows := pl.estimateTopN(n, count, child.Basics().Rows)
	if !pl.limitEachPartition(child, n, count) {
		pl.pushTopN(child, n, count, rows)
	}
	return &Sort{Base: pl.newBase("TopN", child.Basics().Cols, rows), Child: child, By: n.By, TopN: true, Count: count, Keys: n.Keys}
}

const maxPushedTopN = 1 << 16

func (pl *Planner) pushTopN(p Node, n *logical.Sort, count uint64, rows float64) {
	if u, ok := p.(*Union); ok && n.Keys == 0 {
		pl.pushTopNBelowUnion(u, n.By, count)
	}
	r, ok := p.(*Reader)
	if !ok || count > maxPushedTopN || n.Keys > 0 && rows*partitionSpread(r, n) > partShare*r.Rows {
		return
	}
	if _, isAgg := r.Child.(*Aggregate); isAgg || !pl.pushable(OrderExprs(n.By)) ||
		!pl.Apply(optimization.TopNPushdown) {
		return
	}
	base := pl.newBase("TopN", r.Child.Basics().Cols, rows)
	top := &Sort{Base: base, Child: r.Child, By: n.By, TopN: true, Count: count, Keys: n.Keys}
	r.Child, r.Rows = top, rows
	pl.useVectorIndex(r, top)
}

// OrderExprs are the expressions of an order.
func OrderExprs(by []logical.OrderItem) []*scalar.Expr {
	out := make([]*scalar.Expr, len(by))
	for i, o := range by {
		out[i] = o.Expr
	}
	return out
}

// pushable reports whether stores may evaluate expressions: all but volatile ones, since both sides know the same
// functions.
func (pl *Planner) pushable(list []*scalar.Expr) bool { return !scalar.AnyVolatile(list) }

// Explain is one line of EXPLAIN.
type Explain struct {
	Name, Task, Access, Info string
	Rows, Cost               float64
}

// firstInput returns the first of p.Inputs, or nil. It does not allocate for the usual operators of a pushed plan.
func firstInput(p Node) Node {
	switch p := p.(type) {
	case *Select:
		return p.Child
	case *Aggregate:
		return p.Child
	case *Limit:
		return p.Child
	}
	if inputs := p.Inputs(); len(inputs) > 0 {
		return inputs[0]
	}
	return nil
}
