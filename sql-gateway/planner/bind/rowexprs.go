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

// RowExprs are the generated columns and CHECK constraints of a table, which depend only on the row. They are bound over Cols,
// which has one column for each column of the table. RowExprs is immutable once built, and safe for concurrent use.
type RowExprs struct {
	Cols      []*scalar.Column
	Generated []*RowExpr // by column; nil for those that are not generated
	Checks    []*RowExpr // conditions, in the order of Table.Checks
}

// RowExpr is an expression over some columns of a row.
type RowExpr struct {
	Typed *scalar.Expr // over RowExprs.Cols
	Expr  *tipb.Expr   // over the columns of Reads
	Reads []int        // column offsets in the table
}

// TableExprs binds the expressions in a table's definition. The result is cached for each version of the table.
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
		e, err := c.definition(t, col.Generated.Expr, col.Generated.Collation, "generated column function")
		if err != nil {
			return nil, err
		}
		if r.Generated[i], err = r.rowExpr(b.ExactQuotient(e)); err != nil {
			return nil, err
		}
	}
	for _, check := range t.Checks {
		e, err := c.definition(t, check.Expr, check.Collation, "check constraint "+check.Name+" expression")
		if err == nil {
			e, err = b.Truth(e)
		}
		if err != nil {
			return nil, err
		}
		cond, err := r.rowExpr(e)
		if err != nil {
			return nil, err
		}
		r.Checks = append(r.Checks, cond)
	}
	if clock.readClock {
		return nil, sqlerr.NotSupported("conversion of a TIME to a date in a table's definition")
	}
	return r, nil
}

// definitionContext returns a context in which a constant that fails to fold is not an error. The statement that writes a row
// raises the error instead.
func definitionContext(vars scalar.Vars) *Context {
	const flags = dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	return &Context{Vars: vars, Expr: &expr.Context{Flags: flags}}
}

// tableFields returns the columns of a table under the names that expressions in its definition use.
func tableFields(t *schema.Table) []logical.Field {
	fields := make([]logical.Field, len(t.Columns))
	for i, col := range t.Columns {
		fields[i] = logical.Field{Name: col.Name, Table: t.Name, DB: t.DB, Type: col.Type}
	}
	return fields
}

// definition parses and binds an expression of t by the table's rules. Its literals have the given collation; "" means utf8mb4_bin.
func (c *clause) definition(t *schema.Table, text, collation, where string) (*scalar.Expr, error) {
	defer c.b.useRulesOf(t, collation)()
	node, err := schema.ParseExpr(text)
	if err != nil {
		return nil, err
	}
	return c.definitionNode(node, where)
}

// useRulesOf makes the builder bind an expression of t whose literals have the given collation, until restore is called.
func (b *builder) useRulesOf(t *schema.Table, collation string) (restore func()) {
	in, frozen, defaults := b.inDefinition, b.Frozen, b.Defaults
	b.inDefinition, b.Frozen, b.Defaults = true, t.Rules <= schema.FrozenRules, t.Defaults
	restoreConnection := b.UseCollation(cmp.Or(collation, schema.DefaultCollate))
	return func() {
		b.inDefinition, b.Frozen, b.Defaults = in, frozen, defaults
		restoreConnection()
	}
}

func (c *clause) definitionNode(node ast.ExprNode, where string) (*scalar.Expr, error) {
	c.where = where
	if cast, ok := node.(*ast.FuncCastExpr); ok && cast.Tp.IsArray() {
		return c.arrayCast(cast.Expr)
	}
	return c.build(node)
}

// rowExpr translates e to tipb over only the columns that it reads.
func (r *RowExprs) rowExpr(e *scalar.Expr) (*RowExpr, error) {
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

// DefaultExpr binds the DEFAULT (expr) of a column. The result is valid for one statement, because the expression may read the
// current time or user.
func DefaultExpr(ctx *Context, t *schema.Table, col *schema.Column) (*RowExpr, error) {
	b := newBuilder(ctx)
	r := new(RowExprs)
	var c *clause
	c, r.Cols = rowClause(b, tableFields(t), nil)
	e, err := c.definition(t, col.DefaultGenerated, col.DefaultCollation, "default value expression")
	if err != nil {
		return nil, err
	}
	return r.rowExpr(b.ExactQuotient(e))
}

// ExprType returns the type of an expression that DDL is adding to a table's definition. Numbers and dates that are converted to
// text get the given collation.
func ExprType(t *schema.Table, text, collation string) (*tipb.FieldType, error) {
	b := newBuilder(definitionContext(&definitionVars{collation: collation}))
	c, _ := rowClause(b, tableFields(t), nil)
	e, err := c.definition(t, text, collation, "expression")
	if err != nil {
		return nil, err
	}
	ft := b.ExactQuotient(e).Type
	if (e.Name == "cast" || e.Name == ast.BinToUUID) && e.Coercion > 0 && collation != "" &&
		scalar.EvalOf(ft) == scalar.EvalString && !scalar.IsBinaryString(ft) && isUTF8(b.ConnType) {
		ft = scalar.StringType(int(ft.Flen), b.ConnType) // as in the queries that use the index
	}
	return ft, nil
}

// exprCollation returns collation if the meaning of a table's expression differs between literals of that collation and literals of
// utf8mb4_bin. Otherwise it returns "".
func exprCollation(t *schema.Table, text, collation string) (string, error) {
	if collation == schema.DefaultCollate {
		return "", nil
	}
	c, _ := rowClause(newBuilder(definitionContext(new(definitionVars))), tableFields(t), nil)
	collated, err := c.definition(t, text, collation, "expression")
	if err != nil {
		return "", err
	}
	if binary, err := c.definition(t, text, "", "expression"); err == nil && scalar.SameComparisons(binary, collated) {
		return "", nil
	}
	return collation, nil
}

func isUTF8(ft *tipb.FieldType) bool { return strings.HasPrefix(ft.Charset, "utf8") }

// definitionVars is a stub session for expressions that must not depend on one. readClock records a call of Now.
type definitionVars struct {
	readClock bool
	collation string // "" means the default
	// session, if not nil, has the default collations.
	session func(variable string) string
}

func (v *definitionVars) SysVar(name string, _ bool) (string, bool) {
	if v.session != nil && (name == schema.UTF8MB4Collation || name == schema.DefaultCollations) {
		return v.session(name), true
	}
	return v.collation, v.collation != "" && name == "collation_connection"
}

func (*definitionVars) UserVar(string) (d datum.Datum, _ *tipb.FieldType) { return d, nil }
func (*definitionVars) Info(string) (d datum.Datum, ok bool)              { return d, false }

func (v *definitionVars) Now() time.Time {
	v.readClock = true
	return time.Time{}
}

// codeDefaultOf is ER_DEFAULT_AS_VAL_GENERATED.
const codeDefaultOf = 3773
