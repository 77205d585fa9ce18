package tabular

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"
)

// kind is an interpretation of the cells of a column.
type kind uint8

const (
	pointNumber kind = iota // 1,234.5
	commaNumber             // 1.234,5
	dayMonth                // 31/12/2026, and every unambiguous date or time
	monthDay                // 12/31/2026, and every unambiguous date or time
	boolean
	nested // JSON
	text
)

// column accumulates statistics about the cells of a column, from which its type is inferred.
type column struct {
	name string
	unit string // from the row of units
	// possible has a bit for each kind that is consistent with all cells so far.
	possible uint8
	values   int // number of cells that are neither empty nor missing
	longest  int // length of the longest value, in characters

	numbers   [2]numberRange   // indexed by pointNumber and commaNumber
	temporals [2]temporalRange // for dayMonth and monthDay
	missing   int              // number of cells such as n/a
	first     cell             // the first ambiguous number or date
	nested    bool             // all values are JSON arrays or objects
	declared  string           // SQL type that the file declares; empty: inferred from the values
	digits    int              // number of values that begin and end with a digit
	outlier   cell             // the first value that ruled out every non-text kind, after others that fit one
	exact     bool             // a text column whose cells are loaded verbatim
	ascending bool             // the values are strictly increasing integers
	previous  []byte
	scratch   []byte
}

// cell is a value with its position, for messages.
type cell struct {
	file  string
	line  int
	value string
}

type numberRange struct {
	digits, scale    int
	separated, zeros bool
	negative         bool
	greatest         []byte // the greatest integer part, as digits
	unit             string
}

type temporalRange struct {
	date, clock, both, zoned, ordered bool
	fraction                          int
}

const allKinds = 1<<nested - 1

func newColumn(name string) *column {
	c := &column{name: name, possible: allKinds, ascending: true}
	for i := range c.numbers {
		c.numbers[i].zeros = true
	}
	return c
}

func (c *column) may(k kind) bool { return c.possible&(1<<k) != 0 }

func (c *column) exclude(k kind) { c.possible &^= 1 << k }

// missingMarks are common markers for a missing value.
var missingMarks = map[string]bool{
	"n/a": true, "na": true, "#n/a": true, "null": true, "nan": true, "none": true,
	"-": true, "–": true, "—": true, "?": true, ".": true,
	"#div/0!": true, "#ref!": true, "#value!": true, "#name?": true, "#num!": true, "#null!": true,
}

func isMissing(value []byte) bool {
	const longest = len("#div/0!")
	if len(value) > longest || len(value) > 4 && value[0] != '#' {
		return false
	}
	var room [longest]byte
	return missingMarks[string(appendLower(room[:0], value))]
}

func appendLower(dst, s []byte) []byte {
	for _, c := range s {
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		dst = append(dst, c)
	}
	return dst
}

// add updates the statistics with a cell.
func (c *column) add(value []byte, file string, line int) {
	value = trim(value)
	switch {
	case len(value) == 0 || string(value) == nullMark:
		return
	case isMissing(value):
		c.missing++
	default:
		c.values++
		if isDigit(rune(value[0])) && isDigit(rune(value[len(value)-1])) {
			c.digits++
		}
		before := c.possible
		c.addTyped(value, file, line)
		if before != 0 && c.possible == 0 && c.values > 1 {
			c.outlier = cell{file, line, string(value)}
		}
	}
	if len(value) > c.longest {
		c.longest = max(c.longest, utf8.RuneCount(value))
	}
}

func (c *column) addTyped(value []byte, file string, line int) {
	if c.possible == 0 {
		return
	}
	for _, k := range []kind{pointNumber, commaNumber} {
		if c.may(k) && !c.addNumber(k, value) {
			c.exclude(k)
		}
	}
	for _, k := range []kind{dayMonth, monthDay} {
		if c.may(k) && !c.addTemporal(k, value) {
			c.exclude(k)
		}
	}
	if c.may(boolean) && !isBoolean(value) {
		c.exclude(boolean)
	}
	if c.first.line == 0 && (c.may(pointNumber) && c.numbers[pointNumber].separated || c.may(dayMonth) && c.temporals[0].ordered) {
		c.first = cell{file, line, string(value)}
	}
}

func decimalOf(k kind) byte {
	if k == commaNumber {
		return ','
	}
	return '.'
}

func (c *column) addNumber(k kind, value []byte) bool {
	out, n, ok := appendNumber(c.scratch[:0], value, decimalOf(k))
	c.scratch = out
	r := &c.numbers[k]
	if !ok || c.values > 1 && n.unit != r.unit {
		return false
	}
	r.unit = n.unit
	r.digits, r.scale = max(r.digits, n.digits), max(r.scale, n.scale)
	r.separated = r.separated || n.separated
	r.zeros = r.zeros && n.zeros
	r.negative = r.negative || out[0] == '-'
	if whole, _, _ := bytes.Cut(bytes.TrimPrefix(out, []byte("-")), []byte(".")); lessNumber(r.greatest, whole) {
		r.greatest = append(r.greatest[:0], whole...)
	}
	if k == pointNumber {
		c.ascending = c.ascending && n.scale == 0 && out[0] != '-' && lessNumber(c.previous, out)
		c.previous = append(c.previous[:0], out...)
	}
	return true
}

// lessNumber reports whether a < b for unsigned integers given as digits.
func lessNumber(a, b []byte) bool {
	return len(a) < len(b) || len(a) == len(b) && bytes.Compare(a, b) < 0
}

func (c *column) addTemporal(k kind, value []byte) bool {
	out, m, ok := appendTemporal(c.scratch[:0], value, k == dayMonth)
	c.scratch = out
	r := &c.temporals[k-dayMonth]
	if !ok || c.values > 1 && m.date != r.date {
		return false // a column cannot mix dates with times that have no date
	}
	r.date, r.clock, r.both = m.date, r.clock || m.clock, r.both || m.clock && m.date
	r.zoned, r.ordered, r.fraction = r.zoned || m.zoned, r.ordered || m.ordered, max(r.fraction, m.fraction)
	return true
}

func isBoolean(value []byte) bool {
	return len(value) <= 5 && (strings.EqualFold(string(value), "true") || strings.EqualFold(string(value), "false"))
}

// trim removes surrounding white space, including no-break and zero-width spaces, and the trailing NULs that pad fixed-width
// fields.
func trim(value []byte) []byte {
	value = bytes.TrimSpace(bytes.TrimRight(value, "\x00"))
	if len(value) > 0 && (value[0] >= utf8.RuneSelf || value[len(value)-1] >= utf8.RuneSelf) {
		value = bytes.Trim(value, "\u00a0\u202f\u200b\ufeff \t")
	}
	return value
}

// conventions resolves ambiguous numbers and dates. A zero field is unknown.
type conventions struct {
	decimal byte // '.' or ','
	order   Order
}

// Order is the order of day and month in dates such as 03/04/2026.
type Order string

// The orders of day and month.
const (
	DayFirst   Order = "dmy"
	MonthFirst Order = "mdy"
)

// inferConventions fills in the unknown conventions that the column's values determine unambiguously.
func (c *column) inferConventions(have *conventions) {
	if c.may(pointNumber) != c.may(commaNumber) && c.values > 0 && have.decimal == 0 {
		k := pointNumber
		if c.may(commaNumber) {
			k = commaNumber
		}
		if c.numbers[k].separated {
			have.decimal = decimalOf(k)
		}
	}
	if c.may(dayMonth) != c.may(monthDay) && c.values > 0 && have.order == "" {
		have.order = MonthFirst
		if c.may(dayMonth) {
			have.order = DayFirst
		}
	}
}

// AmbiguousError reports that all values of a column are valid under two interpretations.
type AmbiguousError struct {
	File, Column, Value string
	Line                int
	// Readings are the two interpretations, each with the option that selects it.
	Readings [2]Reading
}

// Reading is one interpretation of an ambiguous value.
type Reading struct {
	Meaning string
	Order   Order
	Decimal byte
}

// Error implements error.
func (e *AmbiguousError) Error() string {
	return fmt.Sprintf("%s: line %d: %s in column %s can be %s or %s, and no other value resolves the ambiguity",
		e.File, e.Line, e.Value, e.Column,
		e.Readings[0].Meaning, e.Readings[1].Meaning)
}

// inferKind chooses the kind of the column. It returns an *AmbiguousError if two remain and the conventions do not decide.
func (c *column) inferKind(have conventions) (kind, error) {
	switch {
	case c.values == 0 || c.declared != "":
		return text, nil
	case c.nested:
		return nested, nil
	case c.may(boolean):
		return boolean, nil
	case c.may(pointNumber) && c.may(commaNumber):
		if !c.numbers[pointNumber].separated || have.decimal == '.' {
			return pointNumber, nil
		} else if have.decimal == ',' {
			return commaNumber, nil
		}
		return 0, c.ambiguous(c.readAs(pointNumber, Reading{Decimal: '.'}), c.readAs(commaNumber, Reading{Decimal: ','}))
	case c.may(pointNumber):
		return pointNumber, nil
	case c.may(commaNumber):
		return commaNumber, nil
	case c.may(dayMonth) && c.may(monthDay):
		if !c.temporals[0].ordered || have.order == DayFirst {
			return dayMonth, nil
		} else if have.order == MonthFirst {
			return monthDay, nil
		}
		return 0, c.ambiguous(c.readAs(dayMonth, Reading{Order: DayFirst}), c.readAs(monthDay, Reading{Order: MonthFirst}))
	case c.may(dayMonth):
		return dayMonth, nil
	case c.may(monthDay):
		return monthDay, nil
	}
	return text, nil
}

func (c *column) readAs(k kind, r Reading) Reading {
	if k <= commaNumber {
		out, _, _ := appendNumber(nil, []byte(c.first.value), decimalOf(k))
		r.Meaning = string(out)
	} else {
		out, _, _ := appendTemporal(nil, []byte(c.first.value), k == dayMonth)
		r.Meaning = string(out)
	}
	return r
}

func (c *column) ambiguous(a, b Reading) error {
	return &AmbiguousError{File: c.first.file, Line: c.first.line, Column: c.name, Value: c.first.value, Readings: [2]Reading{a, b}}
}
