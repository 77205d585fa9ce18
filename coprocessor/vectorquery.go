package coprocessor

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/gogo/protobuf/proto"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

var distanceMetrics = map[tipb.ScalarFuncSig]vectorindex.Metric{
	tipb.ScalarFuncSig_VecL2DistanceSig:           vectorindex.Euclidean,
	tipb.ScalarFuncSig_VecCosineDistanceSig:       vectorindex.Cosine,
	tipb.ScalarFuncSig_VecNegativeInnerProductSig: vectorindex.NegativeInnerProduct,
}

const (
	// A search looks for at least nearestMin rows. It misses about as many of a few rows as of many.
	nearestMin = 10
	nearestMax = 1 << 16
	effortMax  = 1 << 20
	// A search reads the whole index of a region that has at most so many rows and bytes of vectors for each unit of effort. Few
	// lists are too small a sample to estimate what the others hold, and cost little to read.
	exhaustiveRows        = 160
	exhaustiveVectorBytes = 200_000
)

// vectorQuery returns the search that a plan allows, and the column to search. The scan must name a vector index, which permits an
// approximate result; hnsw_ef_search is the effort. Everything else follows from the plan:
//
//	TopN[distance(column, constant), ...](selections and joins(scan))
//	TopN[d, ...](Projection[..., d: distance(column, constant)](selections and joins(scan)))
func (s *columnScan) vectorQuery() (q vectorindex.Query, col int, ok bool) {
	indexes, top := replicas.VectorIndexes(s.scan, s.keys), s.run.root.GetTopN()
	if len(indexes) != 1 || len(top.GetOrderBy()) == 0 || len(top.PartitionBy) > 0 || top.OrderBy[0].GetDesc() ||
		top.Limit > nearestMax || s.run.root.Tp != tipb.ExecType_TypeTopN || s.run.scans != 1 || s.desc {
		return q, 0, false
	}
	distance, input := firstSortKey(top)
	metric, ok := distanceMetrics[distance.GetSig()]
	if !ok || distance.Tp != tipb.ExprType_ScalarFunc || len(distance.Children) != 2 || !onlyDropsRows(input, s.scan) {
		return q, 0, false
	}
	col = slices.Index(s.keys, indexes[0].Column)
	at := slices.IndexFunc(distance.Children, func(e *tipb.Expr) bool { return isColumn(e, col) })
	if at < 0 || indexes[0] != (columnar.VectorIndex{Column: s.keys[col], Metric: metric}) {
		return q, 0, false
	}
	vector, ok := s.constant(distance.Children[1-at]).(*array.Binary)
	if !ok || !column.IsVector(distance.Children[1-at].FieldType) {
		return q, 0, false
	}
	q = vectorindex.Query{
		Metric: metric, Vector: vector.Value(0), K: max(int(top.Limit), nearestMin), DistanceMax: math.Inf(1),
		BreaksTies: len(top.OrderBy) > 1,
		Effort:     int(min(s.scan.TblScan.UsedColumnarIndexes[0].GetAnnQueryInfo().GetHnswEfSearch(), effortMax)),
	}
	q.ExhaustiveRows = expr.Threshold(s.x, q.Effort*min(exhaustiveRows, exhaustiveVectorBytes/max(len(q.Vector), 1)), 0)
	for _, condition := range zonemap.Conjuncts(parentOf(s.run.root, s.scan).GetSelection().GetConditions()) {
		s.narrowQuery(&q, condition, distance, col)
	}
	return q, col, true
}

// firstSortKey returns the first sort key and the executor whose columns it uses. It looks through a projection.
func firstSortKey(top *tipb.TopN) (key *tipb.Expr, input *tipb.Executor) {
	key = top.OrderBy[0].GetExpr()
	if p := top.Child.GetProjection(); p != nil && top.Child.Tp == tipb.ExecType_TypeProjection {
		for i, e := range p.Exprs {
			if isColumn(key, i) {
				return e, p.Child
			}
		}
	}
	return key, top.Child
}

// onlyDropsRows reports whether each row of e derives from one row of scan, whose columns it starts with.
func onlyDropsRows(e, scan *tipb.Executor) bool {
	for e != scan {
		switch j := e.GetJoin(); {
		case e.GetTp() == tipb.ExecType_TypeSelection:
		case e.GetTp() != tipb.ExecType_TypeJoin || j.GetInnerIdx() != 1,
			j.JoinType == tipb.JoinType_TypeRightOuterJoin || j.JoinType == executor.FullOuterJoin:
			return false
		}
		e = executor.Children(e)[0]
	}
	return true
}

// narrowQuery uses a bound on the distance, or the column's IS NOT NULL, to spare the search candidates that the condition rejects.
func (s *columnScan) narrowQuery(q *vectorindex.Query, condition, distance *tipb.Expr, col int) {
	args := condition.GetChildren()
	switch condition.GetSig() {
	case tipb.ScalarFuncSig_UnaryNotInt:
		q.SkipNulls = q.SkipNulls || len(args) == 1 && args[0].GetSig() == tipb.ScalarFuncSig_StringIsNull &&
			len(args[0].Children) == 1 && isColumn(args[0].Children[0], col)
	case tipb.ScalarFuncSig_GTReal, tipb.ScalarFuncSig_GEReal:
		args = slices.Clone(args)
		slices.Reverse(args)
		fallthrough
	case tipb.ScalarFuncSig_LTReal, tipb.ScalarFuncSig_LEReal:
		if len(args) != 2 || !proto.Equal(args[0], distance) {
			return
		}
		if bound, ok := s.constant(args[1]).(*array.Float64); ok {
			q.DistanceMax, q.SkipNulls = min(q.DistanceMax, bound.Value(0)), true
		}
	}
}

func isColumn(e *tipb.Expr, col int) bool {
	offset, _, err := memcmp.DecodeInt64(e.GetVal())
	return e.GetTp() == tipb.ExprType_ColumnRef && err == nil && offset == int64(col)
}

// constant returns the value of e, or nil if it is NULL or not a constant. The operator that has e reports its errors and warnings.
func (s *columnScan) constant(e *tipb.Expr) arrow.Array {
	if e == nil || expr.IsVolatile(e) {
		return nil
	}
	quiet := *s.x
	quiet.Warnings = new(expr.Warnings)
	value, err := expr.EvalConst(e, &quiet)
	if err != nil || value.IsNull(0) {
		return nil
	}
	return value
}
