package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// expanded turns the keys that were added to the grouping into those of an Expand under it. Above the grouping the keys'
// columns are the expanded ones.
func (g *grouping) expanded(child logical.Node, sets [][]int) *logical.Expand {
	x := &logical.Expand{Child: child, Keys: g.agg.Keys, Sets: sets, Level: g.b.NewColumn(scalar.WithFlag(scalar.ConstIntType(3), column.FlagNotNull, 0), "")}
	g.expand = x
	g.agg.Keys, g.agg.KeyCols, g.byKey = nil, nil, map[string]*scalar.Column{}
	for _, k := range x.Keys {
		col := g.b.NewColumn(scalar.Nullable(k.Type), "")
		col.Yields = k.Yields
		x.KeyCols = append(x.KeyCols, col)
		if g.byKey[k.Key()] == nil {
			g.byKey[k.Key()] = col
		}
		if k.IsCol() {
			delete(g.above, k.Col)
		}
	}
	for name, e := range g.named {
		if i := slices.Index(x.Keys, e); i >= 0 {
			g.named[name] = scalar.Ref(x.KeyCols[i])
		}
	}
	for _, col := range append(x.KeyCols[:len(x.KeyCols):len(x.KeyCols)], x.Level) {
		g.above[col] = true
		g.agg.Keys, g.agg.KeyCols = append(g.agg.Keys, scalar.Ref(col)), append(g.agg.KeyCols, col)
	}
	return x
}

// keyOf is the column of the rolled-up key that a select item is; nil: it is none. A constant is one if it is written like a key.
func (g *grouping) keyOf(it *selectItem) *scalar.Column {
	if g == nil || g.expand == nil {
		return nil
	}
	if i, ok := g.totals[it]; ok {
		return g.expand.KeyCols[i]
	}
	if _, ok := astutil.Unparen(it.node).(ast.ValueExpr); ok && it.expr != nil {
		return g.byKey[it.expr.Key()]
	}
	return nil
}

// rollupOrder puts each total behind the groups that it is of, as MySQL gives the rows of WITH ROLLUP where no order is asked for.
func (g *grouping) rollupOrder() ([]logical.OrderItem, error) {
	x := g.expand
	var by []logical.OrderItem
	for i, col := range x.KeyCols {
		total, err := g.b.without(x, i)
		if err != nil {
			return nil, err
		}
		by = append(by, logical.OrderItem{Expr: total}, logical.OrderItem{Expr: scalar.Ref(col)})
	}
	return by, nil
}

// without is 1 in groups of sets that key i is not in, else 0.
func (b *builder) without(x *logical.Expand, i int) (*scalar.Expr, error) {
	var levels []*scalar.Expr
	first := len(x.Sets)
	for level, set := range x.Sets {
		if !slices.Contains(set, i) {
			levels = append(levels, scalar.IntConst(int64(level)))
			first = min(first, level)
		}
	}
	if first+len(levels) == len(x.Sets) { // as it is for all keys of WITH ROLLUP
		return b.Compare(scalar.CmpGE, scalar.Ref(x.Level), scalar.IntConst(int64(first)))
	}
	return b.InList(scalar.Ref(x.Level), levels)
}

// grouping is GROUPING(key, ...): a bit for each key, the first argument's highest, set where the key is rolled up.
func (c *clause) grouping(args []ast.ExprNode) (*scalar.Expr, error) {
	if c.group == nil || c.query == nil || c.query.s.GroupBy == nil {
		return nil, sqlerr.New(mysql.ErrInvalidGroupFuncUse)
	}
	if len(args) == 0 || len(args) > 63 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, "grouping")
	}
	var out *scalar.Expr
	for i, node := range args {
		bit, err := c.rolledUp(node, i)
		if err != nil {
			return nil, err
		}
		if out == nil {
			out = bit
			continue
		}
		if out, err = c.b.Arithmetic(opcode.Mul, out, scalar.IntConst(2)); err != nil {
			return nil, err
		}
		if out, err = c.b.Arithmetic(opcode.Plus, out, bit); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// rolledUp is 1 where a key is rolled up, else 0.
func (c *clause) rolledUp(node ast.ExprNode, arg int) (*scalar.Expr, error) {
	e, err := c.build(node)
	if err != nil {
		return nil, err
	}
	if x := c.group.expand; x != nil {
		for i, k := range x.Keys {
			if scalar.SameExpr(e, k) || e.IsCol() && e.Col == x.KeyCols[i] {
				return c.b.without(x, i)
			}
		}
	} else if c.group.byKey[e.Key()] != nil {
		return scalar.WithNotNull(scalar.IntConst(0)), nil
	}
	return nil, &sqlerr.Error{Code: errGroupingArgument, Message: "Argument #" + strconv.Itoa(arg) + " of GROUPING function is not in GROUP BY"}
}

// errGroupingArgument is MySQL's ER_FIELD_IN_GROUPING_NOT_GROUP_BY.
const errGroupingArgument = 3122
