package tabular

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"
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
	unchecked // a requested type that not all cells convert to; the server decides
)

// kinds is a set of kinds.
type kinds uint8

const (
	numberKinds   kinds = 1<<pointNumber | 1<<commaNumber
	temporalKinds kinds = 1<<dayMonth | 1<<monthDay
	scalarKinds         = numberKinds | temporalKinds | 1<<boolean
)

// kindsOf has the kinds that may be inferred for a cell of each form. Strings convert to other scalar kinds too, on request.
var kindsOf = [document + 1]kinds{
	bare: scalarKinds, spaced: scalarKinds, quoted: scalarKinds, textual: temporalKinds,
	numeric: 1 << pointNumber, floating: 1 << pointNumber, dated: temporalKinds, truth: 1 << boolean, document: 1 << nested,
}

// column accumulates statistics about the cells of a column, from which its type is inferred.
type column struct {
	name     string
	named    bool    // a file gives the name
	unit     string  // from the row of units
	declared string  // SQL type that all files declare, if they do
	part     *layout // the last file that has the column
	calendar calendar
	decimal  byte // the decimal separator of cells that are text, if the user has given it

	// spellings lists the different names that files have for the column, before normalization, and spelling is that of the last.
	spellings   []string
	spelling    string
	nameFinding string // says that the column has another name than in the file

	// possible holds the kinds that are consistent with all cells so far, and inferable those that their forms allow.
	possible, inferable kinds
	values              int   // number of cells that are neither empty nor missing
	missing             tally // cells such as n/a and NaN
	empty               tally // empty strings that the file distinguishes from NULL
	trimmed             tally // cells with spaces that are padding
	padded              tally // cells with spaces that are part of the value
	notFinite           bool  // a cell is NaN or infinite
	binary              bool  // a cell is a binary string
	longest             int   // length of the longest cell, in characters
	digits              int   // number of values that begin and end with a digit
	first               tally // the values, for the first of them
	outlier             tally // the value that ruled out the last non-text kind
	// contrary is the value that ruled out the last non-text kind only because of an option, and contradicted is that option.
	contrary     tally
	contradicted string
	marks        []string // the different cells that missing counts

	// These fields are for types that are requested. notTime is the first value that is not a date or time in SQL's format, and
	// lossyJSON the first that a JSON column would change. notHex is true unless all values are like 0x00ff.
	notTime, lossyJSON tally
	notHex             bool
	// notNumber is the first value that is not a number in SQL's notation.
	notNumber tally
	// clockOnly counts the times in SQL's format that have no date.
	clockOnly tally
	// nullInJSON counts the cells that become NULL in a JSON column, and nulls those that are NULL in the file.
	nullInJSON, nulls tally
	// paddedEnd and spaceEnd count the cells that end with a space, which is padding in the first and part of the value in the second.
	paddedEnd, spaceEnd tally
	cells               int  // number of rows that have a cell, even if it is NULL
	shortest            int  // length of the shortest cell that is not empty, in bytes
	fraction            int  // most digits after a point, without trailing zeros, in values like SQL's times
	controls            bool // a cell begins with a control character

	// strings is true if a cell is a string of a typed format, and nonStrings counts its numbers, booleans and nested values.
	strings    bool
	nonStrings tally
	mixedUnits bool // files give different units

	// asTime has the statistics of a column of durations that is read as TIME. unitFindings apply to its other types.
	asTime       *column
	unitFindings []string

	memberCheck *memberCheck   // nil unless the column is an ENUM or SET
	files       []fileEvidence // for each file that has the column

	numbers   [2]numberRange   // indexed by pointNumber and commaNumber
	temporals [2]temporalRange // for dayMonth and monthDay
	notations [monthDay + 1]notations
	ascending bool // the values are strictly increasing integers
	previous  []byte
	scratch   []byte
}

// numberRange summarizes the numbers of a column. See number for the meaning of the fields.
type numberRange struct {
	digits, scale, needed, significant int
	negative, huge                     bool
	inexact                            bool   // a DOUBLE would lose digits
	roundedDouble, roundedFloat        bool   // the type would lose digits, or store another integer
	greatest                           []byte // the greatest integer part, as digits
	unit                               string
	sum                                float64 // of the current file

	separated, plus, exponent, grouped, padded, zero tally
	// shortYear counts the values that a YEAR column reads as two-digit years, and zeroYear those like 0 that it reads as 0000.
	shortYear, zeroYear tally
	// either counts values such as 1.234 that are read as thousands. both is true if a value has thousands and a fraction.
	either tally
	both   bool
	// suffixed counts the integers with a trailing minus. signedAmount is true if a value has one after a fraction or thousands.
	suffixed     tally
	signedAmount bool

	marked, pointed, addresses int
	group                      byte
	amount                     bool
	// shortest is the smallest scale. paddedScale is the largest scale of a value that ends with a zero. leadingZero is true if a
	// fraction of several digits begins with a zero.
	shortest, paddedScale int
	leadingZero           bool
}

// temporalRange summarizes the dates and times of a column. See temporal for the meaning of the fields.
type temporalRange struct {
	date, clock, daytime, padded bool
	fraction, needed             int
	zoned                        int
	outside                      bool // an instant is outside the range of TIMESTAMP

	ordered, shortYear, shifted, doubtful, precise, minutes tally
}

func newColumn(name string, c calendar) *column {
	return &column{name: name, calendar: c, possible: scalarKinds | 1<<nested, inferable: scalarKinds | 1<<nested, ascending: true}
}

func (c *column) may(k kind) bool { return c.possible&(1<<k) != 0 }

// add updates the statistics with a cell.
func (c *column) add(v cell, at *position) {
	if c.cells++; v.form == absent {
		c.nulls.add(nil, at)
		return
	}
	c.addEnds(v, at)
	if c.memberCheck != nil {
		c.memberCheck.add(v, at)
	}
	if len(v.text) > c.longest {
		c.longest = max(c.longest, utf8.RuneCount(v.text))
	}
	c.checkRequestable(v.text, v.form, at)
	switch v.form {
	case octets:
		c.values, c.possible, c.binary = c.values+1, 0, true
		return
	case verbatim:
		c.inferable = 0
	case textual:
		c.strings = true
	case numeric, truth, document:
		c.nonStrings.add(v.text, at)
	}
	value, exact := trim(v.text), v.form == quoted || v.form == textual || v.form == verbatim
	switch {
	case len(value) == len(v.text):
	case v.form == bare:
		c.trimmed.add(v.text, at)
	case exact && !bytes.ContainsAny(value, ",;"): // otherwise the quotes may be for the separator
		c.padded.add(v.text, at)
	}
	switch {
	case len(value) == 0:
		if exact {
			c.empty.add(nil, at)
			c.current().emptyString = true
		} else if len(v.text) == 0 {
			c.current().blank.add(nil, at)
		}
	case v.form == notFinite || isMissing(value):
		c.missing.add(value, at)
		if !slices.ContainsFunc(c.marks, func(mark string) bool { return bytes.EqualFold([]byte(mark), value) }) {
			c.marks = append(c.marks, string(value))
		}
		if v.form != verbatim && (v.form != textual || at.unit != "line") && string(value) != jsonNull {
			c.nullInJSON.add(value, at)
		}
		c.notFinite = c.notFinite || v.form == notFinite
	default:
		c.values++
		c.first.add(value, at)
		if isDigit(rune(value[0])) && isDigit(rune(value[len(value)-1])) {
			c.digits++
		}
		if c.possible != 0 {
			typed := c.possible&c.inferable != 0
			if c.addTyped(value, v.form, at); typed && c.possible&c.inferable == 0 && (c.values > 1 || c.digits == 0) {
				c.outlier.add(value, at)
			}
		}
	}
}

// addEnds records what types of a fixed length would change at the ends of a cell.
func (c *column) addEnds(v cell, at *position) {
	n := len(v.text)
	if n == 0 {
		return
	}
	c.shortest, c.controls = min(cmp.Or(c.shortest, n), n), c.controls || v.text[0] < '\t'
	if v.text[n-1] == ' ' && v.form == bare {
		c.paddedEnd.add(nil, at)
	} else if v.text[n-1] == ' ' {
		c.spaceEnd.add(nil, at)
	}
}

func (c *column) checkRequestable(value []byte, f form, at *position) {
	if value = trim(value); len(value) == 0 {
		return
	}
	c.notHex = c.notHex || len(value)%2 != 0 || !bytes.HasPrefix(value, []byte("0x")) ||
		len(bytes.Trim(value[2:], "0123456789abcdefABCDEF")) > 0
	if c.notTime.n == 0 && !isSQLTime(value) && !isMissing(value) {
		c.notTime.add(value, at)
	}
	if c.notTime.n == 0 {
		if colon := bytes.IndexByte(value, ':'); colon >= 0 && colon < len(time.DateOnly) {
			c.clockOnly.add(value, at)
		}
		_, fraction, _ := bytes.Cut(value, []byte("."))
		fraction = fraction[:len(fraction)-len(bytes.TrimLeft(fraction, "0123456789"))]
		c.fraction = max(c.fraction, len(bytes.TrimRight(fraction, "0")))
	}
	if c.notNumber.n == 0 && f != notFinite && !isSQLNumber(value, pointNumber) && !isMissing(value) {
		c.notNumber.add(value, at)
	}
	const alwaysExact = 15 // digits of a number
	number := isSQLNumber(value, pointNumber) && (len(value) > alwaysExact || bytes.ContainsAny(value, "eE"))
	if (value[0] == '{' || value[0] == '[' || number && f != floating) && c.lossyJSON.n == 0 && JSONColumnChanges(value) {
		c.lossyJSON.add(value, at)
	}
}

func (c *column) addTyped(value []byte, f form, at *position) {
	if c.inferable &= kindsOf[f]; f == textual || f == verbatim {
		c.possible &= scalarKinds
	} else {
		c.possible &= kindsOf[f]
	}
	before := c.possible
	for k := pointNumber; k <= boolean; k++ {
		if !c.may(k) {
			continue
		}
		if k <= commaNumber && !c.addNumber(k, value, f, at) || (k == dayMonth || k == monthDay) && !c.addTemporal(k, value, at) ||
			k == boolean && !isBoolean(value) {
			c.possible &^= 1 << k
		}
	}
	if c.possible == 0 {
		c.findContradiction(before, value, at)
	}
}

// findContradiction records a value that is of none of the given kinds only because of an option.
func (c *column) findContradiction(ruledOut kinds, value []byte, at *position) {
	parses := func(cal calendar, dayFirst bool) bool {
		_, _, ok := cal.appendTemporal(nil, value, dayFirst)
		return ok
	}
	_, _, point := appendNumber(nil, value, '.')
	_, _, comma := appendNumber(nil, value, ',')
	switch {
	case ruledOut&numberKinds != 0 && (c.decimal == '.' && comma && !point || c.decimal == ',' && point && !comma):
		c.contradicted = "decimal"
	case ruledOut&temporalKinds != 0 && c.calendar.order != "" && !parses(c.calendar, true) &&
		(parses(calendar{}, true) || parses(calendar{}, false) || parses(calendar{order: MonthFirst}, false)):
		c.contradicted = "date-order"
	default:
		return
	}
	c.contrary.add(value, at)
}

func decimalOf(k kind) byte {
	if k == commaNumber {
		return ','
	}
	return '.'
}

func (c *column) addNumber(k kind, value []byte, f form, at *position) bool {
	out, n, ok := appendNumber(c.scratch[:0], value, decimalOf(k))
	c.scratch = out
	r := &c.numbers[k]
	separated := n.separated && f != numeric && f != floating
	if !ok || c.values > 1 && n.unit != r.unit || separated && c.decimal != 0 && c.decimal != decimalOf(k) {
		return false
	}
	if !isSQLNumber(value, k) {
		c.notations[k].add(n.notation, value, at)
	}
	if c.values == 1 {
		r.unit, r.shortest = n.unit, n.scale
	}
	r.digits, r.scale, r.needed = max(r.digits, n.digits), max(r.scale, n.scale), max(r.needed, n.needed)
	r.significant, r.huge, r.negative = max(r.significant, n.significant), r.huge || n.huge, r.negative || out[0] == '-'
	if f != floating {
		r.inexact = r.inexact || !n.fitsDouble(out)
		r.roundedDouble = r.roundedDouble || r.inexact || n.losesInteger(out, 64)
	}
	r.roundedFloat = r.roundedFloat || c.declared != "FLOAT" && !n.fitsFloat(out, f)
	if separated {
		c.addEvidence(k, value, at)
	}
	r.sum += approximate(out)
	whole, fraction, _ := bytes.Cut(bytes.TrimPrefix(out, []byte("-")), []byte("."))
	if lessNumber(r.greatest, whole) {
		r.greatest = append(r.greatest[:0], whole...)
	}
	r.shortest, r.leadingZero = min(r.shortest, n.scale), r.leadingZero || len(fraction) > 1 && fraction[0] == '0'
	if n.needed < n.scale {
		r.paddedScale = max(r.paddedScale, n.scale)
	}
	r.addNotation(&n, value, at)
	if k == pointNumber {
		c.ascending = c.ascending && n.scale == 0 && out[0] != '-' && lessNumber(c.previous, out)
		c.previous = append(c.previous[:0], out...)
	}
	return true
}

func (r *numberRange) addNotation(n *number, value []byte, at *position) {
	if n.separated {
		r.separated.add(value, at)
	}
	if n.padded {
		r.padded.add(value, at)
	}
	if n.significant == 0 {
		r.zero.add(value, at)
	}
	if n.significant > 0 && n.digits <= 2 || string(value) == centuryYear {
		r.shortYear.add(value, at)
	} else if n.significant == 0 && string(value) != zeroYear {
		r.zeroYear.add(value, at)
	}
	if r.both = r.both || n.group != 0 && n.pointed; (n.group == '.' || n.group == ',') && !n.pointed && n.digits <= 6 {
		r.either.add(value, at)
	}
	if n.plus {
		r.plus.add(value, at)
	}
	if n.exponent {
		r.exponent.add(value, at)
	}
	if n.group != 0 {
		r.grouped.add(value, at)
		r.group, r.amount = cmp.Or(r.group, n.group), r.amount || n.amount
	}
	if n.notation&trailingMinus != 0 && !n.separated {
		r.suffixed.add(value, at)
	}
	r.signedAmount = r.signedAmount || n.notation&trailingMinus != 0 && n.separated
	if n.marked {
		r.marked++
	}
	if n.pointed {
		r.pointed++
	}
	if n.address {
		r.addresses++
	}
}

func (c *column) addTemporal(k kind, value []byte, at *position) bool {
	out, m, ok := c.calendar.appendTemporal(c.scratch[:0], value, k == dayMonth)
	c.scratch = out
	r := &c.temporals[k-dayMonth]
	if !ok || c.values > 1 && m.date != r.date {
		return false // a column cannot mix dates with times that have no date
	}
	if !isISOTime(value, out) {
		c.notations[k].add(m.notation, value, at)
	}
	r.date, r.clock, r.daytime, r.padded = m.date, r.clock || m.clock, r.daytime || m.daytime, r.padded || m.padded
	r.fraction, r.needed = max(r.fraction, m.fraction), max(r.needed, m.needed)
	if m.zoned {
		r.zoned++
		r.outside = r.outside || string(out) < "1970-01-01 00:00:01" || string(out) >= "2038-01-19 03:14:08"
	}
	if m.ordered {
		r.ordered.add(value, at)
		c.addEvidence(k, value, at)
	}
	if m.shortYear {
		r.shortYear.add(value, at)
	}
	if m.shifted {
		r.shifted.add(value, at)
	}
	if !m.date && bytes.Count(value, []byte(":")) == 1 && isDigit(rune(value[len(value)-1])) {
		r.minutes.add(value, at)
	}
	if m.doubtful {
		r.doubtful.add(value, at)
	}
	if m.needed > fractionMax {
		r.precise.add(value, at)
	}
	return true
}

func isBoolean(value []byte) bool {
	return len(value) <= 5 && (strings.EqualFold(string(value), "true") || strings.EqualFold(string(value), "false"))
}
