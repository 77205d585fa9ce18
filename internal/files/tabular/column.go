package tabular

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"
)

// kind is a way to read the cells of a column.
type kind uint8

const (
	pointNumber kind = iota // 1,234.5
	commaNumber             // 1.234,5
	dayMonth                // 31/12/2026 and all that has one reading
	monthDay                // 12/31/2026, the same
	boolean
	nested // JSON
	text
)

// column collects what the cells of a column have in common.
type column struct {
	name string
	unit string // from a row of units
	// possible has a bit for each kind that all cells so far can be.
	possible uint8
	values   int // cells that are not empty
	longest  int // characters

	numbers  [2]numberRange // by pointNumber and commaNumber
	moments  [2]momentRange // by dayMonth and monthDay
	missing  int            // cells such as n/a
	first    cell           // that has two readings as a number or date
	nested   bool           // all values are arrays and objects of JSON
	declared string         // SQL type that the file gives; empty: the values decide
	digits   int            // values that begin and end with a digit
	stray    cell           // that is neither a number nor a date nor true or false, where those before it were
	exact    bool           // for a column of texts that takes them as they are
	ascends  bool           // whole numbers that grow from row to row
	previous []byte
	scratch  []byte
}

// cell is the place of a value, for messages.
type cell struct {
	file  string
	line  int
	value string
}

type numberRange struct {
	digits, scale    int
	separated, zeros bool
	negative         bool
	greatest         []byte // digits before the fraction
	unit             string
}

type momentRange struct {
	date, clock, both, zoned, ordered bool
	fraction                          int
}

const allKinds = 1<<nested - 1

func newColumn(name string) *column {
	c := &column{name: name, possible: allKinds, ascends: true}
	for i := range c.numbers {
		c.numbers[i].zeros = true
	}
	return c
}

func (c *column) may(k kind) bool { return c.possible&(1<<k) != 0 }

func (c *column) exclude(k kind) { c.possible &^= 1 << k }

// missingMarks are what people and programs write where a value is missing.
var missingMarks = map[string]bool{"n/a": true, "na": true, "#n/a": true, "null": true, "nan": true, "none": true, "-": true, "–": true, "—": true, "?": true, ".": true,
	"#div/0!": true, "#ref!": true, "#value!": true, "#name?": true, "#num!": true, "#null!": true}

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

// add takes a cell into account.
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
			c.stray = cell{file, line, string(value)}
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
		if c.may(k) && !c.addMoment(k, value) {
			c.exclude(k)
		}
	}
	if c.may(boolean) && !isBoolean(value) {
		c.exclude(boolean)
	}
	if c.first.line == 0 && (c.may(pointNumber) && c.numbers[pointNumber].separated || c.may(dayMonth) && c.moments[0].ordered) {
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
		c.ascends = c.ascends && n.scale == 0 && out[0] != '-' && lessNumber(c.previous, out)
		c.previous = append(c.previous[:0], out...)
	}
	return true
}

// lessNumber compares whole numbers without a sign.
func lessNumber(a, b []byte) bool {
	return len(a) < len(b) || len(a) == len(b) && bytes.Compare(a, b) < 0
}

func (c *column) addMoment(k kind, value []byte) bool {
	out, m, ok := appendMoment(c.scratch[:0], value, k == dayMonth)
	c.scratch = out
	r := &c.moments[k-dayMonth]
	if !ok || c.values > 1 && m.date != r.date {
		return false // times alone and dates do not mix
	}
	r.date, r.clock, r.both = m.date, r.clock || m.clock, r.both || m.clock && m.date
	r.zoned, r.ordered, r.fraction = r.zoned || m.zoned, r.ordered || m.ordered, max(r.fraction, m.fraction)
	return true
}

func isBoolean(value []byte) bool {
	return len(value) <= 5 && (strings.EqualFold(string(value), "true") || strings.EqualFold(string(value), "false"))
}

// trim takes spaces off a value, also those that web pages put between words, and the zeros that fill up fixed widths.
func trim(value []byte) []byte {
	value = bytes.TrimSpace(bytes.TrimRight(value, "\x00"))
	if len(value) > 0 && (value[0] >= utf8.RuneSelf || value[len(value)-1] >= utf8.RuneSelf) {
		value = bytes.Trim(value, "\u00a0\u202f\u200b\ufeff \t")
	}
	return value
}

// conventions are how a file writes what has two readings; zero: not known.
type conventions struct {
	decimal byte // '.' or ','
	order   Order
}

// Order says which comes first in dates such as 03/04/2026.
type Order string

// The orders of day and month.
const (
	DayFirst   Order = "dmy"
	MonthFirst Order = "mdy"
)

// learn takes over what the column's values leave no doubt about.
func (c *column) learn(have *conventions) {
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

// AmbiguousError says that a column has two readings in all of its values.
type AmbiguousError struct {
	File, Column, Value string
	Line                int
	// Readings are the two, each with the option that chooses it.
	Readings [2]Reading
}

// Reading is what a value can mean.
type Reading struct {
	Meaning string
	Order   Order
	Decimal byte
}

// Error implements error.
func (e *AmbiguousError) Error() string {
	return fmt.Sprintf("%s: line %d: %s in column %s can be %s or %s, and no value in the file tells which", e.File, e.Line, e.Value, e.Column,
		e.Readings[0].Meaning, e.Readings[1].Meaning)
}

// decide chooses how the column is read.
func (c *column) decide(have conventions) (kind, error) {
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
		if !c.moments[0].ordered || have.order == DayFirst {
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
		out, _, _ := appendMoment(nil, []byte(c.first.value), k == dayMonth)
		r.Meaning = string(out)
	}
	return r
}

func (c *column) ambiguous(a, b Reading) error {
	return &AmbiguousError{File: c.first.file, Line: c.first.line, Column: c.name, Value: c.first.value, Readings: [2]Reading{a, b}}
}
