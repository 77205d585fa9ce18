package tabular

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/currency"
)

// digitsMax and scaleMax limit the expansion of exponents. Numbers beyond them keep the exponent and become DOUBLE.
// precisionMax is the highest precision of DECIMAL.
const (
	digitsMax    = 35
	scaleMax     = 30
	precisionMax = 65
)

// readNumber appends a number as an SQL literal. decimal is a point or a comma. The other of the two, spaces and apostrophes may
// separate thousands.
func (s *scalar) readNumber(dst, text []byte, decimal byte) (_ []byte, ok bool) {
	if len(text) == 0 || len(text) > 400 {
		return dst, false
	}
	s.set(notSQL, !isSQLNumber(text))
	rest := s.cutSign(text, decimal)
	if s.has(negative) {
		dst = append(dst, '-')
	}
	begin, exponent := len(dst), 0
	dst, rest = s.appendWhole(dst, rest, decimal)
	var fraction []byte
	if len(rest) > 0 && rest[0] == decimal {
		fraction, rest = cutDigits(rest[1:])
		s.traits |= fractional | dependent
		s.set(decimalComma, decimal == ',')
		s.set(quantity, s.has(thousands) || len(fraction) > 1 && fraction[0] == '0' || len(fraction) > 3 && !s.has(notSQL|plusSign))
	}
	if len(rest) > 1 && rest[0]|0x20 == 'e' {
		n, err := strconv.Atoi(string(rest[1:]))
		if err != nil || n > 9999 || n < -9999 {
			return dst, false
		}
		s.set(quantity, s.has(fractional) || !isDigit(rune(rest[1])))
		s.traits, exponent, rest = s.traits|scientific, n, nil
	}
	if dst = append(dst, fraction...); len(rest) > 0 || len(dst) == begin {
		return dst, false
	}
	dst = s.placePoint(dst, begin, len(fraction)-exponent)
	s.set(quantity, s.unit != "" || s.has(negative) && (s.has(dependent) || !s.has(parentheses|trailingMinus)))
	s.set(zero, s.significant == 0)
	s.set(shortYear, !s.has(zero) && s.digits <= 2 || string(text) == "00")
	s.set(zeroYear, s.has(zero) && !s.has(shortYear) && string(text) != "0000")
	return dst, true
}

// cutSign returns a number without its sign and unit.
func (s *scalar) cutSign(text []byte, decimal byte) []byte {
	if last := len(text) - 1; text[last] == '-' && isDigit(rune(text[0])) {
		s.set(dashFraction|quantity, text[last-1] == decimal)
		s.set(trailingMinus|negative, text[last-1] != decimal)
		return bytes.Map(toASCII, text[:last])
	}
	if s.has(notSQL) && slices.ContainsFunc(text, func(c byte) bool { return c < ',' || c > '9' }) {
		text, s.unit = cutUnit(strings.Map(toASCII, string(text)))
	}
	switch last := len(text) - 1; {
	case last < 1:
	case text[0] == '(' && text[last] == ')':
		s.traits |= parentheses | negative
		return text[1:last]
	case text[0] == '-' || text[0] == '+':
		s.set(negative, text[0] == '-')
		s.set(plusSign, text[0] == '+')
		return bytes.TrimLeft(text[1:], " ")
	}
	return text
}

// appendWhole appends the digits of the integer part, which may be in groups of three, and returns the text after it.
func (s *scalar) appendWhole(dst, text []byte, decimal byte) (_, rest []byte) {
	first, rest := cutDigits(text)
	for len(first) > 1 && first[0] == '0' {
		s.traits, first = s.traits|leadingZeros, first[1:]
	}
	dst = append(dst, first...)
	if len(rest) == 0 || rest[0] == decimal || len(first) == 0 || len(first) > 3 || text[0] == '0' {
		return dst, rest
	}
	for mark, groups := rest[0], 2; len(rest) > 0 && rest[0] == mark && strings.IndexByte("., '", mark) >= 0; groups++ {
		group, after := cutDigits(rest[1:])
		if len(group) != 3 {
			break
		}
		dst, rest, s.traits = append(dst, group...), after, s.traits|thousands|notSQL
		s.set(dependent, mark == '.' || mark == ',')
		s.set(unevenGroups, len(first) < 3 || mark != ' ' && group[0] == '0' || string(group) == "000")
		s.set(fourGroups, mark == '.' && groups == 4)
		s.set(quantity, mark == '\'' || s.has(unevenGroups) && (mark == ' ' || mark == ',' && groups > 2))
	}
	return dst, rest
}

// placePoint turns the digits in dst[begin:] into the literal that has the last scale of them after the point.
func (s *scalar) placePoint(dst []byte, begin, scale int) []byte {
	digits := len(dst) - begin - scale
	s.significant = len(bytes.Trim(dst[begin:], "0"))
	if digits > precisionMax || digits > digitsMax && s.has(scientific) || scale > scaleMax {
		s.traits, s.needed = s.traits|huge, max(scale, 0)
		return strconv.AppendInt(append(dst, 'e'), int64(-scale), 10)
	}
	for ; digits < 1; digits++ { // .5 and 5e-3
		dst = slices.Insert(dst, begin, '0')
	}
	for ; scale < 0; scale++ {
		dst = append(dst, '0')
	}
	whole := dst[begin : begin+digits]
	s.set(beyondInt, lessNumber([]byte("2147483647"), whole))
	s.set(beyondBigint, lessNumber([]byte("9223372036854775807"), whole))
	s.set(beyondUnsigned, lessNumber([]byte("18446744073709551615"), whole))
	if s.digits, s.scale = digits, scale; scale == 0 {
		return dst
	}
	s.needed = len(bytes.TrimRight(dst[begin+digits:], "0"))
	return slices.Insert(dst, begin+digits, '.')
}

// floatLosses returns what FLOAT and DOUBLE lose of a number. The checks are slow, so it skips those for the known traits.
func (s *scalar) floatLosses(literal []byte, f form, known traits) (lost traits) {
	const floatDigits, doubleDigits, printedMax = 6, 15, 19 // the digits that always survive, and those that NumPy prints
	digits := s.significant
	if s.needed == 0 && !s.has(scientific|huge) {
		digits = s.digits // the zeros of an integer count: the FLOAT 1234569984 also prints as 1234570000
	}
	checkFloat := !known.has(beyondFloat) && (digits > floatDigits || s.has(huge) || f == floating)
	checkDouble := !known.has(beyondDouble) && (digits > doubleDigits || s.has(huge)) && f != floating
	if s.has(zero) || !checkFloat && !checkDouble {
		return 0
	}
	double, _ := strconv.ParseFloat(string(literal), 64) // an overflow yields an infinity, which does not print back
	printsBack := func(v float64, digits int) bool {
		own, printed := append(make([]byte, 0, 32), literal...), strconv.AppendFloat(make([]byte, 0, 32), v, 'e', digits-1, 64)
		return bytes.Equal(significantDigits(own), significantDigits(printed))
	}
	if checkDouble {
		lost.set(beyondDouble, s.significant > printedMax || !printsBack(double, 0) && !printsBack(double, s.significant))
		lost.set(inexactInteger, s.needed == 0 && !s.has(scientific) && !printsBack(double, digits))
	}
	single := float64(float32(double))
	lost.set(beyondFloat, single != double && (f == floating || digits > floatDigits+1 || !printsBack(single, digits)))
	return lost
}

// significantDigits overwrites a literal with its digits, and returns them without leading and trailing zeros.
func significantDigits(literal []byte) []byte {
	mantissa, _, _ := bytes.Cut(literal, []byte("e"))
	whole, fraction, _ := bytes.Cut(bytes.TrimPrefix(mantissa, []byte("-")), []byte("."))
	return bytes.Trim(append(whole, fraction...), "0")
}

// isSQLNumber reports whether a text has only the characters of SQL's numbers, with signs in their places.
func isSQLNumber(text []byte) bool {
	for i, c := range text {
		if !isDigit(rune(c)) && c != '.' && c|0x20 != 'e' && (c != '-' && c != '+' || i > 0 && text[i-1]|0x20 != 'e') {
			return false
		}
	}
	return true
}

func isDigit(r rune) bool { return r >= '0' && r <= '9' }

// cutDigits splits a text after its leading digits.
func cutDigits(text []byte) (digits, rest []byte) {
	n := 0
	for n < len(text) && isDigit(rune(text[n])) {
		n++
	}
	return text[:n], text[n:]
}

// cutUnit separates a number from a currency before it, or a currency or unit after it. The number is nil if there is other text.
func cutUnit(text string) (number []byte, unit string) {
	first, last := strings.IndexFunc(text, isDigit), strings.LastIndexFunc(text, isDigit)
	if first < 0 {
		return nil, ""
	}
	before, after := strings.TrimRight(text[:first], "-+(.,"), strings.TrimLeft(text[last+1:], ")")
	digits := text[len(before) : len(text)-len(after)]
	if rest, found := strings.CutPrefix(before, "-"); found { // -€5
		before, digits = rest, "-"+digits
	}
	switch unit = strings.TrimSpace(before + after); {
	case unit == "":
	case isCurrency(unit) && (before == "" || after == "") && (!unicode.IsUpper(rune(unit[0])) || len(unit) != 3 ||
		strings.ContainsAny(text, " .,")): // not TOP10, although TOP is a currency
	case strings.TrimSpace(before) == "" && measures[unit] && (after[0] == ' ' || unit == "%" || unit == "‰"): // not 5g
	default:
		return nil, ""
	}
	return []byte(digits), unit
}

// lessNumber reports whether a < b for unsigned integers given as digits.
func lessNumber(a, b []byte) bool {
	return len(a) < len(b) || len(a) == len(b) && bytes.Compare(a, b) < 0
}

// toASCII maps full-width digits and typographic signs and spaces to ASCII.
func toASCII(r rune) rune {
	switch {
	case r < utf8.RuneSelf:
		return r
	case r >= '０' && r <= '９', r == '．', r == '－':
		return r - '０' + '0'
	case r == '−':
		return '-'
	case r == '’':
		return '\''
	case unicode.IsSpace(r):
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

// measures are common units of measurement.
var measures = setOf(`% ‰ mm cm m km µm nm in ft yd mi m² m2 m³ m3 km² km2 ha sqft ml mL cl l L gal mg µg g kg t lb lbs oz
	ns µs ms s sec min h hr hrs d days weeks months years yrs °C °F ° K km/h kph mph m/s kn rpm bpm Hz kHz MHz GHz
	mA V mV kV W kW MW GW Wh kWh MWh GWh J kJ MJ cal kcal hp N Nm Pa hPa kPa MPa bar mbar psi mmHg dB ppm ppb
	mol mg/l mg/L mg/dL g/l kg/m3 kB KB MB GB TB KiB MiB GiB bytes px pcs pc Stk zł kr Kč Ft`)
