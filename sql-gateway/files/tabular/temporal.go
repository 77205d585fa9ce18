package tabular

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"
)

const (
	// defaultFirstYear makes two-digit years mean what they mean in spreadsheets. A YEAR column uses sqlFirstYear.
	defaultFirstYear = 1930
	sqlFirstYear     = 1970
	// fractionMax is the highest number of fractional digits of SQL's times, and hoursMax the last full hour of TIME.
	fractionMax = 6
	hoursMax    = 837
)

// fullYear returns the year that two digits stand for, within a hundred years from the first.
func fullYear(short, first int) int { return first + (short-first%100+100)%100 }

// readTime appends a date, a time or both as an SQL literal. A value with a time zone is converted to UTC.
func (s *scalar) readTime(dst, text []byte, k notation, o *Options) (_ []byte, ok bool) {
	if out, ok := s.appendISO(dst, text); ok {
		return out, true
	}
	begin, date, clock := len(dst), text, []byte(nil)
	if colon := bytes.IndexByte(text, ':'); colon >= 0 {
		at := max(bytes.LastIndexByte(text[:colon], ' '), bytes.LastIndexByte(text[:colon], 'T'))
		date, clock = bytes.TrimSuffix(text[:max(at, 0)], []byte(",")), text[at+1:]
	}
	if len(clock) < len(text) {
		if dst, ok = s.appendDate(dst, date, k, o); !ok {
			return dst, false
		}
	}
	if clock != nil {
		dst, ok = s.appendClock(dst, clock)
	}
	literal := dst[begin:]
	s.set(notSQL, !isISOTime(text, literal))
	s.set(beyondEpoch, s.has(zoned) && (string(literal) < "1970-01-01 00:00:01" || string(literal) >= "2038-01-19 03:14:08"))
	return dst, ok
}

// appendISO is the fast path for the form that most files use. ok is false for other cells, which may still be valid.
func (s *scalar) appendISO(dst, text []byte) (_ []byte, ok bool) {
	const form, date, seconds = "0000-00-00 00:00:00.000000", len(time.DateOnly), len(time.DateTime)
	text, utc := bytes.CutSuffix(text, []byte("Z"))
	n := len(text)
	if (n != date || utc) && (n < seconds || n == seconds+1 || n > len(form)) {
		return dst, false
	}
	dst = append(dst, text...)
	if text = dst[len(dst)-n:]; n > date && text[date] == 'T' {
		text[date] = ' '
	}
	two := func(at int) int { return int(text[at]-'0')*10 + int(text[at+1]-'0') }
	year := two(0)*100 + two(2)
	if !hasForm(text, form[:n]) || !isDate(year, two(5), two(8)) || n > date && (two(11) > 23 || two(14) > 59 || two(17) > 59) ||
		utc && (year <= 1970 || year >= 2038) {
		return dst, false
	}
	if s.traits = hasDate; n > seconds {
		s.scale, s.needed = n-seconds-1, len(bytes.TrimRight(text[seconds+1:], "0"))
	}
	s.set(hasClock|quantity, n > date)
	s.set(daytime, n > date && two(11)+two(14)+two(17)+s.needed > 0)
	s.set(zoned, utc)
	return dst, true
}

// hasForm reports whether a text equals a form in which 0 stands for any digit.
func hasForm(text []byte, form string) bool {
	if len(text) != len(form) {
		return false
	}
	for i, c := range text {
		if isDigit(rune(c)) {
			c = '0'
		}
		if c != form[i] {
			return false
		}
	}
	return true
}

func isDate(year, month, day int) bool {
	return year >= 1 && month >= 1 && month <= 12 && day >= 1 &&
		(day <= 28 || time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() == day)
}

// splitDate returns the three fields of a date, and the punctuation after the first two if it is the same.
func splitDate(text []byte) (fields [3][]byte, mark byte, ok bool) {
	var marks [3][]byte
	for i := range fields {
		end := 0
		for end < len(text) && text[end] >= '0' {
			end++
		}
		next := end
		for next < len(text) && (text[next] == ' ' || text[next] >= ',' && text[next] <= '/') {
			next++
		}
		fields[i], marks[i], text = text[:end], bytes.TrimRight(text[end:next], " "), text[next:]
	}
	if len(marks[0]) == 1 && bytes.Equal(marks[0], marks[1]) && (len(marks[2]) == 0 || string(marks[2]) == ".") {
		mark = marks[0][0]
	}
	return fields, mark, len(text) == 0 && len(fields[0]) > 0 && len(fields[2]) > 0
}

// appendDate reads the fields in the order of notation k, unless the date's form allows only one order.
func (s *scalar) appendDate(dst, text []byte, k notation, o *Options) (_ []byte, ok bool) {
	f, mark, ok := splitDate(text)
	if !ok {
		return dst, false
	}
	named := f[0][0] > '9' || f[1][0] > '9'
	switch {
	case f[0][0] > '9': // Dec 31, 2026
		k = monthFirst
	case len(f[0]) == 4, named && o.Order == YearFirst && len(f[2]) <= 2:
		k = yearFirst
	case named, mark == '.' && o.Order == "": // 31 Dec 2026, 31.12.2026
		k = dayFirst
	default:
		s.traits |= dependent
	}
	y, m, d := f[2], f[1], f[0]
	switch k {
	case monthFirst:
		m, d = d, m
	case yearFirst:
		y, d = d, y
	}
	year, month, day, twoDigits := smallNumber(y), monthOf(m), smallNumber(d), len(m) == 2 && len(d) == 2
	if len(y) == 2 && year >= 0 {
		s.traits, year = s.traits|shortYear, fullYear(year, cmp.Or(o.FirstYear, defaultFirstYear))
	}
	switch {
	case !named && (mark == 0 || mark == ','),
		!isDate(year, month, day) || year < 1000 && len(f[0]) != 4 || len(d) > 2,
		k == yearFirst && s.has(shortYear) && !twoDigits && o.Order == "": // this notation prints 26/01/05, not 26/1/05
		return dst, false
	}
	s.traits |= hasDate
	s.set(monthName, named)
	s.set(yearLast, !named && k != yearFirst)
	s.set(swappable, s.has(yearLast) && day <= 12 && day != month)
	s.set(shortFields, !named && (s.has(shortYear) && mark != '/' || mark == '.' && k == yearFirst && !twoDigits))
	s.set(quantity, s.has(shortFields) && twoDigits && min(month, day) < 10)
	return appendFields(append(dst, '0'+byte(year/1000), '0'+byte(year/100%10)), '-', year%100, month, day), true
}

// appendFields appends three numbers of two digits with a mark between them.
func appendFields(dst []byte, mark byte, a, b, c int) []byte {
	return append(dst, '0'+byte(a/10), '0'+byte(a%10), mark, '0'+byte(b/10), '0'+byte(b%10), mark, '0'+byte(c/10), '0'+byte(c%10))
}

// appendClock appends a time of day to the date that dst ends with. Without a date, it may be negative or exceed a day.
func (s *scalar) appendClock(dst, text []byte) (_ []byte, ok bool) {
	text, minus := bytes.CutPrefix(text, []byte("-"))
	h, rest, _ := bytes.Cut(text, []byte(":"))
	m, rest := cutDigits(rest)
	sec, fraction := []byte("00"), []byte(nil)
	rest, hasSeconds := bytes.CutPrefix(rest, []byte(":"))
	if hasSeconds {
		if sec, rest = cutDigits(rest); len(rest) > 1 && (rest[0] == '.' || rest[0] == ',') {
			fraction, rest = cutDigits(rest[1:])
		}
	}
	hour, minute, second := smallNumber(h), smallNumber(m), smallNumber(sec)
	if rest = bytes.TrimLeft(rest, " "); len(rest) > 1 && rest[1]|0x20 == 'm' && hour >= 0 && hour <= 12 {
		if half := strings.IndexByte("ap", rest[0]|0x20); half >= 0 {
			s.traits, hour, rest = s.traits|twelveHours, hour%12+12*half, bytes.TrimLeft(rest[2:], " ")
		}
	}
	east, ok := zoneOffset(rest)
	switch {
	case !ok || len(m) != 2 || len(sec) != 2 || hour < 0 || hour > hoursMax || minute > 59 || second > 59,
		(minus || hour > 23 || len(h) > 2) && (s.has(hasDate) || !hasSeconds), len(rest) > 0 && !s.has(hasDate):
		return dst, false
	case s.has(hasDate):
		dst = append(dst, ' ')
	case minus:
		dst = append(dst, '-')
	}
	if hour > 99 {
		dst = append(dst, '0'+byte(hour/100))
	}
	if dst = appendFields(dst, ':', hour%100, minute, second); east != 0 {
		begin := len(dst) - len(time.DateTime)
		t, err := time.Parse(time.DateTime, string(dst[begin:]))
		t = t.Add(-east)
		dst, ok = t.AppendFormat(dst[:begin], time.DateTime), err == nil && t.Year() >= 1 && t.Year() <= 9999
	}
	if s.scale, s.needed = len(fraction), len(bytes.TrimRight(fraction, "0")); s.scale > 0 {
		dst = append(append(dst, '.'), fraction[:min(s.scale, fractionMax)]...)
	}
	s.traits |= hasClock | quantity
	s.set(daytime, hour+minute+second+s.needed > 0 || east != 0)
	s.set(noSeconds, !hasSeconds && !s.has(hasDate|twelveHours))
	s.set(zoned, len(rest) > 0)
	s.set(shifted, east != 0)
	s.set(beyondMicros, s.needed > fractionMax)
	return dst, ok
}

// zoneOffset parses Z, UTC, GMT, an offset such as +02:00, or nothing.
func zoneOffset(zone []byte) (east time.Duration, ok bool) {
	switch string(zone) {
	case "", "Z", "UTC", "GMT":
		return 0, true
	}
	digits := bytes.Replace(zone[1:], []byte(":"), nil, 1)
	if len(digits) == 2 {
		digits = append(digits, "00"...)
	}
	n := smallNumber(digits)
	if east = time.Duration(n/100*60+n%100) * time.Minute; zone[0] == '-' {
		east = -east
	}
	return east, (zone[0] == '+' || zone[0] == '-') && len(digits) == 4 && n >= 0 && n/100 <= 14 && n%100 <= 59
}

// readSQLTime reports whether a text has a form that the server reads in only one way. The date or time need not be valid.
func (s *scalar) readSQLTime(text []byte) bool {
	text, fraction, _ := bytes.Cut(text, []byte("."))
	fraction, _ = cutDigits(fraction)
	s.needed = len(bytes.TrimRight(fraction, "0"))
	is := func(form string) bool { return hasForm(text, form) }
	s.set(hasDate, is("0000-00-00") || is("0000-00-00 00:00:00") || is("0000-00-00T00:00:00") ||
		is("00000000") || is("00000000000000"))
	s.set(hasClock, is("00:00:00") || is("000:00:00") || is("-00:00:00") || is("-000:00:00"))
	return s.traits != 0
}

// smallNumber parses one to four digits. It returns -1 for anything else.
func smallNumber[T string | []byte](text T) int {
	n := -1
	for i := range len(text) {
		if i == 4 || !isDigit(rune(text[i])) {
			return -1
		}
		n = max(n, 0)*10 + int(text[i]-'0')
	}
	return n
}

// monthOf parses the number of a month, or its full or abbreviated English name. It returns -1 for anything else.
func monthOf(text []byte) int {
	if len(text) <= 2 {
		return smallNumber(text)
	}
	for m := time.January; m <= time.December; m++ {
		is := func(name string) bool { return strings.EqualFold(string(text), name) }
		if is(m.String()[:3]) || is(m.String()) || m == time.September && is("Sept") {
			return int(m)
		}
	}
	return -1
}

// appendDuration appends n units, of at most a second each, in the notation of TIME.
func appendDuration(dst []byte, n int64, unit time.Duration) []byte {
	size, perSecond := uint64(n), uint64(time.Second/unit)
	if n < 0 {
		dst, size = append(dst, '-'), -size
	}
	withinHour := time.Unix(int64(size/perSecond%3600), int64(size%perSecond)*int64(unit)).UTC()
	return withinHour.AppendFormat(fmt.Appendf(dst, "%02d", size/perSecond/3600), ":04:05.999999999")
}

// isISOTime reports whether a date or time differs from its SQL literal at most by the T and the UTC mark of ISO 8601.
func isISOTime(value, literal []byte) bool {
	const date = len("2026-12-31")
	value = bytes.TrimSuffix(bytes.TrimSuffix(value, []byte("Z")), []byte("+00:00"))
	if len(value) > date && len(literal) > date && value[date] == 'T' {
		return bytes.Equal(value[:date], literal[:date]) && bytes.Equal(value[date+1:], literal[date+1:])
	}
	return bytes.Equal(value, literal)
}
