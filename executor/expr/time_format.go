package expr

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

func appendPadded(dst []byte, n, width int) []byte {
	digits := strconv.Itoa(n)
	for k := len(digits); k < width; k++ {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

// bindDateFormat has a constant pattern look at the fields of a time that it shows: rows often come in the order of time, and then most have the
// text of the row before.
func bindDateFormat(f *frame) (kernel, error) {
	pattern, ok := constantText(f.nums[1])
	if !ok {
		return eachRow(dateFormatRow), nil
	}
	shown := ^value.Time(1<<hiddenBits(pattern) - 1)
	return func(f *frame, rows rowset) error {
		last, from, to := value.Time(0), 0, 0 // of this batch
		return eachRow(func(f *frame, i int) error {
			t, size := f.a[0].time(i)&shown, len(f.out.data)
			if t == last && to > from {
				return f.putAppended(i, append(f.out.data, f.out.data[from:to]...))
			}
			err := dateFormatRow(f, i)
			last, from, to = t, size, len(f.out.data)
			return err
		})(f, rows)
	}, nil
}

// hiddenBits is how many of the lowest bits of a time make no difference to its text by a pattern.
func hiddenBits(pattern []byte) int {
	hidden := value.DayBits
	for k := 0; k+1 < len(pattern); k++ {
		if pattern[k] != '%' {
			continue
		}
		k++
		switch pattern[k] {
		case 'f':
			return 0
		case 's', 'S', 'r', 'T':
			hidden = min(hidden, value.SecondBits)
		case 'i':
			hidden = min(hidden, value.MinuteBits)
		case 'H', 'k', 'h', 'I', 'l', 'p':
			hidden = min(hidden, value.HourBits)
		}
	}
	return hidden
}

func dateFormatRow(f *frame, i int) error {
	t, format := f.a[0].time(i), f.a[1].str(i)
	if len(format) == 0 {
		return f.setNull(i)
	}
	out, ok := shownTime{Time: t}.appendFormatted(f.out.data, format)
	if !ok && f.ctx.has(mysqlSilentFormat) {
		return f.setNull(i)
	} else if !ok {
		return f.notADay(i, t, f.args[0])
	}
	return f.putAppended(i, out)
}

// shownTime is the value to format: a datetime, or a duration, which has the zero date and whose hours may exceed a day.
type shownTime struct {
	value.Time
	isDuration bool
	hours      int // of a duration
}

// appendFormatted writes t by a DATE_FORMAT pattern; ok is false where a name or week of a date that is no day is asked.
func (t shownTime) appendFormatted(dst, format []byte) (_ []byte, ok bool) {
	for k := 0; k < len(format); k++ {
		if format[k] != '%' || k+1 == len(format) {
			dst = append(dst, format[k])
			continue
		}
		k++
		if dst, ok = t.appendField(dst, format[k]); !ok {
			return nil, false
		}
	}
	return dst, true
}

func (t shownTime) appendField(dst []byte, spec byte) (_ []byte, ok bool) {
	year, month, day := t.Date()
	switch spec {
	case 'Y':
		return appendPadded(dst, year, 4), true
	case 'y':
		return appendPadded(dst, year%100, 2), true
	case 'm':
		return appendPadded(dst, month, 2), true
	case 'c':
		return strconv.AppendInt(dst, int64(month), 10), true
	case 'd':
		return appendPadded(dst, day, 2), true
	case 'e':
		return strconv.AppendInt(dst, int64(day), 10), true
	case 'D':
		return append(strconv.AppendInt(dst, int64(day), 10), ordinal(day)...), !t.isDuration
	case 'M', 'b':
		if month < 1 || month > 12 {
			return dst, false
		}
		name := monthNames[month-1]
		if spec == 'b' {
			name = name[:3]
		}
		return append(dst, name...), true
	case 'j', 'W', 'a', 'w', 'U', 'u', 'V', 'v', 'X', 'x':
		if t.HasZeroInDate() {
			return dst, false
		}
		return appendCalendarField(dst, t.Time, spec), true
	default:
		h, m, s, us := t.Clock()
		return appendClockField(dst, h+t.hours, m, s, us, spec), true
	}
}

// appendCalendarField writes what needs a real day: weekdays, weeks, days of the year.
func appendCalendarField(dst []byte, t value.Time, spec byte) []byte {
	switch spec {
	case 'j':
		return appendPadded(dst, t.YearDay(), 3)
	case 'W':
		return append(dst, dayNames[t.Weekday()]...)
	case 'a':
		return append(dst, dayNames[t.Weekday()][:3]...)
	case 'w':
		return strconv.AppendInt(dst, int64((t.Weekday()+1)%7), 10)
	case 'X', 'x':
		return appendPadded(dst, t.YearWeek(2+strings.IndexByte("Xx", spec))/100, 4)
	default:
		return appendPadded(dst, t.Week(strings.IndexByte("UuVv", spec)), 2) // the letters of the modes 0 to 3
	}
}

// appendClockField writes a field of the time of day; a letter without meaning stands for itself.
func appendClockField(dst []byte, h, m, s, us int, spec byte) []byte {
	half, am := (h+11)%12+1, "AM"
	if h%24 >= 12 {
		am = "PM"
	}
	switch spec {
	case 'H':
		return appendPadded(dst, h, 2)
	case 'k':
		return strconv.AppendInt(dst, int64(h), 10)
	case 'h', 'I':
		return appendPadded(dst, half, 2)
	case 'l':
		return strconv.AppendInt(dst, int64(half), 10)
	case 'i':
		return appendPadded(dst, m, 2)
	case 's', 'S':
		return appendPadded(dst, s, 2)
	case 'f':
		return appendPadded(dst, us, 6)
	case 'p':
		return append(dst, am...)
	case 'r':
		return fmt.Appendf(dst, "%02d:%02d:%02d %s", half, m, s, am)
	case 'T':
		return fmt.Appendf(dst, "%02d:%02d:%02d", h, m, s)
	default:
		return append(dst, spec)
	}
}

func ordinal(day int) string {
	if day/10 == 1 || day%10 > 3 {
		return "th"
	}
	return [...]string{"th", "st", "nd", "rd"}[day%10]
}

// timeFormatRow is TIME_FORMAT: the fields of a clock, whose hours may exceed a day; dates are zeros.
func timeFormatRow(f *frame, i int) error {
	neg, h, m, s, us := f.a[0].dur(i).Fields()
	format := f.a[1].str(i)
	if len(format) == 0 {
		return f.setNull(i)
	}
	out := f.out.data
	if neg {
		out = append(out, '-')
	}
	t := shownTime{Time: value.MakeTime(0, 0, 0, 0, int(m), int(s), int(us)), isDuration: true, hours: int(h)}
	out, ok := t.appendFormatted(out, format)
	return f.putFound(i, out, ok, nil)
}
