package expr

import (
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// ZoneShift converts wall-clock times from one zone to another, and to Unix time. It looks up the rules of the zones once for each
// day (memoization). It declines the days on which an offset changes, and those that are invalid or outside the range of Unix
// times.
type ZoneShift struct {
	from, to *time.Location
	days     []shiftedDay // direct-mapped; allocated by the first conversion
}

// shiftedDay describes a day of the source zone.
type shiftedDay struct {
	key   uint64 // the date's bits plus 1; 0 is free
	unix  int64  // of its start; 0 if the day is declined
	start int64  // the second of dates[0] at which it starts in the target zone
	dates [2]value.Time
}

const (
	shiftedDays   = 1 << 10
	secondsPerDay = 24 * 60 * 60
)

// NewZoneShift returns a conversion for one goroutine.
func NewZoneShift(from, to *time.Location) *ZoneShift { return &ZoneShift{from: from, to: to} }

// Convert returns t in the target zone. ok is false if it declines.
func (z *ZoneShift) Convert(t value.Time) (_ value.Time, ok bool) {
	d := z.day(t)
	second := uint32(d.start + secondOfDay(t))
	next := second / secondsPerDay
	second -= next * secondsPerDay
	minute := second / 60
	clock := value.Time(minute/60<<12 | minute%60<<6 | second%60)
	return d.dates[next&1] | clock<<value.SecondBits | value.Time(t.Micro()), d.unix != 0
}

// unixSeconds returns the Unix time of t, without its fraction. ok is false if it declines.
func (z *ZoneShift) unixSeconds(t value.Time) (_ int64, ok bool) {
	d := z.day(t)
	return d.unix + secondOfDay(t), d.unix != 0
}

func secondOfDay(t value.Time) int64 { return int64(t.Hour()*3600 + t.Minute()*60 + t.Second()) }

func (z *ZoneShift) day(t value.Time) *shiftedDay {
	key := uint64(t)>>value.DayBits + 1
	if at := key % shiftedDays; at < uint64(len(z.days)) && z.days[at].key == key {
		return &z.days[at]
	}
	return z.load(t.DateOnly(), key)
}

func (z *ZoneShift) load(date value.Time, key uint64) *shiftedDay {
	if z.days == nil {
		z.days = make([]shiftedDay, shiftedDays)
	}
	d := &z.days[key%shiftedDays]
	*d = shiftedDay{key: key}
	const day = secondsPerDay * time.Second
	first, ok := date.GoTime(z.from)
	if !ok || first.Unix() < 1 || first.Add(day).UnixMicro() > unixMaxMicros {
		return d
	}
	// In the source zone, a change soon before or after the day can make one of its times ambiguous or missing.
	last, there := date|value.MakeTime(0, 0, 0, 23, 59, 59, 0), first.In(z.to)
	if value.FromGoTime(first, 0) != date || changesWithin(first, day) || changesWithin(there, day) ||
		changesWithin(first, 2*day) && last.ComesTwice(z.from) {
		return d
	}
	start := value.FromGoTime(there, 0)
	d.unix, d.start = first.Unix(), secondOfDay(start)
	d.dates = [2]value.Time{start.DateOnly(), value.FromGoTime(there.Add(day-time.Second), 0).DateOnly()}
	return d
}

// changesWithin reports whether the offset of t's zone may change within a span after t.
func changesWithin(t time.Time, span time.Duration) bool {
	_, end := t.ZoneBounds()
	return !end.IsZero() && end.Sub(t) <= span
}

// shiftPays reports whether a batch is large enough for a ZoneShift.
func (f *frame) shiftPays(rows rowset) bool {
	return rows.len() >= Threshold(f.ctx, memoMinBatch, 4) && f.ctx.Enabled(optimization.Memoization)
}

// bindUnixTime binds UNIX_TIMESTAMP of a time. row is the general implementation.
//
//go:noinline
func bindUnixTime(row rowFn) func(*frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		each, scale := eachRow(row), scaleOf(f.expr.FieldType)
		if scale > value.MaxFsp || column.IsUnsigned(f.expr.FieldType) {
			return each, nil
		}
		var shift *ZoneShift
		perSecond, microsPerUnit := pow10(scale), uint32(pow10(value.MaxFsp-scale))
		return func(f *frame, rows rowset) error {
			if !f.shiftPays(rows) {
				return each(f, rows)
			}
			if shift == nil || shift.from != f.ctx.zone() {
				shift = NewZoneShift(f.ctx.zone(), time.UTC)
			}
			for k := range rows.len() {
				i := rows.at(k)
				t := f.a[0].time(i)
				switch seconds, ok := shift.unixSeconds(t); {
				case ok && scale == 0:
					f.out.setWord(i, seconds)
				case ok:
					f.out.setWord(i, seconds*perSecond+int64(uint32(t.Micro())/microsPerUnit))
				default:
					if err := row(f, i); err != nil {
						return err
					}
				}
			}
			return nil
		}, nil
	}
}

// shiftRows is CONVERT_TZ between two zones that are the same for all rows. row is the general implementation.
func shiftRows(f *frame, rows rowset, shift *ZoneShift, row rowFn) (err error) {
	exact := f.expr.FieldType.Tp != column.TypeDate
	for k := 0; k < rows.len() && err == nil; k++ {
		i := rows.at(k)
		switch t, ok := shift.Convert(f.a[0].time(i)); {
		case !ok:
			err = row(f, i)
		case exact && t.Micro() == 0:
			f.out.i64[i] = int64(t)
		default:
			err = f.putTime(i, t, nil)
		}
	}
	return err
}
