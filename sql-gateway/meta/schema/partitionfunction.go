package schema

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// partitionFunction sets the partitioning expression of RANGE, LIST or HASH. For a bare column, Function stays empty.
func (b *tableBuilder) partitionFunction(node ast.ExprNode) error {
	p := b.Table.Partitioning
	node = astutil.Unparen(node)
	f := partitionExpr{t: b.Table}
	kind, err := f.kind(node)
	switch {
	case err != nil:
		return err
	case len(f.columns) == 0:
		return NewError(mysql.ErrWrongExprInPartitionFunc)
	}
	p.Columns = f.columns
	if _, ok := node.(*ast.ColumnNameExpr); ok {
		return nil
	}
	if kind != integerClass {
		return NewError(mysql.ErrPartitionFuncNotAllowed, "PARTITION")
	}
	p.Function, err = ExprText(node)
	return err
}

// partitionFunctionType type-checks the partitioning function against the current columns, and reports whether its result is
// unsigned.
func (t *Table) partitionFunctionType() (unsigned bool, err error) {
	node, err := ParseExpr(t.Partitioning.Function)
	if err != nil {
		return false, err
	}
	f := partitionExpr{t: t}
	kind, err := f.kind(node)
	if err == nil && kind != integerClass {
		err = NewError(mysql.ErrPartitionFuncNotAllowed, "PARTITION")
	}
	return f.unsigned, err
}

// partitionExpr checks that MySQL allows an expression as a partitioning function: its value must depend only on the row, not on
// settings. It collects the IDs of the referenced columns.
type partitionExpr struct {
	t        *Table
	columns  []int64
	unsigned bool // the expression references an unsigned integer column
}

func (f *partitionExpr) kind(node ast.ExprNode) (valueClass, error) {
	switch n := astutil.Unparen(node).(type) {
	case *ast.ColumnNameExpr:
		return f.column(n.Name.Name.O)
	case *driver.ValueExpr:
		return literalOperand(n).class, nil
	case *ast.UnaryOperationExpr:
		if n.Op == opcode.Minus || n.Op == opcode.Plus {
			return f.number(n.V)
		}
	case *ast.BinaryOperationExpr:
		switch n.Op {
		case opcode.Plus, opcode.Minus, opcode.Mul, opcode.Mod:
			return f.number(n.L, n.R)
		case opcode.IntDiv:
			_, err := f.number(n.L, n.R)
			return integerClass, err
		}
	case *ast.FuncCallExpr:
		return f.call(n)
	case *ast.VariableExpr:
		return 0, NewError(mysql.ErrWrongExprInPartitionFunc)
	}
	return 0, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
}

func (f *partitionExpr) column(name string) (valueClass, error) {
	c := f.t.Column(name)
	if c == nil || c.Hidden {
		return 0, NewError(mysql.ErrBadField, name, "partition function")
	}
	if !slices.Contains(f.columns, c.ID) {
		f.columns = append(f.columns, c.ID)
	}
	switch tp := c.Type.Tp; {
	case tp == column.TypeDuration:
		return timeClass, nil
	case tp == column.TypeYear, tp == column.TypeBit:
		return integerClass, nil
	case !isIntegerType(tp):
		return operandOf(c).class, nil
	}
	f.unsigned = f.unsigned || column.IsUnsigned(c.Type)
	return integerClass, nil
}

// number returns the result kind of an arithmetic operation on operands.
func (f *partitionExpr) number(operands ...ast.ExprNode) (valueClass, error) {
	out := integerClass
	for _, n := range operands {
		kind, err := f.kind(n)
		switch {
		case err != nil:
			return 0, err
		case kind != integerClass && kind != decimalClass:
			return 0, NewError(mysql.ErrPartitionFuncNotAllowed, "PARTITION")
		case kind == decimalClass:
			out = decimalClass
		}
	}
	return out, nil
}

// partitionFunctions maps the allowed date and time functions to their allowed argument kinds.
var partitionFunctions = map[string]valueClass{
	"day": onDates, "dayofmonth": onDates, "dayofweek": onDates, "dayofyear": onDates, "month": onDates,
	"quarter": onDates, "to_days": onDates,
	"to_seconds": onDates, "weekday": onDates, "year": onDates, "yearweek": onDates, "datediff": onDates,
	"hour": onTimes, "minute": onTimes, "second": onTimes, "microsecond": onTimes, "time_to_sec": onTimes,
	"unix_timestamp": timestampClass,
}

const (
	onDates = dateClass | datetimeClass
	onTimes = timeClass | datetimeClass
)

func (f *partitionExpr) call(n *ast.FuncCallExpr) (valueClass, error) {
	args, allowed := n.Args, partitionFunctions[n.FnName.L]
	switch n.FnName.L {
	case "abs", "mod":
		return f.number(args...)
	case "floor", "ceil", "ceiling":
		_, err := f.number(args...)
		return integerClass, err
	case "extract":
		unit, ok := args[0].(*ast.TimeUnitExpr)
		if !ok {
			return 0, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
		}
		args, allowed = args[1:], extractFrom(unit.Unit)
	case "rand", "now", "current_timestamp", "curdate", "sysdate", "uuid_short", "connection_id":
		return 0, NewError(mysql.ErrWrongExprInPartitionFunc)
	}
	if allowed == 0 {
		return 0, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
	}
	for _, a := range args {
		kind, err := f.kind(a)
		if err != nil {
			return 0, err
		}
		if allowed&kind == 0 {
			return 0, NewError(mysql.ErrWrongExprInPartitionFunc)
		}
	}
	return integerClass, nil
}

// extractFrom returns the argument kinds that EXTRACT allows for unit.
func extractFrom(unit ast.TimeUnitType) valueClass {
	switch unit {
	case ast.TimeUnitYear, ast.TimeUnitYearMonth, ast.TimeUnitQuarter, ast.TimeUnitMonth, ast.TimeUnitDay:
		return onDates
	case ast.TimeUnitDayHour, ast.TimeUnitDayMinute, ast.TimeUnitDaySecond, ast.TimeUnitDayMicrosecond:
		return datetimeClass
	case ast.TimeUnitWeek:
		return 0 // it depends on default_week_format
	default:
		return onTimes
	}
}

// parseWholeNumber parses s as an int64, or as a uint64 if it is too large.
func parseWholeNumber(s string) (datum.Datum, error) {
	if v, err := strconv.ParseInt(s, 10, 64); err == nil {
		return datum.NewInt64(v), nil
	}
	v, err := strconv.ParseUint(s, 10, 64)
	return datum.NewUint64(v), err
}
