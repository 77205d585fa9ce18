package tabular

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
)

// encoding/json validates values and decodes strings. It cannot split them here, because it rejects the NaN and Infinity that
// Python writes, and hides repeated keys.

// jsonNesting tracks strings and brackets in JSON text.
type jsonNesting struct {
	depth            int
	inString, escape bool
}

// add processes a byte and reports whether it is outside all strings and brackets, or closes the last.
func (n *jsonNesting) add(c byte) bool {
	switch {
	case n.escape:
		n.escape = false
	case n.inString:
		n.escape, n.inString = c == '\\', c != '"'
	case c == '"':
		n.inString = true
	case c == '{' || c == '[':
		n.depth++
	case c == '}' || c == ']':
		n.depth--
	}
	return n.depth <= 0 && !n.inString
}

// jsonMarks has the bytes that may matter to the structure of JSON, outside of strings and within them.
var jsonMarks = func() (marks [2][256]bool) {
	for i, set := range []string{`"{}[],:`, "\"\\\n"} {
		for _, c := range []byte(set) {
			marks[i][c] = true
		}
	}
	return marks
}()

// skip passes the bytes from text[at] that change nothing and separate nothing, but not the last byte.
func (n *jsonNesting) skip(text []byte, at int) int {
	marks := &jsonMarks[0]
	if n.inString {
		marks = &jsonMarks[1]
	}
	for last := len(text) - 1; at < last && !n.escape && !marks[text[at]]; {
		at++
	}
	return at
}

// trimJSON removes the white space around a value.
func trimJSON(value []byte) []byte {
	if n := len(value); n > 0 && value[0] > ' ' && value[n-1] > ' ' {
		return value
	}
	return bytes.Trim(value, jsonSpace)
}

// splitJSONLine returns the objects and arrays of a line if it has nothing else, and otherwise the whole line.
func splitJSONLine(line []byte) (values [][]byte) {
	var nesting jsonNesting
	begin := 0
	for i, c := range line {
		if nesting.add(c) && (c == '}' || c == ']') {
			values, begin = append(values, bytes.TrimLeft(line[begin:i+1], jsonSpace+",")), i+1
		}
	}
	invalid := func(value []byte) bool { return !json.Valid(withoutNonFinite(value)) }
	rest := bytes.Trim(line[begin:], jsonSpace+",")
	if len(values) == 0 || len(rest) > 0 || len(values) > 1 && slices.ContainsFunc(values, invalid) {
		return [][]byte{line}
	}
	return values
}

// nonFiniteLength returns the length of the NaN or infinity that text begins with, or 0.
func nonFiniteLength(text []byte) int {
	for _, word := range []string{"NaN", "Infinity", "-Infinity"} {
		if bytes.HasPrefix(text, []byte(word)) {
			return len(word)
		}
	}
	return 0
}

// withoutNonFinite replaces NaN and the infinities outside strings with null.
func withoutNonFinite(value []byte) []byte {
	if !bytes.Contains(value, []byte("NaN")) && !bytes.Contains(value, []byte("Infinity")) {
		return value
	}
	var out []byte
	var nesting jsonNesting
	for i := 0; i < len(value); i++ {
		if n := nonFiniteLength(value[i:]); n > 0 && !nesting.inString {
			out, i = append(out, "null"...), i+n-1
			continue
		}
		nesting.add(value[i])
		out = append(out, value[i])
	}
	return out
}

// nestsInfinity reports whether an object or array has an infinity.
func nestsInfinity(value []byte) bool {
	return bytes.Contains(value, []byte("Infinity")) && !json.Valid(bytes.ReplaceAll(value, []byte("NaN"), []byte("0")))
}

// eachMember calls fn with the members of a valid object or array. The key is decoded, and nil for an array.
func eachMember(value []byte, fn func(key, member []byte) error) (err error) {
	var nesting jsonNesting
	var key []byte
	begin := 1
	for i := 1; i < len(value); i++ {
		i = nesting.skip(value, i)
		c := value[i]
		if nesting.depth > 0 || nesting.inString || c != ',' && c != ':' && i < len(value)-1 {
			nesting.add(c)
			continue
		}
		member := trimJSON(value[begin:i])
		if begin = i + 1; c == ':' {
			key, err = unquoteJSON(member)
		} else if len(member) > 0 {
			err = fn(key, member)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func unquoteJSON(value []byte) ([]byte, error) {
	if bytes.IndexByte(value, '\\') < 0 {
		return value[1 : len(value)-1], nil
	}
	var text string
	err := json.Unmarshal(value, &text)
	return []byte(text), err
}

var errLossy = errors.New("a JSON column would change the value")

// JSONColumnChanges reports whether value is valid JSON of which a JSON column would lose digits or a repeated key.
func JSONColumnChanges(value []byte) bool {
	const alwaysExact = 15 // digits of a number
	if value = bytes.TrimSpace(value); len(value) == 0 {
		return false
	}
	long := isSQLNumber(value) && (len(value) > alwaysExact || slices.Max(value) > '9') // or with an exponent
	return (long || value[0] == '{' || value[0] == '[') && json.Valid(value) && !fitsJSONColumn(value, 0)
}

// fitsJSONColumn reports whether a JSON column preserves a valid value at the given depth. It keeps one value per key, and numbers
// as 64-bit integers or doubles.
func fitsJSONColumn(value []byte, depth int) bool {
	const depthMax = 99
	switch c := value[0]; {
	case c == '{' || c == '[':
		keys := make(map[string]bool)
		return depth < depthMax && eachMember(value, func(key, member []byte) error {
			if keys[string(key)] || !fitsJSONColumn(member, depth+1) {
				return errLossy
			}
			keys[string(key)] = c == '{'
			return nil
		}) == nil
	case c == '-' || isDigit(rune(c)):
		var s scalar
		literal, ok := s.readNumber(make([]byte, 0, 32), value, '.')
		if ok && !s.floatLosses(literal, numeric, beyondFloat).has(beyondDouble) {
			return true
		}
		_, signed := strconv.ParseInt(string(value), 10, 64)
		_, unsigned := strconv.ParseUint(string(value), 10, 64)
		return signed == nil || unsigned == nil
	}
	return true
}

// jsonCell converts a valid JSON value to a cell of r.
func jsonCell(r *record, value []byte) (cell, error) {
	switch value[0] {
	case 'n':
		return cell{}, nil
	case 't', 'f':
		return cell{value, truth}, nil
	case '"':
		text, err := unquoteJSON(value)
		if bytes.Contains(text, []byte("\ufffd")) && !bytes.Contains(value, []byte("\ufffd")) &&
			!bytes.Contains(bytes.ToLower(value), []byte(`\ufffd`)) {
			r.warn("half of a surrogate pair became U+FFFD")
		}
		return cell{text, textual}, err
	case '{', '[':
		if nestsInfinity(value) {
			return documentCell(r, value), nil
		}
		finite := withoutNonFinite(value)
		if !bytes.Equal(finite, value) {
			r.warn(warnNaN)
		}
		var out bytes.Buffer
		err := json.Compact(&out, finite)
		return documentCell(r, out.Bytes()), err
	}
	if nonFiniteLength(value) > 0 {
		return cell{value, notFinite}, nil
	}
	return cell{value, numeric}, nil
}

const (
	warnNaN      = "NaN within a nested value became null"
	warnInfinity = "a nested value has an infinity, which only a text column keeps"
)

// documentCell returns the cell of r for JSON that is valid but for infinities. It is text if a JSON column would change it.
func documentCell(r *record, value []byte) cell {
	if nestsInfinity(value) {
		r.warn(warnInfinity)
		return cell{value, verbatim}
	} else if fitsJSONColumn(value, 0) {
		return cell{value, document}
	}
	r.warn("a nested value has digits, a repeated key or a depth that only a text column keeps")
	return cell{value, verbatim}
}
