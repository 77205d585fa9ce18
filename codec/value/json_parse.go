package value

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"sync"
)

// ParseJSON parses JSON text into the binary form, including the leading type byte. Nesting is limited to MaxJSONDepth. Numbers
// without a fraction or exponent become integers if they fit in 64 bits. Syntax errors have the code CodeInvalidJSONText.
func ParseJSON(text []byte) ([]byte, error) {
	r := jsonReaders.Get().(*jsonReader)
	defer r.recycle()
	r.s = text
	r.space()
	if err := r.value(1); err != nil {
		return nil, err
	}
	if r.space(); r.i != len(text) {
		return nil, r.fail("The document root must not be followed by other values.")
	}
	return bytes.Clone(r.out), nil
}

// jsonReader converts JSON text to the binary form. It appends each value to out. When a container ends, its encoding replaces
// those of its elements.
type jsonReader struct {
	jsonParser
	out     []byte
	members []JSONMember // members of the open containers; array elements have no key
	build   jsonBuilder
}

var jsonReaders = sync.Pool{New: func() any { return new(jsonReader) }}

// jsonReaderMaxPooledBytes is the largest buffer that a pooled reader retains.
const jsonReaderMaxPooledBytes = 1 << 16

func (r *jsonReader) recycle() {
	if cap(r.out) > jsonReaderMaxPooledBytes || cap(r.members) > jsonReaderMaxPooledBytes/64 {
		return
	}
	r.jsonParser, r.out, r.members = jsonParser{}, r.out[:0], r.members[:0]
	jsonReaders.Put(r)
}

func (r *jsonReader) value(depth int) error {
	if depth > MaxJSONDepth {
		return errJSONDepth
	}
	switch c := r.peek(); {
	case r.i >= len(r.s):
		return r.fail("The document is empty.")
	case c == '{':
		return r.object(depth)
	case c == '[':
		return r.array(depth)
	case c == '"':
		s, err := r.str()
		if err != nil {
			return err
		}
		r.out = append(binary.AppendUvarint(append(r.out, JSONString), uint64(len(s))), s...)
	case c == '-' || isDigit(c):
		return r.number()
	case r.word("null"):
		r.out = append(r.out, JSONLiteral, jsonNull)
	case r.word("true"):
		r.out = append(r.out, JSONLiteral, jsonTrue)
	case r.word("false"):
		r.out = append(r.out, JSONLiteral, jsonFalse)
	default:
		return r.fail("Invalid value.")
	}
	return nil
}

func (r *jsonReader) array(depth int) error {
	from, first := len(r.out), len(r.members)
	r.i++
	for r.space(); r.peek() != ']'; r.space() {
		if len(r.members) > first {
			if r.peek() != ',' {
				return r.fail("Missing a comma or ']' after an array element.")
			}
			r.i++
			r.space()
		}
		if err := r.element(nil, depth); err != nil {
			return err
		}
	}
	return r.endContainer(r.build.array, from, first)
}

func (r *jsonReader) object(depth int) error {
	from, first := len(r.out), len(r.members)
	r.i++
	for r.space(); r.peek() != '}'; r.space() {
		if len(r.members) > first {
			if r.peek() != ',' {
				return r.fail("Missing a comma or '}' after an object member.")
			}
			r.i++
			r.space()
		}
		if err := r.member(depth); err != nil {
			return err
		}
	}
	return r.endContainer(r.build.object, from, first)
}

func (r *jsonReader) member(depth int) error {
	if r.peek() != '"' {
		return r.fail("Missing a name for object member.")
	}
	key, err := r.str()
	if err != nil {
		return err
	}
	if r.space(); r.peek() != ':' {
		return r.fail("Missing a colon after a name of object member.")
	}
	r.i++
	r.space()
	return r.element(key, depth)
}

// element parses one value of the current container. The new member aliases out, which is safe because those bytes do not change
// until the container ends.
func (r *jsonReader) element(key []byte, depth int) error {
	from := len(r.out)
	if err := r.value(depth + 1); err != nil {
		return err
	}
	r.members = append(r.members, JSONMember{Key: key, Value: r.out[from:]})
	return nil
}

// endContainer replaces the elements of a container, out[from:] and members[first:], with the container's encoding.
func (r *jsonReader) endContainer(appendTo func([]byte, []JSONMember) ([]byte, error), from, first int) error {
	r.i++
	elementsEnd := len(r.out)
	out, err := appendTo(r.out, r.members[first:])
	if err != nil {
		return err
	}
	r.out, r.members = append(out[:from], out[elementsEnd:]...), r.members[:first]
	return nil
}

func (r *jsonReader) number() error {
	start := r.i
	if r.peek() == '-' {
		r.i++
	}
	n := digitRun(r.s[r.i:])
	if n == 0 || n > 1 && r.s[r.i] == '0' {
		return r.fail("Invalid value.")
	}
	r.i += n
	integer := true
	if r.peek() == '.' {
		integer = false
		if n = digitRun(r.s[r.i+1:]); n == 0 {
			return r.fail("Missing fraction part in number.")
		}
		r.i += 1 + n
	}
	if _, end := scanExponent(r.s, r.i); end != r.i {
		integer, r.i = false, end
	} else if r.peek()|0x20 == 'e' {
		return r.fail("Missing exponent in number.")
	}
	return r.appendNumber(string(r.s[start:r.i]), integer)
}

func (r *jsonReader) appendNumber(s string, integer bool) error {
	if integer {
		if v, err := strconv.ParseInt(s, 10, 64); err == nil {
			r.out = appendJSON64(r.out, JSONInt64, uint64(v))
			return nil
		}
		if v, err := strconv.ParseUint(s, 10, 64); err == nil {
			r.out = appendJSON64(r.out, JSONUint64, v)
			return nil
		}
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return r.fail("Number too big to be stored in double.")
	}
	r.out = appendJSON64(r.out, JSONDouble, math.Float64bits(f))
	return nil
}
