package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const dateTrunc = "date_trunc"

// dateTrunc builds DATE_TRUNC(unit, time) from MySQL's functions, which the stores of every release evaluate.
func (c *clause) dateTrunc(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	if _, inTable := c.b.ctx.Vars.(*definitionVars); inTable {
		return nil, sqlerr.NotSupported("DATE_TRUNC in a table definition")
	}
	if len(n.Args) != 2 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, dateTrunc)
	}
	args, err := c.buildAll(n.Args)
	if err != nil {
		return nil, err
	}
	if !args[0].IsConst() {
		return nil, sqlerr.NotSupported("DATE_TRUNC with a unit that is not a constant")
	}
	if args[0].Value().IsNull() || args[1].IsNull() {
		return c.b.CastTo(scalar.NullConst(), scalar.TimeType(column.TypeDatetime, 0))
	}
	t, err := c.b.As(args[1], scalar.EvalTime)
	if err != nil {
		return nil, err
	}
	unit := scalar.ConstText(args[0])
	return c.b.EvaluateOnce([]*scalar.Expr{t}, func(once []*scalar.Expr) (*scalar.Expr, error) {
		return (&truncation{b: c.b, t: once[0]}).to(unit)
	})
}

// truncation builds expressions over the time t. After an error its methods do nothing.
type truncation struct {
	b   *builder
	t   *scalar.Expr
	err error
}

// to returns t truncated to a unit. It is a DATE if t is one, and otherwise a DATETIME.
func (x *truncation) to(unit string) (*scalar.Expr, error) {
	var e *scalar.Expr
	fsp, one := 0, scalar.IntConst(1)
	switch strings.TrimSuffix(strings.ToLower(unit), "s") {
	case "microsecond":
		e, fsp = x.t, scalar.FspOf(x.t.Type)
	case "millisecond":
		e, fsp = x.minus(x.t, x.remainder("microsecond", 1000), ast.TimeUnitMicrosecond), min(scalar.FspOf(x.t.Type), 3)
	case "second":
		e = x.minus(x.t, x.part("microsecond"), ast.TimeUnitMicrosecond)
	case "minute":
		minutes := x.compute(opcode.Plus, x.compute(opcode.Mul, x.part("hour"), scalar.IntConst(60)), x.part("minute"))
		e = x.shift(x.part("date"), minutes, ast.TimeUnitMinute, true)
	case "hour":
		e = x.shift(x.part("date"), x.part("hour"), ast.TimeUnitHour, true)
	case "day":
		e = x.part("date")
	case "week":
		e = x.minus(x.part("date"), x.part("weekday"), ast.TimeUnitDay)
	case "month":
		e = x.firstDay("dayofmonth")
	case "quarter":
		e = x.shift(x.firstDay("dayofyear"), x.compute(opcode.Minus, x.part("quarter"), one), ast.TimeUnitQuarter, true)
	case "year":
		e = x.firstDay("dayofyear")
	case "decade":
		e = x.minus(x.firstDay("dayofyear"), x.remainder("year", 10), ast.TimeUnitYear)
	default:
		return nil, sqlerr.New(mysql.ErrWrongArguments, dateTrunc+": unknown unit '"+unit+
			"': want microsecond, millisecond, second, minute, hour, day, week, month, quarter, year or decade")
	}
	if x.err != nil {
		return nil, x.err
	}
	ft := scalar.TimeType(column.TypeDatetime, fsp)
	if x.t.Type.Tp == column.TypeDate {
		ft = scalar.TimeType(column.TypeDate, 0)
	}
	if e.IsNull() || e.Type.Tp == ft.Tp {
		return x.b.CastTo(e, ft)
	}
	return x.b.Cast(e, ft) // CastTo would keep a DATE or a TIMESTAMP
}

// part applies a function of one argument to t.
func (x *truncation) part(function string) (e *scalar.Expr) {
	if x.err == nil {
		e, x.err = x.b.Function(function, []*scalar.Expr{x.t})
	}
	return e
}

func (x *truncation) compute(op opcode.Op, l, r *scalar.Expr) (e *scalar.Expr) {
	if x.err == nil {
		e, x.err = x.b.Arithmetic(op, l, r)
	}
	return e
}

func (x *truncation) shift(t, n *scalar.Expr, unit ast.TimeUnitType, add bool) (e *scalar.Expr) {
	if x.err == nil {
		e, x.err = x.b.DateArith(t, n, unit, add)
	}
	return e
}

func (x *truncation) minus(t, n *scalar.Expr, unit ast.TimeUnitType) *scalar.Expr {
	return x.shift(t, n, unit, false)
}

func (x *truncation) remainder(function string, divisor int64) *scalar.Expr {
	return x.compute(opcode.Mod, x.part(function), scalar.IntConst(divisor))
}

// firstDay returns the date on which a function that numbers days, such as DAYOFMONTH, was last 1.
func (x *truncation) firstDay(function string) *scalar.Expr {
	return x.minus(x.part("date"), x.compute(opcode.Minus, x.part(function), scalar.IntConst(1)), ast.TimeUnitDay)
}
