package planner

import (
	"math"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// scanSize is the row estimate of a scan when its plan was made. Other parameter values may select far more or far fewer rows and
// need another plan: an index suits a few rows, and a full scan suits most of the table. The plan cache rejects the plan for such
// values.
type scanSize struct {
	scan *logical.Scan
	scanEstimate
	// from and to are the constant bounds of the integer handle. Each is nil if the conditions have no such bound.
	from, to *scalar.Expr
}

// scanEstimate describes the selectivity of a scan for some parameter values.
type scanEstimate struct {
	rows float64
	// columns has the estimate of each indexed column by itself. Two scans of as many rows need different indexes if the rare value
	// is in another column.
	columns []cost.ColumnEstimate
}

// differs reports whether two estimates of one scan are too far apart to share a plan.
func (e scanEstimate) differs(other scanEstimate) bool {
	return sizesDiffer(e.rows, other.rows) || !slices.EqualFunc(e.columns, other.columns, func(a, b cost.ColumnEstimate) bool {
		// A large guess is replaced with an index dive during planning, which may find any number of rows.
		return !sizesDiffer(a.Rows, b.Rows) && (a.Guess == b.Guess || math.Max(a.Rows, b.Rows) <= smallScanRows)
	})
}

const (
	// sizeRatio is the largest factor by which two estimates may differ and still share a plan.
	sizeRatio = 10
	// smallScanRows is the row count up to which the choice of access path does not matter.
	smallScanRows = 1000
)

// sizesDiffer reports whether two row estimates are too far apart to share a plan.
func sizesDiffer(a, b float64) bool {
	return math.Max(a, b) > smallScanRows && math.Max(a, b) > sizeRatio*math.Max(math.Min(a, b), 1)
}

// scanSizes returns the scans of a query whose estimates may depend on parameters.
func scanSizes(ctx *bind.Context, q *exec.Query) (sizes []scanSize) {
	if len(q.Parameters) == 0 || readsFirstRows(q) {
		return nil
	}
	var visit func(p physical.Node)
	visit = func(p physical.Node) {
		if l, ok := p.(*physical.Lookup); ok && l.Merged == nil && isAlwaysSmall(ctx, l.Index.Scan) {
			return
		}
		s, ok := p.(*physical.Scan)
		if ok && !s.Scan.Pseudo && !s.Scan.Table.Virtual && !isAlwaysSmall(ctx, s) {
			size := scanSize{scan: s.Scan, scanEstimate: estimateScan(ctx, s.Scan, q.Values())}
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

// readsFirstRows reports whether q only reads the first rows in the order of one key, and no condition outside that key could use
// another one. Such a plan, like that of a queue's consumer, suits ranges of any size.
func readsFirstRows(q *exec.Query) bool {
	keys, rows := onlyRead(q.Root)
	if keys == nil || len(q.Plans()) > 1 || keys.Path.First == 0 {
		return false
	}
	scan, filtered := rows.Scan, scalar.ColumnSet{}.With(rows.Scan.Conds...)
	for _, part := range keys.Path.Parts {
		delete(filtered, part.Col)
	}
	for _, index := range append([]*schema.Index{nil}, scan.Table.Indexes...) {
		for _, c := range access.KeyColumns(scan.Table, index) {
			if filtered[scan.ColumnAt(c.Offset)] {
				return false
			}
		}
	}
	return true
}

// onlyRead returns the scans of keys and of rows of a plan that reads one table once, and otherwise nil. They differ in an index
// lookup.
func onlyRead(p physical.Node) (keys, rows *physical.Scan) {
	for {
		if l, ok := p.(*physical.Lookup); ok && l.Merged == nil {
			return l.Index.Scan, l.Table.Scan
		}
		if s, ok := p.(*physical.Scan); ok {
			return s, s
		}
		if _, guards := p.(*physical.FirstRows); !guards && len(p.Inputs()) != 1 {
			return nil, nil
		}
		p = p.Inputs()[0]
	}
}

// isAlwaysSmall reports whether a scan returns few rows for any values in its conditions, as far as the statistics know.
func isAlwaysSmall(ctx *bind.Context, s *physical.Scan) bool {
	if most, ok := s.Path.RowsMost(); ok && most <= smallScanRows {
		return true
	}
	est := cost.NewEstimator(ctx.Schema)
	var prefix []*scalar.Column
	tuples := 1.0
	for _, step := range s.Path.Steps() {
		if step.Points == nil {
			break
		}
		for _, part := range step.Parts {
			prefix = append(prefix, part.Col)
		}
		tuples *= float64(len(step.Points))
		if most, ok := est.MostRowsOfValues(s.Scan, prefix); ok && most*tuples <= smallScanRows {
			return true
		}
	}
	return cost.CoversUnique(s.Scan.Table, cost.EquatedOffsets(s.Scan, s.Scan.Conds))
}

// handleBounds returns the constant lower and upper bounds that the conditions put on a signed integer handle.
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

// isNarrow reports whether the scan was planned for few rows and its handle range holds few rows for these values. It is a fast
// path that avoids estimating the scan again.
func (s *scanSize) isNarrow(values []datum.Datum) bool {
	if s.from == nil || s.to == nil || s.rows > smallScanRows {
		return false
	}
	from, to := s.from.ValueIn(values), s.to.ValueIn(values)
	if from.Kind() != datum.Int64 || to.Kind() != datum.Int64 {
		return false
	}
	return to.Int64() < from.Int64() || uint64(to.Int64())-uint64(from.Int64()) < smallScanRows
}

// estimateScan estimates the rows of a scan for the parameter values of an execution.
func estimateScan(ctx *bind.Context, s *logical.Scan, values []datum.Datum) (e scanEstimate) {
	bound := *s
	bound.Conds = make([]*scalar.Expr, len(s.Conds))
	for i, c := range s.Conds {
		bound.Conds[i] = c.Bind(values)
	}
	est := cost.NewEstimator(ctx.Schema)
	est.UseContext(ctx.Expr)
	est.Brief = true
	est.OnKeyColumn = func(c cost.ColumnEstimate) { e.columns = append(e.columns, c) }
	e.rows = est.Estimate(&bound).Rows
	return e
}

// estimatesMatch reports whether the scans of q have about the row estimates that the cached plan was made for.
func (r *Reusable) estimatesMatch(ctx *bind.Context, q *exec.Query) bool {
	for i := range r.sizes {
		s := &r.sizes[i]
		if s.isNarrow(q.Values()) {
			continue
		}
		if s.differs(estimateScan(ctx, s.scan, q.Values())) {
			return false
		}
	}
	return true
}
