package tabular

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// conversion holds the rules that turn the cells of a column into values.
type conversion struct {
	kind     kind
	calendar calendar
	// literal is true if the file declares the type, so that numbers need no conversion.
	literal bool
	// whole is true if all fractions are zero and are dropped. dateOnly is true if times of day are dropped.
	whole, dateOnly bool
	// round is true if numbers are rounded to scale fractional digits.
	round bool
	scale int
	// bits is true for a BIT column, which LOAD DATA reads as bytes and not as digits.
	bits bool
	// year is true for a YEAR column, and single for a FLOAT column.
	year, single bool
	// offset is true if instants are written with an offset, because the session that loads them may have any time zone.
	offset bool
	// local is true if a TIMESTAMP column has times without a zone.
	local bool
	// durations is true if Parquet durations are converted to TIME.
	durations bool
	// hex is true if cells such as 0x00ff are decoded.
	hex bool
	// members is the type of an ENUM or SET column.
	members string
	// keepSpaces is true if text without quotes keeps its spaces. emptyIsText is true if such a cell is not NULL when it is empty.
	keepSpaces, emptyIsText bool
}

// eachRow calls fn with the values of each row of a file, in the format of LOAD DATA. The values are valid until fn returns.
func (t *Table) eachRow(ctx context.Context, p part, read func(n int), fn func(values [][]byte) error) error {
	given, values := make([]cell, len(t.Columns)), make([][]byte, len(t.Columns))
	return p.rows(ctx, read, func(r *record) error {
		clear(given)
		for i, c := range r.cells[:min(len(r.cells), len(p.columns))] {
			if column := p.columns[i]; column >= 0 {
				if given[column] = c; t.Columns[column].durations {
					given[column] = p.asTime(i, c)
				}
			}
		}
		for i, c := range given {
			if t.Columns[i].isIndex(c) {
				return fmt.Errorf("%s: %s: %s is not a member of column %s", p.file.Name, p.position(r), c.text, t.Columns[i].Name)
			}
			if t.Columns[i].kind == nested && c.form == textual && p.unit == "line" { // the strings of a JSON file stay strings
				c = cell{appendJSONString(nil, c.text), document}
			}
			var ok bool
			if values[i], ok = t.Columns[i].appendValue(values[i][:0], c); !ok {
				return fmt.Errorf("%s: %s: the file has changed while it was read", p.file.Name, p.position(r))
			}
		}
		return fn(values)
	})
}

// isIndex reports whether a cell of an ENUM or SET column is a number and no member. The server would read it as an index.
func (c *conversion) isIndex(v cell) bool {
	if c.members == "" {
		return false
	}
	digits := bytes.TrimPrefix(trim(v.text), []byte("+"))
	return len(digits) > 0 && len(bytes.Trim(digits, "0123456789")) == 0 && !strings.Contains(c.members, "'"+string(trim(v.text))+"'")
}

// appendValue appends a cell as a value of the column's type.
func (c *conversion) appendValue(dst []byte, v cell) (_ []byte, ok bool) {
	if v.form == absent {
		return append(dst, null...), true
	}
	if c.kind == text {
		if v.form == bare && !c.keepSpaces {
			v.text = trim(v.text)
		}
		if len(v.text) == 0 && (v.form == bare || v.form == spaced) && !c.emptyIsText {
			return append(dst, null...), true
		}
		if c.hex && len(trim(v.text)) > 0 {
			decoded, err := hex.AppendDecode(nil, bytes.TrimPrefix(trim(v.text), []byte("0x")))
			return appendEscaped(dst, decoded), err == nil
		}
		return appendEscaped(dst, v.text), true
	}
	if c.kind == nested && (v.form == verbatim || string(trim(v.text)) == jsonNull) || v.form == octets || v.form == document {
		return appendEscaped(dst, v.text), true
	}
	value, begin := trim(v.text), len(dst)
	if len(value) == 0 || v.form == notFinite || isMissing(value) {
		return append(dst, null...), true
	}
	switch c.kind {
	case pointNumber, commaNumber:
		if v.form == floating {
			if out, done := c.appendFloating(dst, value); done {
				return c.finishInteger(out, begin, value), true
			}
		}
		if c.literal {
			return append(dst, value...), true
		}
		dst, _, ok = appendNumber(dst, value, decimalOf(c.kind))
		if at := bytes.IndexByte(dst[begin:], '.'); at >= 0 && c.whole {
			dst = dst[:begin+at]
		}
		if c.round {
			if exact, valid := new(big.Rat).SetString(string(dst[begin:])); valid {
				dst = append(dst[:begin], exact.FloatString(c.scale)...)
			}
		}
		return c.finishInteger(dst, begin, value), ok
	case dayMonth, monthDay:
		dst, m, ok := c.calendar.appendTemporal(dst, value, c.kind == dayMonth)
		if ok && c.dateOnly {
			dst = dst[:begin+len(time.DateOnly)]
		} else if m.zoned && c.offset {
			dst = append(dst, "+00:00"...)
		}
		return dst, ok
	case boolean:
		if dst = append(dst, '0'); value[0]|0x20 == 't' {
			dst[begin] = '1'
		}
		return c.finishInteger(dst, begin, value), isBoolean(value)
	}
	return appendEscaped(dst, value), true
}

// appendFloating appends a floating-point cell if the column needs another spelling than the cell's: all digits if the column's
// scale holds the exact value, and fewer for a FLOAT.
func (c *conversion) appendFloating(dst, value []byte) (_ []byte, done bool) {
	if c.scale > scaleMax && !c.single {
		return dst, false
	}
	f, err := strconv.ParseFloat(string(value), 64)
	if err != nil {
		return dst, false
	}
	if c.scale <= scaleMax {
		shifted := math.Ldexp(f, c.scale) // each binary digit of a fraction takes one decimal digit
		if shifted != math.Trunc(shifted) {
			return dst, false
		}
		return strconv.AppendFloat(dst, f, 'f', c.scale, 64), true
	}
	// The server parses a DOUBLE and narrows it. For a few floats, that takes the shortest spelling out of range or to a neighbor.
	out := strconv.AppendFloat(dst, f, 'g', -1, 32)
	parsed, err := strconv.ParseFloat(string(out[len(dst):]), 64)
	return out, err == nil && math.Abs(parsed) <= math.MaxFloat32 && float64(float32(parsed)) == f
}

// A YEAR column reads centuryYear as a two-digit year, and every other zero as zeroYear. sqlFirstYear is the first of the years
// that two digits stand for in SQL.
const (
	centuryYear  = "00"
	zeroYear     = "0000"
	sqlFirstYear = 1970
)

// yearCalendar returns the calendar for the two-digit years of a YEAR column.
func (c *conversion) yearCalendar() calendar {
	return calendar{firstYear: cmp.Or(c.calendar.firstYear, sqlFirstYear)}
}

// finishInteger converts the digits in dst[begin:], which were read from value, to the form that a BIT or YEAR column needs.
func (c *conversion) finishInteger(dst []byte, begin int, value []byte) []byte {
	if c.year {
		switch n, err := strconv.Atoi(string(dst[begin:])); {
		case err != nil || n < 0 || n > 99:
		case n == 0 && string(value) != centuryYear:
			return append(dst[:begin], zeroYear...)
		default:
			return strconv.AppendInt(dst[:begin], int64(c.yearCalendar().fullYear(n)), 10)
		}
	}
	if !c.bits {
		return dst
	}
	n, _ := new(big.Int).SetString(string(dst[begin:]), 10)
	if n == nil {
		return dst
	}
	return appendEscaped(dst[:begin], n.FillBytes(make([]byte, max((n.BitLen()+7)/8, 1))))
}
