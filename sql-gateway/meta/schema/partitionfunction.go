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
	if kind != integerValue {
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
	if err == nil && kind != integerValue {
		err = NewError(mysql.ErrPartitionFuncNotAllowed, "PARTITION")
	}
	return f.unsigned, err
}

// valueKind classifies types as finely as the checks of partitioning functions need.
type valueKind int

const (
	otherValue valueKind = iota
	integerValue
	decimalValue
	dateValue
	timeValue
	datetimeValue
	timestampValue
)

// partitionExpr checks that MySQL allows an expression as a partitioning function: its value must depend only on the row, not on
// settings. It collects the IDs of the referenced columns.
type partitionExpr struct {
	t        *Table
	columns  []int64
	unsigned bool // the expression references an unsigned integer column
}

func (f *partitionExpr) kind(node ast.ExprNode) (valueKind, error) {
	switch n := astutil.Unparen(node).(type) {
	case *ast.ColumnNameExpr:
		return f.column(n.Name.Name.O)
	case *driver.ValueExpr:
		switch n.Kind() {
		case driver.KindInt64, driver.KindUint64:
			return integerValue, nil
		case driver.KindMysqlDecimal:
			return decimalValue, nil
		}
		return otherValue, nil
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
			return integerValue, err
		}
	case *ast.FuncCallExpr:
		return f.call(n)
	case *ast.VariableExpr:
		return otherValue, NewError(mysql.ErrWrongExprInPartitionFunc)
	}
	return otherValue, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
}

func (f *partitionExpr) column(name string) (valueKind, error) {
	c := f.t.Column(name)
	if c == nil || c.Hidden {
		return otherValue, NewError(mysql.ErrBadField, name, "partition function")
	}
	if !slices.Contains(f.columns, c.ID) {
		f.columns = append(f.columns, c.ID)
	}
	switch c.Type.Tp {
	case column.TypeDecimal:
		return decimalValue, nil
	case column.TypeDate:
		return dateValue, nil
	case column.TypeDuration:
		return timeValue, nil
	case column.TypeDatetime:
		return datetimeValue, nil
	case column.TypeTimestamp:
		return timestampValue, nil
	case column.TypeYear, column.TypeBit:
		return integerValue, nil
	}
	if !isIntegerType(c.Type.Tp) {
		return otherValue, nil
	}
	f.unsigned = f.unsigned || column.IsUnsigned(c.Type)
	return integerValue, nil
}

// number returns the result kind of an arithmetic operation on operands.
func (f *partitionExpr) number(operands ...ast.ExprNode) (valueKind, error) {
	out := integerValue
	for _, n := range operands {
		kind, err := f.kind(n)
		switch {
		case err != nil:
			return otherValue, err
		case kind != integerValue && kind != decimalValue:
			return otherValue, NewError(mysql.ErrPartitionFuncNotAllowed, "PARTITION")
		case kind == decimalValue:
			out = decimalValue
		}
	}
	return out, nil
}

// partitionFunctions maps the allowed date and time functions to their allowed argument kinds.
var partitionFunctions = map[string][]valueKind{
	"day": onDates, "dayofmonth": onDates, "dayofweek": onDates, "dayofyear": onDates, "month": onDates,
	"quarter": onDates, "to_days": onDates,
	"to_seconds": onDates, "weekday": onDates, "year": onDates, "yearweek": onDates, "datediff": onDates,
	"hour": onTimes, "minute": onTimes, "second": onTimes, "microsecond": onTimes, "time_to_sec": onTimes,
	"unix_timestamp": {timestampValue},
}

var (
	onDates = []valueKind{dateValue, datetimeValue}
	onTimes = []valueKind{timeValue, datetimeValue}
)

func (f *partitionExpr) call(n *ast.FuncCallExpr) (valueKind, error) {
	args, allowed := n.Args, partitionFunctions[n.FnName.L]
	switch n.FnName.L {
	case "abs", "mod":
		return f.number(args...)
	case "floor", "ceil", "ceiling":
		_, err := f.number(args...)
		return integerValue, err
	case "extract":
		unit, ok := args[0].(*ast.TimeUnitExpr)
		if !ok {
			return otherValue, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
		}
		args, allowed = args[1:], extractFrom(unit.Unit)
	case "rand", "now", "current_timestamp", "curdate", "sysdate", "uuid_short", "connection_id":
		return otherValue, NewError(mysql.ErrWrongExprInPartitionFunc)
	}
	if allowed == nil {
		return otherValue, NewError(mysql.ErrPartitionFunctionIsNotAllowed)
	}
	for _, a := range args {
		kind, err := f.kind(a)
		if err != nil {
			return otherValue, err
		}
		if !slices.Contains(allowed, kind) {
			return otherValue, NewError(mysql.ErrWrongExprInPartitionFunc)
		}
	}
	return integerValue, nil
}

// extractFrom returns the argument kinds that EXTRACT allows for unit.
func extractFrom(unit ast.TimeUnitType) []valueKind {
	switch unit {
	case ast.TimeUnitYear, ast.TimeUnitYearMonth, ast.TimeUnitQuarter, ast.TimeUnitMonth, ast.TimeUnitDay:
		return onDates
	case ast.TimeUnitDayHour, ast.TimeUnitDayMinute, ast.TimeUnitDaySecond, ast.TimeUnitDayMicrosecond:
		return []valueKind{datetimeValue}
	case ast.TimeUnitWeek:
		return nil // it depends on default_week_format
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
