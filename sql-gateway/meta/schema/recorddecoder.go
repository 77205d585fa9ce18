package schema

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Gateways decode table records at their start and on demand, and encoding/json passes over each byte of one about eight times.
// This decoder needs one pass, because it accepts only the canonical form that json.Marshal writes: no white space, and known
// fields in the order of their declaration. It declines all other input, which is then left to encoding/json.

// valueDecoder decodes the JSON value at the start of b into v, which is zero, and returns the rest of b. If it declines the input,
// ok is false and v is undefined.
type valueDecoder func(b []byte, v reflect.Value) (rest []byte, ok bool)

var (
	plainDecoder   = decoderOf(reflect.TypeFor[Table]())
	guardedDecoder = decoderOf(reflect.TypeFor[guardedTable]())
)

// decodeCanonical decodes a table record in canonical form. It returns nil for other input, and for a table of a later release.
func decodeCanonical(b []byte) *Table {
	if !bytes.HasPrefix(b, []byte(`{"id":"`)) {
		t := new(Table)
		if rest, ok := plainDecoder(b, reflect.ValueOf(t).Elem()); !ok || len(rest) > 0 {
			return nil
		}
		return t
	}
	var g guardedTable
	rest, ok := guardedDecoder(b, reflect.ValueOf(&g).Elem())
	if !ok || len(rest) > 0 || g.Needs == nil || len(unknownProperties(g.Needs)) > 0 {
		return nil
	}
	return g.Table
}

// decoderOf returns the decoder for a type, which must not be recursive.
func decoderOf(t reflect.Type) valueDecoder {
	if t == reflect.TypeFor[Column]() {
		return columnDecoder()
	}
	p := reflect.PointerTo(t)
	if p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return decline
	}
	switch t.Kind() {
	case reflect.Bool:
		return decodeBool
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return decodeInteger
	case reflect.String:
		return decodeString
	case reflect.Pointer:
		elem := decoderOf(t.Elem())
		return nullable(func(b []byte, v reflect.Value) ([]byte, bool) {
			v.Set(reflect.New(t.Elem()))
			return elem(b, v.Elem())
		})
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return nullable(decodeString)
		}
		return nullable(sliceDecoder(t))
	case reflect.Struct:
		return structDecoder(t)
	default:
		return decline
	}
}

// columnDecoder mirrors Column.UnmarshalJSON. It declines the field that this adds, like other unknown ones.
func columnDecoder() valueDecoder {
	fields := structDecoder(reflect.TypeFor[Column]())
	return func(b []byte, v reflect.Value) ([]byte, bool) {
		rest, ok := fields(b, v)
		c, _ := reflect.TypeAssert[*Column](v.Addr())
		c.Type = storedType(c.Type)
		return rest, ok
	}
}

func decline([]byte, reflect.Value) ([]byte, bool) { return nil, false }

// cutText is bytes.CutPrefix for a string.
func cutText(b []byte, prefix string) ([]byte, bool) {
	if len(b) < len(prefix) || string(b[:len(prefix)]) != prefix {
		return b, false
	}
	return b[len(prefix):], true
}

func nullable(decode valueDecoder) valueDecoder {
	return func(b []byte, v reflect.Value) ([]byte, bool) {
		if rest, null := cutText(b, "null"); null {
			return rest, true
		}
		return decode(b, v)
	}
}

func decodeBool(b []byte, v reflect.Value) ([]byte, bool) {
	if rest, ok := cutText(b, "true"); ok {
		v.SetBool(true)
		return rest, true
	}
	return cutText(b, "false")
}

func decodeInteger(b []byte, v reflect.Value) ([]byte, bool) {
	digits, _ := cutText(b, "-")
	rest := digits
	for len(rest) > 0 && rest[0] >= '0' && rest[0] <= '9' {
		rest = rest[1:]
	}
	if len(digits)-len(rest) > 1 && digits[0] == '0' {
		return nil, false
	}
	text := string(b[:len(b)-len(rest)])
	if v.CanInt() {
		n, err := strconv.ParseInt(text, 10, 64)
		v.SetInt(n)
		return rest, err == nil && !v.OverflowInt(n)
	}
	n, err := strconv.ParseUint(text, 10, 64)
	v.SetUint(n)
	return rest, err == nil && !v.OverflowUint(n)
}

// decodeString decodes a string or a byte slice. It leaves escapes, characters beyond ASCII and base64 to encoding/json.
func decodeString(b []byte, v reflect.Value) ([]byte, bool) {
	if len(b) == 0 || b[0] != '"' {
		return nil, false
	}
	plain := v.Kind() == reflect.String
	for i := 1; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"' && plain:
			v.SetString(string(b[1:i]))
			return b[i+1:], true
		case c == '"':
			return b[i+1:], json.Unmarshal(b[:i+1], v.Addr().Interface()) == nil
		case c == '\\':
			plain = false
			i++
		case c < ' ' || c >= utf8.RuneSelf:
			plain = false
		}
	}
	return nil, false
}

func sliceDecoder(t reflect.Type) valueDecoder {
	elem := decoderOf(t.Elem())
	return func(b []byte, v reflect.Value) ([]byte, bool) {
		if rest, empty := cutText(b, "[]"); empty {
			v.Set(reflect.MakeSlice(t, 0, 0))
			return rest, true
		}
		b, more := cutText(b, "[")
		if !more {
			return nil, false
		}
		for n := 0; more; n++ {
			v.Grow(1)
			v.SetLen(n + 1)
			rest, ok := elem(b, v.Index(n))
			if !ok {
				return nil, false
			}
			b, more = cutText(rest, ",")
		}
		return cutText(b, "]")
	}
}

// fieldDecoder decodes one member of a JSON object.
type fieldDecoder struct {
	label  string // the quoted name and a colon
	index  []int
	decode valueDecoder
}

func fieldDecoders(t reflect.Type) (fields []fieldDecoder) {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || f.Anonymous || name == "-" {
			continue
		}
		name = cmp.Or(name, f.Name)
		fields = append(fields, fieldDecoder{`"` + name + `":`, f.Index, decoderOf(f.Type)})
	}
	return fields
}

func structDecoder(t reflect.Type) valueDecoder {
	fields := fieldDecoders(t)
	return func(b []byte, v reflect.Value) ([]byte, bool) {
		b, ok := cutText(b, "{")
		if !ok {
			return nil, false
		}
		for _, f := range fields {
			rest, present := cutText(b, f.label)
			if !present {
				continue
			}
			field, err := v.FieldByIndexErr(f.index)
			if err != nil {
				return nil, false
			}
			if rest, ok = f.decode(rest, field); !ok {
				return nil, false
			}
			if b, ok = cutText(rest, ","); !ok {
				return cutText(b, "}")
			}
		}
		return nil, false
	}
}
