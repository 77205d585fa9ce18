package value

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
)

// AppendJSONGroupKey appends a key that is the same for JSON values that CompareJSON finds equal, such as [1] and [1.0]. Keys have
// no order and are not stored. A corrupt value gets a key that only identical bytes share.
func AppendJSONGroupKey(dst, bin []byte) []byte {
	if v, err := openJSON(bin); err == nil {
		k := jsonGroupKey{out: dst, budget: len(bin)}
		if k.append(v, 1) == nil {
			return k.out
		}
	}
	return append(append(dst, math.MaxUint8), bin...)
}

// jsonGroupKey builds a key. The budget bounds the elements visited, because those of a corrupt value may overlap.
type jsonGroupKey struct {
	out    []byte
	budget int
}

func (k *jsonGroupKey) append(v jsonValue, depth int) error {
	k.out = append(k.out, byte(v.rank()))
	switch v.typ {
	case JSONArray, JSONObject:
		return k.appendContainer(v, depth)
	case JSONLiteral:
		k.out = append(k.out, v.data[0])
		return nil
	case JSONString:
		text, err := v.text()
		k.appendBytes(text)
		return err
	case JSONOpaque:
		_, data, err := v.opaque()
		k.appendBytes(data)
		return err
	}
	bits, err := v.u64()
	if err != nil {
		return err
	}
	switch v.typ {
	case JSONInt64, JSONUint64, JSONDouble, jsonDecimal:
		k.out = append(v.appendCanonicalNumber(k.out, bits), ';')
	case JSONDuration:
		k.out = binary.LittleEndian.AppendUint64(k.out, bits)
	default:
		k.out = binary.LittleEndian.AppendUint64(k.out, uint64(TimeFromChunk(bits)))
	}
	return nil
}

func (k *jsonGroupKey) appendBytes(b []byte) {
	k.out = append(binary.AppendUvarint(k.out, uint64(len(b))), b...)
}

func (k *jsonGroupKey) appendContainer(v jsonValue, depth int) error {
	if depth > MaxJSONDepth {
		return errJSONDepth
	}
	n, err := v.count()
	if err != nil {
		return err
	}
	if k.budget -= n; k.budget < 0 {
		return errCorruptJSON
	}
	k.out = binary.AppendUvarint(k.out, uint64(n))
	for i := range n {
		if v.typ == JSONObject {
			name, err := v.key(i)
			if err != nil {
				return err
			}
			k.appendBytes(name)
		}
		element, err := v.at(i, n)
		if err != nil {
			return err
		}
		if err := k.append(element, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// appendCanonicalNumber appends a number in decimal notation without trailing zeros in its fraction.
func (v jsonValue) appendCanonicalNumber(dst []byte, bits uint64) []byte {
	switch f := math.Float64frombits(bits); {
	case v.typ == JSONInt64:
		return strconv.AppendInt(dst, int64(bits), 10)
	case v.typ == JSONUint64:
		return strconv.AppendUint(dst, bits, 10)
	case f == 0:
		return append(dst, '0')
	case v.typ == jsonDecimal:
		digits := []byte(v.decimal().String())
		if bytes.ContainsRune(digits, '.') {
			digits = bytes.TrimSuffix(bytes.TrimRight(digits, "0"), []byte("."))
		}
		return append(dst, digits...)
	case f == math.Trunc(f) && math.Abs(f) < 1<<64: // compared exactly with integers
		return strconv.AppendFloat(dst, f, 'f', 0, 64)
	default:
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
}
