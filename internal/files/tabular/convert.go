package tabular

import (
	"bytes"
	"context"
	"fmt"
	"math/big"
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
	// offset is true if instants are written with an offset, because the session that loads them may have any time zone.
	offset bool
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
				given[column] = c
			}
		}
		for i, c := range given {
			var ok bool
			if values[i], ok = t.Columns[i].appendValue(values[i][:0], c); !ok {
				return fmt.Errorf("%s: %s: the file has changed while it was read", p.file.Name, p.position(r))
			}
		}
		return fn(values)
	})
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
		return appendEscaped(dst, v.text), true
	}
	if v.form == verbatim || v.form == octets || v.form == document {
		return appendEscaped(dst, v.text), true
	}
	value, begin := trim(v.text), len(dst)
	if len(value) == 0 || v.form == notFinite || isMissing(value) {
		return append(dst, null...), true
	}
	switch c.kind {
	case pointNumber, commaNumber:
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
		return c.finishInteger(dst, begin), ok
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
		return c.finishInteger(dst, begin), isBoolean(value)
	}
	return appendEscaped(dst, value), true
}

// finishInteger converts the digits in dst[begin:] to bytes if the column is a BIT.
func (c *conversion) finishInteger(dst []byte, begin int) []byte {
	if !c.bits {
		return dst
	}
	n, _ := new(big.Int).SetString(string(dst[begin:]), 10)
	if n == nil {
		return dst
	}
	return appendEscaped(dst[:begin], n.FillBytes(make([]byte, max((n.BitLen()+7)/8, 1))))
}
