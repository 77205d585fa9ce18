package bind

import (
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// varName is what a session calls a user variable.
func varName(n *ast.VariableExpr) string { return strings.ToLower(n.Name) }

func (c *clause) userVariable(n *ast.VariableExpr) (*scalar.Expr, error) {
	name := varName(n)
	switch {
	case n.Value != nil && c.where == "on clause": // MySQL runs it for each pair of rows that its join order forms
		return nil, sqlerr.NotSupported("an assignment to a variable in a join condition")
	case n.Value != nil:
		e, err := c.build(n.Value)
		if err != nil {
			return nil, err
		}
		return c.assign(name, e)
	case c.b.vars.isAssigned(compat.FoldName(name)):
		return c.b.ReadVar(name, c.b.varType(name))
	case c.where == "field list" && c.b.programsAssign(name): // in conditions it stays a constant, which an index can look up
		if val, _ := c.b.ctx.Vars.UserVar(name); val.IsNull() {
			return c.b.ReadVar(name, scalar.StringType(-1, c.b.ConnType))
		}
		return c.b.ReadVar(name, c.b.varType(name))
	}
	e := c.b.FromSession(func(b *scalar.Builder, vars scalar.Vars) *scalar.Expr { return b.UserVariable(vars.UserVar(name)) })
	e, err := c.b.anyValue(c.b.WithLength(e, scalar.UserVariableLength), column.UnspecifiedLength)
	if err != nil {
		return nil, err
	}
	return scalar.WithOpenScale(scalar.AsVariable(e)), nil
}

// anyValue gives a user variable or a parameter a type that holds other values too, if a column is declared by it. length is the
// least one of a string.
func (b *builder) anyValue(e *scalar.Expr, length int) (*scalar.Expr, error) {
	class := scalar.EvalOf(e.Type)
	switch {
	case !b.ctx.DeclaresColumns || e.Type.Tp == column.TypeNull || class > scalar.EvalString ||
		column.IsVector(e.Type) || column.IsGeometry(e.Type):
		return e, nil
	case class == scalar.EvalString && length >= 0:
		return b.Cast(e, scalar.StringType(max(length, scalar.DisplayLen(e.Type)), e.Type))
	case class == scalar.EvalDecimal:
		precision, scale := scalar.DecimalShape(e.Type)
		return b.Cast(e, scalar.DecimalType(column.MaxPrecision, column.MaxPrecision-(precision-scale)))
	}
	return b.Cast(e, b.varClass(e.Type))
}

// buildItem builds an item of a select list. A column that is declared by a parameter or user variable alone is text if that is
// NULL, and has microseconds if it is a time.
func (c *clause) buildItem(node ast.ExprNode) (*scalar.Expr, error) {
	c.b.ctx.forward(node)
	e, err := c.build(node)
	if err != nil || !c.b.ctx.DeclaresColumns {
		return e, err
	}
	v, isVariable := astutil.Unparen(node).(*ast.VariableExpr)
	readsUserVariable := isVariable && !v.IsSystem && v.Value == nil
	switch {
	case !readsUserVariable && !c.b.ctx.isUntyped(node):
	case e.Type.Tp == column.TypeNull:
		return c.b.CastTo(e, scalar.StringType(scalar.ParameterLength, c.b.ConnType))
	case e.Type.Tp == column.TypeDatetime:
		return c.b.Cast(e, scalar.TimeType(column.TypeDatetime, scalar.MaxFsp))
	case e.Type.Tp == column.TypeDuration:
		return c.b.Cast(e, scalar.DurationType(scalar.MaxFsp))
	}
	return e, nil
}

func (c *clause) variable(n *ast.VariableExpr) (*scalar.Expr, error) {
	if !n.IsSystem {
		return c.userVariable(n)
	}
	name := strings.ToLower(n.Name)
	text, ok := c.b.ctx.Vars.SysVar(name, n.IsGlobal)
	if !ok {
		return nil, sqlerr.New(mysql.ErrUnknownSystemVariable, n.Name)
	}
	if name == "collation_connection" && !n.IsGlobal && c.b.ctx.CurrentCollation != "" {
		text = c.b.ctx.CurrentCollation
	}
	if name == "character_set_results" && text == "" {
		return scalar.NullConst(), nil
	}
	if def, ok := sysvar.Lookup(name); !ok || !def.IsText() {
		if e := numberOf(text); e != nil {
			return scalar.WithNotNull(e), nil
		}
	}
	return c.b.TextFrom(scalar.FromServer, text), nil
}

// numberOf is the value of a switch or an integer; nil for other texts.
func numberOf(text string) *scalar.Expr {
	switch text {
	case "ON":
		return scalar.IntConst(1)
	case "OFF":
		return scalar.IntConst(0)
	}
	if v, err := strconv.ParseInt(text, 10, 64); err == nil {
		return scalar.IntConst(v)
	}
	if v, err := strconv.ParseUint(text, 10, 64); err == nil {
		return scalar.Const(datum.NewUint64(v), scalar.UintType())
	}
	return nil
}
