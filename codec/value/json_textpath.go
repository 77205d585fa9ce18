package value

import "math"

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
	f := jsonFinder{jsonParser: jsonParser{s: text}, legs: path.legs, found: -1}
	f.space()
	valid := f.value(1, 0)
	if f.space(); !valid || f.i != len(text) {
		doc, err := ParseJSON(text)
		if err != nil {
			return dst, false, err
		}
		return AppendJSONAt(dst, doc, path)
	}
	if f.found < 0 {
		return dst, false, nil
	}
	r := jsonReader{jsonParser: jsonParser{s: text, i: f.found}, out: dst}
	if err := r.value(1); err != nil {
		return dst, false, err
	}
	return r.out, true, nil
}

// jsonFinder skips over JSON text and notes where the value at a path begins. Its methods return false for text that is invalid, or
// merely unusual: ParseJSON decides then.
type jsonFinder struct {
	jsonParser
	legs  []jsonLeg
	found int // offset of the value, or -1
}

// offPath is the number of matched legs of a value that is not on the path.
const offPath = -1

// value skips a value to which the first matched legs lead.
func (f *jsonFinder) value(depth, matched int) bool {
	if matched == len(f.legs) {
		f.found, matched = f.i, offPath
	}
	switch c := f.peek(); {
	case depth > MaxJSONDepth:
		return false
	case c == '"':
		_, ok := f.text()
		return ok
	case c == '{':
		return f.container('}', depth, matched)
	case c == '[':
		return f.container(']', depth, offPath)
	case c == '-' || isDigit(c):
		return f.number()
	default:
		return f.word("null") || f.word("true") || f.word("false")
	}
}

func (f *jsonFinder) container(end byte, depth, matched int) bool {
	f.i++
	if f.space(); f.peek() == end {
		f.i++
		return true
	}
	for {
		next := offPath
		if end == '}' {
			key, ok := f.key()
			if !ok {
				return false
			}
			if matched != offPath && string(key) == string(f.legs[matched].key) {
				next, f.found = matched+1, -1 // the last of equal keys wins
			}
		}
		if !f.value(depth+1, next) {
			return false
		}
		f.space()
		c := f.peek()
		f.i++
		if c != ',' {
			return c == end
		}
		f.space()
	}
}

// key reads a member's name and the colon after it.
func (f *jsonFinder) key() (key []byte, ok bool) {
	if f.peek() != '"' {
		return nil, false
	}
	key, ok = f.text()
	if f.space(); !ok || len(key) > math.MaxUint16 || f.peek() != ':' {
		return nil, false
	}
	f.i++
	f.space()
	return key, true
}

// text reads a string.
func (f *jsonFinder) text() (s []byte, ok bool) {
	rest := f.s[f.i+1:]
	for n, c := range rest {
		if c == '"' {
			f.i += n + len(`""`)
			return rest[:n], true
		}
		if c-' ' >= 0x80-' ' || c == '\\' { // not plain ASCII
			break
		}
	}
	s, err := f.str()
	return s, err == nil
}

// number skips a number that cannot overflow a double: one without an exponent and with few digits.
func (f *jsonFinder) number() bool {
	const digitsMax = 300
	if f.peek() == '-' {
		f.i++
	}
	n := digitRun(f.s[f.i:])
	if n == 0 || n > digitsMax || n > 1 && f.s[f.i] == '0' {
		return false
	}
	if f.i += n; f.peek() == '.' {
		n = digitRun(f.s[f.i+1:])
		f.i += 1 + n
	}
	return n > 0 && f.peek()|0x20 != 'e'
}
