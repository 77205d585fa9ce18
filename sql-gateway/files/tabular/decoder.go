package tabular

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	vector "github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Decoder appends the cells of a column to a vector. The values are those that an import stores. A cell that would have given the
// column another type, had it been in the sample, is a GuessError. A Decoder is not safe for concurrent use.
type Decoder struct {
	out       Column
	rule      Rule
	field     *tipb.FieldType
	target    assign.Target
	converter assign.Converter
	// quick is the fast path. It returns false for the cells that it leaves to the general one, and has then appended nothing.
	quick         func(b *vector.Builder, v cell) bool
	literal, text []byte
	// local is the zone of the cells that have none, if the vector is in UTC instead. Otherwise it is nil.
	local *time.Location
}

// InUTC reports whether a field is the DATETIME as which a query reads the instants of a TIMESTAMP column.
func (r *Rule) InUTC(field *tipb.FieldType) bool {
	return field.Tp == vector.TypeDatetime && strings.HasPrefix(r.Type, "TIMESTAMP")
}

// NewDecoder returns the Decoder for a vector whose field has the rule's type, or is InUTC. In the first case, it yields all times
// that have a zone in loc. Unless the rule is Narrow, a TIMESTAMP has the years of a DATETIME, as the instants of files do.
func NewDecoder(name string, rule Rule, field *tipb.FieldType, loc *time.Location, o *Options) (*Decoder, error) {
	stored := *field
	if field.Tp == vector.TypeTimestamp && !rule.Narrow {
		stored.Tp = vector.TypeDatetime
	}
	target, err := assign.NewTarget(name, &stored)
	if err != nil {
		return nil, err
	} else if notation(rule.Notation) > text {
		return nil, fmt.Errorf("column %s has an unknown notation", name)
	}
	d := &Decoder{rule: rule, field: field, target: target}
	if rule.InUTC(field) {
		d.local, loc = loc, time.UTC
	}
	d.converter = assign.New(loc, 0, nil, nil, true)
	d.out = Column{Name: name, conversion: conversion{options: o, notation: notation(rule.Notation), sql: parseType(rule.Type)}}
	c := &d.out.conversion
	c.keepsZone = true
	if c.emptyIsText, c.axisOrder = len(o.Nulls) > 0 && !slices.Contains(o.Nulls, ""), o.AxisOrder; rule.Declared {
		c.notation = min(c.sql.notations.first(), text)
	}
	switch d.quick = func(*vector.Builder, cell) bool { return false }; {
	case rule.Open != 0, numbers.has(c.notation) && (rule.lacksSpelling(0) || rule.Guess && rule.Unit != ""):
	case c.notation == text && (c.sql.name == "VARCHAR" || strings.HasSuffix(c.sql.name, "TEXT")):
		d.quick = d.quickText
	case c.notation == pointNumber && rule.Rivals != 0 && !rule.Settled:
		d.quick = d.quickInteger
	case c.notation == pointNumber && c.sql.name == "DOUBLE":
		d.quick = d.quickDouble
	case c.notation == pointNumber && rule.mayBeLabels():
		d.quick = d.quickLabel
	case c.notation == pointNumber && c.sql.scale <= scaleMax:
		d.quick = d.quickNumber
	case times.has(c.notation) && !traits(rule.Traits).has(zoned) && (c.sql.name == "DATE" || c.sql.name == "DATETIME"):
		d.quick = d.quickTime
	}
	return d, nil
}

func (d *Decoder) quickText(b *vector.Builder, v cell) bool {
	if n := len(v.text); n == 0 || n > int(d.field.Flen) && d.field.Flen >= 0 || v.form == octets || v.form == absent ||
		v.form == bare && !d.out.options.keepsSpaces() {
		return false
	}
	b.AppendBytes(v.text)
	return true
}

// isPlainNumber reports whether a cell may be a number, and begins like one that loses nothing of its spelling.
func isPlainNumber(v cell) bool {
	digits := v.text
	if len(digits) > 1 && digits[0] == '-' {
		digits = digits[1:]
	}
	return len(digits) > 0 && inferableFrom[v.form].has(pointNumber) && v.form != floating && isDigit(rune(digits[0])) &&
		(digits[0] != '0' || len(digits) == 1 || digits[1] == '.')
}

func (d *Decoder) quickNumber(b *vector.Builder, v cell) bool {
	return isPlainNumber(v) && d.field.Tp != vector.TypeYear && d.target.AppendFast(b, v.text)
}

func (d *Decoder) quickDouble(b *vector.Builder, v cell) bool {
	const exact = 15 // so many digits always survive
	if len(v.text) > exact || !isPlainNumber(v) || !traits(d.rule.Traits).has(dependent) && !d.rule.Given ||
		slices.ContainsFunc(v.text[1:], func(c byte) bool { return !isDigit(rune(c)) && c != '.' }) {
		return false
	}
	f, err := strconv.ParseFloat(string(v.text), 64)
	if err == nil {
		b.AppendFloat64(f)
	}
	return err == nil
}

func (d *Decoder) quickTime(b *vector.Builder, v cell) bool {
	n := len(v.text)
	return (n == len(time.DateOnly) || n == len(time.DateTime) && d.field.Tp != vector.TypeDate) &&
		inferableFrom[v.form].has(dayFirst) && v.text[0] != '0' && d.target.AppendFast(b, v.text)
}

// AppendText appends the value of a text that is not in a file.
func (d *Decoder) AppendText(b *vector.Builder, text string) error {
	return d.append(b, new(layout), 0, cell{[]byte(text), quoted})
}

// append appends cell i of a record of l.
func (d *Decoder) append(b *vector.Builder, l *layout, i int, v cell) error {
	switch {
	case d.rule.lacksForm(v):
		return d.contradiction(v, errMisfit)
	case v.form == absent:
		b.AppendNull()
		return nil
	case d.quick(b, v):
		return nil
	}
	c := &d.out.conversion
	if d.rule.Declared && c.sql.notations.has(boolean) {
		if c.notation = pointNumber; v.form == truth {
			c.notation = boolean
		}
	}
	if c.sql.name == "TIME" {
		v = l.asTime(i, v)
	}
	err := d.check(l, v)
	if err == nil {
		d.literal, err = d.out.appendCell(d.literal[:0], l, i, v)
	}
	if err == nil && string(d.literal) == null {
		b.AppendNull()
		return nil
	}
	var value datum.Datum
	if err == nil {
		d.text = syntax.AppendValue(d.text[:0], d.literal, 0, 0)
		value, err = d.converter.Assign(&d.target, datum.NewBytes(d.text), nil)
	}
	if err == nil && d.local != nil && !bytes.HasSuffix(d.text, []byte(utcSuffix)) {
		utc, zoneErr := value.Time().UTC(d.local, false)
		value, err = datum.NewTime(utc), zoneErr
	}
	if err == nil && value.AppendTo(b) == nil {
		return nil
	}
	return d.contradiction(v, err)
}

// spellings has the traits that a column's type depends on, beyond the size of its values.
const spellings = dependent | leadingZeros | plusSign | parentheses | trailingMinus | thousands | shortFields | shortYear

var (
	errMisfit   = errors.New("the value does not fit")
	errMark     = errors.New("the value may stand for NULL")
	errInfinite = errors.New("SQL has no infinity")
)

// check returns an error if the conversion would lose something of a cell that the sample has not shown to be formatting.
func (d *Decoder) check(l *layout, v cell) error {
	c, value, r := &d.out.conversion, trim(v.text), &d.rule
	switch k := c.notation; {
	case c.sql.shape != nil:
		return nil
	case k == text:
		return d.checkText(v)
	case v.isInfinite(), c.options.Kind == DelimitedText && spellsInfinity(value):
		return errInfinite
	case len(value) == 0, v.form == notFinite, k == nested && v.form == document:
		return nil
	case k == nested && l.json && !r.Guess && v.form != verbatim && (v.form == textual || !JSONColumnChanges(value)):
		return nil
	case isMissing(value) && !slices.ContainsFunc(r.Marks, func(mark string) bool { return bytes.EqualFold([]byte(mark), value) }):
		return errMark
	case isMissing(value), k > boolean && r.Given:
		return nil
	case !r.Given && !inferableFrom[v.form].has(k):
		return errMisfit
	}
	var s scalar
	var ok bool
	trimmed := cell{value, v.form}
	if d.literal, ok = s.read(d.literal[:0], trimmed, c.notation, c.options); d.hasRival(trimmed, d.literal, ok) {
		return errRival
	} else if !ok {
		return errMisfit
	}
	if c.round = s.needed > c.sql.scale; times.has(c.notation) && s.has(hasDate) == (c.sql.name == "TIME") {
		return errMisfit
	} else if r.Given {
		return nil
	}
	seen := traits(r.Traits)
	if numbers.has(c.notation) {
		s.traits &^= shortYear
	}
	truncated := s.has(beyondMicros) && c.sql.scale == fractionMax && (r.Declared || seen.has(beyondMicros)) // and reported
	if c.round && !truncated || r.Guess && !truncated && s.scale > max(c.sql.scale, r.Scale) || r.lacksSpelling(s.traits) ||
		r.mayBeLabels() && r.respells(s.scale, s.needed < s.scale) || c.sql.name == "DATE" && s.has(daytime) ||
		c.sql.rounds != 0 && (s.floatLosses(d.literal, v.form, 0)&^seen).has(c.sql.rounds) ||
		!r.Declared && ((s.traits&^seen).has(spellings) || s.unit != r.Unit || s.has(zoned) != seen.has(zoned)) {
		return errMisfit
	}
	return nil
}

// contradiction returns the error for a cell that is not a value of the column.
func (d *Decoder) contradiction(v cell, cause error) error {
	o, value, name := d.out.options, "'"+shorten(strings.ToValidUTF8(string(v.text), "\ufffd"))+"'", d.out.Name
	wider := "TEXT"
	if v.form == octets {
		value, wider = "a binary string", "BLOB"
	}
	origin, remedies := "its type", []string{o.spell("type", name+"="+wider) + " sets another type"}
	if (errors.Is(cause, errMark) || errors.Is(cause, errInfinite)) && o.Kind == DelimitedText {
		remedies = append(remedies, o.spell("null", string(trim(v.text)))+" makes it NULL")
	}
	switch {
	case errors.Is(cause, errInfinite):
		return fmt.Errorf("%s in column %s: %w; %s", value, name, cause, strings.Join(remedies, ", "))
	case errors.Is(cause, errRival):
		choice := choices[d.rule.Notation]
		return &GuessError{error: fmt.Errorf("%s in column %s: the sample does not show the %s; %s decides, %s samples all rows",
			value, name, choice.about, o.spell(choice.option, ""), o.spell("sample", "-1"))}
	case d.rule.Narrow && (errors.Is(cause, errTooLong) || new(scalar).isWideTime(v, o)):
		return &GuessError{fmt.Errorf("%s in column %s does not fit %s; %s", value, name, d.rule.Type, remedies[0]), name}
	case d.out.sql.notations == times && !errors.Is(cause, errMisfit) && new(scalar).isWideTime(v, o):
		return fmt.Errorf("%s in column %s is outside the years 1 to 9999 in the session's time zone; use SET time_zone = '+00:00'",
			value, name)
	case d.rule.Given:
		origin = "its given type"
	case d.rule.Declared:
		remedies = append(remedies, "union_by_name=true considers the types of all files")
	case d.rule.Guess:
		origin, remedies = "its type in the sample", append(remedies, o.spell("sample", "-1")+" samples all rows")
	}
	err := fmt.Errorf("%s in column %s does not fit %s, %s; %s", value, name, d.rule.Type, origin, strings.Join(remedies, ", "))
	if d.rule.Guess {
		return &GuessError{error: err}
	}
	return err
}

// isWideTime reports whether a cell is an instant that no stored TIMESTAMP holds.
func (s *scalar) isWideTime(v cell, o *Options) bool {
	_, ok := s.read(nil, cell{trim(v.text), v.form}, dayFirst, o)
	return ok && s.has(beyondEpoch)
}
