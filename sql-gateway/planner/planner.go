// Package planner turns parsed statements into plans that run. A statement goes through these packages:
//
//	bind       names resolved, types inferred: a logical plan
//	rewrite    the same rows with less work
//	physical   operators, and where they run
//	exec       the plan runs, and says what it did
//
// All of them speak of expressions (scalar), of logical nodes (logical), of estimates (cost) and of ways to read a table (access).
//
// Optimize plans a statement, exec.Query.Open runs the plan. bind.BuildScalar translates single expressions. Errors that a client
// should see are *sqlerr.Error with MySQL's code.
package planner

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/rewrite"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Plan is a planned statement: the query that gives its rows, and what is to happen to them.
type Plan struct {
	*exec.Query
	// Tables are those whose rows an UPDATE or DELETE changes.
	Tables []bind.DMLTable
	// Source are columns behind those of Fields: ON DUPLICATE KEY UPDATE of an INSERT ... SELECT reads them.
	Source []logical.Field
	// Instants locates the UTC values of the TIMESTAMPs that the statement may copy. They are the last columns.
	Instants bind.Instants
	// Reads are the IDs of the tables that a change reads itself, and Functions the stored functions that it calls.
	Reads     []int64
	Functions []string
	// Calls are the calls of those functions that the query makes, as opposed to the assignments.
	Calls []bind.Call
}

// HasInstants reports whether the output has the UTC value of a TIMESTAMP.
func (p *Plan) HasInstants() bool {
	return slices.ContainsFunc(p.Root.Basics().Cols, func(c *scalar.Column) bool { return c.InUTC })
}

// Optimize plans a statement that reads rows: a SELECT, set operation, VALUES or TABLE statement, an UPDATE, DELETE or INSERT ... SELECT.
func Optimize(ctx *bind.Context, stmt ast.Node) (*Plan, error) { return optimize(ctx, stmt, nil) }

// optimize plans a statement, and its fallback if it needs one.
func optimize(ctx *bind.Context, stmt ast.Node, try Trial) (*Plan, error) {
	ctx.AssumesLowHandles = true
	p, err := planStatement(ctx, stmt, try)
	ctx.AssumesLowHandles = false
	if err != nil || !p.Optimistic && p.LowHandles == nil {
		return p, err
	}
	cautious := *ctx
	cautious.RowByRow = p.Optimistic
	fallback, err := planStatement(&cautious, stmt, try)
	if err != nil {
		return nil, err
	}
	p.Fallback = fallback.Query
	return p, nil
}

func planStatement(ctx *bind.Context, stmt ast.Node, try Trial) (*Plan, error) {
	switch stmt := stmt.(type) {
	case *ast.SelectStmt:
		return planQuery(ctx, stmt, try)
	case *ast.InsertStmt:
		if stmt.Select == nil {
			return nil, sqlerr.NotSupported("a plan of INSERT ... VALUES")
		}
		return planInsert(ctx, stmt, try)
	case *ast.UpdateStmt:
		c, err := bind.Update(ctx, stmt)
		return planChange(c, err, try)
	case *ast.DeleteStmt:
		c, err := bind.Delete(ctx, stmt)
		return planChange(c, err, try)
	case ast.ResultSetNode:
		return planQuery(ctx, stmt, try)
	default:
		return nil, sqlerr.NotSupported("a plan of %T", stmt)
	}
}

func planQuery(ctx *bind.Context, stmt ast.ResultSetNode, try Trial) (*Plan, error) {
	b, err := bind.Query(ctx, stmt)
	if err != nil {
		return nil, err
	}
	if ctx.Stored {
		keepDigits(b)
	}
	var instants bind.Instants
	if ctx.Exported {
		instants = addAllInstants(b)
	}
	q, err := plan(b, try)
	return &Plan{Query: q, Instants: instants}, err
}

// addAllInstants adds the UTC values of all TIMESTAMPs in the output.
func addAllInstants(b *bind.Bound) bind.Instants {
	positions := make([]int, len(b.Cols))
	for i := range positions {
		positions[i] = i
	}
	return b.AddInstants(positions)
}

// planInsert plans the query of an INSERT ... SELECT. See bind.InsertSource.
func planInsert(ctx *bind.Context, stmt *ast.InsertStmt, try Trial) (*Plan, error) {
	b, source, err := bind.InsertSource(ctx, stmt)
	if err != nil {
		return nil, err
	}
	keepDigits(b)
	b.Changes = true
	instants, calls := addAllInstants(b), b.Calls()
	q, err := plan(b, try)
	if err != nil {
		return nil, err
	}
	q.KeepsKeyOrder = true
	return &Plan{Query: q, Source: source, Instants: instants, Reads: b.Reads, Functions: b.Exprs.Functions, Calls: calls}, nil
}

// keepDigits has quotients and averages come with all digits that were computed.
func keepDigits(b *bind.Bound) {
	b.Cols = slices.Clone(b.Cols)
	for i := range b.Fields {
		if exact := b.Cols[i].Exact; exact != nil {
			b.Cols[i], b.Fields[i].Type = exact, exact.Type
		}
	}
}

func planChange(c *bind.Change, err error, try Trial) (*Plan, error) {
	if err != nil {
		return nil, err
	}
	calls := c.Rows.Calls()
	c.Rows.Changes = true
	q, err := plan(c.Rows, try)
	if err != nil {
		return nil, err
	}
	q.KeepsKeyOrder = true
	return &Plan{
		Query: q, Tables: bind.Assign(new(bind.TableRoom), c.Tables, q.Values()), Instants: c.Instants,
		Reads: c.Rows.Reads, Functions: c.Rows.Exprs.Functions, Calls: calls,
	}, nil
}

// optimizer takes the logical plans of a statement to physical ones.
type optimizer struct {
	*rewrite.Rewriter
	physical *physical.Planner
	shared   []*physical.SharedPlan // in the order of planning
}

func newOptimizer(b *bind.Bound) *optimizer {
	paths := access.NewFinder(cost.NewEstimator(b.Context.Schema), b.Context.Expr)
	if b.Context.Keys != nil && hasChoice(b) {
		paths.CountWith(b.Context.Keys.CountKeys)
	}
	paths.AssumesLowHandles = b.Context.AssumesLowHandles
	changes := b.Changes || b.Context.Expr.Flags&(dag.FlagInInsert|dag.FlagInUpdateOrDelete) != 0
	paths.LocksSources = changes || b.Context.LocksSources
	paths.LocksRanges = b.Context.RangeLocks && (b.Locks || paths.LocksSources)
	r := &rewrite.Rewriter{Builder: b.Exprs, Finder: paths, Hints: b.Hints, Underestimate: b.Context.Underestimate}
	if b.Context.Records != nil {
		r.Records = b.Context.Records.SampleRecords
	}
	if invariants.Enabled || !r.Enabled(optimization.SizeThresholds) {
		r.Validator = new(logical.Validator)
	}
	p := physical.NewPlanner(b.Exprs, paths, b.Hints)
	p.RoundsSums = b.Context.ShowsRequests
	return &optimizer{Rewriter: r, physical: p}
}

// hasChoice reports whether there are several ways to run a statement: it reads more than one table, or one that has indexes.
func hasChoice(b *bind.Bound) bool {
	scans, indexes := 0, 0
	var visit func(n logical.Node)
	visit = func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok {
			scans++
			indexes += len(s.Table.Indexes)
			if s.Table.CommonHandle {
				indexes--
			}
		}
		for _, in := range n.Inputs() {
			visit(in)
		}
	}
	visit(b.Node)
	return scans > 1 || indexes > 0 || len(b.Scalars) > 0
}

// plan optimizes a bound statement and its subqueries.
func plan(b *bind.Bound, try Trial) (*exec.Query, error) {
	if err := useViews(b); err != nil {
		return nil, err
	}
	return planBound(b, try)
}

// planBound is plan without regard to materialized views.
func planBound(b *bind.Bound, try Trial) (*exec.Query, error) {
	o := newOptimizer(b)
	subqueries := newSubqueryTrials(try, b.Exprs)
	if subqueries != nil && len(b.Scalars) > 0 {
		o.Outer = subqueries
	}
	q := &exec.Query{Fields: b.Fields, Ctx: b.Exprs.Ctx}
	q.Locks, q.SkipsLocked, q.Defers, q.StrictResult = b.Locks, b.SkipsLocked, b.Defers, b.StrictResult
	q.MaySkipUnlocked = b.MaySkipUnlocked
	o.restrictShared(b)
	for _, s := range b.Scalars {
		p, err := o.optimize(s.Node, s.Cols)
		if err != nil {
			return nil, err
		}
		planned := &physical.ScalarPlan{ScalarSubquery: s, Plan: p}
		q.Scalars = append(q.Scalars, planned)
		subqueries.add(planned, s.Node)
	}
	p, err := o.optimize(b.Node, b.Cols)
	if err != nil {
		return nil, err
	}
	q.Shared, q.Root, q.Parameters = o.shared, p, b.Exprs.Params
	q.Optimistic, q.LowHandles, q.Contested = o.JoinedFallible, o.LowHandles, o.Contested
	q.Restartable = !b.Locks && !b.Exprs.Acts && len(b.Exprs.Functions) == 0 && exec.ChecksBeforeFirstRow(p)
	for _, p := range q.Plans() {
		for _, warning := range o.physical.UnusedVectorIndexes(p) {
			b.Warn(warning)
		}
	}
	q.Values() // before others share the plan
	return q, nil
}

// restrictShared has shared queries give no rows and columns that none of their uses wants.
func (o *optimizer) restrictShared(b *bind.Bound) {
	roots := []logical.Node{b.Node}
	for _, s := range b.Scalars {
		roots = append(roots, s.Node)
	}
	if slices.ContainsFunc(roots, hasShared) {
		wanted := scalar.SetOf(b.Cols)
		for _, s := range b.Scalars {
			wanted.Add(s.Cols)
		}
		if o.Enabled(optimization.CTEPredicatePushdown) {
			rewrite.RestrictShared(roots)
		}
		if o.Enabled(optimization.CTEColumnPruning) {
			rewrite.PruneShared(roots, wanted)
		}
	}
}

func hasShared(n logical.Node) bool {
	_, ok := n.(*logical.Shared)
	return ok || slices.ContainsFunc(n.Inputs(), hasShared)
}

// optimize takes a logical plan to the physical one that gives cols.
func (o *optimizer) optimize(query logical.Node, cols []*scalar.Column) (physical.Node, error) {
	n, err := o.placeShared(query)
	if err != nil {
		return nil, err
	}
	if n, err = o.Rewrite(n, cols); err != nil {
		return nil, err
	}
	if n, err = o.materializeFiles(n, false); err != nil {
		return nil, err
	}
	o.Known[query] = o.Estimate(n) // for others that refer to it
	p, err := o.physical.Plan(n)
	if err != nil {
		return nil, err
	}
	p = o.physical.Distribute(o.physical.Pace(o.physical.Arrange(p, cols)))
	o.Validator.Check("the choice of operators", func() error { return physical.Validate(p, cols, logical.FreeColumns(n)) })
	return p, o.Validator.Err()
}

// placeShared puts shared queries with one reference in its place, and plans the others.
func (o *optimizer) placeShared(n logical.Node) (logical.Node, error) {
	if s, ok := n.(*logical.Shared); ok {
		if s.Q.Inlined() {
			return o.placeShared(s.Q.Node)
		}
		return n, o.planShared(s.Q)
	}
	var err error
	logical.MapInputs(n, func(c logical.Node) logical.Node {
		if err == nil {
			c, err = o.placeShared(c)
		}
		return c
	})
	return n, err
}

func (o *optimizer) planShared(q *logical.SharedQuery) error {
	if o.physical.Shared[q] != nil {
		return nil
	}
	p, err := o.optimize(q.Node, q.Cols)
	if err != nil {
		return err
	}
	q.Rows = p.Basics().Rows
	plan := &physical.SharedPlan{SharedQuery: q, Plan: p}
	o.physical.Shared[q] = plan
	o.shared = append(o.shared, plan)
	return nil
}

// ExprMode converts the parser's SQL mode to the representation in DAG requests. The bits are the same except for
// ALLOW_INVALID_DATES.
func ExprMode(mode mysql.SQLMode) uint64 {
	bits := uint64(mode) & (1<<32 - 1)
	if mode.HasAllowInvalidDatesMode() {
		bits |= dag.ModeAllowInvalidDates
	}
	return bits
}
