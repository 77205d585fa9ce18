package flightsql

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// typedArg is a parameter of a type that the MySQL driver cannot send. The driver sends text, so that the limit on the packet size
// applies, and the gateway replaces it with param.
type typedArg struct {
	text  any // a string or []byte
	param wire.Param
}

// argumentOf converts an Arrow value to a typedArg or to an argument for the MySQL driver.
func argumentOf(a arrow.Array, row int) (any, error) {
	v, err := valueOf(a, row)
	if err != nil {
		return nil, err
	}
	switch v := v.(type) {
	case []byte:
		if !utf8.Valid(v) { // other bytes are text, as released programs expect in calls such as JSON_EXTRACT
			return typedArg{v, wire.BinaryParam(v)}, nil
		}
	case floatList:
		return v.String(), nil
	case string:
		a, row = leafOf(a, row)
		if param, ok := typedParam(a, row, v); ok {
			return typedArg{v, param}, nil
		}
	}
	return v, nil
}

// typedParam returns the equivalent of a typed literal with the given text, which is the result of valueOf. A value outside the
// range of its SQL type stays text, for the statement to reject. So does a timestamp with a time zone: as a DATETIME, it would be
// ambiguous in the hour that repeats when clocks are set back.
func typedParam(a arrow.Array, row int, text string) (wire.Param, bool) {
	whole, fraction, _ := strings.Cut(text, ".")
	switch a := a.(type) {
	case *array.Decimal128, *array.Decimal256:
		fits := len(strings.TrimLeft(whole, "-0"))+len(fraction) <= column.MaxPrecision
		return wire.DecimalParam(text), fits && !value.RoundsDecimal([]byte(text))
	case *array.Date32, *array.Date64:
		if t, err := time.Parse(dateLayout, text); err == nil {
			return wire.DateParam(t), true
		}
	case *array.Timestamp:
		if t, err := time.Parse(datetimeLayout, text); err == nil {
			return wire.DatetimeParam(t, len(fraction)), true
		}
	case *array.Time32:
		return timeParam(time.Duration(a.Value(row))*a.DataType().(*arrow.Time32Type).Unit.Multiplier(), len(fraction))
	case *array.Time64:
		return timeParam(time.Duration(a.Value(row))*a.DataType().(*arrow.Time64Type).Unit.Multiplier(), len(fraction))
	case *array.Duration:
		return timeParam(time.Duration(a.Value(row))*a.DataType().(*arrow.DurationType).Unit.Multiplier(), len(fraction))
	}
	return wire.Param{}, false
}

func timeParam(d time.Duration, fsp int) (wire.Param, bool) {
	if d = d.Round(time.Microsecond); d.Abs() > time.Duration(value.MaxDuration) {
		return wire.Param{}, false
	}
	return wire.TimeParam(d, fsp), true
}

// splitArgs returns the arguments for the MySQL driver, and the parameters that replace them, whose Type is nil if none does. Bytes
// stay text where the statement expects text or JSON, so that they are read as UTF-8.
func (d description) splitArgs(args []any) (plain []any, typed []wire.Param) {
	plain, typed = make([]any, len(args)), make([]wire.Param, len(args))
	for i, arg := range args {
		plain[i] = arg
		if t, ok := arg.(typedArg); ok {
			plain[i] = t.text
			if _, binary := t.text.([]byte); !binary || !d.expectsText(i) {
				typed[i] = t.param
			}
		}
	}
	return plain, typed
}

func (d description) expectsText(param int) bool {
	ft := d.paramTypes[param]
	return ft != nil && (ft.Tp == column.TypeJSON || arrowtype.Of(ft).ID() == arrow.STRING)
}

// bindTyped replaces the parameters of the running statement that have a typed form.
func (s *session) bindTyped(params []wire.Param) {
	for i, p := range s.typed {
		if p.Type != nil {
			params[i] = p
		}
	}
}
