package value

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// MaxResultBytes bounds a document that is parsed or computed, and the strings of one batch of an expression.
const MaxResultBytes = 256 << 20

var (
	errJSONTooLarge  = Errorf(CodeMemoryQuota, "a JSON document exceeds %d bytes", MaxResultBytes)
	errJSONKeyTooBig = Errorf(CodeJSONKeyTooBig, "The JSON object contains a key name that is too long.")
)

// JSONWriter lays out a document in place; see jsonValue. Each method appends a value without its type byte, and returns that
// byte. After the first error, which BuildJSON returns, the writer appends nothing.
type JSONWriter struct {
	out   []byte
	limit int // of len(out)
	err   error
}

// BuildJSON appends the document whose root is written by root. size is an estimate of its bytes.
func BuildJSON(dst []byte, size int, root func(*JSONWriter) byte) ([]byte, error) {
	w := JSONWriter{out: append(slices.Grow(dst, min(size, MaxResultBytes)), 0), limit: len(dst) + MaxResultBytes}
	typ := root(&w)
	if w.err != nil {
		return dst, w.err
	}
	w.out[len(dst)] = typ
	return w.out, nil
}

// fits reports whether n more bytes may be appended.
func (w *JSONWriter) fits(n int) bool {
	if n > w.limit-len(w.out) {
		w.err = cmp.Or[error](w.err, errJSONTooLarge)
	}
	return w.err == nil
}

func (w *JSONWriter) raw(typ byte, body []byte) byte {
	if w.fits(len(body)) {
		w.out = append(w.out, body...)
	}
	return typ
}

// Copy writes a value of another document.
func (w *JSONWriter) Copy(n JSONNode) byte { return w.raw(n.Type(), n.body()) }

// Text writes a string of valid UTF-8.
func (w *JSONWriter) Text(s []byte) byte {
	var length [binary.MaxVarintLen64]byte
	return w.raw(w.raw(JSONString, binary.AppendUvarint(length[:0], uint64(len(s)))), s)
}

// Double writes a number.
func (w *JSONWriter) Double(x float64) byte {
	var bits [8]byte
	return w.raw(JSONDouble, binary.LittleEndian.AppendUint64(bits[:0], math.Float64bits(x)))
}

// Array writes an array. It calls element for 0 to n-1 in turn, which must write one value.
func (w *JSONWriter) Array(n int, element func(i int) byte) byte {
	return w.container(JSONArray, 0, n, nil, element)
}

// Object is Array for an object. Its keys must be distinct and in byte order.
func (w *JSONWriter) Object(n int, key func(i int) []byte, element func(i int) byte) byte {
	return w.container(JSONObject, n, n, key, element)
}

func (w *JSONWriter) container(typ byte, keys, n int, key func(int) []byte, element func(int) byte) byte {
	start, entries := len(w.out), jsonHeader+keys*jsonKeyEntry
	if !w.fits(entries + n*jsonValueEntry) {
		return typ
	}
	w.out = append(w.out, make([]byte, entries+n*jsonValueEntry)...)
	for i := range keys {
		k, entry := key(i), w.out[start+jsonHeader+i*jsonKeyEntry:]
		if len(k) > math.MaxUint16 {
			w.err = cmp.Or[error](w.err, errJSONKeyTooBig)
		}
		binary.LittleEndian.PutUint32(entry, uint32(len(w.out)-start))
		binary.LittleEndian.PutUint16(entry[4:], uint16(len(k)))
		w.raw(typ, k)
	}
	for i := 0; i < n && w.err == nil; i++ {
		at := len(w.out)
		elemType := element(i)
		entry := w.out[start+entries+i*jsonValueEntry:]
		if entry[0] = elemType; elemType == JSONLiteral && w.err == nil {
			entry[1], w.out = w.out[at], w.out[:at]
		} else {
			binary.LittleEndian.PutUint32(entry[1:], uint32(at-start))
		}
	}
	binary.LittleEndian.PutUint32(w.out[start:], uint32(n))
	binary.LittleEndian.PutUint32(w.out[start+4:], uint32(len(w.out)-start))
	return typ
}
