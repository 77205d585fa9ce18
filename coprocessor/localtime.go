package coprocessor

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
)

// localTimes converts a TIMESTAMP column from UTC, in which segments store it, to the session's time zone.
type localTimes struct {
	loc   *time.Location
	shift *expr.ZoneShift
	out   []uint64
}

// dependsOnTimeZone reports whether the values of a column must be converted from UTC to loc.
func dependsOnTimeZone(ft *tipb.FieldType, loc *time.Location) bool {
	return ft.Tp == column.TypeTimestamp && loc != nil && loc != time.UTC
}

// newLocalTimes returns the converter for a column, or nil if the column needs no conversion.
func newLocalTimes(ft *tipb.FieldType, loc *time.Location) *localTimes {
	if !dependsOnTimeZone(ft, loc) {
		return nil
	}
	return &localTimes{loc: loc, shift: expr.NewZoneShift(time.UTC, loc)}
}

// convert returns the column with the rows in sel, or all rows if sel is nil, in the session's time zone. The result is valid until
// the next call.
func (l *localTimes) convert(a arrow.Array, sel []int32) (arrow.Array, error) {
	if l == nil {
		return a, nil
	}
	if sel == nil {
		sel = column.Ascending(a.Len())
	}
	valid, values := column.NullBits(a), a.(*array.Uint64).Uint64Values()
	l.out = slices.Grow(l.out[:0], len(values))[:len(values)]
	for _, row := range sel {
		if !column.IsValid(valid, int(row)) {
			l.out[row] = 0
			continue
		}
		local, ok := l.shift.Convert(value.Time(values[row]))
		if !ok {
			var err error
			if local, err = value.Time(values[row]).In(time.UTC, l.loc); err != nil {
				return nil, err
			}
		}
		l.out[row] = uint64(local)
	}
	return column.Primitive(column.Uint64, a.Len(), arrow.Uint64Traits.CastToBytes(l.out), valid, a.NullN()), nil
}
