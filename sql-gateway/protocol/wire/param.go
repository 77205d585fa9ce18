package wire

import (
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// BinaryParam returns a binary string parameter that aliases b.
func BinaryParam(b []byte) Param { return stringParam(b, true) }

// DecimalParam returns a DECIMAL parameter, or a string if text is not a valid decimal.
func DecimalParam(text string) Param { return decimalParam([]byte(text)) }

// DateParam returns a DATE parameter. t is a midnight in the years 0 to 9999.
func DateParam(t time.Time) Param {
	return temporalParam(datum.NewTime(value.FromGoTime(t, 0)), column.TypeDate, len(time.DateOnly), 0)
}

// DatetimeParam returns a DATETIME(fsp) parameter. t is in the years 0 to 9999.
func DatetimeParam(t time.Time, fsp int) Param {
	return temporalParam(datum.NewTime(value.FromGoTime(t, fsp)), column.TypeDatetime, len(time.DateTime), fsp)
}

// TimeParam returns a TIME(fsp) parameter. d is in the range of TIME.
func TimeParam(d time.Duration, fsp int) Param {
	return temporalParam(datum.NewDuration(value.Duration(d)), column.TypeDuration, len("-838:59:59"), fsp)
}

func temporalParam(v datum.Datum, tp int32, width, fsp int) Param {
	if fsp > 0 {
		width += 1 + fsp
	}
	return Param{v, numberType(tp, int32(width), int32(fsp), column.FlagBinary)}
}
