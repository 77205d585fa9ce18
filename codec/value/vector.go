package value

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"unicode/utf8"
)

// MaxVectorDimensions is the greatest number of elements in a vector. A vector is a sequence of finite little-endian float32.
const MaxVectorDimensions = 16383

// DefaultVectorDimensions is the greatest number of elements in a column of the type VECTOR without dimensions. A MySQL replica
// would silently truncate longer vectors.
const DefaultVectorDimensions = 2048

// MySQL's error codes for vectors.
const (
	CodeIncorrectVector = 6136 // Value of type '%s' cannot be converted to 'vector' type
	CodeVectorTooLong   = 6137 // Data size (%d Bytes, %d dimensions) exceeds VECTOR max
	CodeInvalidVector   = 6138 // Data cannot be converted to a valid vector: '%s'
)

// VectorFormat is the notation of the elements in the text of a vector.
type VectorFormat int

// The formats. Gateways send these numbers to stores.
const (
	VectorExact      VectorFormat = iota // TiDB's: the fewest digits that read back as the same number, without an exponent
	VectorScientific                     // MySQL's: six digits and an exponent
	VectorRounded                        // MariaDB's: up to six digits
)

// VectorElement returns element k of a vector.
func VectorElement(v []byte, k int) float32 {
	return math.Float32frombits(binary.LittleEndian.Uint32(v[4*k:]))
}

// AppendVectorElement appends an element to a vector.
func AppendVectorElement(v []byte, x float32) []byte {
	return binary.LittleEndian.AppendUint32(v, math.Float32bits(x))
}

// AppendVectorText appends the text of a vector, such as [1,2.5].
func AppendVectorText(dst, v []byte, format VectorFormat) []byte {
	dst = append(dst, '[')
	for k := range len(v) / 4 {
		if k > 0 {
			dst = append(dst, ',')
		}
		switch x := float64(VectorElement(v, k)); format {
		case VectorScientific:
			dst = strconv.AppendFloat(dst, x, 'e', 5, 32)
		case VectorRounded:
			var buf [16]byte
			x, _, _ = ParseFloat(strconv.AppendFloat(buf[:0], x, 'e', 5, 32))
			dst, _ = AppendFloat(dst, x, 64, UnlimitedFloatWidth)
		default:
			dst = strconv.AppendFloat(dst, x, 'f', -1, 32)
		}
	}
	return append(dst, ']')
}

// AppendVectorAbbreviated appends the text of a vector for people to read: of a long one, the first elements and their number.
func AppendVectorAbbreviated(dst, v []byte) []byte {
	const whole, shown = 8, 4
	if len(v) <= 4*whole {
		return AppendVectorText(dst, v, VectorExact)
	}
	dst = AppendVectorText(dst, v[:4*shown], VectorExact)
	dst = append(dst[:len(dst)-1], ",...] ("...)
	return append(strconv.AppendInt(dst, int64(len(v)/4), 10), " dimensions)"...)
}

const vectorSpaces = " \t\r\n"

// ParseVector appends the vector that a text such as [1, 2.5] denotes.
func ParseVector(dst, text []byte) ([]byte, *Error) {
	rest, ok := vectorItems(text)
	if !ok {
		return dst, invalidVector(text, "want numbers in brackets, such as [1, 2.5]")
	}
	if n := bytes.Count(rest, []byte{','}) + 1; n > MaxVectorDimensions {
		return dst, vectorTooLong(n)
	}
	for k, more := 1, true; more; k++ {
		var item []byte
		item, rest, more = bytes.Cut(rest, []byte{','})
		x, err := strconv.ParseFloat(string(bytes.Trim(item, vectorSpaces)), 32)
		if err != nil || math.IsInf(x, 0) || math.IsNaN(x) {
			return dst, invalidVector(text, "element "+strconv.Itoa(k)+" is not a finite FLOAT")
		}
		dst = AppendVectorElement(dst, float32(x))
	}
	return dst, nil
}

// vectorItems returns what is between the brackets of a text.
func vectorItems(text []byte) (_ []byte, ok bool) {
	text = bytes.Trim(text, vectorSpaces)
	if len(text) < 2 || text[0] != '[' || text[len(text)-1] != ']' {
		return nil, false
	}
	return text[1 : len(text)-1], true
}

// CheckVector returns an error if v is not a vector.
func CheckVector(v []byte) *Error {
	const exponent = 0x7f800000
	switch {
	case len(v) == 0 || len(v)%4 != 0:
		return Errorf(CodeInvalidVector, "Data cannot be converted to a valid vector: %d bytes; want 4 for each element", len(v))
	case len(v) > 4*MaxVectorDimensions:
		return vectorTooLong(len(v) / 4)
	}
	for at := 0; at < len(v); at += 4 {
		if binary.LittleEndian.Uint32(v[at:])&exponent == exponent {
			return Errorf(CodeInvalidVector, "Data cannot be converted to a valid vector: element %d is NaN or infinite", at/4+1)
		}
	}
	return nil
}

// ToVector returns the vector that s is, or whose text it is. The result may alias s.
//
// Drivers do not keep text and bytes apart, so the contents decide. What is not printable UTF-8 is bytes. The rest is text, which
// may be malformed. If isBytes, it must also resemble a list, which bytes do only with unusually large or small elements.
func ToVector(s []byte, isBytes bool) ([]byte, *Error) {
	if isPrintable(s) && (!isBytes || resemblesList(s)) {
		return ParseVector(nil, s)
	}
	return s, CheckVector(s)
}

// isPrintable reports whether s is UTF-8 without control characters other than spaces.
func isPrintable(s []byte) bool {
	for _, c := range s {
		if c == 0x7f || c < ' ' && c != '\t' && c != '\r' && c != '\n' {
			return false
		}
	}
	return utf8.Valid(s)
}

// resemblesList reports whether a text is in brackets, or has a separator and only the characters of lists of numbers. No float32
// between 0.001 and 1000 in magnitude ends in one of these.
func resemblesList(text []byte) bool {
	if _, inBrackets := vectorItems(text); inBrackets {
		return true
	}
	const characters = `0123456789+-.eE,[]{}()"'` + vectorSpaces + "\u00a0\u2212" // also the no-break space and the minus sign
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	return bytes.ContainsAny(text, ", \t") && len(bytes.Trim(text, characters)) == 0
}

func invalidVector(text []byte, reason string) *Error {
	const shown = 64
	ellipsis := ""
	if len(text) > shown {
		text, ellipsis = text[:shown], "..."
	}
	text = bytes.ToValidUTF8(text, []byte{'?'})
	return Errorf(CodeInvalidVector, "Data cannot be converted to a valid vector: '%s%s': %s", text, ellipsis, reason)
}

func vectorTooLong(dimensions int) *Error {
	return Errorf(CodeVectorTooLong, "Data size (%d Bytes, %d dimensions) exceeds VECTOR max (%d Bytes, %d dimensions)",
		4*dimensions, dimensions, 4*MaxVectorDimensions, MaxVectorDimensions)
}
