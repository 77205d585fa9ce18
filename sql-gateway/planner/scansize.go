package planner

import (
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// scanSize is how many rows a plan expects the conditions of a scan to leave. They may leave many more, or fewer, for other parameters, which
// then want another plan: an index for a few rows, and none for most of the table.
type scanSize struct {
	scan *logical.Scan
	rows float64
	// from and to are constants that the integer handle is between; nil where the conditions say no such thing.
	from, to *scalar.Expr
}

const (
	// sizeRatio is how far estimates may be apart for the same plan.
	sizeRatio = 10
	// sizeLeast is how many rows are read in any way.
	sizeLeast = 1000
)

func isOtherSize(a, b float64) bool {
	return math.Max(a, b) > sizeLeast && math.Max(a, b) > sizeRatio*math.Max(math.Min(a, b), 1)
}

// scanSizes finds the scans of a query whose estimates depend on parameters.
func scanSizes(ctx *Context, q *Query) (sizes []scanSize) {
	if len(q.Parameters) == 0 {
		return nil
	}
	var visit func(p physical.Node)
	visit = func(p physical.Node) {
		s, ok := p.(*physical.Scan)
		if ok && !s.Scan.Pseudo && !s.Scan.Table.Virtual && !isFew(s) {
			size := scanSize{scan: s.Scan, rows: estimateScan(ctx, s.Scan, q.Values())}
			size.from, size.to = handleBounds(s.Scan)
			sizes = append(sizes, size)
		}
		if x, ok := p.(*physical.Exchange); ok {
			visit(x.Reader)
		}
		for _, in := range p.Inputs() {
			visit(in)
		}
	}
	for _, p := range q.Plans() {
		visit(p)
	}
	return sizes
}

// isFew reports whether a scan leaves a few rows whatever the values of its conditions are.
func isFew(s *physical.Scan) bool {
	if most, ok := s.Path.RowsMost(); ok && most <= sizeLeast {
		return true
	}
	return cost.CoversUnique(s.Scan.Table, cost.EquatedOffsets(s.Scan, s.Scan.Conds))
}

// handleBounds finds the constants of a range of integer handles.
func handleBounds(s *logical.Scan) (from, to *scalar.Expr) {
	handle := s.Table.IntHandle
	if handle < 0 || scalar.IsUnsigned(s.Table.Columns[handle].Type) {
		return nil, nil
	}
	for _, c := range s.Conds {
		info, ok := scalar.CmpOpOf(c.Sig)
		if !ok || c.Kind != scalar.KindFunc || !c.Args[0].IsCol() || c.Args[0].Col != s.ColumnAt(handle) || !c.Args[1].IsConst() {
			continue
		}
		switch info.Op {
		case scalar.CmpGE, scalar.CmpGT:
			from = c.Args[1]
		case scalar.CmpLE, scalar.CmpLT:
			to = c.Args[1]
		}
	}
	return from, to
}

// isNarrow reports whether there are so few handles between the bounds that the rows are read in any way, whatever else is known of them.
func (s *scanSize) isNarrow(values []datum.Datum) bool {
	if s.from == nil || s.to == nil || s.rows > sizeLeast {
		return false
	}
	from, to := s.from.ValueIn(values), s.to.ValueIn(values)
	if from.Kind() != datum.Int64 || to.Kind() != datum.Int64 {
		return false
	}
	return to.Int64() < from.Int64() || uint64(to.Int64())-uint64(from.Int64()) < sizeLeast
}

// estimateScan is how many rows a scan probably leaves for the values of an execution.
func estimateScan(ctx *Context, s *logical.Scan, values []datum.Datum) float64 {
	bound := *s
	bound.Conds = make([]*scalar.Expr, len(s.Conds))
	for i, c := range s.Conds {
		bound.Conds[i] = c.Bind(values)
	}
	est := cost.NewEstimator(ctx.Schema)
	est.UseContext(ctx.Expr)
	est.Brief = true
	return est.Estimate(&bound).Rows
}

// fits reports whether the scans of a query have the sizes that its plan was made for.
func (r *Reusable) fits(ctx *Context, q *Query) bool {
	r.sized.Do(func() { r.sizes = scanSizes(ctx, r.plan.Query) })
	for i := range r.sizes {
		s := &r.sizes[i]
		if s.isNarrow(q.Values()) {
			continue
		}
		if isOtherSize(s.rows, estimateScan(ctx, s.scan, q.Values())) {
			return false
		}
	}
	return true
}
