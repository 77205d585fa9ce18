package tabular

import (
	"bytes"
	"encoding/hex"
	"math/bits"

	"github.com/scree-db/scree/internal/sqlclient"
)

// notation is a way to read the cells of a column.
type notation uint8

const (
	pointNumber notation = iota // 1,234.5
	commaNumber                 // 1.234,5
	dayFirst                    // 31/12/26; like the next two, it reads all dates and times that have only one reading
	monthFirst                  // 12/31/26
	yearFirst                   // 26/12/31
	boolean
	nested // JSON

	// These are never inferred. They serve types that the user or an existing table has chosen.
	hexadecimal // 0x00ff
	sqlNumber   // left to the server
	sqlTime     // left to the server, such as 20261231 and 0000-00-00

	text // reads every cell
)

// notations is a set of notations.
type notations uint16

const (
	numbers notations = 1<<pointNumber | 1<<commaNumber
	times   notations = 1<<dayFirst | 1<<monthFirst | 1<<yearFirst
	scalars           = numbers | times | 1<<boolean
)

func (s notations) has(k notation) bool { return s&(1<<k) != 0 }
func (s notations) first() notation     { return notation(bits.TrailingZeros16(uint16(s))) }
func (s notations) isSingle() bool      { return bits.OnesCount16(uint16(s)) == 1 }

func (s notations) all(yield func(notation) bool) {
	for s != 0 && yield(s.first()) {
		s &= s - 1
	}
}

// inferableFrom has the notations that may be inferred for a cell of each form.
var inferableFrom = [document + 1]notations{
	bare: scalars, spaced: scalars, quoted: scalars, textual: times,
	numeric: numbers, floating: numbers, dated: times, truth: 1 << boolean, document: 1 << nested,
}

// choices describes the notations that compete with the others of a family, and the options that select them.
var choices = [text + 1]struct {
	family               notations
	option, value, about string
}{
	pointNumber: {numbers, "decimal", ".", "decimal separator"},
	commaNumber: {numbers, "decimal", ",", "decimal separator"},
	dayFirst:    {times, "date-order", string(DayFirst), "order of day and month"},
	monthFirst:  {times, "date-order", string(MonthFirst), "order of day and month"},
	yearFirst:   {times, "date-order", string(YearFirst), "order of day and month"},
}

func (k notation) family() notations { return choices[k].family | 1<<k }

// selected returns the notations that the options name.
func (o *Options) selected() (s notations) {
	for k := range (numbers | times).all {
		if choices[k].value == string(o.Decimal) || choices[k].value == string(o.Order) {
			s |= 1 << k
		}
	}
	return s
}

// scalar describes a value that a notation has read.
type scalar struct {
	traits
	digits, scale int // before and after the decimal point, which in a time is that of the seconds
	// needed is the scale without trailing zeros, and significant is the number of digits without leading and trailing zeros.
	needed, significant int
	unit                string // before or after a number, such as € or kg
}

// read appends the SQL literal of a trimmed cell and describes it in s. ok is false if notation k cannot read the cell.
func (s *scalar) read(dst []byte, v cell, k notation, o *Options) (_ []byte, ok bool) {
	*s = scalar{}
	switch k {
	case pointNumber, commaNumber:
		if v.form != numeric && v.form != floating {
			return s.readNumber(dst, v.text, choices[k].value[0])
		}
		dst, ok = s.readNumber(dst, v.text, '.')
		s.traits |= quantity
		return dst, ok && (k == pointNumber || !s.has(dependent) || o.Decimal == ',') // the option is only about text
	case dayFirst, monthFirst, yearFirst:
		return s.readTime(dst, v.text, k, o)
	case boolean:
		if bytes.EqualFold(v.text, []byte("true")) {
			return append(dst, '1'), true
		}
		return append(dst, '0'), bytes.EqualFold(v.text, []byte("false"))
	case hexadecimal:
		digits, prefixed := bytes.CutPrefix(v.text, []byte("0x"))
		decoded, err := hex.AppendDecode(nil, digits)
		return sqlclient.AppendField(dst, decoded), prefixed && err == nil
	case sqlNumber:
		return dst, isSQLNumber(v.text)
	case sqlTime:
		return dst, s.readSQLTime(v.text)
	}
	return dst, v.form == document
}

// readers returns those notations of a set that read a trimmed cell.
func (s notations) readers(v cell, o *Options) notations {
	for k := range s.all {
		if _, ok := new(scalar).read(nil, v, k, o); !ok {
			s &^= 1 << k
		}
	}
	return s
}

// meaning returns the value of a cell in a notation that reads it, for a message.
func (o *Options) meaning(text string, k notation) string {
	literal, _ := new(scalar).read(nil, cell{[]byte(text), bare}, k, o)
	return string(literal)
}
