package value

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// IsMembersOnly reports whether the path consists of object member names, as $.a.b does.
func (p *JSONPath) IsMembersOnly() bool {
	for _, leg := range p.legs {
		if leg.kind != legMember {
			return false
		}
	}
	return true
}

// AppendJSONTextAt is ParseJSON followed by AppendJSONAt, for a path that IsMembersOnly. It validates all of the text, but converts
// only the value at the path.
func AppendJSONTextAt(dst, text []byte, path *JSONPath) (_ []byte, ok bool, err error) {
	return AppendJSONTextAtWithin(dst, text, path, nil)
}

// AppendJSONTextAtWithin is AppendJSONTextAt under a budget.
func AppendJSONTextAtWithin(dst, text []byte, path *JSONPath, budget *Budget) (_ []byte, ok bool, err error) {
	f := jsonFinder{s: text, legs: path.legs, found: -1}
	if end := f.value(skipJSONSpace(text, 0), 1, 0); skipJSONSpace(text, end) != len(text) {
		doc, err := AppendParsedJSON(nil, text, budget)
		if err != nil {
			return dst, false, err
		}
		return AppendJSONAt(dst, doc, path)
	}
	if f.found < 0 {
		return dst, false, nil
	}
	if out, ok := appendPlainScalar(dst, text[f.found:]); ok {
		return out, true, nil
	}
	out, err := appendJSONOfText(dst, text[f.found:], budget, func(r *jsonReader) (byte, error) { return r.value(1) })
	return out, err == nil, err
}

// appendPlainScalar converts the valid value at the start of s if it is a short, non-negative integer or a plain string.
func appendPlainScalar(dst, s []byte) (_ []byte, ok bool) {
	const digitsMax = 18
	if s[0] == '"' {
		end := plainRunEnd(s, 1)
		if s[end] != '"' {
			return nil, false
		}
		return append(binary.AppendUvarint(append(dst, JSONString), uint64(end-1)), s[1:end]...), true
	}
	n, word := 0, uint64(0)
	for ; n < len(s) && isDigit(s[n]); n++ {
		word = word*10 + uint64(s[n]-'0')
	}
	if n == 0 || n > digitsMax || byteAt(s, n) == '.' {
		return nil, false
	}
	return appendJSON64(dst, parsedIntegerType(int64(word)), word), true
}

// jsonFinder skips over JSON text and notes where the value at a path begins. Its methods take the offset of a token and return the
// offset after it, which keeps the position in a register. They return undecided for text that is invalid, or merely unusual:
// ParseJSON decides then.
type jsonFinder struct {
	s     []byte
	legs  []jsonLeg
	found int // offset of the value, or -1
}

const (
	// offPath is the number of matched legs of a value that is not on the path.
	offPath = -1
	// undecided is an offset at which there is no byte.
	undecided = -1
)

// byteAt returns s[i], or 0 outside of s.
func byteAt(s []byte, i int) byte {
	if uint(i) < uint(len(s)) {
		return s[i]
	}
	return 0
}

func skipJSONSpace(s []byte, i int) int {
	const spaces = uint64(1)<<' ' | 1<<'\t' | 1<<'\n' | 1<<'\r'
	for uint(i) < uint(len(s)) && s[i] <= ' ' && spaces>>(s[i]&63)&1 != 0 {
		i++
	}
	return i
}

// value skips a value to which the first matched legs lead.
func (f *jsonFinder) value(i, depth, matched int) int {
	if matched == len(f.legs) {
		f.found, matched = i, offPath
	}
	switch c := byteAt(f.s, i); {
	case depth > MaxJSONDepth:
		return undecided
	case c == '"':
		if end := plainRunEnd(f.s, i+1); byteAt(f.s, end) == '"' {
			return end + 1
		}
		_, end := f.decodeString(i)
		return end
	case c == '-' || isDigit(c):
		return skipJSONNumber(f.s, i)
	case c == '{':
		return f.object(i, depth, matched)
	case c == '[':
		return f.array(i, depth)
	}
	if p := (jsonParser{s: f.s, i: i}); i != undecided && (p.word("null") || p.word("true") || p.word("false")) {
		return p.i
	}
	return undecided
}

func (f *jsonFinder) array(i, depth int) int {
	s := f.s
	if i = skipJSONSpace(s, i+1); byteAt(s, i) == ']' {
		return i + 1
	}
	for {
		switch i = skipJSONSpace(s, f.value(i, depth+1, offPath)); byteAt(s, i) {
		case ',':
			i = skipJSONSpace(s, i+1)
		case ']':
			return i + 1
		default:
			return undecided
		}
	}
}

func (f *jsonFinder) object(i, depth, matched int) int {
	s := f.s
	if i = skipJSONSpace(s, i+1); byteAt(s, i) == '}' {
		return i + 1
	}
	for byteAt(s, i) == '"' {
		end := plainRunEnd(s, i+1)
		key := s[i+1 : end]
		if byteAt(s, end) == '"' {
			end++
		} else {
			key, end = f.decodeString(i)
		}
		if i = skipJSONSpace(s, end); byteAt(s, i) != ':' || len(key) > math.MaxUint16 {
			return undecided
		}
		next := offPath
		if matched != offPath && string(key) == string(f.legs[matched].key) {
			next, f.found = matched+1, -1 // the last of equal keys wins
		}
		switch i = skipJSONSpace(s, f.value(skipJSONSpace(s, i+1), depth+1, next)); byteAt(s, i) {
		case ',':
			i = skipJSONSpace(s, i+1)
		case '}':
			return i + 1
		default:
			return undecided
		}
	}
	return undecided
}

// decodeString reads a string that has escapes or is not ASCII.
func (f *jsonFinder) decodeString(i int) (_ []byte, end int) {
	p := jsonParser{s: f.s, i: i}
	s, err := p.str()
	if err != nil {
		return nil, undecided
	}
	return s, p.i
}

// plainRunEnd returns the offset of the first quote, backslash, control character or non-ASCII byte from i on, or len(s). It tests
// eight bytes at a time. Borrows may set flags above the first true one, which does not matter.
func plainRunEnd(s []byte, i int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(s); i += 8 {
		w := binary.LittleEndian.Uint64(s[i:])
		if flags := (w | (w - ' '*ones) | ((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones)) & highs; flags != 0 {
			return i + bits.TrailingZeros64(flags)/8
		}
	}
	for i < len(s) && s[i] != '"' && s[i] != '\\' && s[i]-' ' < 0x80-' ' {
		i++
	}
	return i
}

// skipJSONNumber skips a number that cannot overflow a double: one without an exponent and with few digits.
func skipJSONNumber(s []byte, i int) int {
	const digitsMax = 300
	if s[i] == '-' {
		i++
	}
	n := digitRun(s[i:])
	if n == 0 || n > digitsMax || n > 1 && s[i] == '0' {
		return undecided
	}
	if i += n; byteAt(s, i) == '.' {
		n = digitRun(s[i+1:])
		i += 1 + n
	}
	if n == 0 || byteAt(s, i)|0x20 == 'e' {
		return undecided
	}
	return i
}
