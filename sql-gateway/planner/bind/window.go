package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// windowing collects the windows of a SELECT while its list and its ORDER BY are built.
type windowing struct {
	named map[string]*ast.WindowSpec
	nodes []*logical.Window
	// outs are the results of the window functions, and the columns of the postponed joins.
	outs scalar.ColumnSet
	// postponed put the joins with subqueries that use window functions over a plan.
	postponed []func(left logical.Node) logical.Node
	// qualify has the conditions of QUALIFY.
	qualify []*scalar.Expr
}

// windowSpec is a window's definition, the windows that it refers to included.
type windowSpec struct {
	name      string // for errors
	partition []*ast.ByItem
	order     []*ast.ByItem
	frame     *ast.FrameClause
}

// windows enters the named windows.
func (q *selectBuilder) windows() error {
	w := &windowing{named: map[string]*ast.WindowSpec{}, outs: scalar.ColumnSet{}}
	for i := range q.s.WindowSpecs {
		s := &q.s.WindowSpecs[i]
		if w.named[s.Name.L] != nil {
			return sqlerr.New(mysql.ErrWindowDuplicateName, s.Name.O)
		}
		w.named[s.Name.L] = s
	}
	for _, s := range w.named {
		if _, err := w.resolve(s, 0); err != nil {
			return err
		}
	}
	q.window = w
	for i := range q.s.WindowSpecs {
		if err := q.authorizeWindow(&q.s.WindowSpecs[i]); err != nil {
			return err
		}
	}
	return nil
}

// authorizeWindow requires SELECT on the columns in a named window, as MySQL does even if no function uses it.
func (q *selectBuilder) authorizeWindow(s *ast.WindowSpec) (refused error) {
	astutil.Inspect(s, func(n ast.Node) bool {
		if c, ok := n.(*ast.ColumnNameExpr); ok {
			if _, err := q.b.findColumn(q.scope, c.Name, "window order by", account.Select); errorCode(err) != mysql.ErrNonUniq {
				refused = cmp.Or(refused, err)
			}
		}
		return !isSubquery(n)
	})
	return refused
}

// resolve puts a window together with the one that it is based on, which may be based on another.
func (w *windowing) resolve(s *ast.WindowSpec, depth int) (*windowSpec, error) {
	if depth > len(w.named) {
		return nil, sqlerr.New(mysql.ErrWindowCircularityInWindowGraph)
	}
	out := &windowSpec{name: s.Name.O, frame: s.Frame}
	out.name = cmp.Or(out.name, "<unnamed window>")
	if s.PartitionBy != nil {
		out.partition = s.PartitionBy.Items
	}
	if s.OrderBy != nil {
		out.order = s.OrderBy.Items
	}
	base := s.Ref
	if s.OnlyAlias {
		base = s.Name
	}
	if base.L == "" {
		return out, nil
	}
	if w.named[base.L] == nil {
		return nil, sqlerr.New(mysql.ErrWindowNoSuchWindow, base.O)
	}
	b, err := w.resolve(w.named[base.L], depth+1)
	if err != nil || s.OnlyAlias {
		return b, err
	}
	switch {
	case len(out.partition) > 0:
		return nil, sqlerr.New(mysql.ErrWindowNoChildPartitioning)
	case b.frame != nil:
		return nil, sqlerr.New(mysql.ErrWindowNoInherentFrame, base.O)
	case len(out.order) > 0 && len(b.order) > 0:
		return nil, sqlerr.New(mysql.ErrWindowNoRedefineOrderBy, out.name, base.O)
	}
	out.partition = b.partition
	if len(out.order) == 0 {
		out.order = b.order
	}
	return out, nil
}

// windowFunc builds a window function of the select list or of ORDER BY. call builds the function itself.
func (c *clause) windowFunc(name string, over *ast.WindowSpec, call func(*clause) (*logical.WindowFunc, error)) (*scalar.Expr, error) {
	w := c.windows
	if w == nil {
		return nil, sqlerr.New(mysql.ErrWindowInvalidWindowFuncUse, strings.ToLower(name))
	}
	spec, err := w.resolve(over, 0)
	if err != nil {
		return nil, err
	}
	inner := *c
	inner.windows = nil
	f, err := call(&inner)
	if err != nil {
		return nil, err
	}
	node, err := inner.windowOver(spec, f.HasFrame())
	if err != nil {
		return nil, err
	}
	e, err := w.add(node, f)
	if err != nil {
		return nil, err
	}
	return c.b.NumberFromName(c.b.ScaledLike(e, f.Args...))
}

// windowCall builds a function that the parser knows as a window function.
func (c *clause) windowCall(n *ast.WindowFuncExpr) (*logical.WindowFunc, error) {
	f := &logical.WindowFunc{Name: strings.ToLower(n.Name), IgnoreNulls: n.IgnoreNull}
	if n.FromLast {
		return nil, sqlerr.NotSupported("FROM LAST")
	}
	if _, ok := aggTypes[f.Name]; ok {
		return c.windowAggregate(aggregateCall{AggregateFuncExpr: &ast.AggregateFuncExpr{F: f.Name, Args: n.Args, Distinct: n.Distinct}})
	}
	var err error
	if count := WindowCount(n); count != nil {
		c.b.ctx.place(count, scalar.IntType())
	}
	if len(n.Args) > 0 {
		c.b.ctx.aggregate(n.Args[0])
	}
	if len(n.Args) == 3 { // the value and the default of LEAD and LAG share a type
		if f.Args, err = c.buildPeers([]ast.ExprNode{n.Args[1], n.Args[0], n.Args[2]}, 1, peers{chosen: true}); err == nil {
			f.Args[0], f.Args[1] = f.Args[1], f.Args[0]
			err = c.finishWindowArgs(f.Args)
		}
	} else {
		f.Args, err = c.windowArgs(n.Args)
	}
	if err != nil {
		return nil, err
	}
	ft, err := c.b.windowType(f)
	if err != nil {
		return nil, err
	}
	f.Out = c.b.NewColumn(scalar.WithFlag(ft, 0, column.FlagZerofill), "")
	switch f.Name {
	case "first_value", "last_value", "nth_value", "lead", "lag":
		f.Out.InheritCoercion(f.Args[0])
		if len(f.Args) == 3 {
			f.Out.MergeCoercions(f.Args[0], f.Args[2])
		}
	}
	return f, nil
}

// WindowCount returns the argument of a window function that counts rows or buckets, or nil.
func WindowCount(n *ast.WindowFuncExpr) ast.ExprNode {
	if at, ok := countArgument[strings.ToLower(n.Name)]; ok && at < len(n.Args) {
		return n.Args[at]
	}
	return nil
}

// countArgument has the position of the argument that counts rows or buckets.
var countArgument = map[string]int{ast.WindowFuncNtile: 0, ast.WindowFuncLead: 1, ast.WindowFuncLag: 1, ast.WindowFuncNthValue: 1}

// windowArgs builds expressions of a window, in terms of what the windows stand on.
func (c *clause) windowArgs(nodes []ast.ExprNode) ([]*scalar.Expr, error) {
	args, err := c.buildAll(nodes)
	if err != nil {
		return nil, err
	}
	return args, c.finishWindowArgs(args)
}

func (c *clause) finishWindowArgs(args []*scalar.Expr) (err error) {
	for i := range args {
		if err == nil {
			args[i], err = c.finish(args[i])
		}
	}
	if err == nil && c.query != nil {
		err = c.query.window.checkUse(args)
	}
	return err
}

// windowType checks a function's arguments and gives its result type.
func (b *builder) windowType(f *logical.WindowFunc) (*tipb.FieldType, error) {
	arity := map[string][2]int{
		ast.WindowFuncRowNumber: {0, 0}, ast.WindowFuncRank: {0, 0}, ast.WindowFuncDenseRank: {0, 0}, ast.WindowFuncCumeDist: {0, 0},
		ast.WindowFuncPercentRank: {0, 0}, ast.WindowFuncNtile: {1, 1}, ast.WindowFuncLead: {1, 3}, ast.WindowFuncLag: {1, 3},
		ast.WindowFuncFirstValue: {1, 1}, ast.WindowFuncLastValue: {1, 1}, ast.WindowFuncNthValue: {2, 2},
	}
	n, ok := arity[f.Name]
	if !ok {
		return nil, sqlerr.NotSupported("%s as a window function", f.Name)
	}
	if len(f.Args) < n[0] || len(f.Args) > n[1] {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, f.Name)
	}
	f.Tp = map[string]tipb.ExprType{
		ast.WindowFuncRowNumber: tipb.ExprType_RowNumber, ast.WindowFuncRank: tipb.ExprType_Rank, ast.WindowFuncDenseRank: tipb.ExprType_DenseRank,
		ast.WindowFuncCumeDist: tipb.ExprType_CumeDist, ast.WindowFuncPercentRank: tipb.ExprType_PercentRank, ast.WindowFuncNtile: tipb.ExprType_Ntile,
		ast.WindowFuncLead: tipb.ExprType_Lead, ast.WindowFuncLag: tipb.ExprType_Lag, ast.WindowFuncFirstValue: tipb.ExprType_FirstValue,
		ast.WindowFuncLastValue: tipb.ExprType_LastValue, ast.WindowFuncNthValue: tipb.ExprType_NthValue,
	}[f.Name]
	switch f.Tp {
	case tipb.ExprType_CumeDist, tipb.ExprType_PercentRank:
		return scalar.WithFlag(scalar.RealType(), column.FlagNotNull, 0), nil
	case tipb.ExprType_Ntile:
		return scalar.ConstIntType(21), checkCount(f, 0, 1)
	case tipb.ExprType_Lead, tipb.ExprType_Lag:
		return b.offsetType(f)
	case tipb.ExprType_NthValue:
		return scalar.Nullable(f.Args[0].Type), checkCount(f, 1, 1)
	case tipb.ExprType_FirstValue, tipb.ExprType_LastValue:
		return scalar.Nullable(f.Args[0].Type), nil
	}
	return scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0), nil
}

// checkCount wants a constant number of rows.
func checkCount(f *logical.WindowFunc, arg int, least uint64) error {
	if n, ok := scalar.CountConst(f.Args[arg]); !ok || n < least {
		return sqlerr.New(mysql.ErrWrongArguments, f.Name)
	}
	return nil
}

// offsetType brings the value and the default of LEAD and LAG to one type.
func (b *builder) offsetType(f *logical.WindowFunc) (*tipb.FieldType, error) {
	if len(f.Args) > 1 {
		if err := checkCount(f, 1, 0); err != nil {
			return nil, err
		}
	}
	ft := scalar.Nullable(f.Args[0].Type)
	if len(f.Args) < 3 {
		return ft, nil
	}
	ft, err := b.Unify(f.Args, []int{0, 2})
	if err != nil {
		return nil, err
	}
	return scalar.Nullable(ft), nil
}

// windowAggregate builds an aggregate function that is used as a window function.
func (c *clause) windowAggregate(call aggregateCall) (*logical.WindowFunc, error) {
	switch call.F {
	case ast.AggFuncGroupConcat, ast.AggFuncJsonArrayagg, ast.AggFuncJsonObjectAgg, ast.AggFuncApproxCountDistinct:
		return nil, sqlerr.NotSupported("%s as a window function", call.F)
	}
	a, err := c.b.aggregateFunc(call, c.windowArgs)
	if err != nil {
		return nil, err
	}
	if a.Distinct && agg.IsAnalytical(a.Tp) {
		return nil, sqlerr.NotSupported("%s(DISTINCT ...) as a window function", a.Name)
	}
	if err := c.b.applyFilter(a, call.filter, c.windowArgs); err != nil {
		return nil, err
	}
	ft, err := c.b.aggType(a)
	if err != nil {
		return nil, err
	}
	f := &logical.WindowFunc{Tp: a.Tp, Name: a.Name, Args: a.Args, Distinct: a.Distinct, Description: a.Description}
	if f.Out = c.b.NewColumn(ft, ""); returnsArgument(f.Tp) {
		f.Out.InheritCoercion(f.Args[0])
	}
	return f, nil
}

// windowOver builds the window of a definition.
func (c *clause) windowOver(s *windowSpec, framed bool) (*logical.Window, error) {
	n := &logical.Window{}
	for _, it := range s.partition {
		e, err := c.windowItem(s, it)
		if err != nil {
			return nil, err
		}
		if !e.IsConst() {
			n.Partition = append(n.Partition, e)
		}
	}
	var err error
	if n.Order, err = c.sortKeys(s.order, func(it *ast.ByItem) (*scalar.Expr, error) { return c.windowItem(s, it) }); err != nil {
		return nil, err
	}
	frame, err := c.windowFrame(s, n)
	if framed {
		n.Frame = frame
	}
	if frame == nil || !frame.HasValues() || !framed {
		n.Order = withoutConstants(n.Order)
	}
	return n, err
}

func (c *clause) windowItem(s *windowSpec, it *ast.ByItem) (*scalar.Expr, error) {
	if _, ok := it.Expr.(*ast.PositionExpr); ok {
		return nil, sqlerr.New(mysql.ErrWindowIllegalOrderBy, s.name)
	}
	list, err := c.windowArgs([]ast.ExprNode{it.Expr})
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// add enters a function, or finds the same one.
func (w *windowing) add(n *logical.Window, f *logical.WindowFunc) (*scalar.Expr, error) {
	over := w.find(n, f.HasFrame())
	for _, same := range over.Funcs {
		if same.Key() == f.Key() {
			return scalar.Ref(same.Out), nil
		}
	}
	over.Funcs = append(over.Funcs, f)
	w.outs[f.Out] = true
	return scalar.Ref(f.Out), nil
}

// find returns the node of a window. Functions without a frame share that of any frame.
func (w *windowing) find(n *logical.Window, framed bool) *logical.Window {
	for _, have := range w.nodes {
		if have.SortKey() != n.SortKey() || rangesOverTimestamp(have) != rangesOverTimestamp(n) {
			continue
		}
		has := slices.ContainsFunc(have.Funcs, (*logical.WindowFunc).HasFrame)
		if framed && !has {
			have.Frame = n.Frame
			return have
		}
		if !framed || have.Frame.Key() == n.Frame.Key() {
			return have
		}
	}
	w.nodes = append(w.nodes, n)
	return n
}

// place puts the windows over a node: those first that sort by most, then those whose order these have, too.
func (w *windowing) place(node logical.Node) logical.Node {
	left := slices.Clone(w.nodes)
	slices.SortStableFunc(left, func(a, b *logical.Window) int { return len(b.SortItems()) - len(a.SortItems()) })
	var sorted []logical.OrderItem
	var aboveSort *logical.Window
	for len(left) > 0 {
		i := max(slices.IndexFunc(left, func(n *logical.Window) bool { return logical.BeginsWith(sorted, n.SortItems()) }), 0)
		n := left[i]
		left = slices.Delete(left, i, i+1)
		if by := n.SortItems(); !logical.BeginsWith(sorted, by) {
			node, sorted, aboveSort = &logical.Sort{Child: node, By: by}, by, n
		} else if len(by) > 0 {
			aboveSort.SharesSort = true
		}
		n.Child = node
		node = n
	}
	for _, join := range w.postponed {
		node = join(node)
	}
	if len(w.qualify) == 0 {
		return node
	}
	return &logical.Select{Child: node, Conds: w.qualify}
}

// postpone keeps a join with a subquery for place, if it uses a window function. n is the node, and j its join.
func (w *windowing) postpone(n logical.Node, j *logical.Join) bool {
	if len(w.outs) == 0 {
		return false
	}
	used := logical.FreeColumns(j.Right).With(slices.Concat(j.On, j.NullAware)...)
	if !slices.ContainsFunc(scalar.SortedColumns(used), func(c *scalar.Column) bool { return w.outs[c] }) {
		return false
	}
	if j.Mark != nil {
		w.outs[j.Mark] = true
	}
	w.outs.Add(j.Right.Columns())
	w.postponed = append(w.postponed, func(left logical.Node) logical.Node {
		j.Left = left
		return n
	})
	return true
}

// checkUse refuses conditions on window functions, which are computed later.
func (w *windowing) checkUse(conds []*scalar.Expr) error {
	for _, e := range conds {
		if e.Touches(w.outs) {
			return sqlerr.New(mysql.ErrWindowInvalidWindowFuncAliasUse, e.String())
		}
	}
	return nil
}
