package tabular

import (
	"bytes"
	"cmp"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/scree-db/scree/internal/sqlclient"
)

// conversion holds the rules that turn the cells of a column into values.
type conversion struct {
	options     *Options
	notation    notation
	sql         sqlType
	requested   bool      // the user or an existing table has chosen the type
	literal     bool      // the file declares the type, so numbers need no conversion
	round       bool      // some numbers have more fractional digits than the type
	emptyIsText bool      // an empty cell without quotes is not NULL
	keepsZone   bool      // a DATE or DATETIME gets a time with a zone in the zone of the session, and not in UTC
	axisOrder   AxisOrder // of the geometries that have none of their own
}

// keepsSpaces reports whether text without quotes keeps the spaces around it.
func (o *Options) keepsSpaces() bool { return o.AllText || o.Target != nil || o.Kind != 0 }

// storedText returns the value of a cell in a text column.
func (o *Options) storedText(v cell) []byte {
	if v.form == bare && !o.keepsSpaces() {
		return trim(v.text)
	}
	return v.text
}

// isIndex reports whether a cell of an ENUM or SET column is a number and no member. The server would read it as an index.
func (c *conversion) isIndex(v cell) bool {
	digits, rest := cutDigits(bytes.TrimPrefix(trim(v.text), []byte("+")))
	return len(digits) > 0 && len(rest) == 0 && c.sql.members[string(trim(v.text))] == 0
}

// appendValue appends a cell as a value of the column's type, in the format of LOAD DATA.
func (c *conversion) appendValue(dst []byte, v cell) (_ []byte, ok bool) {
	value, k := trim(v.text), c.notation
	switch {
	case v.form == absent:
		return append(dst, null...), true
	case k == text, k == hexadecimal && len(value) == 0:
		if c.sql.name != "BIT" {
			v.text = c.options.storedText(v)
		}
		if len(v.text) == 0 && v.isEmpty() && !c.emptyIsText {
			return append(dst, null...), true
		}
		return sqlclient.AppendField(dst, v.text), true
	case k == nested && (v.form == verbatim || string(value) == jsonNull), v.form == octets, v.form == document:
		return sqlclient.AppendField(dst, v.text), true
	case len(value) == 0 || v.form == notFinite || isMissing(value):
		return append(dst, null...), true
	case k == nested || k == sqlNumber || k == sqlTime:
		return sqlclient.AppendField(dst, value), true
	}
	var s scalar
	begin := len(dst)
	if v.form == floating {
		dst, ok = c.appendFloating(dst, value)
	}
	if !ok && c.literal && numbers.has(k) {
		return append(dst[:begin], value...), true
	} else if !ok {
		dst, ok = s.read(dst[:begin], cell{value, v.form}, k, c.options)
	}
	if !ok {
		return dst, false
	}
	return append(dst[:begin], c.fit(dst[begin:], &s)...), true
}

const utcSuffix = "+00:00"

// fit adapts a literal, which s describes, to the column's type. It may overwrite the literal.
func (c *conversion) fit(literal []byte, s *scalar) []byte {
	if numbers.has(c.notation) && c.round {
		if exact, valid := new(big.Rat).SetString(string(literal)); valid {
			literal = append(literal[:0], exact.FloatString(c.sql.scale)...)
		}
	} else if numbers.has(c.notation) && c.sql.scale == 0 && s.scale > 0 {
		literal = literal[:len(literal)-s.scale-1]
	}
	switch name := c.sql.name; {
	case (name == "TIMESTAMP" || c.keepsZone && (name == "DATETIME" || name == "DATE")) && s.has(zoned):
		return append(literal, utcSuffix...) // the session may have any time zone
	case name == "DATE" && s.has(hasDate):
		return literal[:len(time.DateOnly)]
	case name == "YEAR":
		if n, err := strconv.Atoi(string(literal)); err == nil && n == 0 && !(s.has(zero) && s.has(shortYear)) {
			return []byte("0000")
		} else if err == nil && n >= 0 && n <= 99 {
			return strconv.AppendInt(literal[:0], int64(fullYear(n, cmp.Or(c.options.FirstYear, sqlFirstYear))), 10)
		}
	case name == "BIT": // LOAD DATA reads it as bytes and not as digits
		if n, valid := new(big.Int).SetString(string(literal), 10); valid {
			return sqlclient.AppendField(literal[:0], n.FillBytes(make([]byte, max((n.BitLen()+7)/8, 1))))
		}
	}
	return literal
}

// appendFloating appends a floating-point cell if the column needs another spelling than the cell's: all digits if the column's
// scale holds the exact value, and fewer for a FLOAT.
func (c *conversion) appendFloating(dst, value []byte) (_ []byte, done bool) {
	if c.sql.scale > scaleMax && !c.sql.rounds.has(beyondFloat) {
		return dst, false
	}
	f, err := strconv.ParseFloat(string(value), 64)
	if err != nil {
		return dst, false
	}
	if c.sql.scale <= scaleMax {
		shifted := math.Ldexp(f, c.sql.scale) // each binary digit of a fraction takes one decimal digit
		if shifted != math.Trunc(shifted) {
			return dst, false
		}
		return strconv.AppendFloat(dst, f, 'f', c.sql.scale, 64), true
	}
	// The server parses a DOUBLE and narrows it. For a few floats, that takes the shortest spelling out of range or to a neighbor.
	out := strconv.AppendFloat(dst, f, 'g', -1, 32)
	parsed, err := strconv.ParseFloat(string(out[len(dst):]), 64)
	return out, err == nil && math.Abs(parsed) <= math.MaxFloat32 && float64(float32(parsed)) == f
}
