package tabular

import (
	"bytes"
	"fmt"
	"strings"
	"time"
)

// temporal describes the format of a parsed date or time.
type temporal struct {
	date, clock bool
	fraction    int // digits of fractional seconds
	zoned       bool
	// ordered is true if the value depends on the order of day and month.
	ordered bool
}

// months are the abbreviated English month names.
var months = []string{"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}

// appendTemporal appends the date, time or datetime in a cell in SQL format. A value with a time zone is converted to UTC. dayFirst
// selects how to read 03/04/2026. ok is false if the cell is not a date or time.
func appendTemporal(dst, cell []byte, dayFirst bool) (_ []byte, m temporal, ok bool) {
	if len(cell) < 4 || len(cell) > 40 || !bytes.ContainsAny(cell, "-/.: ") {
		return dst, m, false
	}
	if isISO(cell) {
		return append(dst, cell...), temporal{date: true, clock: len(cell) > len(time.DateOnly)}, true
	}
	var d time.Time
	rest := string(cell)
	if date, after, found := cutDate(rest); found {
		if d, m.ordered, ok = readDate(date, dayFirst); !ok {
			return dst, m, false
		}
		m.date, rest = true, after
	}
	if rest == "" {
		return d.AppendFormat(dst, time.DateOnly), m, m.date
	}
	c, ok := readClock(rest)
	if !ok || c.zoned && !m.date {
		return dst, m, false
	}
	m.clock, m.fraction, m.zoned = true, c.fraction, c.zoned
	layout := time.TimeOnly
	if m.date {
		layout = time.DateTime
	}
	if m.fraction > 0 {
		layout += "." + strings.Repeat("0", m.fraction)
	}
	return d.Add(c.since).AppendFormat(dst, layout), m, true
}

// isISO reports whether a cell is a date or datetime that is already in SQL format and certainly valid. It is the fast path for the
// format that most files use.
func isISO(cell []byte) bool {
	const form = "0000-00-00 00:00:00"
	if len(cell) != len(time.DateOnly) && len(cell) != len(form) {
		return false
	}
	for i, c := range cell {
		if form[i] == '0' && (c < '0' || c > '9') || form[i] != '0' && c != form[i] {
			return false
		}
	}
	two := func(at int) int { return int(cell[at]-'0')*10 + int(cell[at+1]-'0') }
	if cell[0] == '0' || two(5) < 1 || two(5) > 12 || two(8) < 1 || two(8) > 28 { // later days need the calendar
		return false
	}
	return len(cell) == len(time.DateOnly) || two(11) < 24 && two(14) < 60 && two(17) < 60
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
func readDate(s string, dayFirst bool) (d time.Time, ordered, ok bool) {
	parts := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune("-/. ,", r) })
	if len(parts) != 3 {
		return d, false, false
	}
	var n [3]int
	name := -1
	for i, p := range parts {
		if month := monthOf(p); month > 0 {
			n[i], name = month, i
		} else if n[i] = smallNumber(p); n[i] < 0 {
			return d, false, false
		}
	}
	var year, month, day int
	switch {
	case len(parts[0]) == 4 && name <= 0 && parts[0][0] <= '9': // 2026-12-31, 2026 Dec 31
		year, month, day = n[0], n[1], n[2]
	case name == 0: // Dec 31, 2026
		month, day, year = n[0], n[1], n[2]
	case name == 1 || strings.Contains(s, "."): // 31 Dec 2026, 31.12.2026
		day, month, year = n[0], n[1], n[2]
	case name == 2:
		return d, false, false
	default:
		ordered = n[0] != n[1]
		if month, day, year = n[0], n[1], n[2]; dayFirst {
			month, day = day, month
		}
	}
	if year < 100 && len(parts[2]) == 2 { // two-digit years follow MySQL's rule
		year += 1900
		if year < 1970 {
			year += 100
		}
	}
	d = time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return d, ordered, year >= 1000 && year <= 9999 && d.Day() == day && int(d.Month()) == month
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

// clock is a parsed time of day. since is the time since midnight, in UTC if zoned is true.
type clock struct {
	since    time.Duration
	fraction int
	zoned    bool
}

// clockLayouts are the accepted time formats. time.Parse also accepts a fraction after the seconds.
var clockLayouts = []string{"15:04:05", "15:04", "3:04:05 PM", "3:04 PM", "3:04:05PM", "3:04PM"}

func readClock(s string) (c clock, ok bool) {
	var shift time.Duration
	if s, shift, c.zoned = cutZone(s); s == "" {
		return c, false
	}
	text := strings.ToUpper(s)
	for _, form := range clockLayouts {
		t, err := time.Parse(form, text)
		if err != nil {
			continue
		}
		c.since = t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)) - shift
		if at := strings.LastIndexByte(text, '.'); at >= 0 {
			digits := strings.IndexFunc(text[at+1:], func(r rune) bool { return !isDigit(r) })
			if digits < 0 {
				digits = len(text) - at - 1
			}
			c.fraction = min(digits, 6)
		}
		return c, true
	}
	return c, false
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
	var h, m int
	if n, err := fmt.Sscanf(strings.ReplaceAll(s[at+1:], ":", "")+"00", "%2d%2d", &h, &m); n < 2 || err != nil || h > 14 || m > 59 {
		return "", 0, false
	}
	east = time.Duration(h)*time.Hour + time.Duration(m)*time.Minute
	if s[at] == '-' {
		east = -east
	}
	return strings.TrimRight(s[:at], " "), east, true
}
