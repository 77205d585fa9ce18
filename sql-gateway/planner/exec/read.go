package exec

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// read asks the session for a reader's rows; ranges nil means those of its path.
func (o *opener) read(p *physical.Reader, ranges []kvclient.KeyRange) (executor.Operator, error) {
	if ranges == nil && p.Grows() && !o.paceOf(p).applies() {
		return o.readGrowing(p)
	}
	if ranges == nil && p.Boundary != nil {
		var err error
		if ranges, err = o.rangesUpTo(p.Boundary); err != nil {
			return nil, err
		}
	}
	return o.readPlan(p, p.Child, p.Cols, ranges)
}

// rangesUpTo returns the ranges of a path that end with the ties of the last wanted row. It returns nil if all are needed.
func (o *opener) rangesUpTo(b *physical.Boundary) ([]kvclient.KeyRange, error) {
	rows, err := o.run(b.First, int(b.Count))
	if err != nil || len(rows) < int(b.Count) {
		return nil, err
	}
	path := o.bindPath(b.First.Scan.Path)
	upTo, ok := path.UpTo(rows[len(rows)-1], b.First.Order.Desc)
	if !ok {
		return nil, nil
	}
	ranges, _ := path.Ranges()
	return access.Intersect(ranges, []kvclient.KeyRange{upTo}), nil
}

// skipRanges returns the parts of all, the ranges of path, that its skip scan reads.
func (o *opener) skipRanges(prefixes *physical.Reader, path *access.Path, all []kvclient.KeyRange) ([]kvclient.KeyRange, error) {
	rows, err := o.run(prefixes, path.Skip.MaxRows+1)
	if err != nil || len(rows) > path.Skip.MaxRows {
		return all, err
	}
	if ranges, ok := path.SkipRanges(rows); ok {
		return ranges, nil
	}
	return all, nil
}

// readPlan asks for columns cols of a part of the reader's pushed plan, all of it or from the scan up to some operator.
func (o *opener) readPlan(p *physical.Reader, plan physical.Node, cols []*scalar.Column, ranges []kvclient.KeyRange) (executor.Operator, error) {
	req, err := o.request(p, plan, cols, ranges)
	if err != nil {
		return nil, err
	}
	if _, aggregates := plan.(*physical.Aggregate); len(req.Ranges) == 0 && !aggregates {
		return executor.NewValues(req.Fields), nil
	}
	perRow, err := o.budget.beginRead(p, plan, ranges)
	var op executor.Operator
	switch {
	case err != nil:
	case p.Apart:
		op, err = o.readApart(p, req)
	case p.ReadsHalves():
		op, err = o.readHalves(p, req)
	default:
		op, err = o.rt.Read(o.ctx, req)
	}
	if err != nil {
		return nil, err
	}
	return o.budget.meter(op, perRow), nil
}

// request describes what readPlan asks for.
func (o *opener) request(p *physical.Reader, plan physical.Node, cols []*scalar.Column, ranges []kvclient.KeyRange) (*ReadRequest, error) {
	var err error
	path, exact := p.Scan.Path, false
	if ranges == nil {
		path = o.bindPath(path)
		if ranges, exact = path.Ranges(); p.Prefixes != nil && len(ranges) > 0 {
			if ranges, err = o.skipRanges(p.Prefixes, path, ranges); err != nil {
				return nil, err
			}
		}
	}
	req := &ReadRequest{
		Table: path.Table, Index: path.Index, Ranges: ranges, Alone: o.breadth == oneRead, Joined: o.breadth == severalTables,
		Stats: o.stats.reader(p), Rows: plan.Basics().Rows, Scanned: scannedRows(p.Scan, plan),
		LookedUp: p.IsLookedUp(), Warn: o.warn, StopsEarly: path.First > 0 || endsInLimit(plan),
		Role: p.Scan.Scan.Locking(), NonLocking: p.Scan.Scan.NonLocking,
	}
	if exact {
		req.Records, _ = path.Records()
	}
	if needed := float64(o.paceOf(p).needed); needed > 0 {
		req.StopsEarly, req.Scanned = true, min(req.Scanned, needed*p.Scan.Rows/max(p.Rows, 1))
		if 2*float64(len(req.Records)) > 3*needed { // they would be read at once
			req.Records = nil
		}
	}
	req.KeepOrder = p.Scan.InKeyOrder || o.asRead && o.query.KeepsKeyOrder
	if p.Order != nil {
		req.KeepOrder, req.Desc = true, p.Order.Desc
	}
	unfiltered := exact && hasEnforcedFilter(plan) // a store seeks the first rows only if the limit is directly above the scan
	if err := o.shareDAG(req, p, plan, cols, unfiltered); err != nil || req.DAG != nil {
		return req, err
	}
	return req, o.addDAG(req, p, plan, cols, unfiltered)
}

func endsInLimit(plan physical.Node) bool {
	if p, ok := plan.(*physical.Project); ok {
		plan = p.Child
	}
	_, ok := plan.(*physical.Limit)
	return ok
}

// addDAG completes a request with a DAG of its own, and the rows of its receivers. unfiltered omits the scan's filter.
func (o *opener) addDAG(req *ReadRequest, p *physical.Reader, plan physical.Node, cols []*scalar.Column, unfiltered bool) error {
	list, err := o.pushed(plan)
	if err != nil {
		return err
	}
	req.DAG, req.Fields = o.dagRequest(list, placesOf(cols, plan)), physical.TypesOf(cols)
	if unfiltered {
		req.DAG.Executors = slices.Delete(list, 1, 2)
	}
	if req.Stats != nil {
		req.Stats.unfiltered = unfiltered
	}
	for _, f := range o.broadcastFilters(plan) {
		o.addKeyed(req, p.Scan, scalar.Ref(f.Column), f.Key, []*scalar.Column{f.Key.Col})
		req.Given = append(req.Given, o.keys[f])
	}
	if len(req.Given) > 0 {
		req.DAG.Flags |= executor.FlagWholePlans
		if req.Stats != nil {
			req.Stats.joined = executorsPerFilterJoin * len(req.Given)
		}
	}
	for _, j := range slices.Backward(physical.JoinsOf(plan)) {
		req.DAG.Flags |= executor.FlagWholePlans
		if b := o.received[j]; b != nil {
			for i, key := range j.LeftKeys {
				if !j.NullAware && !isShadowed(key, j) {
					o.addKeyed(req, p.Scan, key, j.RightKeys[i], j.Right.Basics().Cols)
				}
			}
			req.Given = append(req.Given, b)
		}
	}
	return nil
}

// hasEnforcedFilter reports whether plan is Limit(Select(Scan)) with a filter that exact ranges make redundant. The planner keeps
// such a filter if the ranges depend on outer references or subqueries.
func hasEnforcedFilter(plan physical.Node) bool {
	l, ok := plan.(*physical.Limit)
	if !ok {
		return false
	}
	s, ok := l.Child.(*physical.Select)
	if !ok || len(s.Filters) > 0 {
		return false
	}
	scan, ok := s.Child.(*physical.Scan)
	return ok && scan.Path.EnforcesAll(s.Conds)
}

// scannedRows estimates how many rows scan reads for a pushed plan. A limit above selections and projections stops it early.
func scannedRows(scan *physical.Scan, plan physical.Node) float64 {
	if scan.Path.Loose { // the gateway, for one, would read them all
		return scan.Path.Spanned
	}
	share := 1.0
	for {
		switch p := plan.(type) {
		case *physical.Scan:
			return scan.Rows * share
		case *physical.Limit:
			share = min(1, p.Rows/max(p.Child.Basics().Rows, 1))
		case *physical.Select, *physical.Project:
		default:
			return scan.Rows
		}
		plan = plan.Inputs()[0]
	}
}

// breadth is how much a plan reads.
type breadth uint8

const (
	severalTables breadth = iota // or perhaps so
	oneTable
	oneRead
)

func (q *Query) breadth() breadth {
	if len(q.Scalars) > 0 || len(q.Shared) > 0 {
		return severalTables
	}
	for p, b := q.Root, oneRead; ; p = p.Inputs()[0] {
		switch p := p.(type) {
		case *physical.Reader:
			if len(p.Joins()) > 0 || p.Exchanges() != nil {
				return severalTables
			}
			if p.Boundary != nil || p.Prefixes != nil {
				return oneTable
			}
			return b
		case *physical.Lookup:
			b = oneTable
		default:
			if len(p.Inputs()) != 1 {
				return severalTables
			}
		}
	}
}

// givesAsRead reports whether the rows of a reader pass through a plan one after another.
func (q *Query) givesAsRead() bool { return physical.PassingReader(q.Root) != nil }

// placesOf are the places of columns among those of a plan.
func placesOf(cols []*scalar.Column, plan physical.Node) []uint32 {
	at := scalar.OffsetsOf(plan.Basics().Cols)
	out := make([]uint32, len(cols))
	for i, c := range cols {
		out[i] = uint32(at[c])
	}
	return out
}

// pushed lists the executors of a pushed plan, the scan first.
func (o *opener) pushed(p physical.Node) ([]*tipb.Executor, error) {
	switch p := p.(type) {
	case *physical.Scan:
		return []*tipb.Executor{o.scan(p)}, nil
	case *physical.Join:
		return o.pushedJoin(p)
	case *physical.Exchange:
		return []*tipb.Executor{o.receiver(p)}, nil
	}
	list, err := o.pushed(p.Inputs()[0])
	if err != nil {
		return nil, err
	}
	e, err := o.describe(p, nil)
	if err != nil {
		return nil, err
	}
	if scan := list[0].TblScan; scan != nil && hasSmallPartitions(p) {
		scan.KeepOrder = new(true)
	}
	list = append(list, e)
	if s, ok := p.(*physical.Select); ok {
		return o.appendFilterJoins(list, s)
	}
	return list, nil
}

func (o *opener) scan(p *physical.Scan) *tipb.Executor {
	t := p.Path.Table
	cols := make([]*tipb.ColumnInfo, len(p.Scan.Cols))
	for i, off := range p.Scan.Offsets {
		cols[i] = t.ColumnInfo(off)
		if cols[i].Tp == column.TypeTimestamp {
			cols[i].Tp = p.Scan.Cols[i].Type.Tp // a DATETIME, where it is wanted as it is stored
		}
	}
	desc := p.Order != nil && p.Order.Desc
	if ix := p.Path.Index; ix != nil {
		e := o.executor(p, tipb.ExecType_TypeIndexScan)
		e.IdxScan = &tipb.IndexScan{TableId: t.ID, IndexId: ix.ID, Columns: cols, Desc: desc, PrimaryColumnIds: t.PrimaryIDs()}
		if ix.Unique {
			e.IdxScan.Unique = &ix.Unique
		}
		return e
	}
	e := o.executor(p, tipb.ExecType_TypeTableScan)
	keepOrder := p.Order != nil || p.InKeyOrder || o.asRead // who asks for no order is still used to that of the keys
	e.TblScan = &tipb.TableScan{TableId: t.ID, Columns: cols, Desc: desc, PrimaryColumnIds: t.PrimaryIDs(), KeepOrder: &keepOrder}
	if v := p.Vector; v != nil {
		e.TblScan.UsedColumnarIndexes = []*tipb.ColumnarIndexInfo{t.VectorIndexInfo(v.Index, v.Effort)}
	}
	return e
}

// hasSmallPartitions reports whether p is a top-N by partition that keeps much of its input. The workers of a parallel scan would
// each sort and send nearly all of their rows.
func hasSmallPartitions(p physical.Node) bool {
	const reductionMin = 1024
	s, ok := p.(*physical.Sort)
	return ok && s.TopN && s.Keys > 0 && reductionMin*s.Rows > s.Child.Basics().Rows
}

// bindPath fills outer references into a path's values.
func (o *opener) bindPath(p *access.Path) *access.Path {
	if len(o.binds) == 0 && len(o.query.Parameters) == 0 {
		return p
	}
	return p.Bind(func(e *scalar.Expr) *scalar.Expr { return o.folded(o.bind(e)) })
}

// folded is a key's value, or a comparison with one, that is computed where only constants are left of it: (SELECT MAX(id) FROM t) - 20. Where that
// fails, the condition itself does it for each row.
func (o *opener) folded(e *scalar.Expr) *scalar.Expr {
	if e.Kind != scalar.KindFunc || e.IsVolatile() {
		return e
	}
	columns := scalar.ColumnSet{}
	if columns.AddColumns(e); len(columns) > 0 {
		if len(e.Args) != 2 || !e.Args[0].IsCol() {
			return e
		}
		value := o.folded(e.Args[1])
		if value == e.Args[1] {
			return e
		}
		own := *e
		own.Args = []*scalar.Expr{e.Args[0], value}
		return &own
	}
	pb, err := e.Pb(nil)
	if err != nil {
		return e
	}
	quiet := *o.env.Expr
	quiet.Warnings = &expr.Warnings{}
	arr, err := expr.EvalConst(pb, &quiet)
	if err != nil {
		return e
	}
	return scalar.Const(datum.FromColumn(arr, 0, e.Type).Clone(), e.Type)
}

// constant evaluates an expression without columns.
func (o *opener) constant(e *scalar.Expr) (datum.Datum, error) {
	e = o.bind(e)
	if e.IsConst() {
		return e.Peek(), nil
	}
	pb, err := e.Pb(nil)
	if err != nil {
		return datum.Datum{}, err
	}
	arr, err := expr.EvalConst(pb, o.env.Expr)
	if err != nil {
		return datum.Datum{}, err
	}
	return datum.FromColumn(arr, 0, e.Type).Clone(), nil
}
