package bind

import (
	"cmp"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// RowExprs are the expressions of a table's definition that depend on nothing but the row, typed over columns of their own: one for
// each column of the table. Safe for concurrent use.
type RowExprs struct {
	Cols      []*scalar.Column
	Generated []*RowExpr // by column; nil for those that are not generated
	Checks    []*RowExpr // conditions, in the order of Table.Checks
}

// RowExpr is an expression over some columns of a row.
type RowExpr struct {
	Typed *scalar.Expr // over RowExprs.Cols
	Expr  *tipb.Expr   // over the columns of Reads
	Reads []int        // offsets in the table
}

// TableExprs types the expressions of a table, once for each of its versions.
func TableExprs(t *schema.Table) (*RowExprs, error) {
	type result struct {
		exprs *RowExprs
		err   error
	}
	r := t.Memo(func() any {
		exprs, err := typeRowExprs(t)
		return result{exprs, err}
	}).(result)
	return r.exprs, r.err
}

func typeRowExprs(t *schema.Table) (*RowExprs, error) {
	r := &RowExprs{Generated: make([]*RowExpr, len(t.Columns))}
	clock := new(definitionVars)
	b := newBuilder(definitionContext(clock))
	var c *clause
	c, r.Cols = rowClause(b, tableFields(t), nil)
	for i, col := range t.Columns {
		if col.Generated == nil {
			continue
		}
		e, err := c.definition(col.Generated.Expr, col.Generated.Collation, "generated column function")
		if err != nil {
			return nil, err
		}
		if r.Generated[i], err = r.over(b.ExactQuotient(e)); err != nil {
			return nil, err
		}
	}
	for _, check := range t.Checks {
		e, err := c.definition(check.Expr, check.Collation, "check constraint "+check.Name+" expression")
		if err == nil {
			e, err = b.Truth(e)
		}
		if err != nil {
			return nil, err
		}
		cond, err := r.over(e)
		if err != nil {
			return nil, err
		}
		r.Checks = append(r.Checks, cond)
	}
	if clock.asked {
		return nil, sqlerr.NotSupported("a TIME as a date and time in a table's definition")
	}
	return r, nil
}

// definitionContext is one in which a constant that cannot be computed is no error: whoever writes a row meets it.
func definitionContext(vars scalar.Vars) *Context {
	return &Context{Vars: vars, Expr: &expr.Context{Flags: dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning}}
}

// tableFields are the columns of a table as expressions in its definition name them.
func tableFields(t *schema.Table) []logical.Field {
	fields := make([]logical.Field, len(t.Columns))
	for i, col := range t.Columns {
		fields[i] = logical.Field{Name: col.Name, Table: t.Name, DB: t.DB, Type: col.Type}
	}
	return fields
}

// definition types the text of an expression in a table's definition. Its literals have the given collation; "" is utf8mb4_bin.
func (c *clause) definition(text, collation, where string) (*scalar.Expr, error) {
	defer c.b.UseCollation(cmp.Or(collation, schema.DefaultCollate))()
	node, err := schema.ParseExpr(text)
	if err != nil {
		return nil, err
	}
	c.where = where
	if cast, ok := node.(*ast.FuncCastExpr); ok && cast.Tp.IsArray() {
		return c.array(cast.Expr)
	}
	return c.build(node)
}

// over gives e as stores take it, and what it reads.
func (r *RowExprs) over(e *scalar.Expr) (*RowExpr, error) {
	e = e.Plain()
	used := scalar.SetOf()
	used.AddColumns(e)
	out := &RowExpr{Typed: e}
	var cols []*scalar.Column
	for i, col := range r.Cols {
		if used[col] {
			out.Reads, cols = append(out.Reads, i), append(cols, col)
		}
	}
	var err error
	out.Expr, err = e.Pb(scalar.OffsetsOf(cols))
	return out, err
}

// DefaultExpr types the DEFAULT (expr) of a column for one statement: it may ask for the time, or for who runs the statement.
func DefaultExpr(ctx *Context, t *schema.Table, col *schema.Column) (*RowExpr, error) {
	b := newBuilder(ctx)
	r := new(RowExprs)
	var c *clause
	c, r.Cols = rowClause(b, tableFields(t), nil)
	e, err := c.definition(col.DefaultGenerated, col.DefaultCollation, "default value expression")
	if err != nil {
		return nil, err
	}
	return r.over(b.ExactQuotient(e))
}

// ExprType is the type of an expression that is to belong to the definition of a table. Text of numbers and dates has the given collation.
func ExprType(t *schema.Table, text, collation string) (*tipb.FieldType, error) {
	b := newBuilder(definitionContext(&definitionVars{collation: collation}))
	c, _ := rowClause(b, tableFields(t), nil)
	e, err := c.definition(text, collation, "expression")
	if err != nil {
		return nil, err
	}
	ft := b.ExactQuotient(e).Type
	if e.Name == "cast" && e.Coercion > 0 && collation != "" && scalar.EvalOf(ft) == scalar.EvalString && !scalar.IsBinaryString(ft) && isUTF8(b.ConnType) {
		ft = scalar.StringType(int(ft.Flen), b.ConnType) // CAST names the character set alone in the definition
	}
	return ft, nil
}

// ExprCollation returns collation if an expression of a table has another meaning with literals of that collation than with
// those of utf8mb4_bin, and otherwise "".
func ExprCollation(t *schema.Table, text, collation string) (string, error) {
	if collation == schema.DefaultCollate {
		return "", nil
	}
	c, _ := rowClause(newBuilder(definitionContext(new(definitionVars))), tableFields(t), nil)
	binary, err := c.definition(text, "", "expression")
	if err != nil {
		return "", err
	}
	collated, err := c.definition(text, collation, "expression")
	if err != nil || scalar.SameComparisons(binary, collated) {
		return "", err
	}
	return collation, nil
}

func isUTF8(ft *tipb.FieldType) bool { return strings.HasPrefix(ft.Charset, "utf8") }

// definitionVars stand for a session where an expression must not depend on one.
type definitionVars struct {
	asked     bool
	collation string // "": the default one
}

func (v *definitionVars) SysVar(name string, _ bool) (string, bool) {
	return v.collation, v.collation != "" && name == "collation_connection"
}

func (*definitionVars) UserVar(string) (d datum.Datum, _ *tipb.FieldType) { return d, nil }
func (*definitionVars) Info(string) (d datum.Datum, ok bool)              { return d, false }

func (v *definitionVars) Now() time.Time {
	v.asked = true
	return time.Time{}
}

// codeDefaultOf is ER_DEFAULT_AS_VAL_GENERATED.
const codeDefaultOf = 3773
