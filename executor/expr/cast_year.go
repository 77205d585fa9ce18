package expr

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// The range of YEAR, apart from 0.
const (
	minYear = 1901
	maxYear = 2155
)

// castsToYear reports whether a cast to an integer is CAST(... AS YEAR).
func (f *frame) castsToYear() bool { return f.expr.FieldType.Flag&column.FlagCastToYear != 0 }

func castDecimalAsYear(f *frame, i int) error {
	d := f.a[0].dec(i)
	n, ok := d.Int64()
	if !ok {
		n = -1
	}
	return f.putYear(i, n, d.Append(nil))
}

// castStringAsYear parses the leading digits of a string. Unlike the number 0, the string '0' is the year 2000.
func castStringAsYear(f *frame, i int) error {
	s := f.a[0].str(i)
	p, digits := parseInt(s), trimSpaces(s)
	if len(digits) > 0 && digits[0] == '+' {
		digits = digits[1:]
	}
	if len(digits) == 0 || !isDigit(digits[0]) {
		f.ctx.Warnings.Add(value.Errorf(1525, "Incorrect YEAR value: '%s'", s))
		return f.setNull(i)
	}
	if !p.whole {
		if err := f.ctx.truncated(truncatedWrong("YEAR", s)); err != nil {
			return err
		}
	}
	if p.abs == 0 {
		p.abs = 2000
	}
	return f.putYear(i, int64(min(p.abs, maxYear+1)), s)
}

// putYear stores a year, and expands a two-digit year to four digits. A number outside the range of YEAR yields NULL.
func (f *frame) putYear(i int, n int64, source []byte) error {
	switch {
	case n > 0 && n < 100:
		n = value.FullYear(n)
	case n != 0 && (n < minYear || n > maxYear):
		return f.nullTime(i, truncatedWrong("YEAR", source))
	}
	f.out.i64[i] = n
	return nil
}
