package value

import (
	"bytes"
	"math"
	"strconv"
)

// The maximum widths that MySQL uses when it formats a floating-point number.
const (
	// UnlimitedFloatWidth fits every number. Result sets and JSON use it.
	UnlimitedFloatWidth = 64
	// ComputedFloatWidth applies to a computed number that becomes a string.
	ComputedFloatWidth = 22
	// ColumnFloatWidth applies to a column that becomes a string.
	ColumnFloatWidth = 24
)

// plainDigitsMax is the largest distance between the point and the digits of a number without an exponent.
const plainDigitsMax = 15

// floatDigits is the non-negative number 0.digits * 10^point. digits has no trailing zeros.
type floatDigits struct {
	digits []byte
	point  int
}

// digitsOf returns n significant digits of |x| in buf. If n is -1, it returns the fewest that identify x among floats of that size.
func digitsOf(buf []byte, x float64, n, bits int) floatDigits {
	text := strconv.AppendFloat(buf[:0], math.Abs(x), 'e', max(n-1, -1), bits)
	e := bytes.IndexByte(text, 'e')
	exponent := atoi(text[e+2:])
	if text[e+1] == '-' {
		exponent = -exponent
	}
	digits := text[:1]
	if e > 1 {
		digits = bytes.TrimRight(append(digits, text[2:e]...), "0")
	}
	return floatDigits{digits, exponent + 1}
}

// plainLen returns the length of the notation without an exponent.
func (d floatDigits) plainLen() int {
	switch n := len(d.digits); {
	case d.point <= 0:
		return len("0.") - d.point + n
	case d.point < n:
		return n + 1
	}
	return d.point
}

// exponentLen returns the length of the exponent, including its letter and sign.
func (d floatDigits) exponentLen() int {
	var buf [8]byte
	return 1 + len(strconv.AppendInt(buf[:0], int64(d.point-1), 10))
}

func (d floatDigits) appendPlain(dst []byte) []byte {
	switch {
	case d.point <= 0:
		return append(appendZeros(append(dst, "0."...), -d.point), d.digits...)
	case d.point < len(d.digits):
		return append(append(append(dst, d.digits[:d.point]...), '.'), d.digits[d.point:]...)
	}
	return appendZeros(append(dst, d.digits...), d.point-len(d.digits))
}

func (d floatDigits) appendScientific(dst []byte) []byte {
	if dst = append(dst, d.digits[0]); len(d.digits) > 1 {
		dst = append(append(dst, '.'), d.digits[1:]...)
	}
	return strconv.AppendInt(append(dst, 'e'), int64(d.point-1), 10)
}

func appendZeros(dst []byte, n int) []byte {
	for range n {
		dst = append(dst, '0')
	}
	return dst
}

// AppendFloat formats a float of 32 or 64 bits as MySQL does, in at most width characters. It uses the shortest digits that read
// back as x, and rounds them if they do not fit. fits is false if not even the magnitude fits; the text is then longer than width.
func AppendFloat(dst []byte, x float64, bits, width int) (_ []byte, fits bool) {
	if x == 0 || math.IsInf(x, 0) || math.IsNaN(x) {
		return strconv.AppendFloat(dst, x, 'f', -1, bits), width > 0
	}
	end := len(dst) + width
	if x < 0 {
		dst, width = append(dst, '-'), width-1
	}
	var buf [32]byte
	d := digitsOf(buf[:], x, -1, bits)
	if width > 0 && len(d.digits) > width {
		d = digitsOf(buf[:], x, width, bits)
	}
	hasRoom := d.plainLen() <= width
	onlyZerosFit := d.point <= 0 && width <= len("0.")-d.point && width > d.exponentLen()
	switch {
	case hasRoom && d.point > -plainDigitsMax && (d.point <= plainDigitsMax || len(d.digits) > d.point):
		dst = d.appendPlain(dst)
	case !hasRoom && d.point <= width && d.point >= -2 && !onlyZerosFit:
		dst = appendRounded(dst, math.Abs(x), width-max(d.point, 1)-1)
	default:
		if room := width - d.exponentLen() - min(len(d.digits)-1, 1); room <= 0 {
			return d.appendScientific(dst), false
		} else if room < len(d.digits) {
			d = digitsOf(buf[:], x, room, bits)
		}
		dst = d.appendScientific(dst)
	}
	return dst, len(dst) <= end
}

// appendRounded formats x with at most scale fraction digits.
func appendRounded(dst []byte, x float64, scale int) []byte {
	if dst = strconv.AppendFloat(dst, x, 'f', max(scale, 0), 64); scale <= 0 {
		return dst
	}
	return bytes.TrimSuffix(bytes.TrimRight(dst, "0"), []byte("."))
}

// AppendFixedFloat formats x with exactly scale fraction digits. Digits beyond the shortest that identify x are zeros.
func AppendFixedFloat(dst []byte, x float64, scale int) []byte {
	start := len(dst)
	dst = strconv.AppendFloat(dst, x, 'f', -1, 64)
	_, fraction, hasPoint := bytes.Cut(dst[start:], []byte("."))
	switch {
	case len(fraction) > scale:
		return strconv.AppendFloat(dst[:start], x, 'f', scale, 64)
	case !hasPoint && scale > 0:
		dst = append(dst, '.')
	}
	return appendZeros(dst, scale-len(fraction))
}
