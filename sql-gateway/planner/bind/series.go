package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const generateSeries = "generate_series"

// seriesUnits are the units of a step.
var seriesUnits = map[ast.TimeUnitType]value.Interval{
	ast.TimeUnitMicrosecond: {Micros: 1}, ast.TimeUnitSecond: {Micros: 1e6}, ast.TimeUnitMinute: {Micros: 60e6},
	ast.TimeUnitHour: {Micros: 3600e6}, ast.TimeUnitDay: {Days: 1}, ast.TimeUnitWeek: {Days: 7},
	ast.TimeUnitMonth: {Months: 1}, ast.TimeUnitQuarter: {Months: 3}, ast.TimeUnitYear: {Months: 12},
}

// series builds generate_series(start, stop[, step]).
func (b *builder) series(call *dialect.Series, ts *ast.TableSource, sc *scope) (logical.Node, []*name, error) {
	unit, known := seriesUnits[call.Unit]
	switch timed := call.Unit != ast.TimeUnitInvalid; {
	case len(call.Args) < 2 || len(call.Args) > 3:
		return nil, nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, generateSeries)
	case timed && len(call.Args) == 2:
		return nil, nil, sqlerr.New(mysql.ErrWrongArguments, generateSeries)
	case timed && !known:
		return nil, nil, sqlerr.NotSupported("generate_series with a step in %s", call.Unit)
	}
	project, err := b.tableFunctionArguments(call.Args, sc)
	if err != nil {
		return nil, nil, err
	}
	if len(project.Exprs) == 2 {
		project.Exprs = append(project.Exprs, scalar.IntConst(1))
	}
	node, args := &logical.Series{Unit: unit}, project.Exprs
	ft, err := b.seriesType(args, node.Unit)
	if err != nil {
		return nil, nil, err
	}
	for i, e := range args {
		node.Args[i] = b.NewColumn(e.Type, "")
		project.Out = append(project.Out, node.Args[i])
	}
	node.Child, node.Out = project, b.NewColumn(scalar.WithFlag(ft, column.FlagNotNull, 0), generateSeries)
	node.EstimateRows(args)
	r := &rel{node: node, cols: node.Columns(), fields: []logical.Field{{Name: generateSeries, Type: node.Out.Type}}}
	if err := renameColumns(r, ciNames(ts.ColumnNames)); err != nil {
		return nil, nil, err
	}
	rows, names, err := b.derived(r, ts.AsName.O, sc)
	if err != nil || len(ts.ColumnNames) > 0 || ts.AsName.L == generateSeries {
		return rows, names, err
	}
	byAlias := *names[0] // as in PostgreSQL, the alias of the table also names its column
	byAlias.attr, byAlias.label, byAlias.invisible = strings.ToLower(ts.AsName.O), ts.AsName.O, true
	return rows, append(names[:1:1], &byAlias), nil
}

// seriesType converts the start, stop and step of a series, and returns the type of its values.
func (b *builder) seriesType(args []*scalar.Expr, unit value.Interval) (ft *tipb.FieldType, err error) {
	ft = scalar.IntType()
	integers := args
	if unit != (value.Interval{}) {
		for i := range args[:2] {
			if args[i], err = b.seriesTime(args[i]); err != nil {
				return nil, err
			}
		}
		switch integers = args[2:]; {
		case unit.Micros == 1:
			ft = scalar.TimeType(column.TypeDatetime, scalar.MaxFsp)
		case unit.Micros == 0 && args[0].Type.Tp == column.TypeDate:
			ft = scalar.TimeType(column.TypeDate, 0)
		default:
			ft = scalar.TimeType(column.TypeDatetime, scalar.FspOf(args[0].Type))
		}
	}
	for i, e := range integers {
		if !isWholeNumber(e) {
			return nil, sqlerr.NotSupported("generate_series of other than integers, or of times without a whole INTERVAL as the step")
		}
		if integers[i], err = b.As(e, scalar.EvalInt); err != nil {
			return nil, err
		}
	}
	return ft, nil
}

// seriesTime converts a bound to a temporal type. A constant such as '2024-01-31' is a DATE.
func (b *builder) seriesTime(e *scalar.Expr) (*scalar.Expr, error) {
	if e.IsConst() && scalar.EvalOf(e.Type) == scalar.EvalString {
		if _, ok := value.ParsePlainDate([]byte(scalar.ConstText(e))); ok {
			return b.CastTo(e, scalar.TimeType(column.TypeDate, 0))
		}
	}
	return b.As(e, scalar.EvalTime)
}

// isWholeNumber reports whether converting e to an integer loses no fraction.
func isWholeNumber(e *scalar.Expr) bool {
	switch eval := scalar.EvalOf(e.Type); {
	case eval == scalar.EvalInt, eval == scalar.EvalDecimal && e.Type.Decimal == 0, e.IsNull():
		return true
	case e.IsConst() && eval <= scalar.EvalString:
		d, whole, err := value.ParseDecimal([]byte(scalar.ConstText(e)))
		return err == nil && whole && d.Cmp(d.Floor()) == 0
	}
	return false
}
