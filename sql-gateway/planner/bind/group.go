package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// positionText is what error messages call ORDER BY 7.
func positionText(n *ast.PositionExpr) string { return strconv.Itoa(n.N) }

// grouping is the aggregation of a SELECT while the clauses above it are built. Expressions above it may use the
// aggregates, the keys (a sub-expression that equals a key becomes the key's column), and columns that the keys
// determine; those pass through as FIRST aggregates.
type grouping struct {
	b     *builder
	agg   *logical.Aggregate
	below scalar.ColumnSet // columns of the aggregation's input
	byKey map[string]*scalar.Column
	above map[*scalar.Column]bool // input columns that the aggregation passes up
	funcs map[string]*logical.AggFunc
	// named are the keys that GROUP BY writes as a plain name. HAVING means them by that name, whatever the select list calls so.
	named map[string]*scalar.Expr
	// totals are the keys of several grouping sets that GROUP BY takes from the select list, by their places among the keys.
	totals map[*selectItem]int
	// input are the rows of FROM and WHERE. Subqueries in the arguments of functions are joined above it.
	input logical.Node
	// expand is the input of several grouping sets, as WITH ROLLUP has them; nil: the rows are grouped once.
	expand *logical.Expand
	// err is the first use of a column that is neither aggregated nor determined, where it could not be returned at once.
	err error
	// oneRow: what is built has no effect on the one row of an aggregate without GROUP BY, and may use any column.
	oneRow bool
	// wholeLists: the plan reads results of GROUP_CONCAT before LIMIT drops them, so one that is too long is kept whole, not refused.
	wholeLists bool
}

// groupBy builds GROUP BY, if the query groups at all.
func (q *selectBuilder) groupBy() error {
	var err error
	by := q.groupByClause()
	if by == nil {
		if aggregates, err := q.aggregates(); err != nil || !aggregates {
			return err
		}
	}
	g := &grouping{b: q.b, agg: &logical.Aggregate{}, byKey: map[string]*scalar.Column{}, above: map[*scalar.Column]bool{}, funcs: map[string]*logical.AggFunc{},
		named: map[string]*scalar.Expr{}}
	var sets [][]int
	if by != nil && len(by.Items) > 0 {
		g.wholeLists = q.s.Limit != nil && (q.s.Distinct || q.s.Having != nil || q.s.OrderBy == nil)
		c := q.clause("group statement")
		c.aliases, c.aliasLate = q.list, true
		if sets, err = g.readKeys(c, by); err != nil {
			return err
		}
	}
	g.input, g.agg.Child = q.node, q.node
	if sets != nil {
		g.agg.Child = g.expanded(q.node, sets)
	}
	g.below = scalar.SetOf(q.scope.columns())
	for _, s := range q.scope.sources {
		for _, n := range s.names {
			g.below[n.col] = true
		}
	}
	for c := range g.below {
		if c.Exact != nil {
			g.below[c.Exact] = true
		}
	}
	q.node, q.group = g.agg, g
	if g.expand == nil || q.s.OrderBy != nil || q.s.Distinct || !q.outermost {
		return nil
	}
	q.order, err = g.rollupOrder()
	return err
}

// readKeys builds the keys of GROUP BY. It gives the sets of keys that rows are grouped by, one after the other; nil: there is one.
func (g *grouping) readKeys(c *clause, by *ast.GroupByClause) (sets [][]int, err error) {
	items, rollup := by.Items, by.Rollup
	if plain := plainRollup(by); plain != nil {
		items, rollup = plain, true
	}
	if !rollup && slices.ContainsFunc(items, isGroupingSets) {
		return groupingSets{g, c}.expand(items)
	}
	var keys [][]int
	for _, it := range items {
		e, err := c.build(byItem(it))
		if err != nil {
			return nil, err
		}
		if rollup {
			keys = append(keys, []int{len(g.agg.Keys)})
			g.addTotaledKey(e, c.aliases)
		} else {
			g.addKey(e, c)
		}
		g.name(it, e)
	}
	if rollup {
		return rollupSets(keys), nil
	}
	if len(g.agg.Keys) == 0 { // GROUP BY a constant: one group, but none if there are no rows
		g.appendKey(scalar.IntConst(1))
	}
	return nil, nil
}

// name notes what a key is called.
func (g *grouping) name(it *ast.ByItem, key *scalar.Expr) {
	if cn, ok := astutil.Unparen(it.Expr).(*ast.ColumnNameExpr); ok {
		g.named[cn.Name.Name.L] = key
	}
}

// addTotaledKey adds a key that some of the rows' groups are without, also if it is the same in all rows or like another.
func (g *grouping) addTotaledKey(e *scalar.Expr, list *selectList) {
	if g.totals == nil {
		g.totals = map[*selectItem]int{}
	}
	for _, it := range list.items {
		if _, ok := g.totals[it]; !ok && it.key == e {
			g.totals[it] = len(g.agg.Keys)
			break
		}
	}
	g.appendKey(e)
}

// addKey adds a key unless it is a duplicate, or has one value in all input rows, as constants and outer references have.
func (g *grouping) addKey(e *scalar.Expr, c *clause) {
	if g.byKey[e.Key()] == nil && (e.IsVolatile() || e.Touches(scalar.SetOf((*c.plan).Columns()))) {
		g.appendKey(e)
	}
}

func (g *grouping) appendKey(e *scalar.Expr) {
	k := e.Key()
	col := e.Col
	exact := g.b.ExactQuotient(e)
	if !e.IsCol() || exact != e {
		col = g.b.ColumnOf(e)
	}
	g.byKey[k], g.byKey[exact.Key()] = col, col // rows are grouped by what is shown
	g.above[col] = true
	g.agg.Keys = append(g.agg.Keys, e)
	g.agg.KeyCols = append(g.agg.KeyCols, col)
}

// finish translates an expression of a clause above the aggregation; elsewhere it is the identity.
func (c *clause) finish(e *scalar.Expr) (*scalar.Expr, error) {
	if c.group == nil {
		return e, nil
	}
	return c.group.lift(e, c)
}

func (g *grouping) lift(e *scalar.Expr, c *clause) (*scalar.Expr, error) {
	var err error
	out := e.Rewrite(func(x *scalar.Expr) *scalar.Expr {
		if err != nil || x.IsConst() {
			return x
		}
		if col := g.byKey[x.Key()]; col != nil {
			if x.IsCol() && x.Col == col {
				return x
			}
			return scalar.Ref(col)
		}
		if x.IsCol() && g.below[x.Col] && !g.above[x.Col] {
			err = g.pass(x.Col, c)
		}
		return x
	})
	if err == nil && out.Exact != nil && out.Exact.Touches(g.below) {
		out = out.WithoutExact()
	}
	return out, err
}

// pass makes an input column available above, if the keys determine it.
func (g *grouping) pass(col *scalar.Column, c *clause) error {
	if g.b.fullGroupBy && !g.oneRow && !g.determined(col) {
		if len(g.agg.Keys) == 0 {
			return &sqlerr.Error{Code: mysql.ErrMixOfGroupFuncAndFields, Message: "In aggregated query without GROUP BY, expression #" + strconv.Itoa(max(c.item, 1)) +
				" of SELECT list contains nonaggregated column '" + col.Name + "'; this is incompatible with sql_mode=only_full_group_by"}
		}
		where := map[string]string{"having clause": "HAVING clause", "order clause": "ORDER BY clause"}[c.where]
		if where == "" {
			where = "SELECT list"
		}
		return sqlerr.New(mysql.ErrFieldNotInGroupBy, max(c.item, 1), where, col.Name)
	}
	g.above[col] = true
	g.agg.Aggs = append(g.agg.Aggs, logical.FirstRow(col))
	return nil
}

// useInside returns the column by which a subquery of the clause refers to a column of the FROM clause. Above an aggregation, that
// is the key's column, which is NULL where the key is rolled up.
func (c *clause) useInside(col *scalar.Column) *scalar.Column {
	g := c.group
	if g == nil || !g.below[col] || g.above[col] {
		return col
	}
	if key := g.byKey[scalar.Ref(col).Key()]; key != nil {
		return key
	}
	if err := g.pass(col, c); err != nil && g.err == nil {
		g.err = err
	}
	return col
}

var aggTypes = map[string]tipb.ExprType{
	ast.AggFuncCount: tipb.ExprType_Count, ast.AggFuncSum: tipb.ExprType_Sum, ast.AggFuncAvg: tipb.ExprType_Avg,
	ast.AggFuncMin: tipb.ExprType_Min, ast.AggFuncMax: tipb.ExprType_Max, ast.AggFuncFirstRow: tipb.ExprType_First,
	ast.AggFuncGroupConcat: tipb.ExprType_GroupConcat, ast.AggFuncBitAnd: tipb.ExprType_Agg_BitAnd, ast.AggFuncBitOr: tipb.ExprType_Agg_BitOr,
	ast.AggFuncBitXor: tipb.ExprType_Agg_BitXor, ast.AggFuncVarPop: tipb.ExprType_VarPop, ast.AggFuncVarSamp: tipb.ExprType_VarSamp,
	ast.AggFuncStddevPop: tipb.ExprType_StddevPop, ast.AggFuncStddevSamp: tipb.ExprType_StddevSamp,
	ast.AggFuncJsonArrayagg: tipb.ExprType_JsonArrayAgg, ast.AggFuncJsonObjectAgg: tipb.ExprType_JsonObjectAgg,
	ast.AggFuncApproxCountDistinct: tipb.ExprType_ApproxCountDistinct,
	"variance":                     tipb.ExprType_VarPop, "std": tipb.ExprType_StddevPop, "stddev": tipb.ExprType_StddevPop,
}

// aggregate builds an aggregate function; its arguments are below the aggregation.
func (c *clause) aggregate(n aggregateCall) (*scalar.Expr, error) {
	if len(n.Args) == 0 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, n.F)
	}
	home, err := c.aggregationClause(n.operands())
	switch {
	case err != nil:
		return nil, err
	case home == c:
		return c.ownAggregate(n)
	case c.b.probe != nil: // a trial binding must not change the enclosing queries
		return c.build(n.Args[0])
	case home.group == nil && home.where != "order clause":
		return nil, groupNeeded{home.query.s}
	}
	return home.ownAggregate(n)
}

// ownAggregate builds an aggregate function of the clause's own query.
func (c *clause) ownAggregate(n aggregateCall) (*scalar.Expr, error) {
	if c.group == nil {
		if c.where == "order clause" {
			return nil, aggregateInOrder(c.item)
		}
		return nil, sqlerr.New(mysql.ErrInvalidGroupFuncUse)
	}
	inner := c.belowAggregation()
	f, err := c.b.aggregateFunc(n, inner.buildAll)
	if err != nil {
		return nil, err
	}
	if n.Order != nil {
		key := func(it *ast.ByItem) (*scalar.Expr, error) { return inner.argumentOr(it, f.Args[:len(f.Args)-1]) }
		if f.OrderBy, err = inner.sortKeys(n.Order.Items, key); err != nil {
			return nil, err
		}
	}
	if err := c.b.applyFilter(f, n.filter, inner.buildAll); err != nil {
		return nil, err
	}
	e, err := c.group.add(f)
	if err != nil {
		return nil, err
	}
	return c.b.ScaledLike(e, f.Args[0]), nil
}

// belowAggregation returns the clause in which the arguments of c's aggregate functions are built.
func (c *clause) belowAggregation() *clause {
	return &clause{b: c.b, scope: c.scope, where: c.where, plan: &c.group.agg.Child, aliases: c.aliases, aliasLate: true}
}

// argumentOr is an item of the order within GROUP_CONCAT: an expression, or the number of an argument.
func (c *clause) argumentOr(it *ast.ByItem, args []*scalar.Expr) (*scalar.Expr, error) {
	n, ok := byItem(it).(*ast.PositionExpr)
	if !ok {
		return c.build(it.Expr)
	}
	if n.N < 1 || n.N > len(args) {
		return nil, sqlerr.New(mysql.ErrBadField, positionText(n), "order clause")
	}
	return args[n.N-1], nil
}

// keepsDigits are the aggregate functions whose result has all digits of the quotients that go in.
var keepsDigits = map[tipb.ExprType]bool{
	tipb.ExprType_Sum: true, tipb.ExprType_Avg: true, tipb.ExprType_Min: true, tipb.ExprType_Max: true, tipb.ExprType_First: true,
}

// add enters an aggregate function, or finds the same one.
func (g *grouping) add(f *logical.AggFunc) (*scalar.Expr, error) {
	exact := f.Args[0]
	if keepsDigits[f.Tp] {
		exact = g.b.ExactQuotient(exact)
	}
	shown, err := g.b.aggType(f)
	if err != nil {
		return nil, err
	}
	if exact != f.Args[0] && scalar.EvalOf(exact.Type) == scalar.EvalDecimal {
		f.Args[0] = exact
		ft, err := g.b.aggType(f)
		if err != nil {
			return nil, err
		}
		if f.Tp == tipb.ExprType_Avg {
			ft = g.b.ExactMean(ft, exact.Type)
		}
		return g.b.Rounded(g.enter(f, f.Key(), ft), shown)
	}
	out := g.enter(f, f.Key(), shown)
	if f.Tp == tipb.ExprType_GroupConcat && !g.wholeLists {
		return g.b.checkConcat(scalar.Ref(out))
	}
	if f.Tp == tipb.ExprType_Avg && out.Exact == nil {
		if ft := g.b.ExactMean(shown, f.Args[0].Type); ft != shown {
			all := *f // whichever of the two nobody uses is not computed
			out.Exact = g.enter(&all, "all digits of "+f.Key(), ft)
		}
	}
	return g.b.NumberFromName(scalar.Ref(out))
}

// enter is the column of an aggregate function of type ft, which is added unless key is there.
func (g *grouping) enter(f *logical.AggFunc, key string, ft *tipb.FieldType) *scalar.Column {
	if same := g.funcs[key]; same != nil {
		return same.Out
	}
	f.Out = g.b.NewColumn(ft, "")
	switch {
	case returnsArgument(f.Tp):
		f.Out.InheritCoercion(f.Args[0])
	case f.Tp == tipb.ExprType_GroupConcat: // GROUP_CONCAT prints some integers itself
		isNumber := func(a *scalar.Expr) bool { return scalar.EvalOf(a.Type) != scalar.EvalString }
		f.Out.MergeCoercions(slices.DeleteFunc(slices.Clone(f.Args), isNumber)...)
	case scalar.EvalOf(ft) == scalar.EvalString: // the bytes of BIT_OR count as a literal
		f.Out.Coercion = 4
	}
	g.funcs[key] = f
	g.agg.Aggs = append(g.agg.Aggs, f)
	return f.Out
}

// aggType converts a function's arguments and gives its result type.
func (b *builder) aggType(f *logical.AggFunc) (*tipb.FieldType, error) {
	var err error
	switch f.Tp {
	case tipb.ExprType_Count:
		if len(f.Args) == 1 && !f.Distinct && scalar.NotNull(f.Args[0].Type) {
			f.Args[0] = scalar.WithNotNull(scalar.IntConst(1))
		}
		return scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0), nil
	case tipb.ExprType_ApproxCountDistinct:
		return scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0), nil
	case tipb.ExprType_Sum, tipb.ExprType_Avg:
		return b.sumType(f)
	case tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
		ft := scalar.WithFlag(f.Args[0].Type, 0, column.FlagNotNull|column.FlagPrimaryKey|column.FlagUniqueKey|column.FlagAutoIncr)
		if f.Tp != tipb.ExprType_First {
			f.Distinct, ft = false, scalar.WithFlag(ft, 0, column.FlagZerofill)
		}
		return ft, nil
	case tipb.ExprType_GroupConcat:
		return b.concatType(f)
	case tipb.ExprType_Agg_BitAnd, tipb.ExprType_Agg_BitOr, tipb.ExprType_Agg_BitXor:
		if f.Args[0] = b.BitOperand(f.Args[0]); scalar.IsBytes(f.Args[0]) {
			return scalar.WithFlag(scalar.BinaryType(scalar.DisplayLen(f.Args[0].Type)), column.FlagNotNull, 0), nil
		}
		f.Args[0], err = b.As(f.Args[0], scalar.EvalInt)
		return scalar.WithFlag(scalar.UintType(), column.FlagNotNull, 0), err
	case tipb.ExprType_VarPop, tipb.ExprType_VarSamp, tipb.ExprType_StddevPop, tipb.ExprType_StddevSamp:
		f.Args[0], err = b.As(f.Args[0], scalar.EvalReal)
		return scalar.RealType(), err
	case tipb.ExprType_JsonArrayAgg, tipb.ExprType_JsonObjectAgg:
		last := len(f.Args) - 1
		if f.Tp == tipb.ExprType_JsonObjectAgg {
			if f.Args[last-1], err = b.memberName(f.Args[last-1]); err != nil {
				return nil, err
			}
		}
		f.Args[last], err = b.JSONValue(f.Args[last])
		return scalar.JSONType(), err
	}
	if agg.IsAnalytical(f.Tp) {
		return b.analyticalType(f)
	}
	return nil, sqlerr.NotSupported("aggregate function %s", f.Name)
}

// memberName makes the name of a JSON object's member.
func (b *builder) memberName(e *scalar.Expr) (*scalar.Expr, error) {
	if scalar.IsEnumSet(e.Type) {
		return b.enumAsText(e)
	}
	return b.As(e, scalar.EvalString)
}

func (b *builder) sumType(f *logical.AggFunc) (*tipb.FieldType, error) {
	arg, et, err := b.Number(f.Args[0])
	if err != nil {
		return nil, err
	}
	f.Args[0] = arg
	if et == scalar.EvalReal {
		return scalar.RealType(), nil
	}
	p, s := scalar.DecimalShape(arg.Type)
	if f.Tp == tipb.ExprType_Sum {
		return scalar.DecimalType(p+scalar.SumDigits, s), nil
	}
	return scalar.DecimalType(p+b.DivIncrement(), s+b.DivIncrement()), nil
}
