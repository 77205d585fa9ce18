package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// opener makes the operators of a plan. Operators that tipb can describe become one tipb tree, which executor.Build
// assembles; the others are its leaves.
//
// binds holds the constants that outer references stand for: results of scalar subqueries, and in the right side of an
// apply the columns of the left row.
type opener struct {
	ctx   context.Context
	rt    Runtime
	env   *executor.Env
	plan  *scalar.Context
	binds map[*scalar.Column]*scalar.Expr
	// usesBinds is set when an expression takes a value of binds. It is nil except for ExplainDAG.
	usesBinds *bool
	// filters are the key lists of the joins above.
	filters map[*physical.KeyFilter]*scalar.Expr
	// keys are those of filters that have too many for a list.
	keys    map[*physical.KeyFilter]*executor.Broadcast
	shared  map[*physical.SharedPlan]*sharedRows
	working workingRows
	step    *stepBlock                         // the innermost recursive block that the plan is in
	parts   map[*logical.Part][]executor.Batch // of the batched joins that the plan is in
	query   *Query
	// batch is the node of a batched key access that is being read, in batchRanges. fetched are its rows for the current run.
	batch       physical.Node
	batchRanges []kvclient.KeyRange
	fetched     *fetchedRows
	// received are the build sides of pushed joins, once they are known.
	received map[*physical.Join]*executor.Broadcast
	stats    *RunStats
	leaves   map[*tipb.Executor]leaf
	varies   *bool // see Compiled; usually nil
	size     *int  // operators in the tree that is being made
	deferred *deferredErrors
	defers   bool // expressions may raise deferred errors
	breadth  breadth
	// warn is ReadRequest.Warn for the plans below an exchange.
	warn func([]*tipb.Error)
	// budget is that of the innermost physical.FirstRows that may give up the plan, or nil.
	budget *budget
	// noExchange runs stages in the gateway, after an exchange above them has failed.
	noExchange bool
	// takesAll is set below an operator that reads a paced node to its end after all.
	takesAll bool
	asRead   bool // rows leave the plan in the order in which that reader gives them
}

// Open builds the operators of a plan. Scalar subqueries run here. If the Runtime's Env collects statistics, ExplainRows
// shows those of the last run for a RunStats of nothing.
func (q *Query) Open(ctx context.Context, rt Runtime) (executor.Operator, error) {
	var stats *RunStats
	if root := rt.Env().Stats; root != nil {
		stats = &RunStats{root: root, execs: map[physical.Node][]*tipb.Executor{}, inner: map[physical.Node][]*tipb.Executor{}, readers: map[*physical.Reader]*ReaderStats{}}
		q.measured = stats
	}
	switch high, err := q.hasHighHandles(ctx, rt); {
	case err != nil:
		return nil, err
	case high:
		q.found = nil
		return q.Fallback.Open(ctx, rt)
	}
	op, err := q.open(ctx, rt, stats)
	if q.Fallback == nil || !q.Optimistic {
		return op, err
	}
	if _, ok := evaluationCode(err); ok { // small reads run at once
		q.found = nil
		return q.Fallback.Open(ctx, rt)
	}
	if err != nil {
		return nil, err
	}
	return &fallbackOp{Operator: op, query: q, rt: rt}, nil
}

func (q *Query) opener(ctx context.Context, rt Runtime, stats *RunStats) *opener {
	env := rt.Env()
	if stats != nil {
		env = new(*env)
		env.Stats = stats.root
	}
	q.found = nil
	o := &opener{
		query: q, ctx: ctx, rt: rt, env: env, plan: q.Ctx, stats: stats,
		shared: map[*physical.SharedPlan]*sharedRows{}, defers: q.Defers,
	}
	if len(q.Scalars) > 0 {
		o.binds = map[*scalar.Column]*scalar.Expr{}
		o.serveSubqueries()
	}
	if q.compiled == nil && !env.Expr.Enabled(optimization.SizeThresholds) {
		q.compiled = q.Compile() // without waiting for a second execution
	}
	if c := q.compiled; c != nil {
		o.breadth, o.asRead = c.breadth, c.asRead
	} else {
		o.breadth, o.asRead = q.breadth(), q.givesAsRead()
	}
	if q.Defers || len(q.Scalars) > 0 {
		o.deferred = new(deferredErrors)
	}
	return o
}

func (q *Query) open(ctx context.Context, rt Runtime, stats *RunStats) (executor.Operator, error) {
	o := q.opener(ctx, rt, stats)
	op, err := o.openRoot(q)
	switch {
	case err != nil:
		if releaseErr := o.releaseShared(); releaseErr != nil {
			err = errors.Join(err, releaseErr)
		}
	case len(q.Shared) > 0:
		op = &releaseOp{op, o}
	}
	return op, err
}

func (o *opener) openRoot(q *Query) (executor.Operator, error) {
	if err := o.scalars(q); err != nil {
		return nil, err
	}
	open := o.open
	if _, computes := q.Root.(*physical.Project); computes && q.StrictResult {
		open = o.openStrictly
	}
	op, err := open(q.Root)
	if err != nil || !o.defers {
		return op, o.restore(err)
	}
	return &restoringOp{op, o.deferred}, nil
}

// openStrictly opens a projection in which a loss of data is an error. Its input keeps the context of the statement.
func (o *opener) openStrictly(p physical.Node) (executor.Operator, error) {
	sub, input := o.forTree(), p.Inputs()[0]
	tree, err := sub.describe(p, sub.leaf(input, func() (executor.Operator, error) { return o.open(input) }))
	if err != nil {
		return nil, err
	}
	sub.env = new(*o.env)
	sub.env.Expr = new(*o.env.Expr)
	sub.env.Expr.EvaluateStrictly()
	return sub.build(tree, nil)
}

// scalars runs the scalar subqueries, except those that run on demand.
func (o *opener) scalars(q *Query) error {
	for _, s := range q.Scalars {
		if s.OnDemand {
			continue
		}
		if err := o.scalar(s); err != nil {
			if err = o.deferScalar(s, err); err != nil {
				return err
			}
		}
	}
	return nil
}

// open builds the operators of p.
func (o *opener) open(p physical.Node) (executor.Operator, error) { return o.openColumns(p, nil) }

// openColumns is open for a consumer that uses only the columns at some offsets, or all if used is nil.
func (o *opener) openColumns(p physical.Node, used []uint32) (executor.Operator, error) {
	if o.env.Stats == nil && used == nil && needsNoTree(p) && !o.step.isResident(p) {
		return o.root(p)
	}
	switch t, err := o.sharedTree(p); {
	case err != nil:
		return nil, err
	case t != nil:
		return o.start(t)
	}
	sub := o.forTree()
	tree, err := sub.ownTree(p)
	if err != nil {
		return nil, err
	}
	return sub.build(tree, used)
}

// needsNoTree reports whether the tree of p would be one leaf, which root opens.
func needsNoTree(p physical.Node) bool {
	switch p := p.(type) {
	case *physical.Reader, *physical.Lookup:
		return true
	case *physical.Join:
		return p.Lookup != nil && len(p.Filters) == 0
	}
	return false
}

// build makes the operators of a tree whose leaves o has; see openColumns for used.
func (o *opener) build(tree *tipb.Executor, used []uint32) (executor.Operator, error) {
	openLeaf := func(e *tipb.Executor) (executor.Operator, error) {
		open := o.leaves[e].open
		if open == nil {
			return nil, fmt.Errorf("planner: executor %s without an operator", e.Tp)
		}
		return open()
	}
	if used == nil {
		return executor.Build(tree, openLeaf, o.env)
	}
	return executor.BuildOutput(tree, used, openLeaf, o.env)
}

// forTree returns a copy of o that begins a new tree.
func (o *opener) forTree() *opener {
	sub := *o
	sub.leaves, sub.size = map[*tipb.Executor]leaf{}, new(int)
	return &sub
}

// leaf is a node whose operator executor.Build gets from the opener.
type leaf struct {
	node physical.Node
	open func() (executor.Operator, error)
}

// with opens further binds for the right side of an apply.
func (o *opener) with(binds map[*scalar.Column]*scalar.Expr) *opener {
	sub := *o
	sub.binds = make(map[*scalar.Column]*scalar.Expr, len(o.binds)+len(binds))
	maps.Copy(sub.binds, o.binds)
	for c, e := range binds {
		sub.binds[c] = e
	}
	return &sub
}

// scalar runs a scalar subquery and binds its results.
func (o *opener) scalar(s *physical.ScalarPlan) error {
	rows, err := o.run(s.Plan, 2)
	if err != nil {
		return err
	}
	switch {
	case s.Exists:
		found := int64(min(len(rows), 1))
		o.binds[s.Out[0]] = scalar.WithNotNull(scalar.IntConst(found))
		return nil
	case len(rows) > 1:
		return sqlerr.New(mysql.ErrSubqueryNo1Row)
	}
	for i, c := range s.Out {
		d := datum.Datum{}
		if len(rows) == 1 {
			d = rows[0][i]
		}
		o.binds[c] = scalar.Const(d, c.Type)
	}
	return nil
}

// run gives the first rows of a plan, at most limit. It fails if they do not fit in the memory of the query.
func (o *opener) run(p physical.Node, limit int) (rows [][]datum.Datum, err error) {
	op, err := o.open(p)
	if err != nil {
		return nil, err
	}
	defer func() {
		if cerr := op.Close(); err == nil {
			err = cerr
		}
	}()
	fields := op.Fields()
	var charged, uncharged int64
	defer func() { o.env.Memory.Shrink(charged) }()
	for len(rows) < limit {
		if uncharged > maxLateralBytes {
			if err := o.env.Memory.Grow(uncharged); err != nil {
				return nil, err
			}
			charged, uncharged = charged+uncharged, 0
		}
		b, err := op.Next(o.ctx)
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		for i := 0; i < b.Len() && len(rows) < limit; i++ {
			rows = append(rows, rowOf(b, b.Row(i), fields))
			uncharged += rowsSize(rows[len(rows)-1])
		}
	}
	return rows, nil
}

func rowOf(b executor.Batch, i int, fields []*tipb.FieldType) []datum.Datum {
	row := make([]datum.Datum, len(b.Cols))
	for k, c := range b.Cols {
		row[k] = datum.FromColumn(c, i, fields[k]).Clone()
	}
	return row
}

// bind gives an expression the values of parameters and outer references.
func (o *opener) bind(e *scalar.Expr) *scalar.Expr {
	valued := e.Bind(o.query.Values())
	bound := valued.Substitute(o.binds)
	if bound != valued && o.usesBinds != nil {
		*o.usesBinds = true
	}
	if bound != e {
		o.noteVariation()
	}
	return bound
}

func (o *opener) bindAll(list []*scalar.Expr) []*scalar.Expr {
	out := make([]*scalar.Expr, len(list))
	for i, e := range list {
		out[i] = o.bind(e)
	}
	return out
}

// exprs translates expressions over the columns of an operator's input.
func (o *opener) exprs(list []*scalar.Expr, input []*scalar.Column) ([]*tipb.Expr, error) {
	offsets := usedOffsets(list, input)
	out := make([]*tipb.Expr, len(list))
	for i, e := range list {
		var err error
		if out[i], err = o.bind(e).Pb(offsets); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// usedOffsets returns the positions in input of at least those columns that list refers to. Each join in a chain has a few keys
// among the columns of all tables before it.
func usedOffsets(list []*scalar.Expr, input []*scalar.Column) map[*scalar.Column]int {
	const few = 4
	if len(list) > few || slices.ContainsFunc(list, func(e *scalar.Expr) bool { return !e.IsCol() }) {
		return scalar.OffsetsOf(input)
	}
	offsets := map[*scalar.Column]int{}
	for _, e := range list {
		if at := slices.Index(input, e.Col); at >= 0 {
			offsets[e.Col] = at
		}
	}
	return offsets
}

// treeMax bounds the operators in one tree, beside the other sides of their joins. What goes beyond is a tree of its own, a leaf of this
// one: package executor builds trees of 100 executors at most, and a join of 60 tables has more.
const treeMax = 45

// tree describes p and what is below it.
func (o *opener) tree(p physical.Node) (*tipb.Executor, error) {
	if o.varies != nil {
		return o.invariantTree(p)
	}
	switch t, err := o.sharedTree(p); {
	case err != nil:
		return nil, err
	case t != nil:
		return o.leaf(p, func() (executor.Operator, error) { return o.start(t) }), nil
	}
	return o.ownTree(p)
}

// ownTree is tree with a new operator for p.
func (o *opener) ownTree(p physical.Node) (*tipb.Executor, error) {
	if *o.size++; *o.size > expr.Threshold(o.env.Expr, treeMax, 4) {
		return o.leaf(p, func() (executor.Operator, error) {
			op, err := o.open(p)
			if err == nil {
				o.stats.noteInner(p)
			}
			return op, err
		}), nil
	}
	switch p := p.(type) {
	case *physical.Join:
		if o.step.isResident(p) {
			return o.leaf(p, func() (executor.Operator, error) { return o.residentJoin(p) }), nil
		}
		if len(p.Filters) > 0 {
			return o.leaf(p, func() (executor.Operator, error) { return &filterJoinOp{gatheredJoin: o.gatheredJoin(p)}, nil }), nil
		}
		if p.Lookup == nil {
			return o.join(p)
		}
	case *physical.Select:
		if physical.NeverHolds(o.bindAll(p.Conds)) { // a scalar subquery has decided for all rows
			return o.leaf(p, func() (executor.Operator, error) { return executor.NewValues(p.Types()), nil }), nil
		}
		if v, ok := p.Child.(*physical.Virtual); ok {
			o.noteVariation() // the leaf is not that of v alone
			open := func() (executor.Operator, error) { return o.virtual(v, o.nameFilter(v, o.bindAll(p.Conds))) }
			return o.describe(p, o.leaf(v, open))
		}
		child, err := o.tree(p.Child)
		if err != nil {
			return nil, err
		}
		return o.describe(p, child)
	case *physical.Sort:
		if p.Merges {
			return o.mergedStage(p), nil
		}
		child, err := o.tree(p.Child)
		if err != nil {
			return nil, err
		}
		if p.Ranked {
			return o.ranked(p, child)
		}
		return o.describe(p, child)
	case *physical.Project, *physical.Aggregate, *physical.Window, *physical.Expand:
		if x, ok := p.(*physical.Expand); ok && x.Steps != nil {
			return o.rollup(x)
		}
		child, err := o.tree(p.Inputs()[0])
		if err != nil {
			return nil, err
		}
		if a, ok := p.(*physical.Aggregate); ok && a.Streams {
			return o.orderedAggregation(a, child)
		}
		return o.describe(p, child)
	case *physical.Limit:
		if f := o.fetched; f != nil && f.of == p {
			return o.leaf(p, f.open), nil
		}
		if p.Found == logical.FoundAll {
			return o.leaf(p, func() (executor.Operator, error) { return o.countAll(p) }), nil
		}
		child, err := o.tree(p.Child)
		if err != nil {
			return nil, err
		}
		if p.Offset == 0 {
			return o.describe(p, child)
		}
		return o.skip(p, child)
	}
	return o.leaf(p, func() (executor.Operator, error) { return o.root(p) }), nil
}

// leaf enters an operator that Build gets from us.
func (o *opener) leaf(p physical.Node, make func() (executor.Operator, error)) *tipb.Executor {
	e := o.executor(p, tipb.ExecType_TypeExchangeReceiver)
	o.leaves[e] = leaf{p, make}
	return e
}

func (o *opener) executor(p physical.Node, tp tipb.ExecType) *tipb.Executor {
	id := physical.ExplainID(p)
	e := &tipb.Executor{Tp: tp, ExecutorId: &id}
	o.stats.note(p, e)
	return e
}

// skip drops the rows before a LIMIT's offset.
func (o *opener) skip(p *physical.Limit, child *tipb.Executor) (*tipb.Executor, error) {
	return o.over(p, child, func(in executor.Operator, _ *executor.Env) (executor.Operator, error) {
		return o.limited(p, in), nil
	}), nil
}

// limited applies the offset and count of p to in.
func (o *opener) limited(p *physical.Limit, in executor.Operator) executor.Operator {
	op := &skipOp{Operator: in, skip: p.Offset, left: p.Count}
	if p.Found == logical.FoundSkipped {
		o.query.found = &op.passed
	}
	return op
}

// ranked sorts the rows that are wanted up to a rank.
func (o *opener) ranked(p *physical.Sort, child *tipb.Executor) (*tipb.Executor, error) {
	by, err := o.byItems(p.By, p.Child.Basics().Cols)
	if err != nil {
		return nil, err
	}
	return o.over(p, child, func(in executor.Operator, env *executor.Env) (executor.Operator, error) {
		return executor.NewRanked(by, p.Keys, p.Count, p.Dense, in, env)
	}), nil
}

// over is a leaf of an operator over the one that child describes.
func (o *opener) over(
	p physical.Node, child *tipb.Executor, make func(executor.Operator, *executor.Env) (executor.Operator, error),
) (own *tipb.Executor) {
	sub := *o
	return o.leaf(p, func() (executor.Operator, error) {
		in, err := executor.Build(child, func(e *tipb.Executor) (executor.Operator, error) { return sub.leaves[e].open() }, o.env)
		if err != nil {
			return nil, err
		}
		op, err := make(in, o.env.For(own))
		if err != nil {
			return nil, errors.Join(err, in.Close())
		}
		return op, nil
	})
}

// describe makes the executor of an operator that runs on either side.
func (o *opener) describe(p physical.Node, child *tipb.Executor) (*tipb.Executor, error) {
	var err error
	switch p := p.(type) {
	case *physical.Select:
		e := o.executor(p, tipb.ExecType_TypeSelection)
		conds, err := o.exprs(o.conditions(p), p.Child.Basics().Cols)
		if e.Selection = (&tipb.Selection{Conditions: conds}); p.Groups {
			e.Selection = executor.OfWholeGroups(conds)
		}
		e.Selection.Child = child
		return e, err
	case *physical.Project:
		e := o.executor(p, tipb.ExecType_TypeProjection)
		e.Projection = &tipb.Projection{Child: child}
		e.Projection.Exprs, err = o.exprs(p.Exprs, p.Child.Basics().Cols)
		return e, err
	case *physical.Aggregate:
		return o.aggregation(p, child)
	case *physical.Window:
		return o.window(p, child)
	case *physical.Expand:
		return o.expand(p, child)
	case *physical.Sort:
		by, err := o.byItems(p.By, p.Child.Basics().Cols)
		if p.TopN {
			e := o.executor(p, tipb.ExecType_TypeTopN)
			e.TopN = &tipb.TopN{Child: child, Limit: p.Count}
			if err == nil {
				e.TopN.PartitionBy, e.TopN.OrderBy = by[:p.Keys], by[p.Keys:]
			}
			return e, err
		}
		e := o.executor(p, tipb.ExecType_TypeSort)
		e.Sort = &tipb.Sort{Child: child, ByItems: by}
		return e, err
	case *physical.Limit:
		e := o.executor(p, tipb.ExecType_TypeLimit)
		e.Limit = &tipb.Limit{Child: child, Limit: p.Count}
		return e, nil
	case *physical.GroupLimit:
		e := o.executor(p, tipb.ExecType_TypeLimit)
		e.Limit = &tipb.Limit{Child: child, Limit: p.Count}
		e.Limit.PartitionBy, err = o.byItems(p.By(), p.Child.Cols)
		return e, err
	}
	return nil, sqlerr.NotSupported("%T in a pushed plan", p)
}

func (o *opener) byItems(by []logical.OrderItem, input []*scalar.Column) ([]*tipb.ByItem, error) {
	exprs, err := o.exprs(physical.OrderExprs(by), input)
	if err != nil {
		return nil, err
	}
	return orderedBy(by, exprs), nil
}

// orderedBy puts the items of an order together with their expressions.
func orderedBy(by []logical.OrderItem, exprs []*tipb.Expr) []*tipb.ByItem {
	out := make([]*tipb.ByItem, len(by))
	for i := range by {
		out[i] = &tipb.ByItem{Expr: exprs[i], Desc: by[i].Desc}
	}
	return out
}

func (o *opener) aggregation(p *physical.Aggregate, child *tipb.Executor) (*tipb.Executor, error) {
	e := o.executor(p, tipb.ExecType_TypeAggregation)
	if p.IsLoose() {
		e.Tp = tipb.ExecType_TypeStreamAgg
	}
	var err error
	if e.Aggregation, err = o.groups(p); err == nil {
		e.Aggregation.Child = child
	}
	return e, err
}

// groups describes the keys and functions of a grouping.
func (o *opener) groups(p *physical.Aggregate) (*tipb.Aggregation, error) {
	g := &tipb.Aggregation{}
	input := p.Child.Basics().Cols
	var err error
	if g.GroupBy, err = o.exprs(p.Keys, input); err != nil {
		return nil, err
	}
	var args []*scalar.Expr // of all functions, which may be thousands over as many columns
	for _, f := range p.Aggs {
		args = append(append(args, f.Args...), physical.OrderExprs(f.OrderBy)...)
	}
	exprs, err := o.exprs(args, input)
	if err != nil {
		return nil, err
	}
	for _, f := range p.Aggs {
		mode := p.Mode
		fe := &tipb.Expr{Tp: f.Tp, FieldType: f.Out.Type, HasDistinct: f.Distinct && mode == tipb.AggFunctionMode_CompleteMode, AggFuncMode: &mode}
		fe.Val = f.Description
		n := len(f.Args)
		fe.Children, fe.OrderBy = exprs[:n:n], orderedBy(f.OrderBy, exprs[n:])
		exprs = exprs[n+len(f.OrderBy):]
		g.AggFunc = append(g.AggFunc, fe)
	}
	return g, nil
}

var joinTypes = [...]tipb.JoinType{
	logical.JoinInner: tipb.JoinType_TypeInnerJoin, logical.JoinLeft: tipb.JoinType_TypeLeftOuterJoin, logical.JoinFull: executor.FullOuterJoin,
	logical.JoinSemi: tipb.JoinType_TypeSemiJoin, logical.JoinAnti: tipb.JoinType_TypeAntiSemiJoin, logical.JoinMark: tipb.JoinType_TypeLeftOuterSemiJoin,
}

func (o *opener) join(p *physical.Join) (*tipb.Executor, error) {
	left, err := o.tree(p.Left)
	if err != nil {
		return nil, err
	}
	right, err := o.tree(p.Right)
	if err != nil {
		return nil, err
	}
	return o.joinOf(p, left, right, false)
}

// joinOf describes the hash join of p. If swapped, its build side is not the planned one.
func (o *opener) joinOf(p *physical.Join, left, right *tipb.Executor, swapped bool) (*tipb.Executor, error) {
	lcols, rcols := p.Left.Basics().Cols, p.Right.Basics().Cols
	both := append(lcols[:len(lcols):len(lcols)], rcols...)
	j := &tipb.Join{JoinType: joinTypes[p.Kind], Children: []*tipb.Executor{left, right}, InnerIdx: 1}
	if p.BuildLeft != swapped {
		j.InnerIdx = 0
	}
	if p.NullAware {
		j.IsNullAwareSemiJoin = &p.NullAware
	}
	var err error
	if j.LeftJoinKeys, err = o.exprs(p.LeftKeys, lcols); err != nil {
		return nil, err
	}
	if j.RightJoinKeys, err = o.exprs(p.RightKeys, rcols); err != nil {
		return nil, err
	}
	if j.OtherConditions, err = o.exprs(p.Other, both); err != nil {
		return nil, err
	}
	if j.OtherEqConditionsFromIn, err = o.exprs(p.InEq, both); err != nil {
		return nil, err
	}
	e := o.executor(p, tipb.ExecType_TypeJoin)
	e.Join = j
	return e, nil
}

// root makes the operators that tipb does not know.
func (o *opener) root(p physical.Node) (executor.Operator, error) {
	switch p := p.(type) {
	case *physical.Exchange:
		return o.root(p.Reader)
	case *physical.Reader:
		if p.Exchanges() != nil && o.noExchange {
			return o.openStageLocally(p)
		}
		if p.Exchanges() != nil {
			return &exchangeOp{o: o, p: p}, nil
		}
		if len(p.Joins()) > 0 {
			return o.broadcastRead(p), nil
		}
		return o.read(p, o.rangesOf(p))
	case *physical.Lookup:
		return o.lookup(p, o.rangesOf(p))
	case *physical.Join: // an index join
		return &lookupJoinOp{o.gatheredJoin(p)}, nil
	case *physical.Union:
		return o.union(p)
	case *physical.Shared:
		return o.sharedReader(p), nil
	case *physical.Values:
		return o.values(p)
	case *physical.Virtual:
		return o.virtual(p, nil)
	case *physical.GrandTotal:
		return o.grandTotal(p)
	case *physical.Single:
		return o.single(p)
	case *physical.Stepwise:
		return o.stepwise(p)
	case *physical.Recursive:
		return o.recursive(p)
	case *physical.Working:
		return o.working[p.Of].workingTable(p), nil
	case *physical.BatchedJoin:
		return o.batchedJoin(p)
	case *physical.FirstRows:
		return &firstRowsOp{gatherer: gatherer{o: o, fields: p.Types(), yields: true}, p: p}, nil
	case *physical.Part:
		if p.Of.Open != nil {
			return p.Of.Open(o.ctx)
		}
		return executor.NewValues(p.Types(), o.parts[p.Of]...), nil
	case *physical.Apply:
		return o.apply(p)
	case *physical.Series:
		return o.series(p)
	case *physical.Precompute:
		return o.precompute(p)
	case *physical.JSONTable:
		return o.jsonTable(p)
	case *physical.Lock:
		return o.lock(p)
	}
	return nil, sqlerr.NotSupported("%T", p)
}

func (o *opener) union(p *physical.Union) (executor.Operator, error) {
	var kids []executor.Operator
	for _, c := range p.Parts {
		op, err := o.open(c)
		if err != nil {
			for _, k := range kids {
				_ = k.Close() // the first error is the one to tell
			}
			return nil, err
		}
		kids = append(kids, op)
	}
	if len(kids) == 0 {
		return executor.NewValues(p.Types()), nil
	}
	return executor.NewUnion(p.Types(), kids...), nil
}

// values evaluates constant rows: one row of no columns, projected, per row.
func (o *opener) values(p *physical.Values) (executor.Operator, error) {
	types := p.Types()
	if len(p.Rows) == 0 {
		return executor.NewValues(types), nil
	}
	if len(types) == 0 {
		return executor.NewValues(types, executor.Batch{Rows: len(p.Rows)}), nil
	}
	builders := make([]*column.Builder, len(types))
	for i, ft := range types {
		builders[i] = column.NewBuilder(ft, len(p.Rows))
	}
	for _, row := range p.Rows {
		for i, e := range row {
			d, err := o.constant(e)
			if err != nil {
				return nil, err
			}
			if err := d.AppendTo(builders[i]); err != nil {
				return nil, err
			}
		}
	}
	cols := make([]arrow.Array, len(types))
	for i, b := range builders {
		cols[i] = b.Detach()
	}
	return executor.NewValues(types, executor.Batch{Cols: cols, Rows: len(p.Rows)}), nil
}

// virtual reads an information_schema table and keeps the columns that are wanted.
func (o *opener) virtual(p *physical.Virtual, filter schema.NameFilter) (executor.Operator, error) {
	op, err := o.rt.Virtual(o.ctx, p.Table, filter)
	if err != nil {
		return nil, err
	}
	return &PickOp{Operator: op, Offsets: p.Offsets, Types: p.Types()}, nil
}

// dagRequest is a DAG with what the statement's context says.
func (o *opener) dagRequest(list []*tipb.Executor, offsets []uint32) *tipb.DAGRequest {
	dag := &tipb.DAGRequest{Executors: list, EncodeType: tipb.EncodeType_TypeChunk, OutputOffsets: offsets}
	c := o.plan.Expr
	if c == nil {
		return dag
	}
	dag.Flags = c.Flags
	mode := c.SQLMode
	dag.SqlMode = &mode
	if c.Location != nil {
		dag.TimeZoneName, dag.TimeZoneOffset = c.Location.String(), o.zoneOffset()
	}
	if c.DivPrecisionIncrement != 0 {
		dag.DivPrecisionIncrement = new(uint32(c.DivIncrement()))
	}
	if c.MaxAllowedPacket > 0 {
		dag.MaxAllowedPacket = new(c.MaxAllowedPacket)
	}
	if o.stats != nil {
		yes := true
		dag.CollectExecutionSummaries = &yes
	}
	return dag
}

// zoneOffset returns the offset of the statement's time zone at its time, in seconds.
func (o *opener) zoneOffset() int64 {
	c := o.plan.Expr
	if c == nil || c.Location == nil || o.plan.Vars == nil {
		return 0
	}
	_, offset := o.plan.Vars.Now().In(c.Location).Zone()
	return int64(offset)
}
