package spatial

import (
	"bytes"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// FromWKT returns the value of a well-known text.
func (f Function) FromWKT(text []byte, in Input) ([]byte, error) {
	commas := bytes.Count(text, []byte(","))
	if commas >= maxPoints {
		return nil, f.errTooLarge()
	}
	standard, ok := standardWKT(text)
	if !ok {
		return nil, f.errInvalid()
	}
	members := strings.Count(standard, "(")
	if strings.Contains(standard, "MULTIPOINT") { // its members need no parentheses
		members = max(members, commas)
	}
	if err := in.Budget.reserve(decodedBytes(commas, members)); err != nil {
		return nil, err
	}
	g, err := geom.UnmarshalWKT(standard, geom.NoValidate{})
	if err != nil {
		return nil, f.errInvalid()
	}
	return f.fromExternal(g, "WKT", in)
}

// wktWords are the words of MySQL's WKT. It has no third or fourth coordinate.
var wktWords = map[string]bool{
	"POINT": true, "LINESTRING": true, "POLYGON": true, "MULTIPOINT": true, "MULTILINESTRING": true, "MULTIPOLYGON": true,
	"GEOMETRYCOLLECTION": true, "EMPTY": true,
}

// standardWKT translates MySQL's WKT to the library's, which has no plus signs, no "()" for EMPTY, and the number syntax of Go.
// ok is false for a token that MySQL does not know, and for a text that is nested too deeply.
func standardWKT(text []byte) (_ string, ok bool) {
	const shapeDepth = 3 // of the parentheses in a MULTIPOLYGON
	out, depth := make([]byte, 0, len(text)+len(text)/2), 0
	for i := 0; i < len(text); {
		c, end := text[i], i+1
		switch {
		case c == ' ' || c >= '\t' && c <= '\r':
		case c == ')' && bytes.HasSuffix(out, []byte("(")):
			out, depth = append(out[:len(out)-1], " EMPTY"...), depth-1
		case c == ')':
			out, depth = append(out, c), depth-1
		case c == '(':
			out, depth = append(out, c), depth+1
		case c == ',':
			out = append(out, c)
		case isLetter(c):
			for end < len(text) && isLetter(text[end]) {
				end++
			}
			word := strings.ToUpper(string(text[i:end]))
			if !wktWords[word] {
				return "", false
			}
			out = append(append(out, ' '), word...)
		default:
			if out, end = appendWKTNumber(out, text, i); end == i {
				return "", false
			}
		}
		if i = end; depth < 0 || depth > maxDepth+shapeDepth {
			return "", false
		}
	}
	return string(out), true
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// appendWKTNumber appends the number at text[start], and returns its end. That is start if there is none.
func appendWKTNumber(dst, text []byte, start int) (_ []byte, end int) {
	skip := func(chars string, most int) bool {
		from := end
		for end < len(text) && end-from < most && strings.IndexByte(chars, text[end]) >= 0 {
			end++
		}
		return end > from
	}
	const digits = "0123456789"
	end = start
	skip("+-", 1)
	whole := skip(digits, len(text))
	if hasPoint := skip(".", 1); !(hasPoint && skip(digits, len(text))) && !whole {
		return dst, start
	}
	hasExponent := skip("eE", 1)
	if hasExponent {
		skip("+-", 1)
		if !skip(digits, len(text)) {
			return dst, start
		}
	}
	dst = append(append(dst, ' '), bytes.TrimPrefix(text[start:end], []byte("+"))...)
	if !hasExponent {
		dst = append(dst, "e0"...) // 08 would be an invalid octal number
	}
	return dst, end
}

// AppendWKT appends the well-known text of v, with numbers as MySQL prints them.
func (v Value) AppendWKT(dst []byte, options string) ([]byte, error) {
	g, err := v.external(options)
	if err != nil {
		return dst, err
	}
	return appendTaggedText(dst, g), nil
}

func appendTaggedText(dst []byte, g geom.Geometry) []byte {
	return appendText(append(dst, strings.ToUpper(g.Type().String())...), g)
}

func appendText(dst []byte, g geom.Geometry) []byte {
	open := len(dst)
	if g.IsPoint() || g.IsLineString() {
		for points, i := g.DumpCoordinates(), 0; i < points.Length(); i++ {
			dst, _ = value.AppendFloat(append(dst, ','), points.GetXY(i).X, 64, wktNumberWidth)
			dst, _ = value.AppendFloat(append(dst, ' '), points.GetXY(i).Y, 64, wktNumberWidth)
		}
	}
	for _, part := range partsOf(g) {
		if dst = append(dst, ','); g.IsGeometryCollection() {
			dst = appendTaggedText(dst, part)
		} else {
			dst = appendText(dst, part)
		}
	}
	if len(dst) == open {
		return append(dst, " EMPTY"...)
	}
	dst[open] = '(' // instead of the first comma
	return append(dst, ')')
}

// wktNumberWidth is the width in which MySQL formats a coordinate. Every double fits with all its digits.
const wktNumberWidth = 25
