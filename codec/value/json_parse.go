package value

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"sync"
	"unsafe"
)

// ParseJSON parses JSON text into the binary form, including the leading type byte. Nesting is limited to MaxJSONDepth, and the
// result to MaxResultBytes. Numbers without a fraction or exponent become integers if they fit in 64 bits. Syntax errors have the
// code CodeInvalidJSONText.
func ParseJSON(text []byte) ([]byte, error) { return AppendParsedJSON(nil, text, nil) }

// budgetInterval is the number of bytes that a reader parses between two calls of Budget.Spend.
const budgetInterval = 64 << 10

// AppendParsedJSON appends the result of ParseJSON. Beside that, it needs at most as much memory again.
func AppendParsedJSON(dst, text []byte, budget *Budget) ([]byte, error) {
	return appendJSONOfText(dst, text, budget, (*jsonReader).document)
}

// CheckJSON returns the error that ParseJSON finds in a text, whatever its size, without converting it.
func CheckJSON(text []byte, budget *Budget) error {
	r := jsonReaders.Get().(*jsonReader)
	defer r.recycle()
	r.s, r.measuring, r.budget = text, true, budget
	_, err := r.document()
	return err
}

// appendJSONOfText appends the value that read finds at the start of text. A long text is measured first, so that no buffer grows.
func appendJSONOfText(dst, text []byte, budget *Budget, read func(*jsonReader) (byte, error)) ([]byte, error) {
	r := jsonReaders.Get().(*jsonReader)
	defer r.recycle()
	if r.s = text; len(text) <= jsonReaderMaxPooledBytes {
		typ, err := read(r)
		if err != nil {
			return dst, err
		}
		return append(append(slices.Grow(dst, 1+len(r.out)), typ), r.out...), nil
	}
	r.measuring, r.budget = true, budget
	typ, err := read(r)
	size := 1 + r.measured.bytes + len(r.out)
	if err == nil && size > MaxResultBytes {
		err = errJSONTooLarge
	}
	if err != nil {
		return dst, err
	}
	working := r.measured.entries.most*jsonValueEntry + r.measured.members.most*int(unsafe.Sizeof(parsedMember{}))
	if budget != nil && !budget.Reserve(size+working) {
		return dst, errOverBudget
	}
	large := jsonReader{
		jsonParser: jsonParser{s: text}, budget: budget, out: append(slices.Grow(dst, size), typ),
		entries: make([]byte, 0, r.measured.entries.most*jsonValueEntry), members: make([]parsedMember, 0, r.measured.members.most),
	}
	if _, err := read(&large); err != nil {
		return dst, err
	}
	return large.out, nil
}

// jsonReader converts JSON text to the binary form. It appends each value to out, without the type byte. When a container ends, its
// encoding replaces those of its elements.
type jsonReader struct {
	jsonParser
	budget  *Budget
	spent   int // the bytes of the text that budget has counted
	out     []byte
	entries []byte         // the value entries of the open arrays, with offsets from their first elements
	members []parsedMember // of the open objects
	scratch []byte         // the members of the object that is being sorted
	// While measuring is set, elements are counted and dropped. Duplicate keys count too, so the numbers are upper bounds.
	measuring bool
	measured  struct {
		bytes            int
		entries, members highWaterMark
	}
}

// parsedMember locates a key, and the value after it, among the bytes of its object.
type parsedMember struct {
	at, size uint32
	keyLen   uint16
	typ      byte
}

type highWaterMark struct{ now, most int }

func (m *highWaterMark) add(n int) {
	m.now += n
	m.most = max(m.most, m.now)
}

var jsonReaders = sync.Pool{New: func() any { return new(jsonReader) }}

// jsonReaderMaxPooledBytes is the largest buffer that a pooled reader retains.
const jsonReaderMaxPooledBytes = 1 << 16

func (r *jsonReader) recycle() {
	if max(cap(r.out), cap(r.entries), cap(r.scratch)) > jsonReaderMaxPooledBytes || cap(r.members) > jsonReaderMaxPooledBytes/16 {
		return
	}
	*r = jsonReader{out: r.out[:0], entries: r.entries[:0], members: r.members[:0], scratch: r.scratch}
	jsonReaders.Put(r)
}

func (r *jsonReader) document() (typ byte, err error) {
	r.space()
	if typ, err = r.value(1); err != nil {
		return 0, err
	}
	if r.space(); r.i != len(r.s) {
		return 0, r.fail("The document root must not be followed by other values.")
	}
	return typ, nil
}

func (r *jsonReader) value(depth int) (typ byte, err error) {
	if depth > MaxJSONDepth {
		return 0, errJSONDepth
	}
	if steps := r.i - r.spent; steps >= budgetInterval {
		if r.spent = r.i; r.budget != nil && !r.budget.Spend(steps) {
			return 0, errOverBudget
		}
	}
	switch c := r.peek(); {
	case r.i >= len(r.s):
		return 0, r.fail("The document is empty.")
	case c == '{':
		return JSONObject, r.object(depth)
	case c == '[':
		return JSONArray, r.array(depth)
	case c == '"':
		s, err := r.str()
		r.out = binary.AppendUvarint(r.out, uint64(len(s)))
		r.appendText(s)
		return JSONString, err
	case c == '-' || isDigit(c):
		return r.number()
	case r.word("null"):
		r.out = append(r.out, jsonNull)
	case r.word("true"):
		r.out = append(r.out, jsonTrue)
	case r.word("false"):
		r.out = append(r.out, jsonFalse)
	default:
		return 0, r.fail("Invalid value.")
	}
	return JSONLiteral, nil
}

func (r *jsonReader) appendText(s []byte) {
	if r.measuring {
		r.measured.bytes += len(s)
	} else {
		r.out = append(r.out, s...)
	}
}

// measure counts and drops out[from:], and counts the bytes of its entry.
func (r *jsonReader) measure(from, entry int) {
	r.measured.bytes += len(r.out) - from + entry
	r.out = r.out[:from]
}

func (r *jsonReader) array(depth int) error {
	from, n := len(r.out), 0
	r.i++
	for r.space(); r.peek() != ']'; r.space() {
		if n++; n > 1 {
			if r.peek() != ',' {
				return r.fail("Missing a comma or ']' after an array element.")
			}
			r.i++
			r.space()
		}
		if err := r.element(from, depth); err != nil {
			return err
		}
	}
	if r.i++; r.measuring {
		r.measure(from, jsonHeader)
		r.measured.entries.add(-n)
	} else {
		r.endArray(from, n)
	}
	return nil
}

// element parses one value of the array that begins at out[from].
func (r *jsonReader) element(from, depth int) error {
	at := len(r.out)
	typ, err := r.value(depth + 1)
	if err != nil {
		return err
	}
	word := uint32(at - from)
	if typ == JSONLiteral {
		word, r.out = uint32(r.out[at]), r.out[:at]
	}
	if r.measuring {
		r.measure(at, jsonValueEntry)
		r.measured.entries.add(1)
	} else {
		r.entries = binary.LittleEndian.AppendUint32(append(r.entries, typ), word)
	}
	return nil
}

// endArray inserts the header and the last n entries before the elements, which are out[from:].
func (r *jsonReader) endArray(from, n int) {
	first, end, front := len(r.entries)-n*jsonValueEntry, len(r.out), jsonHeader+n*jsonValueEntry
	r.out = slices.Grow(r.out, front)[:end+front]
	array := r.out[from:]
	copy(array[front:], r.out[from:end])
	binary.LittleEndian.PutUint32(array, uint32(n))
	binary.LittleEndian.PutUint32(array[4:], uint32(len(array)))
	copy(array[jsonHeader:], r.entries[first:])
	for e := array[jsonHeader:front]; len(e) > 0; e = e[jsonValueEntry:] {
		if e[0] != JSONLiteral {
			binary.LittleEndian.PutUint32(e[1:], binary.LittleEndian.Uint32(e[1:])+uint32(front))
		}
	}
	r.entries = r.entries[:first]
}

func (r *jsonReader) object(depth int) error {
	from, n := len(r.out), 0
	r.i++
	for r.space(); r.peek() != '}'; r.space() {
		if n++; n > 1 {
			if r.peek() != ',' {
				return r.fail("Missing a comma or '}' after an object member.")
			}
			r.i++
			r.space()
		}
		if err := r.member(from, depth); err != nil {
			return err
		}
	}
	if r.i++; !r.measuring {
		return r.endObject(from, n)
	}
	r.measure(from, jsonHeader)
	r.measured.members.add(-n)
	return nil
}

// member parses one member of the object that begins at out[from].
func (r *jsonReader) member(from, depth int) error {
	if r.peek() != '"' {
		return r.fail("Missing a name for object member.")
	}
	key, err := r.str()
	if err != nil {
		return err
	}
	if len(key) > math.MaxUint16 {
		return errJSONKeyTooBig
	}
	if r.space(); r.peek() != ':' {
		return r.fail("Missing a colon after a name of object member.")
	}
	r.i++
	r.space()
	at := len(r.out)
	r.appendText(key)
	typ, err := r.value(depth + 1)
	if r.measuring {
		r.measure(at, jsonKeyEntry+jsonValueEntry)
		r.measured.members.add(1)
	} else {
		m := parsedMember{at: uint32(at - from), size: uint32(len(r.out) - at), keyLen: uint16(len(key)), typ: typ}
		r.members = append(r.members, m)
	}
	return err
}

// endObject replaces the last n members, whose bytes are out[from:], with their object. Of equal keys the last one counts.
func (r *jsonReader) endObject(from, n int) error {
	first := len(r.members) - n
	members, data := r.members[first:], append(r.scratch[:0], r.out[from:]...)
	key := func(m parsedMember) []byte { return data[m.at:][:m.keyLen] }
	slices.SortFunc(members, func(a, b parsedMember) int { return cmp.Or(bytes.Compare(key(a), key(b)), cmp.Compare(b.at, a.at)) })
	members = slices.CompactFunc(members, func(a, b parsedMember) bool { return bytes.Equal(key(a), key(b)) })
	w := JSONWriter{out: r.out[:from], limit: math.MaxInt}
	w.Object(len(members), func(i int) []byte { return key(members[i]) }, func(i int) byte {
		m := members[i]
		return w.raw(m.typ, data[m.at:][m.keyLen:m.size])
	})
	r.out, r.members, r.scratch = w.out, r.members[:first], data
	return w.err
}

func (r *jsonReader) number() (typ byte, err error) {
	start := r.i
	if r.peek() == '-' {
		r.i++
	}
	n := digitRun(r.s[r.i:])
	if n == 0 || n > 1 && r.s[r.i] == '0' {
		return 0, r.fail("Invalid value.")
	}
	r.i += n
	integer := true
	if r.peek() == '.' {
		integer = false
		if n = digitRun(r.s[r.i+1:]); n == 0 {
			return 0, r.fail("Missing fraction part in number.")
		}
		r.i += 1 + n
	}
	if _, end := scanExponent(r.s, r.i); end != r.i {
		integer, r.i = false, end
	} else if r.peek()|0x20 == 'e' {
		return 0, r.fail("Missing exponent in number.")
	}
	return r.appendNumber(string(r.s[start:r.i]), integer)
}

// parsedIntegerType returns the type of an integer in JSON text. As in MySQL, it is unsigned if it needs more than 32 bits.
func parsedIntegerType(v int64) byte {
	if v > math.MaxUint32 {
		return JSONUint64
	}
	return JSONInt64
}

func (r *jsonReader) appendNumber(s string, integer bool) (typ byte, err error) {
	if integer {
		if v, err := strconv.ParseInt(s, 10, 64); err == nil {
			r.out = binary.LittleEndian.AppendUint64(r.out, uint64(v))
			return parsedIntegerType(v), nil
		}
		if v, err := strconv.ParseUint(s, 10, 64); err == nil {
			r.out = binary.LittleEndian.AppendUint64(r.out, v)
			return JSONUint64, nil
		}
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, r.fail("Number too big to be stored in double.")
	}
	r.out = binary.LittleEndian.AppendUint64(r.out, math.Float64bits(f))
	return JSONDouble, nil
}
