package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// DateArith makes date + INTERVAL n unit; the signature is named by the classes of date and n.
func (c *clause) dateArith(n *ast.FuncCallExpr, add bool) (*scalar.Expr, error) {
	if len(n.Args) != 3 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, n.FnName.L)
	}
	unit, ok := n.Args[2].(*ast.TimeUnitExpr)
	if !ok {
		return nil, sqlerr.New(mysql.ErrWrongArguments, n.FnName.L)
	}
	c.b.ctx.placeDateArith(n.Args[0], n.Args[1], unit.Unit)
	args, err := c.buildAll(n.Args[:2])
	if err != nil {
		return nil, err
	}
	return c.b.DateArith(args[0], args[1], unit.Unit, add)
}

// extract is EXTRACT(unit FROM e). A TIME has no date, but the units of a clock, and those that begin with days, are its own;
// for others it is one of today.
func (c *clause) extract(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	unit, ok := n.Args[0].(*ast.TimeUnitExpr)
	if !ok || len(n.Args) != 2 {
		return nil, sqlerr.New(mysql.ErrWrongArguments, "extract")
	}
	arg, err := c.build(n.Args[1])
	if err != nil {
		return nil, err
	}
	sig, class := tipb.ScalarFuncSig_ExtractDatetime, scalar.EvalTime
	switch et := scalar.EvalOf(arg.Type); {
	case scalar.UnitIsDays(unit.Unit):
	case et <= scalar.EvalString && arg.IsConst():
		if !scalar.IsDatetimeText(arg) {
			sig, class = tipb.ScalarFuncSig_ExtractDuration, scalar.EvalDuration
		}
	case et <= scalar.EvalString && arg.Type.Tp != column.TypeYear:
		return c.b.ExtractFromText(unit.Unit, arg)
	case et == scalar.EvalDuration, et == scalar.EvalJSON && !scalar.UnitStartsWithDay(unit.Unit):
		sig, class = tipb.ScalarFuncSig_ExtractDuration, scalar.EvalDuration
	}
	if name, ok := scalar.UnitFunctions[unit.Unit]; ok && class == scalar.EvalTime {
		return c.b.Function(name, []*scalar.Expr{arg})
	}
	if class == scalar.EvalTime {
		arg, err = c.b.AsPartialDate(arg)
	} else {
		arg, err = c.b.As(arg, class)
	}
	if err != nil {
		return nil, err
	}
	return c.b.Call(sig, "extract", scalar.IntType(), c.b.TextConst(unit.Unit.String()), arg)
}

func (c *clause) timestampArith(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	if len(n.Args) != 3 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, n.FnName.L)
	}
	unit, ok := n.Args[0].(*ast.TimeUnitExpr)
	if !ok {
		return nil, sqlerr.New(mysql.ErrWrongArguments, n.FnName.L)
	}
	if n.FnName.L == ast.TimestampAdd {
		c.b.ctx.placeDateArith(n.Args[2], n.Args[1], unit.Unit)
	}
	args, err := c.buildAll(n.Args[1:])
	if err != nil {
		return nil, err
	}
	if n.FnName.L == ast.TimestampAdd {
		return c.b.DateArith(args[1], args[0], unit.Unit, true)
	}
	for i := range args {
		if args[i], err = c.b.As(args[i], scalar.EvalTime); err != nil {
			return nil, err
		}
	}
	return c.b.Call(tipb.ScalarFuncSig_TimestampDiff, "timestampdiff", scalar.IntType(), c.b.TextConst(unit.Unit.String()), args[0], args[1])
}

// temporalLiteral is DATE '…', TIME '…' or TIMESTAMP '…'.
func (c *clause) temporalLiteral(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	text, err := c.build(n.Args[0])
	if err != nil {
		return nil, err
	}
	ft := scalar.TimeType(column.TypeDatetime, c.b.FspFor(text))
	switch n.FnName.L {
	case ast.DateLiteral:
		ft = scalar.TimeType(column.TypeDate, 0)
	case ast.TimeLiteral:
		ft = scalar.DurationType(c.b.FspFor(text))
	}
	e, err := c.b.CastTo(text, ft)
	if err == nil && (!e.IsConst() || e.IsNull()) {
		return nil, &sqlerr.Error{Code: mysql.ErrWrongValue, Message: "Incorrect " + map[string]string{
			ast.DateLiteral: "DATE", ast.TimeLiteral: "TIME", ast.TimestampLiteral: "DATETIME"}[n.FnName.L] + " value: '" + scalar.ConstText(text) + "'"}
	}
	return e, err
}
