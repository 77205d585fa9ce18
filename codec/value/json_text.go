package value

import (
	"bytes"
	"encoding/base64"
	"math"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// jsonParser reads pieces of JSON text.
type jsonParser struct {
	s []byte
	i int
}

func (p *jsonParser) fail(what string) error {
	return Errorf(CodeInvalidJSONText, "Invalid JSON text: \"%s\" at position %d.", what, p.i)
}

func (p *jsonParser) space() {
	for p.i < len(p.s) && (p.s[p.i] == ' ' || p.s[p.i] == '\t' || p.s[p.i] == '\n' || p.s[p.i] == '\r') {
		p.i++
	}
}

// peek is the next byte, 0 at the end.
func (p *jsonParser) peek() byte {
	if p.i < len(p.s) {
		return p.s[p.i]
	}
	return 0
}

func (p *jsonParser) word(w string) bool {
	if len(p.s)-p.i < len(w) || string(p.s[p.i:p.i+len(w)]) != w {
		return false
	}
	p.i += len(w)
	return true
}

// str reads a string in quotes. Without escapes the result aliases the text.
func (p *jsonParser) str() ([]byte, error) {
	p.i++
	start := p.i
	for p.i < len(p.s) && p.s[p.i] != '"' && p.s[p.i] != '\\' && p.s[p.i] >= ' ' {
		p.i++
	}
	out := p.s[start:p.i:p.i]
	for p.peek() != '"' || p.i >= len(p.s) {
		if p.i >= len(p.s) {
			return nil, p.fail("Missing a closing quotation mark in string.")
		}
		c := p.s[p.i]
		switch {
		case c < ' ':
			return nil, p.fail("Invalid encoding in string.")
		case c == '\\':
			var err error
			if out, err = p.escape(out); err != nil {
				return nil, err
			}
		default:
			out = append(out, c)
			p.i++
		}
	}
	p.i++
	if !utf8.Valid(out) {
		return nil, p.fail("Invalid encoding in string.")
	}
	return out, nil
}

var jsonEscapes = map[byte]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

func (p *jsonParser) escape(out []byte) ([]byte, error) {
	p.i++
	c := p.peek()
	if e, ok := jsonEscapes[c]; ok {
		p.i++
		return append(out, e), nil
	}
	if c != 'u' {
		return nil, p.fail("Invalid escape character in string.")
	}
	r, ok := p.hex4()
	if ok && utf16.IsSurrogate(r) {
		if p.peek() != '\\' {
			return nil, p.fail("The surrogate pair in string is invalid.")
		}
		p.i++
		var low rune
		if low, ok = p.hex4(); ok {
			if r = utf16.DecodeRune(r, low); r == utf8.RuneError {
				return nil, p.fail("The surrogate pair in string is invalid.")
			}
		}
	}
	if !ok {
		return nil, p.fail("Incorrect hex digit after \\u escape in string.")
	}
	return utf8.AppendRune(out, r), nil
}

// hex4 reads uXXXX.
func (p *jsonParser) hex4() (rune, bool) {
	if p.peek() != 'u' || len(p.s)-p.i < 5 {
		return 0, false
	}
	v, err := strconv.ParseUint(string(p.s[p.i+1:p.i+5]), 16, 16)
	p.i += 5
	return rune(v), err == nil
}

// AppendJSONText prints the binary form as MySQL prints JSON: a space after commas and colons.
func AppendJSONText(dst, bin []byte) ([]byte, error) {
	v, err := openJSON(bin)
	if err != nil {
		return nil, err
	}
	pr := jsonPrinter{budget: len(bin)}
	return pr.appendText(dst, v, 1)
}

// jsonPrinter counts down the elements that it may still print: corrupt values, whose elements share bytes, could have
// exponentially many.
type jsonPrinter struct{ budget int }

func (pr *jsonPrinter) appendText(dst []byte, v jsonValue, depth int) ([]byte, error) {
	switch v.typ {
	case JSONObject, JSONArray:
		if depth > MaxJSONDepth {
			return nil, errJSONDepth
		}
		return pr.appendContainer(dst, v, depth)
	case JSONLiteral:
		return v.appendLiteral(dst)
	case jsonDecimal:
		return v.decimal().Append(dst), nil
	case JSONString:
		s, err := v.text()
		if err != nil {
			return nil, err
		}
		return AppendJSONQuoted(dst, s), nil
	case JSONOpaque:
		typ, s, err := v.opaque()
		if err != nil {
			return nil, err
		}
		dst = strconv.AppendUint(append(dst, `"base64:type`...), uint64(typ), 10)
		return append(base64.StdEncoding.AppendEncode(append(dst, ':'), s), '"'), nil
	}
	n, err := v.u64()
	if err != nil {
		return nil, err
	}
	return appendJSONScalar(dst, v.typ, n)
}

func (v jsonValue) appendLiteral(dst []byte) ([]byte, error) {
	switch v.data[0] {
	case jsonNull:
		return append(dst, "null"...), nil
	case jsonTrue:
		return append(dst, "true"...), nil
	case jsonFalse:
		return append(dst, "false"...), nil
	}
	return nil, errCorruptJSON
}

func appendJSONScalar(dst []byte, typ byte, n uint64) ([]byte, error) {
	switch typ {
	case JSONInt64:
		return strconv.AppendInt(dst, int64(n), 10), nil
	case JSONUint64:
		return strconv.AppendUint(dst, n, 10), nil
	case JSONDouble:
		return appendJSONDouble(dst, math.Float64frombits(n)), nil
	case JSONDate:
		return append(TimeFromChunk(n).Append(append(dst, '"'), typeDate, 0), '"'), nil
	case JSONDatetime, JSONTimestamp:
		return append(TimeFromChunk(n).Append(append(dst, '"'), typeDatetime, MaxFsp), '"'), nil
	case JSONDuration:
		return append(Duration(n).Append(append(dst, '"'), MaxFsp), '"'), nil
	}
	return nil, errCorruptJSON
}

// appendJSONDouble keeps a point or an exponent in the number, so that it reads back as a double.
func appendJSONDouble(dst []byte, f float64) []byte {
	start := len(dst)
	if dst, _ = AppendFloat(dst, f, 64, UnlimitedFloatWidth); !bytes.ContainsAny(dst[start:], ".e") {
		dst = append(dst, ".0"...)
	}
	return dst
}

func (pr *jsonPrinter) appendContainer(dst []byte, v jsonValue, depth int) ([]byte, error) {
	n, err := v.count()
	if err != nil {
		return nil, err
	}
	if pr.budget -= n; pr.budget < 0 {
		return nil, errCorruptJSON
	}
	brackets := "[]"
	if v.typ == JSONObject {
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	for i := range n {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		if v.typ == JSONObject {
			k, err := v.key(i)
			if err != nil {
				return nil, err
			}
			dst = append(AppendJSONQuoted(dst, k), ": "...)
		}
		e, err := v.at(i, n)
		if err != nil {
			return nil, err
		}
		if dst, err = pr.appendText(dst, e, depth+1); err != nil {
			return nil, err
		}
	}
	return append(dst, brackets[1]), nil
}

// AppendJSONQuoted appends s as a JSON string literal (JSON_QUOTE).
func AppendJSONQuoted(dst, s []byte) []byte {
	const hexDigits = "0123456789abcdef"
	dst = append(dst, '"')
	for _, c := range s {
		switch {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', c)
		case c >= ' ':
			dst = append(dst, c)
		case c >= '\b' && c <= '\r' && c != '\v':
			dst = append(dst, '\\', "btn?fr"[c-'\b'])
		default:
			dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		}
	}
	return append(dst, '"')
}

// UnquoteJSON is JSON_UNQUOTE of a binary value: a string's content, else the text.
func UnquoteJSON(dst, bin []byte) ([]byte, error) {
	v, err := openJSON(bin)
	if err != nil {
		return nil, err
	}
	return v.unquote(dst, len(bin))
}

// unquote is UnquoteJSON of a value in a document of size bytes.
func (v jsonValue) unquote(dst []byte, size int) ([]byte, error) {
	if v.typ == JSONString {
		s, err := v.text()
		return append(dst, s...), err
	}
	start, pr := len(dst), jsonPrinter{budget: size}
	dst, err := pr.appendText(dst, v, 1)
	if err == nil && dst[start] == '"' { // dates, times and opaque values print in quotes
		dst = append(dst[:start], dst[start+1:len(dst)-1]...)
	}
	return dst, err
}

// UnquoteJSONText is JSON_UNQUOTE of a text: a string literal's content, anything else as it is.
func UnquoteJSONText(s []byte) ([]byte, error) {
	if len(s) < 2 || s[0] != '"' || s[len(s)-1] != '"' {
		return s, nil
	}
	if text := s[1 : len(s)-1]; !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c >= 0x7f || c == '"' || c == '\\' }) {
		return text, nil // as it is
	}
	p := jsonParser{s: s}
	out, err := p.str()
	if err != nil {
		return nil, err
	}
	if p.i != len(s) {
		return nil, p.fail("The document root must not be followed by other values.")
	}
	return out, nil
}
