package tabular

import (
	"bytes"
	"cmp"
	"strings"
	"time"
)

// temporal describes the format of a parsed date or time.
type temporal struct {
	date, clock bool
	// fraction is the number of digits of fractional seconds, and needed is that number without trailing zeros.
	fraction, needed int
	daytime          bool // the time is not midnight
	zoned, shifted   bool // there is a time zone; it is not UTC
	// ordered is true if the value depends on the order of day and month.
	ordered   bool
	shortYear bool
	// doubtful is true if versions or codes have the same form, as with 1.2.10 and 20-11-45.
	doubtful bool
	// padded is true if day and month have two digits between points and one of them begins with 0, which versions do not.
	padded   bool
	notation notation
}

// calendar holds the rules for reading numeric dates.
type calendar struct {
	order     Order // as given by the user; a numeric date in another order is no date, unless it begins with a four-digit year
	firstYear int
}

// defaultFirstYear makes two-digit years mean what they mean in spreadsheets.
const defaultFirstYear = 1930

func (c calendar) century() int { return cmp.Or(c.firstYear, defaultFirstYear) }

// fullYear returns the year that two digits stand for.
func (c calendar) fullYear(short int) int { return c.century() + (short-c.century()%100+100)%100 }

// fractionMax is the highest number of fractional digits of SQL's times.
const fractionMax = 6

// months are the abbreviated English month names.
var months = []string{"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}

// appendTemporal appends the date, time or datetime in a cell in SQL format. A value with a time zone is converted to UTC. dayFirst
// selects how to read 03/04/2026 if c has no order. ok is false if the cell is not a date or time.
func (c calendar) appendTemporal(dst, cell []byte, dayFirst bool) (_ []byte, m temporal, ok bool) {
	if len(cell) < 4 || len(cell) > 48 {
		return dst, m, false
	}
	if dst, m, ok = appendISO(dst, cell); ok || !bytes.ContainsAny(cell, "-/.: ") {
		return dst, m, ok
	}
	if dst, m, ok = appendElapsed(dst, cell); ok {
		return dst, m, true
	}
	var d time.Time
	rest := string(cell)
	if date, after, found := cutDate(rest); found {
		if d, m, ok = c.readDate(date, dayFirst); !ok {
			return dst, m, false
		}
		rest = after
	}
	if rest == "" {
		return d.AppendFormat(dst, time.DateOnly), m, m.date
	}
	since, ok := m.readClock(rest)
	if d = d.Add(since); !ok || m.zoned && !m.date || d.Year() < 1 || d.Year() > 9999 {
		return dst, m, false
	}
	layout := time.TimeOnly
	if m.date {
		layout = time.DateTime
	}
	if m.fraction > 0 {
		layout += ".000000"[:1+min(m.fraction, fractionMax)]
	}
	return d.AppendFormat(dst, layout), m, true
}

// appendISO is the fast path for the format that most files use: a date, or a datetime with up to six fractional digits and
// optionally Z. ok is false for other cells, which may still be valid.
func appendISO(dst, cell []byte) (_ []byte, m temporal, ok bool) {
	const form = "0000-00-00 00:00:00.000000"
	cell, m.zoned = bytes.CutSuffix(cell, []byte("Z"))
	m.date, m.clock = true, len(cell) > len(time.DateOnly)
	if n := len(cell); (n != len(time.DateOnly) || m.zoned) && (n < len(time.DateTime) || n == len(time.DateTime)+1 || n > len(form)) {
		return dst, temporal{}, false
	}
	for i, c := range cell {
		if form[i] == '0' && (c < '0' || c > '9') || form[i] != '0' && c != form[i] && (form[i] != ' ' || c != 'T') {
			return dst, temporal{}, false
		}
	}
	two := func(at int) int { return int(cell[at]-'0')*10 + int(cell[at+1]-'0') }
	year, month, day := two(0)*100+two(2), two(5), two(8)
	if year == 0 || month < 1 || month > 12 || day < 1 || m.clock && (two(11) > 23 || two(14) > 59 || two(17) > 59) ||
		day > 28 && time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() != day {
		return dst, temporal{}, false
	}
	dst = append(dst, cell...)
	if m.clock {
		dst[len(dst)-len(cell)+len(time.DateOnly)] = ' '
		fraction := cell[min(len(time.DateTime)+1, len(cell)):]
		m.fraction, m.needed = len(fraction), len(bytes.TrimRight(fraction, "0"))
		m.daytime = two(11)+two(14)+two(17)+m.needed > 0
	}
	return dst, m, true
}

// appendElapsed appends a time that is negative or has 24 hours and more, within the range of TIME.
func appendElapsed(dst, cell []byte) (_ []byte, m temporal, ok bool) {
	const hoursMax = 837
	unsigned, negative := bytes.CutPrefix(cell, []byte("-"))
	hours, rest, _ := bytes.Cut(unsigned, []byte(":"))
	if len(hours) == 0 || len(hours) > 3 {
		return dst, m, false
	}
	if n := smallNumber(string(hours)); n < 0 || n < 24 && !negative || n > hoursMax {
		return dst, m, false
	}
	if _, m, ok = appendISO(nil, append([]byte("2000-01-01 00:"), rest...)); !ok || m.zoned {
		return dst, temporal{}, false
	}
	m.date = false
	return append(dst, cell...), m, true
}

// isSQLTime reports whether a value has a form that the server reads in only one way: a date, a datetime or a time with all of its
// fields, or a date or datetime without separators. It need not be valid.
func isSQLTime(value []byte) bool {
	var room [32]byte
	form := room[:0]
	for _, c := range value[:min(len(value), len(room))] {
		if c == '.' {
			break
		} else if isDigit(rune(c)) {
			c = '0'
		}
		form = append(form, c)
	}
	switch string(form) {
	case "0000-00-00", "0000-00-00 00:00:00", "0000-00-00T00:00:00", "00000000", "00000000000000",
		"00:00:00", "000:00:00", "-00:00:00", "-000:00:00":
		return true
	}
	return false
}

// cutDate splits s into a date and the time after it.
func cutDate(s string) (date, rest string, found bool) {
	colon := strings.IndexByte(s, ':')
	if colon < 0 {
		return s, "", true
	}
	at := strings.LastIndexAny(s[:colon], " T")
	if at < 0 {
		return "", s, false
	}
	return strings.TrimRight(s[:at], " ,"), s[at+1:], true
}

// readDate parses a date with year, month and day in any common order.
func (c calendar) readDate(s string, dayFirst bool) (d time.Time, m temporal, ok bool) {
	parts := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune("-/. ,", r) })
	if len(parts) != 3 || s[0] < '0' {
		return d, m, false
	}
	var n [3]int
	name := -1
	for i, p := range parts {
		if month := monthOf(p); month > 0 && name < 0 {
			n[i], name = month, i
		} else if n[i] = smallNumber(p); n[i] < 0 {
			return d, m, false
		}
	}
	mark := s[len(parts[0])]
	compact := strings.TrimSuffix(strings.ReplaceAll(s, " ", ""), ".")
	if name < 0 && (mark == ' ' || mark == ',' || compact != strings.Join(parts, string(mark))) {
		return d, m, false // a list of numbers, or mixed separators
	}
	year, month, day := 2, 1, 0 // indexes of the parts
	switch {
	case name == 0: // Dec 31, 2026
		month, day = 0, 1
	case len(parts[0]) == 4, c.order == YearFirst && len(parts[2]) <= 2: // 2026-12-31, 2026 Dec 31
		year, day = 0, 2
	case name == 1, mark == '.' && c.order == "": // 31 Dec 2026, 31.12.2026
	case c.order == YearFirst:
		return d, m, false
	default:
		if m.ordered = n[0] != n[1]; c.order == MonthFirst || c.order == "" && !dayFirst {
			month, day = 0, 1
		}
	}
	switch {
	case name >= 0:
		m.notation = monthName
	case day < month:
		m.notation = dayThenMonth
	case year > 0:
		m.notation = monthThenDay
	}
	if name < 0 && n[day] <= len(months) && n[day] != n[month] {
		m.notation |= swappable
	}
	if name >= 0 && name != month || name < 0 && len(parts[month]) > 2 || len(parts[day]) > 2 {
		return d, m, false
	}
	if m.date, m.shortYear = true, len(parts[year]) == 2; m.shortYear {
		n[year] = c.fullYear(n[year])
	}
	twoDigits := len(parts[month]) == 2 && len(parts[day]) == 2
	m.doubtful = name < 0 && (m.shortYear && mark != '/' || mark == '.' && year == 0 && !twoDigits)
	m.padded = mark == '.' && twoDigits && min(n[month], n[day]) < 10
	d = time.Date(n[year], time.Month(n[month]), n[day], 0, 0, 0, 0, time.UTC)
	return d, m, (n[year] >= 1000 || n[year] > 0 && year == 0 && len(parts[0]) == 4) && d.Day() == n[day] && int(d.Month()) == n[month]
}

// smallNumber parses up to four digits. It returns -1 for anything else.
func smallNumber(s string) int {
	if len(s) > 4 {
		return -1
	}
	n := 0
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return -1
		}
		n = n*10 + int(s[i]-'0')
	}
	return n
}

// monthOf parses a full or abbreviated English month name. It returns 0 for anything else.
func monthOf(s string) int {
	if len(s) < 3 || s[0] <= '9' {
		return 0
	}
	lower := strings.ToLower(s)
	for i, m := range months {
		if strings.HasPrefix(lower, m) && (lower == m || lower == "sept" || lower == strings.ToLower(time.Month(i+1).String())) {
			return i + 1
		}
	}
	return 0
}

// clockLayouts are the accepted time formats. time.Parse also accepts a fraction after the seconds.
var clockLayouts = []string{"15:04:05", "15:04", "3:04:05 PM", "3:04 PM", "3:04:05PM", "3:04PM"}

// readClock parses a time of day and describes it in m. It returns the time since midnight, in UTC if there is a time zone.
func (m *temporal) readClock(s string) (since time.Duration, ok bool) {
	s, east, zoned := cutZone(s)
	text := strings.ToUpper(s)
	for _, form := range clockLayouts {
		t, err := time.Parse(form, text)
		if err != nil {
			continue
		}
		since = t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)) - east
		if at := strings.LastIndexAny(text, ".,"); at >= 0 {
			digits := strings.TrimRight(text[at+1:], " APM")
			m.fraction, m.needed = len(digits), len(strings.TrimRight(digits, "0"))
		}
		if strings.HasSuffix(form, "PM") {
			m.notation |= twelveHours
		}
		m.clock, m.daytime, m.zoned, m.shifted, m.doubtful = true, since != 0, zoned, east != 0, false
		return since, true
	}
	return 0, false
}

// cutZone removes Z, UTC, GMT or an offset such as +02:00 from the end of a time.
func cutZone(s string) (rest string, east time.Duration, zoned bool) {
	for _, mark := range []string{"Z", " UTC", " GMT"} {
		if cut, found := strings.CutSuffix(s, mark); found {
			return cut, 0, true
		}
	}
	at := strings.LastIndexAny(s, "+-")
	if at < 0 {
		return s, 0, false
	}
	offset := strings.Replace(s[at+1:], ":", "", 1)
	if len(offset) == 2 {
		offset += "00"
	}
	n := smallNumber(offset)
	h, m := n/100, n%100
	if len(offset) != 4 || n < 0 || h > 14 || m > 59 {
		return "", 0, false
	}
	east = time.Duration(h)*time.Hour + time.Duration(m)*time.Minute
	if s[at] == '-' {
		east = -east
	}
	return strings.TrimRight(s[:at], " "), east, true
}
