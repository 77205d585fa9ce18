package physical

import (
	"slices"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// VectorSearch permits the stores to skip rows of a scan with a vector index.
type VectorSearch struct {
	Index  *schema.VectorIndex
	Effort int
}

// distanceNames maps distance functions to schema.VectorIndex.Distance. No index has the Manhattan distance.
var distanceNames = map[tipb.ScalarFuncSig]string{
	tipb.ScalarFuncSig_VecL2DistanceSig: "euclidean", tipb.ScalarFuncSig_VecCosineDistanceSig: "cosine",
	tipb.ScalarFuncSig_VecNegativeInnerProductSig: "dot", tipb.ScalarFuncSig_VecL1DistanceSig: "manhattan",
}

// isDistance reports whether e is the distance between two vectors.
func isDistance(e *scalar.Expr) bool { return e.Kind == scalar.KindFunc && distanceNames[e.Sig] != "" }

// vectorIndexFor returns an index of s that finds the first rows of the order by, or nil. input are the columns of the sorted rows.
func (pl *Planner) vectorIndexFor(s *logical.Scan, by []logical.OrderItem, input []*scalar.Column) *schema.VectorIndex {
	for _, ix := range s.Table.Vectors {
		if searches, obstacle := pl.matchVectorIndex(s, ix, by, input); searches && obstacle == "" {
			return ix
		}
	}
	return nil
}

// matchVectorIndex reports whether an order begins with a distance from the column of an index that the statement may use. If so,
// obstacle is empty or says why the index cannot find the first rows.
func (pl *Planner) matchVectorIndex(
	s *logical.Scan, ix *schema.VectorIndex, by []logical.OrderItem, input []*scalar.Column,
) (searches bool, obstacle string) {
	if len(by) == 0 {
		return false, ""
	}
	named, col := &schema.Index{Name: ix.Name}, s.ColumnAt(ix.Column)
	ordered, _ := s.Hints.Orders(named)
	if !ordered || !s.Hints.Allow(named) || !pl.Enabled(optimization.VectorIndex) {
		return false, ""
	}
	distance, other := findDistance(by[0].Expr, col)
	switch {
	case distance == nil:
		return false, ""
	case distance != by[0].Expr:
		return true, "ORDER BY has an expression of the distance instead of the distance itself"
	case ix.Distance != distanceNames[distance.Sig]:
		return true, "it is for the " + ix.Distance + " distance, and the query uses the " + distanceNames[distance.Sig] + " distance"
	case by[0].Desc:
		return true, "the order is descending"
	case distance.IsVolatile() || other.Touches(scalar.SetOf(input)):
		return true, "the other vector is not the same for all rows"
	}
	return true, ""
}

// findDistance returns a distance from col within e, and its other argument. Both are nil if there is none.
func findDistance(e *scalar.Expr, col *scalar.Column) (distance, other *scalar.Expr) {
	for i, arg := range e.Args {
		if isDistance(e) && arg.IsCol() && arg.Col == col {
			return e, e.Args[1-i]
		}
		if distance, other = findDistance(arg, col); distance != nil {
			return distance, other
		}
	}
	return nil, nil
}

// vectorLookupsMax is the number of row look-ups that cost about as much as a search of a vector index under a selective filter.
const vectorLookupsMax = 500

// chooseVectorPath makes a table that a vector index can search be scanned, unless another index leads to few rows.
func (pl *Planner) chooseVectorPath(n *logical.Sort, count uint64) {
	if len(n.By) == 0 || !isDistance(n.By[0].Expr) || count > maxPushedTopN {
		return
	}
	for _, s := range pl.drivingScans(n.Child) {
		if NeverHolds(s.Conds) || pl.vectorIndexFor(s, n.By, n.Child.Columns()) == nil {
			continue
		}
		rows, _ := pl.TableRows(s.Table)
		if path := pl.ChoosePath(s, true); path.Index != nil && path.Entries(rows) > max(vectorLookupsMax, float64(2*count)) {
			unindexed := *s
			unindexed.Hints.Only = []string{""}
			pl.first[s] = pl.ChoosePath(&unindexed, true)
		}
	}
}

// useVectorIndex lets the stores search a vector index for a top-N that has been pushed into r (rule vector_index). It is the only
// rule that may change a result: the search can miss one of the nearest rows, and return a farther one instead.
//
// Precondition: the first sort key is the ascending distance between a column of the scan and a value that is the same for all
// rows. The column has an index for that distance. Only selections and broadcast joins lie between the top-N and the scan.
//
//	Reader(TopN[distance(e, q)](Select(Scan(t))))  =>  Reader(TopN[distance(e, q)](Select(Scan[vector index](t))))
func (pl *Planner) useVectorIndex(r *Reader, top *Sort) {
	ix := pl.vectorIndexFor(r.Scan.Scan, top.By, top.Child.Basics().Cols)
	if ix == nil || top.Keys > 0 || r.Scan.Path.Index != nil || r.Order != nil {
		return
	}
	for p := top.Child; p != Node(r.Scan); p = p.Inputs()[0] {
		switch p.(type) {
		case *Select, *Join:
		default:
			return
		}
	}
	optimization.VectorIndex.Applied()
	r.Scan.Vector = &VectorSearch{Index: ix, Effort: sysvar.VectorSearchEffortDefault}
	if pl.Ctx.Vars != nil {
		text, _ := pl.Ctx.Vars.SysVar(sysvar.VectorSearchEffort, false)
		if effort, err := strconv.Atoi(text); err == nil {
			r.Scan.Vector.Effort = effort
		}
	}
}

// returnDistances makes a search with a vector index sort and return the distances instead of the vectors, which are then neither
// copied nor sent. exprs are those of a projection above p. It returns their replacements, and does not modify p.
//
// Precondition: the search has no joins. Apart from the distance, exprs and the sort keys use neither vectors nor long strings,
// which a top-N loads for fewer rows than a projection does.
//
//	Project[id](TopN[distance(e, q)](Reader(TopN[distance(e, q)](Scan(t)))))
//	=>  Project[id](TopN[d](Reader(TopN[d](Project[id, d: distance(e, q)](Scan(t))))))
func (pl *Planner) returnDistances(p Node, exprs []*scalar.Expr) (Node, []*scalar.Expr) {
	if l, ok := p.(*Limit); ok {
		limit := *l
		if limit.Child, exprs = pl.returnDistances(l.Child, exprs); limit.Child == l.Child {
			return p, exprs
		}
		limit.Cols = limit.Child.Basics().Cols
		return &limit, exprs
	}
	top, reader, pushed, ok := vectorSearchOf(p)
	if !ok {
		return p, exprs
	}
	distance := top.By[0].Expr
	d, identity := pl.ColumnOf(distance), distance.Identity()
	replace := func(e *scalar.Expr) *scalar.Expr {
		if isDistance(e) && e.Identity() == identity {
			return scalar.Ref(d)
		}
		return e
	}
	above := slices.Concat(exprs, OrderExprs(top.By))
	for i, e := range above {
		above[i] = e.Rewrite(replace)
	}
	used, project := scalar.SetOf().With(above...), &Project{Child: pushed.Child}
	var cols []*scalar.Column
	for _, c := range pushed.Child.Basics().Cols {
		if !used[c] {
			continue
		}
		if column.IsVector(c.Type) || logical.IsLong(c) {
			return p, exprs
		}
		cols, project.Exprs = append(cols, c), append(project.Exprs, scalar.Ref(c))
	}
	cols, project.Exprs = append(cols, d), append(project.Exprs, distance)
	project.Base = pl.newBase("Projection", cols, pushed.Child.Basics().Rows)
	by := slices.Clone(top.By)
	for i := range by {
		by[i].Expr = above[len(exprs)+i]
	}
	pushed.Child, pushed.Cols, pushed.By = project, cols, by
	reader.Child, reader.Cols = &pushed, cols
	top.Child, top.Cols, top.By = &reader, cols, by
	return &top, above[:len(exprs)]
}

// vectorSearchOf returns copies of the nodes of TopN(Reader(TopN(scan))), if the scan searches a vector index and has no joins.
func vectorSearchOf(p Node) (top Sort, reader Reader, pushed Sort, ok bool) {
	if t, ok := p.(*Sort); ok && t.TopN {
		if r, ok := t.Child.(*Reader); ok && r.Scan != nil && r.Scan.Vector != nil && len(r.Joins()) == 0 {
			if s, ok := r.Child.(*Sort); ok && isDistance(s.By[0].Expr) && slices.Equal(s.By, t.By) {
				return *t, *r, *s, true
			}
		}
	}
	return top, reader, pushed, false
}
