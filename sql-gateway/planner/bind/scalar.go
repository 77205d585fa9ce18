package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// BuildScalar translates an expression over the given columns to tipb (INSERT values, ON DUPLICATE KEY UPDATE, DEFAULT
// expressions, SET). values are the offsets that VALUES(col) refers to by column name; nil forbids VALUES().
// The result may alias ctx.Params.
func BuildScalar(ctx *Context, node ast.ExprNode, columns []logical.Field, values map[string]int) (*tipb.Expr, error) {
	t, err := typeScalar(ctx, node, columns, values, true)
	if err != nil {
		return nil, err
	}
	return t.Expr.Plain().Pb(t.Offsets)
}

// TypedScalar is an expression over given columns.
type TypedScalar struct {
	Expr    *scalar.Expr
	Offsets map[*scalar.Column]int // of the columns, in the order in which they were given
	Params  []*scalar.Parameter
}

// TypeScalar is BuildScalar for other values of the parameters, too.
func TypeScalar(ctx *Context, node ast.ExprNode, columns []logical.Field, values map[string]int) (*TypedScalar, error) {
	return typeScalar(ctx, node, columns, values, false)
}

func typeScalar(
	ctx *Context, node ast.ExprNode, columns []logical.Field, values map[string]int, borrows bool,
) (*TypedScalar, error) {
	return bindToFixpoint(ctx, node, func(b *builder) (*TypedScalar, error) {
		b.borrowsParams = borrows
		c, cols := rowClause(b, columns, values)
		e, err := c.build(node)
		if err != nil {
			return nil, err
		}
		if len(b.scalars) > 0 {
			return nil, sqlerr.NotSupported("subquery in %s", c.where)
		}
		return &TypedScalar{b.ExactQuotient(e), scalar.OffsetsOf(cols), b.Params}, nil
	})
}

// rowClause is the place of an expression over the given columns.
func rowClause(b *builder, columns []logical.Field, values map[string]int) (*clause, []*scalar.Column) {
	sc := &scope{}
	cols := make([]*scalar.Column, len(columns))
	for i, f := range columns {
		cols[i] = b.NewColumn(f.Type, strings.ToLower(f.Name))
		cols[i].Yields, cols[i].Variable = f.Yields, f.Variable
		sc.names = append(sc.names, &name{
			col: cols[i], db: strings.ToLower(f.DB), table: strings.ToLower(f.Table), attr: strings.ToLower(f.Name), label: f.Name,
			origDB: f.DB, origTable: f.OrigTable, origName: f.OrigName, guard: f.Guard, guardedAs: f.OrigName,
		})
	}
	c := &clause{b: b, scope: sc, where: "field list"}
	if values != nil {
		c.values = map[string]*name{}
		for n, off := range values {
			c.values[strings.ToLower(n)] = &name{col: cols[off], label: n, guard: columns[off].Guard, guardedAs: columns[off].OrigName}
		}
	}
	return c, cols
}

// RowQuery binds an expression like BuildScalar that has subqueries: a query of one row, in which the given columns, returned in their
// order, are outer references.
func RowQuery(ctx *Context, node ast.ExprNode, columns []logical.Field, values map[string]int) (*Bound, []*scalar.Column, error) {
	var given []*scalar.Column
	row, err := bindToFixpoint(ctx, node, func(b *builder) (*Bound, error) {
		var c *clause
		c, given = rowClause(b, columns, values)
		c.plan = singleRow()
		if len(columns) > 0 && columns[0].InComputingView {
			if err := c.viewOfRow(columns[0].Guard, given, false); err != nil {
				return nil, err
			}
		}
		e, err := c.build(node)
		if err != nil {
			return nil, err
		}
		return b.boundValue(*c.plan, b.ExactQuotient(e))
	})
	return row, given, err
}

// singleRow returns a plan of one row without columns.
func singleRow() *logical.Node {
	var plan logical.Node = &logical.Values{Rows: [][]*scalar.Expr{{}}}
	return &plan
}

// boundValue completes a query that returns e for each row of plan.
func (b *builder) boundValue(plan logical.Node, e *scalar.Expr) (*Bound, error) {
	p := b.newProject(plan, []*scalar.Expr{e})
	return b.bound(&rel{node: p, cols: p.Out, fields: make([]logical.Field, 1)})
}

// HasSubquery reports whether an expression has a subquery.
func HasSubquery(node ast.ExprNode) bool { return astutil.Contains(node, isSubquery) }

func isSubquery(n ast.Node) bool {
	_, ok := n.(*ast.SubqueryExpr)
	return ok
}
