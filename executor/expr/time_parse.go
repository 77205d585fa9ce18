package expr

import (
	"bytes"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// formatted is what STR_TO_DATE has read so far.
type formatted struct {
	year, month, day             int
	hour, minute, second, micros int
	half                         int // 0 none, 1 AM, 2 PM
	twelve                       bool
	yearDay                      int
	weekDay                      int // 1 Monday to 7 Sunday, 0 none
	week                         weekField
	hasRest                      bool // text follows the last field
}

// weekField is a week by number, with the year of %X or %x, which is that of the week.
type weekField struct {
	spec     byte // U, u, V or v; 0 without a week
	number   int
	yearSpec byte // X or x; 0 without
	year     int
}

// parseByFormat reads s by a STR_TO_DATE format. What is left over of either is ignored, as MySQL does with a warning for
// text; ok is false where s does not follow the format.
func parseByFormat(s, format []byte) (p formatted, ok bool) {
	rest, ok := p.read(s, format)
	p.hasRest = len(trimLeftSpaces(rest)) > 0
	return p, ok && p.settle()
}

// read reads the fields and literal characters of a format, and returns the rest.
func (p *formatted) read(s, format []byte) (rest []byte, ok bool) {
	for k := 0; k < len(format); k++ {
		if s = trimLeftSpaces(s); len(s) == 0 {
			break
		}
		switch c := format[k]; {
		case isSpace(c):
		case c == '%' && k+1 < len(format):
			k++
			if s, ok = p.field(s, format[k]); !ok {
				return s, false
			}
		case c == s[0]:
			s = s[1:]
		default:
			return s, false
		}
	}
	return s, true
}

// field reads one % item and returns the rest.
func (p *formatted) field(s []byte, spec byte) (rest []byte, ok bool) {
	switch spec {
	case 'Y':
		rest, ok = readNumber(s, 4, 0, 9999, &p.year)
		if ok && len(s)-len(rest) <= 2 {
			p.year = twoDigitYear(p.year)
		}
		return rest, ok
	case 'y':
		rest, ok = readNumber(s, 2, 0, 99, &p.year)
		p.year = twoDigitYear(p.year)
		return rest, ok
	case 'm', 'c':
		return readNumber(s, 2, 0, 12, &p.month)
	case 'd', 'e':
		return readNumber(s, 2, 0, 31, &p.day)
	case 'D':
		if rest, ok = readNumber(s, 2, 0, 31, &p.day); ok && len(rest) >= 2 {
			return rest[2:], true
		}
		return rest, false
	case 'M':
		return readName(s, monthNames, 0, &p.month)
	case 'b':
		return readName(s, monthNames, 3, &p.month)
	case 'W':
		return readName(s, dayNames, 0, &p.weekDay)
	case 'a':
		return readName(s, dayNames, 3, &p.weekDay)
	case 'w':
		rest, ok = readNumber(s, 1, 0, 6, &p.weekDay)
		if p.weekDay == 0 {
			p.weekDay = 7
		}
		return rest, ok
	case 'U', 'u', 'V', 'v':
		p.week.spec = spec
		return readNumber(s, 2, int(b2i(spec == 'V' || spec == 'v')), 53, &p.week.number)
	case 'X', 'x':
		p.week.yearSpec = spec
		return readNumber(s, 4, 0, 9999, &p.week.year)
	case 'j':
		return readNumber(s, 3, 1, 366, &p.yearDay)
	default:
		return p.clockField(s, spec)
	}
}

func (p *formatted) clockField(s []byte, spec byte) (rest []byte, ok bool) {
	switch spec {
	case 'H', 'k':
		return readNumber(s, 2, 0, 23, &p.hour)
	case 'h', 'I', 'l':
		p.twelve = true
		return readNumber(s, 2, 1, 12, &p.hour)
	case 'i':
		return readNumber(s, 2, 0, 59, &p.minute)
	case 's', 'S':
		return readNumber(s, 2, 0, 59, &p.second)
	case 'f':
		rest, ok = readNumber(s, 6, 0, 999999, &p.micros)
		for n := len(s) - len(rest); ok && n < 6; n++ {
			p.micros *= 10
		}
		return rest, ok
	case 'p':
		return p.halfDay(s)
	case 'T':
		return p.read(s, []byte("%H:%i:%s"))
	case 'r':
		return p.read(s, []byte("%I:%i:%s %p"))
	case '%':
		return bytes.CutPrefix(s, []byte{'%'})
	case '@', '#', '.':
		return skipClass(s, spec), true
	default:
		return s, false
	}
}

// halfDay reads AM or PM.
func (p *formatted) halfDay(s []byte) (rest []byte, ok bool) {
	for k, name := range []string{"AM", "PM"} {
		if len(s) >= 2 && strings.EqualFold(string(s[:2]), name) {
			p.half = k + 1
			return s[2:], true
		}
	}
	return s, false
}

// skipClass skips letters (@), digits (#) or punctuation (.).
func skipClass(s []byte, class byte) []byte {
	return bytes.TrimLeftFunc(s, func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		digit := r >= '0' && r <= '9'
		return class == '@' && letter || class == '#' && digit || class == '.' && !letter && !digit && r > ' ' && r < 127
	})
}

func readNumber(s []byte, digits, low, high int, to *int) (rest []byte, ok bool) {
	if len(s) > 0 && s[0] == '+' && digits > 1 { // the sign takes the place of a digit
		s, digits = s[1:], digits-1
	}
	n, k := 0, 0
	for ; k < len(s) && k < digits && isDigit(s[k]); k++ {
		n = n*10 + int(s[k]-'0')
	}
	*to = n
	return s[k:], k > 0 && n >= low && n <= high
}

// readName reads one of names, or its first letters, and stores its position from 1. A name may be shortened to what no other
// one begins with.
func readName(s []byte, names []string, letters int, to *int) (rest []byte, ok bool) {
	word := s[:len(s)-len(skipClass(s, '@'))]
	found := 0
	for k, name := range names {
		if letters > 0 {
			name = name[:letters]
		}
		switch {
		case strings.EqualFold(string(word), name):
			*to = k + 1
			return s[len(word):], true
		case len(word) < len(name) && strings.EqualFold(string(word), name[:len(word)]):
			*to = k + 1
			found++
		}
	}
	return s[len(word):], found == 1
}

func twoDigitYear[T int | int64](year T) T {
	if year < 100 {
		return value.FullYear(year)
	}
	return year
}

// settle applies AM and PM, the day of the year and the day of a week.
func (p *formatted) settle() bool {
	if p.half > 0 && !p.twelve {
		return false
	}
	if p.twelve {
		p.hour %= 12
		if p.half == 2 {
			p.hour += 12
		}
	}
	if p.yearDay > 0 {
		t, ok := value.MakeTime(p.year, 1, 1, 0, 0, 0, 0).AddInterval(value.Interval{Days: int64(p.yearDay - 1)})
		if !ok {
			return false
		}
		p.year, p.month, p.day = t.Date()
	}
	if p.week.spec == 0 || p.weekDay == 0 {
		return true
	}
	t, ok := p.week.day(p.year, p.weekDay)
	if ok {
		p.year, p.month, p.day = t.Date()
	}
	return ok
}

// day is a day of the week. %V and %v go with the years of %X and %x, %U and %u with the calendar's.
func (w weekField) day(year, weekDay int) (_ value.Time, ok bool) {
	switch w.spec {
	case 'V':
		ok, year = w.yearSpec == 'X', w.year
	case 'v':
		ok, year = w.yearSpec == 'x', w.year
	default:
		ok = w.yearSpec == 0
	}
	if !ok {
		return 0, false
	}
	newYear := value.MakeTime(year, 1, 1, 0, 0, 0, 0)
	n := newYear.ToDays() + (w.number-1)*7
	if w.spec == 'U' || w.spec == 'V' { // weeks begin on Sunday, the first with the year's first one
		sinceSunday := (newYear.Weekday() + 1) % 7
		n += (7-sinceSunday)%7 + weekDay%7
	} else { // weeks begin on Monday, the first has four days of the year
		sinceMonday := newYear.Weekday()
		if n += weekDay - 1 - sinceMonday; sinceMonday > 3 {
			n += 7
		}
	}
	t := value.FromDays(n)
	return t, t != 0
}
