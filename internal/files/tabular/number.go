package tabular

import (
	"bytes"
	"math"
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
	// needed is the scale without trailing zeros, and significant is the number of digits without leading and trailing zeros.
	needed, significant int
	// huge is true if the number is too large or too small for a decimal, and was written with an exponent.
	huge bool
	// scientific is true if the number was written with an exponent.
	scientific bool
	unit       string // before or after the number, such as € or kg

	notation notation

	// The remaining fields describe notations that codes, lists and addresses have too.
	padded   bool // 007
	plus     bool // +12
	marked   bool // (12) and 12-
	exponent bool // 1E20, but neither 1.5E20 nor 1E+20
	pointed  bool // has a decimal separator or a signed exponent
	group    byte // the separator of thousands, if there is one
	// amount is true if the grouping is unlike a list of three-digit numbers: the first group is shorter, or another begins with 0.
	amount bool
	// address is true for four groups up to 255 between points.
	address bool
}

// digitsMax and scaleMax limit the expansion of exponents. Numbers beyond them keep the exponent and become DOUBLE.
// precisionMax is the highest precision of DECIMAL.
const (
	digitsMax    = 35
	scaleMax     = 30
	precisionMax = 65
)

// appendNumber appends the number in a cell as an SQL literal. decimal is the decimal separator, a point or a comma. The other of
// the two, spaces and apostrophes may separate thousands. ok is false if the cell is not a number.
func appendNumber(dst, cell []byte, decimal byte) (_ []byte, n number, ok bool) {
	if len(cell) == 0 || len(cell) > 400 {
		return dst, n, false
	}
	if last := len(cell) - 1; last > 0 && cell[last] == '-' && isDigit(rune(cell[0])) {
		switch {
		case isDigit(rune(cell[last-1])): // as SAP writes it
			n.notation, cell = trailingMinus, cell[:last]
		case cell[last-1] == decimal && bytes.IndexByte(cell, decimal) == last-1: // a whole price
			n.notation, n.separated, n.pointed, cell = dashFraction, true, true, cell[:last-1]
		default:
			return dst, n, false
		}
	}
	if !isPlainNumber(cell) {
		var room [64]byte
		if cell, n.unit, ok = withoutUnit(room[:0], cell); !ok {
			return dst, n, false
		}
	}
	negative := n.notation == trailingMinus
	n.marked = negative
	switch {
	case negative:
	case cell[0] == '(' && cell[len(cell)-1] == ')' && len(cell) > 2: // accounting notation
		negative, n.marked, cell = true, true, cell[1:len(cell)-1]
		n.notation |= parentheses
	case cell[0] == '-' || cell[0] == '+':
		negative, n.plus, cell = cell[0] == '-', cell[0] == '+', bytes.TrimLeft(cell[1:], " ")
	}
	if negative {
		dst = append(dst, '-')
	}
	if dst, ok = n.appendUnsigned(dst, cell, decimal); n.group != 0 {
		n.notation |= thousands
	}
	if n.pointed && decimal == ',' {
		n.notation |= decimalComma
	}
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
		if exponent, err = strconv.Atoi(string(cell[at+1:])); err != nil || exponent > 9999 || exponent < -9999 {
			return dst, false
		}
		mantissa, n.pointed = cell[:at], n.pointed || !isDigit(rune(cell[at+1]))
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
	n.pointed = n.pointed || hasFraction
	n.scientific = len(mantissa) < len(cell)
	n.exponent = n.scientific && !n.pointed
	n.significant = len(trimZeros(dst[begin:]))
	digits := n.digits + exponent
	if digits > precisionMax || digits > digitsMax && exponent != 0 || len(fraction)-exponent > scaleMax {
		n.huge, n.needed = true, max(len(fraction)-exponent, 0)
		return strconv.AppendInt(append(dst, 'e'), int64(exponent-len(fraction)), 10), true
	}
	return n.insertPoint(dst, begin, digits), true
}

// trimZeros removes leading and trailing zeros.
func trimZeros(digits []byte) []byte { return bytes.Trim(digits, "0") }

// fitsDouble reports whether a DOUBLE preserves all significant digits of a literal from appendNumber.
func (n *number) fitsDouble(literal []byte) bool {
	const always, most = 15, 19 // NumPy prints 19 digits
	if n.significant <= always && !n.huge || n.significant == 0 {
		return true
	}
	f, err := strconv.ParseFloat(string(literal), 64)
	if err != nil || n.significant > most {
		return false
	}
	digits := func(number []byte) []byte {
		mantissa, _, _ := bytes.Cut(bytes.TrimPrefix(number, []byte("-")), []byte("e"))
		return trimZeros(bytes.Replace(mantissa, []byte("."), nil, 1))
	}
	want := digits(literal)
	return bytes.Equal(want, digits(strconv.AppendFloat(nil, f, 'e', -1, 64))) ||
		bytes.Equal(want, digits(strconv.AppendFloat(nil, f, 'e', n.significant-1, 64)))
}

// fitsFloat reports whether a FLOAT is certain to preserve a literal from appendNumber, for a cell of form f.
func (n *number) fitsFloat(literal []byte, f form) bool {
	const always = 6
	if f != floating && n.losesInteger(literal, 32) {
		return false
	}
	if f != floating && !n.huge && n.significant <= always {
		return true
	}
	want, err := strconv.ParseFloat(string(literal), 64)
	if err != nil {
		return false
	}
	if exact := float64(float32(want)) == want; exact || f == floating {
		return exact && n.fitsDouble(literal)
	}
	var room [32]byte
	got, err := strconv.ParseFloat(string(strconv.AppendFloat(room[:0], float64(float32(want)), 'e', -1, 32)), 64)
	return err == nil && got == want && !n.huge && n.significant == always+1
}

// losesInteger reports whether a literal from appendNumber is an integer, written out in full, that no float of the given width
// equals. The nearest float may well print as that integer: the FLOAT 1234569984 prints as 1234570000.
func (n *number) losesInteger(literal []byte, bits int) bool {
	always := 7
	if bits == 64 {
		always = 15
	}
	if n.scientific || n.huge || n.needed > 0 || n.digits <= always {
		return false
	}
	f, err := strconv.ParseFloat(string(literal), bits)
	var room [precisionMax]byte
	return err != nil || !bytes.Equal(strconv.AppendFloat(room[:0], f, 'f', n.scale, 64), literal)
}

// approximate returns the value of a literal from appendNumber with a relative error of about 1e-15. A huge literal is NaN.
func approximate(literal []byte) float64 {
	value, divisor, fraction := 0.0, 1.0, false
	for _, c := range literal {
		switch c {
		case '-':
			divisor = -1
		case '.':
			fraction = true
		case 'e':
			return math.NaN()
		default:
			if value = value*10 + float64(c-'0'); fraction {
				divisor *= 10
			}
		}
	}
	return value / divisor
}

// appendWhole appends the digits of the integer part, which may be in groups of three.
func (n *number) appendWhole(dst, whole []byte, decimal byte) (_ []byte, ok bool) {
	group, size, begin := byte(0), 0, len(dst)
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
			n.amount = n.amount || size < 3 || c != ' ' && bytes.HasPrefix(whole[i+1:], []byte("0")) ||
				bytes.HasPrefix(whole[i+1:], []byte("000"))
			group, size = c, 0
			n.separated = n.separated || c == '.' || c == ','
		}
	}
	n.group, n.address = group, group == '.' && isAddress(whole)
	for n.padded = len(whole) > 1 && whole[0] == '0'; len(dst) > begin+1 && dst[begin] == '0'; {
		dst = append(dst[:begin], dst[begin+1:]...)
	}
	return dst, group == 0 || size == 3
}

func isAddress(groups []byte) bool {
	n := 0
	for group := range bytes.SplitSeq(groups, []byte(".")) {
		if n++; lessNumber([]byte("255"), group) {
			return false
		}
	}
	return n == 4
}

// lessNumber reports whether a < b for unsigned integers given as digits.
func lessNumber(a, b []byte) bool {
	return len(a) < len(b) || len(a) == len(b) && bytes.Compare(a, b) < 0
}

// insertPoint inserts the decimal point into dst[begin:] after the given number of digits, and pads with zeros as needed.
func (n *number) insertPoint(dst []byte, begin, digits int) []byte {
	have := len(dst) - begin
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
	n.needed = len(bytes.TrimRight(fraction, "0"))
	if n.scale > 0 {
		dst = append(dst, 0)
		copy(dst[begin+digits+1:], dst[begin+digits:])
		dst[begin+digits] = '.'
	}
	return dst
}

// withoutUnit appends the number in a cell, normalized to ASCII, and returns the unit before or after it: a currency, a per cent
// sign, or a unit of measurement after a space.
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
	case len(unit) == 3 && unit[0] <= 'Z' && !strings.ContainsAny(text, " .,"): // TOP10 is a code, although TOP is a currency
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
	return after[0] == ' ' && measures[s] // "5 kg", but neither "5g" nor "12 Main"
}

// measures are common units of measurement.
var measures = setOf(`% ‰ mm cm m km µm nm in ft yd mi m² m2 m³ m3 km² km2 ha sqft ml mL cl l L gal mg µg g kg t lb lbs oz
	ns µs ms s sec min h hr hrs d days weeks months years yrs °C °F ° K km/h kph mph m/s kn rpm bpm Hz kHz MHz GHz
	mA V mV kV W kW MW GW Wh kWh MWh GWh J kJ MJ cal kcal hp N Nm Pa hPa kPa MPa bar mbar psi mmHg dB ppm ppb
	mol mg/l mg/L mg/dL g/l kg/m3 kB KB MB GB TB KiB MiB GiB bytes px pcs pc Stk zł kr Kč Ft`)
