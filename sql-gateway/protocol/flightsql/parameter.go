package flightsql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/column"
)

// parameters returns a schema with one field for each parameter. A field has the type of the column or expression that the
// parameter is compared with or assigned to, and is a string if there is none. Drivers convert their values to these types, but
// other types are accepted too.
func (d description) parameters() *arrow.Schema {
	fields := make([]arrow.Field, d.params)
	for i, ft := range d.paramTypes {
		fields[i] = arrow.Field{Name: "?", Type: arrow.BinaryTypes.String, Nullable: true}
		if ft == nil {
			continue
		}
		switch t := arrowtype.Of(ft); t.ID() {
		case arrow.UINT64: // the Java and Go drivers convert integers only to signed types
			if ft.Tp != column.TypeBit {
				fields[i].Type = arrow.PrimitiveTypes.Int64
			}
		case arrow.DURATION:
		default:
			fields[i].Type = t
		}
	}
	return arrow.NewSchema(fields, nil)
}

// eachRow calls do for each row of parameters, until ctx is cancelled.
func eachRow(ctx context.Context, r flight.MessageReader, do func([]any) error) error {
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return readError("parameters", err)
		}
		for row := range int(record.NumRows()) {
			if err := ctx.Err(); err != nil {
				return err
			}
			args := make([]any, record.NumCols())
			for i, a := range record.Columns() {
				if args[i], err = argumentOf(a, row); err != nil {
					return err
				}
			}
			if err := do(args); err != nil {
				return err
			}
		}
	}
}

// readError describes a failure to read a client's Arrow stream. The Arrow library predates decimal32 and decimal64, and reports
// them only in the text of its error.
func readError(what string, err error) error {
	if errors.Is(err, errStalled) {
		return errStalled
	}
	if _, bits, _ := strings.Cut(err.Error(), "invalid decimal bitwidth: "); bits == "32" || bits == "64" {
		return status.Errorf(codes.Unimplemented, "%s of type decimal%s are not supported: cast them to decimal128", what, bits)
	}
	return status.Errorf(codes.InvalidArgument, "read %s: %v", what, err)
}

// Time layouts of MySQL literals.
const (
	dateLayout     = "2006-01-02"
	clockLayout    = "15:04:05.999999"
	datetimeLayout = dateLayout + " " + clockLayout
	instantLayout  = datetimeLayout + "-07:00"
)

// valueOf converts an Arrow value to an argument for the MySQL driver. It rounds times to microseconds.
func valueOf(a arrow.Array, row int) (any, error) {
	if a.IsNull(row) || a.DataType().ID() == arrow.NULL {
		return nil, nil
	}
	switch a := a.(type) {
	case *array.Boolean:
		return a.Value(row), nil
	case interface{ Value(int) []byte }: // the binary types
		if v := a.Value(row); v != nil {
			return v, nil
		}
		return []byte{}, nil // the driver sends a nil slice as NULL
	case *array.Date32:
		return a.Value(row).ToTime().Format(dateLayout), nil
	case *array.Date64:
		return a.Value(row).ToTime().Format(dateLayout), nil
	case *array.Time32:
		return a.Value(row).ToTime(a.DataType().(*arrow.Time32Type).Unit).Format(clockLayout), nil
	case *array.Time64:
		t := a.Value(row).ToTime(a.DataType().(*arrow.Time64Type).Unit)
		rounded := t.Round(time.Microsecond)
		if rounded.Day() != t.Day() {
			return "24:00:00", nil
		}
		return rounded.Format(clockLayout), nil
	case *array.Timestamp:
		t, layout := a.DataType().(*arrow.TimestampType), datetimeLayout
		if t.TimeZone != "" {
			layout = instantLayout // the session converts it to its own time zone
		}
		return a.Value(row).ToTime(t.Unit).Round(time.Microsecond).Format(layout), nil
	case *array.Duration:
		n, unit := time.Duration(a.Value(row)), a.DataType().(*arrow.DurationType).Unit.Multiplier()
		if n*unit/unit != n {
			return nil, status.Errorf(codes.InvalidArgument, "the duration %s is out of range", a.ValueStr(row))
		}
		return formatDuration((n * unit).Round(time.Microsecond)), nil
	case *array.Dictionary:
		return valueOf(a.Dictionary(), a.GetValueIndex(row))
	case array.ListLike:
		return floatListOf(a, row)
	case array.Union:
		return valueOf(a.Field(a.ChildID(row)), unionRow(a, row))
	}
	return plainValue(a, row)
}

func unionRow(a array.Union, row int) int {
	if dense, ok := a.(*array.DenseUnion); ok {
		return int(dense.ValueOffset(row))
	}
	return row
}

// plainValue converts a number or a string.
func plainValue(a arrow.Array, row int) (any, error) {
	switch a := a.(type) {
	case *array.Int64:
		return a.Value(row), nil
	case *array.Uint64:
		return a.Value(row), nil
	case *array.Float64:
		return a.Value(row), nil
	case *array.Float32:
		return a.Value(row), nil
	case *array.Float16:
		return a.Value(row).Float32(), nil
	case *array.String:
		return a.Value(row), nil
	case *array.LargeString:
		return a.Value(row), nil
	case *array.StringView:
		return a.Value(row), nil
	case *array.Decimal128:
		return decimalText(a.Value(row).BigInt(), a.DataType()), nil
	case *array.Decimal256:
		return decimalText(a.Value(row).BigInt(), a.DataType()), nil
	}
	return smallInteger(a, row)
}

// decimalText formats a decimal exactly. Arrow's own formatting goes through binary floating point.
func decimalText(unscaled *big.Int, t arrow.DataType) string {
	scale := int64(t.(arrow.DecimalType).GetScale())
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(max(scale, -scale)), nil)
	if scale < 0 {
		return unit.Mul(unit, unscaled).String()
	}
	return new(big.Rat).SetFrac(unscaled, unit).FloatString(int(scale))
}

func smallInteger(a arrow.Array, row int) (any, error) {
	switch a := a.(type) {
	case *array.Int8:
		return a.Value(row), nil
	case *array.Int16:
		return a.Value(row), nil
	case *array.Int32:
		return a.Value(row), nil
	case *array.Uint8:
		return a.Value(row), nil
	case *array.Uint16:
		return a.Value(row), nil
	case *array.Uint32:
		return a.Value(row), nil
	}
	return nil, status.Errorf(codes.InvalidArgument, "parameters of type %s are not supported", a.DataType())
}

// formatDuration formats a duration as a TIME literal.
func formatDuration(d time.Duration) string {
	sign := ""
	if d < 0 {
		sign, d = "-", -d
	}
	return fmt.Sprintf("%s%02d:%02d:%02d.%06d",
		sign, d/time.Hour, d%time.Hour/time.Minute, d%time.Minute/time.Second, d%time.Second/time.Microsecond)
}
