package value

import (
	"encoding/binary"
	"math"
)

// JSONNode is a value inside a binary JSON document. It aliases the document, so reading one needs no memory.
//
// Invariant: the value has passed ValidateJSON. The methods thus discard the errors of jsonValue, which only corruption causes.
type JSONNode struct{ v jsonValue }

// ReadJSON validates a document and returns its root.
func ReadJSON(bin []byte) (JSONNode, error) {
	if err := ValidateJSON(bin); err != nil {
		return JSONNode{}, err
	}
	v, err := openJSON(bin)
	return JSONNode{v}, err
}

// Type returns the value's type byte.
func (n JSONNode) Type() byte { return n.v.typeByte() }

// IsArray reports whether the value is an array.
func (n JSONNode) IsArray() bool { return n.v.typ == JSONArray }

// IsObject reports whether the value is an object.
func (n JSONNode) IsObject() bool { return n.v.typ == JSONObject }

// IsNull reports whether the value is JSON's null.
func (n JSONNode) IsNull() bool { return n.v.typ == JSONLiteral && n.v.data[0] == jsonNull }

// Len returns the number of elements of a container, and 0 for a scalar.
func (n JSONNode) Len() int {
	if !n.v.isContainer() {
		return 0
	}
	return int(binary.LittleEndian.Uint32(n.v.data))
}

// At returns element i of a container.
func (n JSONNode) At(i int) JSONNode {
	e, _ := n.v.at(i, n.Len())
	return JSONNode{e}
}

// Key returns key i of an object. The keys are in byte order.
func (n JSONNode) Key(i int) []byte {
	key, _ := n.v.key(i)
	return key
}

// Member returns the value of a key. ok is false if n is not an object with that key.
func (n JSONNode) Member(key []byte) (_ JSONNode, ok bool) {
	e, ok, _ := n.v.member(key)
	return JSONNode{e}, ok
}

// Text returns the content of a string.
func (n JSONNode) Text() []byte {
	text, _ := n.v.text()
	return text
}

// Number returns the double that is nearest to a number. ok is false for other values.
func (n JSONNode) Number() (_ float64, ok bool) {
	switch bits, _ := n.v.u64(); n.Type() {
	case JSONInt64:
		return float64(int64(bits)), true
	case JSONUint64:
		return float64(bits), true
	case JSONDouble: // a decimal begins with its nearest double
		return math.Float64frombits(bits), true
	}
	return 0, false
}

func (n JSONNode) body() []byte {
	body, _ := n.v.body()
	return body
}

// Size returns the number of bytes that AppendDocument appends.
func (n JSONNode) Size() int { return 1 + len(n.body()) }

// ID identifies the value among those of its document.
func (n JSONNode) ID() int { return n.v.id() }

// id identifies a value by the distance from its first byte to the end of the document's buffer.
func (v jsonValue) id() int { return cap(v.data) }

// AppendDocument appends the value as a document of its own.
func (n JSONNode) AppendDocument(dst []byte) []byte {
	return append(append(dst, n.Type()), n.body()...)
}

// AppendText is AppendJSONText for the value.
func (n JSONNode) AppendText(dst []byte) ([]byte, error) {
	pr := jsonPrinter{budget: math.MaxInt}
	return pr.appendText(dst, n.v, 1)
}

// Equals reports whether CompareJSON finds two values equal.
func (n JSONNode) Equals(o JSONNode) bool {
	c := jsonComparer{budget: math.MaxInt}
	order, _ := c.compare(n.v, o.v, 1)
	return order == 0
}
