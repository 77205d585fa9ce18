package coprocessor

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// localTimes converts a TIMESTAMP column from UTC, in which segments store it, to the session's time zone. It caches the conversion
// of recent minutes, because adjacent rows often have similar times and the lookup of zone rules dominates the cost.
type localTimes struct {
	loc   *time.Location
	cache [256]struct{ utc, local value.Time }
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
	return &localTimes{loc: loc}
}

// withinMinute masks the bits of a value.Time below the minute.
const withinMinute = 1<<30 - 1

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
		local, err := l.convertTime(value.Time(values[row]))
		if err != nil {
			return nil, err
		}
		l.out[row] = uint64(local)
	}
	return column.Primitive(column.Uint64, a.Len(), arrow.Uint64Traits.CastToBytes(l.out), valid, a.NullN()), nil
}

func (l *localTimes) convertTime(t value.Time) (value.Time, error) {
	minute := t &^ withinMinute
	s := &l.cache[uint64(minute)>>30*0x9e3779b97f4a7c15>>56]
	if s.utc != minute || minute == 0 {
		local, err := minute.In(time.UTC, l.loc)
		if err != nil || local&withinMinute != 0 { // some historical offsets are not whole minutes
			return t.In(time.UTC, l.loc)
		}
		s.utc, s.local = minute, local
	}
	return s.local | t&withinMinute, nil
}
