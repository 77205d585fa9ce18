package tabular

import (
	"bytes"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/currency"
)

// number describes the format of a parsed number.
type number struct {
	digits int // before the decimal point
	scale  int // after the decimal point
	// separated is true if the number contains a point or a comma, so that its value depends on the decimal separator.
	separated bool
	// zeros is true if the fraction consists only of zeros.
	zeros bool
	unit  string // before or after the number, such as € or kg
}

// digitsMax and scaleMax limit the expansion of exponents. Numbers beyond them keep the exponent and become DOUBLE.
const (
	digitsMax = 35
	scaleMax  = 30
)

// appendNumber appends the number in a cell as an SQL literal. decimal is the decimal separator, a point or a comma. The other of
// the two, spaces and apostrophes may separate thousands. ok is false if the cell is not a number.
func appendNumber(dst, cell []byte, decimal byte) (_ []byte, n number, ok bool) {
	if len(cell) == 0 || len(cell) > 64 {
		return dst, n, false
	}
	trailingMinus := len(cell) > 1 && cell[len(cell)-1] == '-' && isDigit(rune(cell[0])) // trailing minus, as SAP writes it
	if trailingMinus {
		cell = cell[:len(cell)-1]
	}
	if !isPlainNumber(cell) {
		var room [64]byte
		if cell, n.unit, ok = withoutUnit(room[:0], cell); !ok {
			return dst, n, false
		}
	}
	negative := trailingMinus
	switch {
	case trailingMinus:
	case cell[0] == '(' && cell[len(cell)-1] == ')' && len(cell) > 2: // accounting notation
		negative, cell = true, cell[1:len(cell)-1]
	case cell[0] == '-' || cell[0] == '+':
		negative, cell = cell[0] == '-', bytes.TrimLeft(cell[1:], " ")
	}
	if negative {
		dst = append(dst, '-')
	}
	dst, ok = n.appendUnsigned(dst, cell, decimal)
	return dst, n, ok
}

// isPlainNumber reports whether a cell contains only digits, points, commas and a leading minus sign.
func isPlainNumber(cell []byte) bool {
	for i, c := range cell {
		if (c < '0' || c > '9') && c != '.' && c != ',' && (c != '-' || i > 0) {
			return false
		}
	}
	return true
}

// appendUnsigned parses a number without a sign and appends its digits, decimal point and fraction.
func (n *number) appendUnsigned(dst, cell []byte, decimal byte) (_ []byte, ok bool) {
	mantissa, exponent := cell, 0
	if at := bytes.IndexAny(cell, "eE"); at > 0 {
		var err error
		if exponent, err = strconv.Atoi(string(cell[at+1:])); err != nil {
			return dst, false
		}
		mantissa = cell[:at]
	}
	whole, fraction, hasFraction := bytes.Cut(mantissa, []byte{decimal})
	begin := len(dst)
	if dst, ok = n.appendWhole(dst, whole, decimal); !ok {
		return dst, false
	}
	for _, c := range fraction {
		if c < '0' || c > '9' {
			return dst, false
		}
	}
	n.digits = len(dst) - begin
	n.separated = n.separated || hasFraction
	if n.digits+len(fraction) == 0 {
		return dst, false
	}
	dst = append(dst, fraction...)
	return n.insertPoint(dst, begin, n.digits+exponent), true
}

// appendWhole appends the digits of the integer part, which may be in groups of three.
func (n *number) appendWhole(dst, whole []byte, decimal byte) (_ []byte, ok bool) {
	group, size := byte(0), 0
	for i, c := range whole {
		switch {
		case c >= '0' && c <= '9':
			dst = append(dst, c)
			size++
		case c == decimal || c != '.' && c != ',' && c != ' ' && c != '\'':
			return dst, false
		case i == 0 || group != 0 && (c != group || size != 3) || group == 0 && (size > 3 || whole[0] == '0'):
			return dst, false
		default:
			group, size = c, 0
			n.separated = n.separated || c == '.' || c == ','
		}
	}
	// A value with leading zeros, such as 007, is an identifier and not a number.
	return dst, (group == 0 || size == 3) && (len(whole) < 2 || whole[0] != '0')
}

// insertPoint inserts the decimal point into dst[begin:] after the given number of digits, and pads with zeros as needed.
func (n *number) insertPoint(dst []byte, begin, digits int) []byte {
	have := len(dst) - begin
	if digits > digitsMax || have-digits > scaleMax {
		n.digits, n.scale = digitsMax, scaleMax
		return append(append(dst, 'e'), strconv.Itoa(digits-have)...)
	}
	for ; digits < 1; digits++ { // .5 and 5e-3
		dst = append(dst, 0)
		copy(dst[begin+1:], dst[begin:])
		dst[begin] = '0'
		have++
	}
	for ; have < digits; have++ {
		dst = append(dst, '0')
	}
	n.digits, n.scale = digits, have-digits
	fraction := dst[begin+digits:]
	n.zeros = len(bytes.Trim(fraction, "0")) == 0
	if n.scale > 0 {
		dst = append(dst, 0)
		copy(dst[begin+digits+1:], dst[begin+digits:])
		dst[begin+digits] = '.'
	}
	return dst
}

// withoutUnit appends the number in a cell, normalized to ASCII, and returns the unit before or after it: a currency, a per cent
// sign, or a word after a space.
func withoutUnit(dst, cell []byte) (core []byte, unit string, ok bool) {
	text := strings.Map(toASCII, string(cell))
	first := strings.IndexFunc(text, isDigit)
	last := strings.LastIndexFunc(text, isDigit)
	if first < 0 {
		return nil, "", false
	}
	before, after := text[:first], text[last+1:]
	if cut := strings.TrimRight(before, "-+(.,"); len(cut) < len(before) {
		before, first = cut, len(cut)
	}
	if cut := strings.TrimLeft(after, ")"); len(cut) < len(after) {
		after, last = cut, last+len(after)-len(cut)
	}
	sign := ""
	if trimmed := strings.TrimSpace(before); strings.HasPrefix(trimmed, "-") { // -€5
		sign, before = "-", trimmed[1:]
	}
	unit = strings.TrimSpace(before) + strings.TrimSpace(after)
	switch {
	case unit == "":
	case strings.TrimSpace(before) != "" && (strings.TrimSpace(after) != "" || !isCurrency(strings.TrimSpace(before))):
		return nil, "", false
	case strings.TrimSpace(after) != "" && !isUnit(after):
		return nil, "", false
	}
	return append(append(dst, sign...), strings.TrimSpace(text[first:last+1])...), unit, true
}

func isDigit(r rune) bool { return r >= '0' && r <= '9' }

// toASCII maps full-width digits and typographic signs and spaces to ASCII.
func toASCII(r rune) rune {
	switch {
	case r < utf8.RuneSelf:
		return r
	case r >= '０' && r <= '９':
		return r - '０' + '0'
	case r == '．':
		return '.'
	case r == '−' || r == '－':
		return '-'
	case r == '’':
		return '\''
	case unicode.IsSpace(r) || r == '\u202f':
		return ' '
	}
	return r
}

func isCurrency(s string) bool {
	if r, n := utf8.DecodeRuneInString(s); n == len(s) {
		return unicode.Is(unicode.Sc, r)
	}
	_, err := currency.ParseISO(s)
	return err == nil && s == strings.ToUpper(s)
}

// isUnit reports whether the text after a number, including its leading space, is a unit.
func isUnit(after string) bool {
	s := strings.TrimSpace(after)
	if s == "%" || s == "‰" || isCurrency(s) {
		return true
	}
	// Accept "5 kg", but neither "5a" nor "12 Main Street".
	return after[0] == ' ' && len(s) <= 8 && !strings.ContainsRune(s, ' ') && !strings.ContainsAny(s, "0123456789:;,'\"")
}
