// Package cost guesses what the nodes of a logical plan give, and has the constants of the cost model.
package cost

import (
	"maps"
	"math"
	"slices"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Guesses where nothing is known.
const (
	defaultRows     = 10000
	EqSelectivity   = 0.1
	rangeSelect     = 1.0 / 3
	betweenSelect   = 0.25 // the two ends of a range together
	likeSelect      = 0.1
	otherSelect     = 0.8
	semiSelect      = 0.5
	nullSelect      = 0.05
	minPartners     = 0.05 // of the rows of a semi-join have none, at least
	workingRows     = 10   // of a round of a recursive query
	recursiveRounds = 10
	rowsPerKey      = 20  // of a value of an index's first column
	GroupReduction  = 0.2 // distinct groups per row where no NDV is known
)

// Estimate is what a node probably gives: its rows, and the distinct values of columns where that is known.
type Estimate struct {
	Rows float64
	Ndv  map[*scalar.Column]float64
	of   *Estimator // knows the values of columns; nil: nothing is known of them
	// Sampled: a sample of rows has been asked for the conditions together.
	Sampled bool
	// Open: bounds that are known only when the statement runs decide how many rows there are. It may be a few.
	Open bool
}

// Estimator guesses what the nodes of one statement give.
type Estimator struct {
	schema  Statistics
	Known   map[logical.Node]*Estimate
	tables  map[int64]*catalog.TableStats // nil for a table of which nothing is known
	columns map[*scalar.Column]tableColumn
	groups  map[*scalar.Column]groupValue // columns that aggregate functions give
	lists   map[listKey]float64           // see pointsShare
	// Brief: no sampled rows are asked, which takes longer than to find some rows by an index.
	Brief bool
	// OnKeyColumn, if not nil, is called with each estimate that a histogram gives for an indexed column.
	OnKeyColumn func(ColumnEstimate)
	// Outer, if not nil, knows of subqueries what they give.
	Outer Outer
	// Restate, if not nil, gives what a condition of a scan says of generated columns.
	Restate func(s *logical.Scan, c *scalar.Expr) []*scalar.Expr
	// CountedShare, if not nil, corrects the share of a scan's rows that its conditions leave where statistics only guess it.
	CountedShare func(s *logical.Scan, share float64) float64
	expr         *expr.Context // nil: no expressions are tried on samples
}

// Statistics are what is known of tables.
type Statistics interface {
	// Stats tells what is known of a table's contents; ok is false if nothing is.
	Stats(table int64) (_ catalog.TableStats, ok bool)
	// LoadHistograms returns the complete values of statistics that are evicted. If that fails, it warns and returns nil.
	LoadHistograms(table int64) *statistics.Table
}

// NewEstimator makes one for a statement.
func NewEstimator(s Statistics) *Estimator {
	return &Estimator{
		schema: s, Known: map[logical.Node]*Estimate{}, tables: map[int64]*catalog.TableStats{}, columns: map[*scalar.Column]tableColumn{},
		groups: map[*scalar.Column]groupValue{},
	}
}

// NdvOf is the number of distinct values of a column among rows rows; 0 if unknown.
func (e *Estimate) NdvOf(c *scalar.Column) float64 {
	if n, ok := e.Ndv[c]; ok && n > 0 {
		return math.Min(n, math.Max(e.Rows, 1))
	}
	return 0
}

// JSONTableRows is a guess of how many rows JSON_TABLE makes of a document.
const JSONTableRows = 4

// Estimate guesses what a logical node gives.
func (est *Estimator) Estimate(n logical.Node) *Estimate {
	if e := est.Known[n]; e != nil {
		return e
	}
	e := est.estimateNode(n)
	est.Known[n] = e
	return e
}

func (est *Estimator) estimateNode(n logical.Node) *Estimate {
	switch n := n.(type) {
	case *logical.Scan:
		return est.estimateScan(n)
	case *logical.Select:
		return est.Estimate(n.Child).filter(n.Conds)
	case *logical.Project:
		return est.estimateProject(n)
	case *logical.Join:
		return est.estimateJoin(n)
	case *logical.Apply:
		return est.estimateJoin(&n.Join)
	case *logical.Aggregate:
		return est.estimateAgg(n)
	case *logical.Limit:
		c := est.Estimate(n.Child)
		return &Estimate{Rows: math.Min(c.Rows, float64(n.Count)), Ndv: c.Ndv, of: est}
	case *logical.Expand:
		c := est.Estimate(n.Child)
		e := &Estimate{Rows: c.Rows * float64(len(n.Sets)), Ndv: maps.Clone(c.Ndv), of: est}
		for i, k := range n.Keys {
			if k.IsCol() && c.NdvOf(k.Col) > 0 {
				e.Ndv[n.KeyCols[i]] = c.NdvOf(k.Col) + 1
			}
		}
		if e.Ndv != nil {
			e.Ndv[n.Level] = float64(len(n.Sets))
		}
		return e
	case *logical.Sort, *logical.Window, *logical.Stepwise, *logical.Lock:
		return est.Estimate(n.Inputs()[0])
	case *logical.Single:
		if n.Count != nil {
			return est.Estimate(n.Child)
		}
	case *logical.Union:
		return est.estimateUnion(n)
	case *logical.Values:
		return &Estimate{Rows: float64(len(n.Rows))}
	case *logical.Shared:
		return est.estimateShared(n)
	case *logical.Series:
		return &Estimate{Rows: n.Rows, Ndv: map[*scalar.Column]float64{n.Out: n.Rows}}
	case *logical.Precompute:
		return est.Estimate(n.Child)
	case *logical.JSONTable:
		return &Estimate{Rows: JSONTableRows * est.Estimate(n.Child).Rows}
	case *logical.Recursive:
		return &Estimate{Rows: recursiveRounds * est.Estimate(n.Seed).Rows}
	case *logical.Part:
		return &Estimate{Rows: n.Rows, Ndv: est.partValues(n), of: est}
	case *logical.Working:
		return &Estimate{Rows: workingRows}
	}
	return &Estimate{Rows: 1}
}

// partValues are the distinct values of columns in a part of a table's rows.
func (est *Estimator) partValues(n *logical.Part) map[*scalar.Column]float64 {
	values := make(map[*scalar.Column]float64, len(n.Out))
	for _, c := range n.Out {
		if from, ok := est.columns[c]; ok {
			values[c] = est.ColumnNDV(from.table, from.offset)
		}
	}
	return values
}

func (est *Estimator) estimateAgg(n *logical.Aggregate) *Estimate {
	c := est.Estimate(n.Child)
	if len(n.Keys) == 0 {
		return &Estimate{Rows: 1}
	}
	for _, f := range n.Aggs {
		est.groups[f.Out] = groupValue{f, n}
	}
	groups, values := 1.0, make([]float64, len(n.Keys))
	ndv := map[*scalar.Column]float64{}
	determined := est.determined(n.Keys)
	for i, k := range n.Keys {
		d := 0.0
		if k.IsCol() {
			if d = c.NdvOf(k.Col); d == 0 {
				d = est.countNDV(k.Col)
			}
		} else {
			d = est.sampleDistinct(k)
		}
		if d == 0 {
			d = math.Max(c.Rows*GroupReduction, 1)
		}
		if !determined[i] {
			groups *= d
			values[i] = d
		}
		if len(n.Keys) > 1 {
			ndv[n.KeyCols[i]] = d
		}
	}
	groups = math.Min(groups, est.keyGroups(n.Keys, values))
	e := &Estimate{Rows: math.Max(math.Min(groups, c.Rows), 1), Ndv: ndv, of: est}
	if len(n.Keys) == 1 {
		ndv[n.KeyCols[0]] = e.Rows
	}
	return e
}

// keyGroups is how many groups there are at most by what is known of the tables that the keys come from: as many as each of them has combinations of values for
// its keys, and no more than it has rows. values are those of each key, 0 for keys that others decide.
func (est *Estimator) keyGroups(keys []*scalar.Expr, values []float64) float64 {
	groups := 1.0
	byTable := map[*schema.Table][]*scalar.Expr{}
	apart := map[*schema.Table]float64{}
	for i, k := range keys {
		t := est.tableOf(k)
		switch {
		case values[i] == 0:
		case t == nil:
			groups *= values[i]
		default:
			byTable[t], apart[t] = append(byTable[t], k), math.Max(apart[t], 1)*values[i]
		}
	}
	for t, own := range byTable {
		rows, _ := est.TableRows(t)
		combined := math.Min(apart[t], rows)
		if together := est.jointNDV(own); together > 0 {
			combined = math.Min(combined, together)
		}
		groups *= combined
	}
	return groups
}

// tableOf is the table that all columns of an expression come from; nil if there is none.
func (est *Estimator) tableOf(e *scalar.Expr) (t *schema.Table) {
	columns := scalar.ColumnSet{}
	columns.AddColumns(e)
	for c := range columns {
		from := est.columns[c].table
		if from == nil || t != nil && from != t {
			return nil
		}
		t = from
	}
	return t
}

// determined tells the keys of a grouping that others decide: columns of a table of which a unique column is among the keys.
func (est *Estimator) determined(keys []*scalar.Expr) map[int]bool {
	unique := map[int64]int{} // by table, the first unique key
	for i, k := range keys {
		if from, ok := est.tableColumn(k); ok && CoversUnique(from.table, map[int]bool{from.offset: true}) {
			if _, more := unique[from.table.ID]; !more {
				unique[from.table.ID] = i
			}
		}
	}
	out := map[int]bool{}
	for i, k := range keys {
		if from, ok := est.tableColumn(k); ok {
			first, has := unique[from.table.ID]
			out[i] = has && first != i
		}
	}
	return out
}

func (est *Estimator) tableColumn(e *scalar.Expr) (from tableColumn, ok bool) {
	if est != nil && e.IsCol() {
		from, ok = est.columns[e.Col]
	}
	return from, ok
}

func (est *Estimator) estimateJoin(n *logical.Join) *Estimate {
	l, r := est.Estimate(n.Left), est.Estimate(n.Right)
	switch n.Kind {
	case logical.JoinSemi:
		return l.scaled(est.partnerShare(n))
	case logical.JoinAnti:
		return l.scaled(1 - est.partnerShare(n))
	case logical.JoinMark:
		return l
	}
	rows := l.Rows * r.Rows * est.joinShare(n.Left, n.Right, n.On)
	switch n.Kind {
	case logical.JoinLeft:
		rows = math.Max(rows, l.Rows)
	case logical.JoinFull:
		rows = math.Max(rows, math.Max(l.Rows, r.Rows))
	}
	return est.JoinedOn(math.Max(rows, 1), n)
}

// JoinedOn is the estimate of a join that gives so many rows. Columns that are equal have the values of the one that has fewer, and the records that a unique key
// finds are no more than there are keys.
func (est *Estimator) JoinedOn(rows float64, n *logical.Join) *Estimate {
	e := est.Joined(rows, est.Estimate(n.Left), est.Estimate(n.Right))
	if n.Kind != logical.JoinInner {
		return e
	}
	for _, c := range n.On {
		info, ok := scalar.CmpOpOf(c.Sig)
		if !ok || c.Kind != scalar.KindFunc || info.Op != scalar.CmpEQ || !c.Args[0].IsCol() || !c.Args[1].IsCol() {
			continue
		}
		a, b := e.Ndv[c.Args[0].Col], e.Ndv[c.Args[1].Col]
		if a == 0 || b == 0 {
			continue
		}
		fewer := math.Min(a, b)
		e.Ndv[c.Args[0].Col], e.Ndv[c.Args[1].Col] = fewer, fewer
		for _, side := range []logical.Node{n.Left, n.Right} {
			if est.UniqueRows(side, []*scalar.Expr{c}) == 0 {
				continue
			}
			for _, col := range side.Columns() {
				if e.Ndv[col] > fewer {
					e.Ndv[col] = fewer
				}
			}
		}
	}
	return e
}

// Joined is the estimate of a join that gives so many rows with the columns of its sides, of which each has the values that its own
// side has left.
func (est *Estimator) Joined(rows float64, sides ...*Estimate) *Estimate {
	e := &Estimate{Rows: rows, Ndv: map[*scalar.Column]float64{}, of: est}
	for _, side := range sides {
		e.Open = e.Open || side.Open
		for c := range side.Ndv {
			e.Ndv[c] = side.NdvOf(c)
		}
	}
	return e
}

// partnerShare is the part of the left rows of a semi-join that find a partner: as many as there are values on the right side for
// those on the left.
func (est *Estimator) partnerShare(n *logical.Join) float64 {
	l, r := est.Estimate(n.Left), est.Estimate(n.Right)
	lcols, rcols := scalar.SetOf(n.Left.Columns()), scalar.SetOf(n.Right.Columns())
	share, known := 1.0, 0
	combinations := 1.0 // of the values that all conditions compare, on the left side
	for _, c := range append(n.On[:len(n.On):len(n.On)], n.NullAware...) {
		le, re, ok := EquiPair(c, lcols, rcols)
		if !ok || !le.IsCol() || !re.IsCol() || !est.analyzed(le.Col) || !est.analyzed(re.Col) {
			continue
		}
		if have, want := r.NdvOf(re.Col), l.Ndv[le.Col]; have > 0 && want > 0 {
			share, known, combinations = math.Min(share, have/want), known+1, combinations*want
		}
	}
	switch known {
	case 0:
		return semiSelect
	case 1:
	default: // each value may be there, and few rows with all of them
		share = math.Min(share, r.Rows/math.Max(math.Min(combinations, l.Rows), 1))
	}
	return math.Min(share, 1-minPartners)
}

// joinShare is the share of the pairs of left and right rows that conditions keep. Equalities that cover a unique key of
// one side find at most one row of it: one in as many as the side has without its filters.
func (est *Estimator) joinShare(left, right logical.Node, conds []*scalar.Expr) float64 {
	l, r := est.Estimate(left), est.Estimate(right)
	lcols, rcols := scalar.SetOf(left.Columns()), scalar.SetOf(right.Columns())
	var eqs, rest []*scalar.Expr
	for _, c := range conds {
		if _, _, ok := EquiPair(c, lcols, rcols); ok {
			eqs = append(eqs, c)
		} else {
			rest = append(rest, c)
		}
	}
	both := est.Joined(l.Rows*r.Rows, l, r)
	share := both.Selectivity(rest)
	if len(eqs) == 0 {
		return share
	}
	n, rest := est.uniquePart(left, right, eqs)
	if n > 0 {
		share /= est.referred(left, right, eqs, rest, n)
	}
	eqs = rest
	most := 1.0
	for _, c := range eqs {
		le, re, _ := EquiPair(c, lcols, rcols)
		if n > 0 && (!isKnown(l, le) || !isKnown(r, re)) {
			share *= EqSelectivity
			continue
		}
		d := math.Max(sideNDV(l, le), sideNDV(r, re))
		share /= math.Sqrt(d) // keys are rarely independent of each other
		most = math.Max(most, d)
	}
	return share / math.Sqrt(most)
}

// referred is how many records of one side the rows of the other one may refer to by a unique key, which those of eqs cover that are not in rest.
func (est *Estimator) referred(left, right logical.Node, eqs, rest []*scalar.Expr, records float64) float64 {
	key := slices.DeleteFunc(slices.Clone(eqs), func(c *scalar.Expr) bool { return slices.Contains(rest, c) })
	if len(key) != 1 {
		return records
	}
	ref, to, ok := EquiPair(key[0], scalar.SetOf(left.Columns()), scalar.SetOf(right.Columns()))
	wanted := est.Estimate(right)
	if est.UniqueRows(right, key) == 0 {
		ref, to, wanted = to, ref, est.Estimate(left)
	}
	if !ok || !ref.IsCol() || !to.IsCol() {
		return records
	}
	return est.ReferredRecords(ref.Col, records, wanted.Rows)
}

// uniquePart finds the equalities of a join that cover a unique key of one side, the unfiltered size of its table, and the
// equalities that are left; 0 if there is no such key.
func (est *Estimator) uniquePart(left, right logical.Node, eqs []*scalar.Expr) (rows float64, rest []*scalar.Expr) {
	side := left
	if rows = est.UniqueRows(left, eqs); est.UniqueRows(right, eqs) > rows {
		side, rows = right, est.UniqueRows(right, eqs)
	}
	if rows == 0 {
		return 0, eqs
	}
	for i := 0; i < len(eqs); {
		without := slices.Concat(eqs[:i], eqs[i+1:])
		if est.UniqueRows(side, without) == 0 {
			i++ // the key needs it
			continue
		}
		rest, eqs = append(rest, eqs[i]), without
	}
	return rows, rest
}

func isKnown(e *Estimate, x *scalar.Expr) bool { return x.IsCol() && e.NdvOf(x.Col) > 0 }

func sideNDV(e *Estimate, x *scalar.Expr) float64 {
	if x.IsCol() {
		if n := e.NdvOf(x.Col); n > 0 {
			return n
		}
	}
	return UnknownNDV(e.Rows)
}

// UnknownNDV stands in for the distinct values of a join key of which nothing is known but that it is not unique. It is low
// on purpose: a join of two such columns that is put first and multiplies rows costs more than one that is put last and
// would have kept few.
func UnknownNDV(rows float64) float64 { return math.Max(math.Sqrt(rows), 1) }
