package tabular

import (
	"bytes"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/currency"
)

// number is what a cell with a number has shown.
type number struct {
	digits int // before the decimal point
	scale  int // behind it
	// separated: there is a point or comma, so that it matters which of them begins the fraction.
	separated bool
	// zeros: the fraction has nothing but zeros.
	zeros bool
	unit  string // beside the number, such as € or kg
}

// scaleMax and digitsMax are how far exponents are written out. Numbers beyond that are measurements, not amounts.
const (
	digitsMax = 35
	scaleMax  = 30
)

// appendNumber appends the number in a cell as SQL writes it. decimal is the character before the fraction; the other one of point and comma,
// spaces and apostrophes may part thousands. ok is false if the cell holds something else.
func appendNumber(dst, cell []byte, decimal byte) (_ []byte, n number, ok bool) {
	if len(cell) == 0 || len(cell) > 64 {
		return dst, n, false
	}
	behind := len(cell) > 1 && cell[len(cell)-1] == '-' && isDigit(rune(cell[0])) // as SAP writes it
	if behind {
		cell = cell[:len(cell)-1]
	}
	if !isPlainNumber(cell) {
		var room [64]byte
		if cell, n.unit, ok = withoutUnit(room[:0], cell); !ok {
			return dst, n, false
		}
	}
	negative := behind
	switch {
	case behind:
	case cell[0] == '(' && cell[len(cell)-1] == ')' && len(cell) > 2: // as accountants write it
		negative, cell = true, cell[1:len(cell)-1]
	case cell[0] == '-' || cell[0] == '+':
		negative, cell = cell[0] == '-', bytes.TrimLeft(cell[1:], " ")
	}
	if negative {
		dst = append(dst, '-')
	}
	dst, ok = n.read(dst, cell, decimal)
	return dst, n, ok
}

// isPlainNumber reports whether a cell has no character but those that a number without a unit has.
func isPlainNumber(cell []byte) bool {
	for i, c := range cell {
		if (c < '0' || c > '9') && c != '.' && c != ',' && (c != '-' || i > 0) {
			return false
		}
	}
	return true
}

// read appends digits, a point and the fraction.
func (n *number) read(dst, cell []byte, decimal byte) (_ []byte, ok bool) {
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
	return n.place(dst, begin, n.digits+exponent), true
}

// appendWhole appends the digits before the fraction, which may be in groups of three.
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
	// 007 is a name, not a number
	return dst, (group == 0 || size == 3) && (len(whole) < 2 || whole[0] != '0')
}

// place puts the decimal point behind as many digits as dst has from begin to there.
func (n *number) place(dst []byte, begin, digits int) []byte {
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

// withoutUnit appends the characters of a number as ASCII has them and returns what else stands before or behind it: a sign of a currency, a per cent
// sign, or a unit behind a space.
func withoutUnit(dst, cell []byte) (core []byte, unit string, ok bool) {
	text := strings.Map(plainRune, string(cell))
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

// plainRune gives the digits, signs and spaces that people type or paste their ASCII form.
func plainRune(r rune) rune {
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

// isUnit decides about what is behind a number, with the space before it.
func isUnit(after string) bool {
	s := strings.TrimSpace(after)
	if s == "%" || s == "‰" || isCurrency(s) {
		return true
	}
	// 5 kg, but neither 5a nor 12 Main Street
	return after[0] == ' ' && len(s) <= 8 && !strings.ContainsRune(s, ' ') && !strings.ContainsAny(s, "0123456789:;,'\"")
}
