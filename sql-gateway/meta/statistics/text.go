package statistics

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Value reads the first value of a key, or what is left of it where the key was cut off.
func Value(key []byte, ft *tipb.FieldType) datum.Datum {
	d, _, err := datum.Decode(key)
	if err != nil {
		return datum.NewBytes(cutString(key[1:]))
	}
	return d.Of(ft)
}

// Text shows a key of columns of the given types: a value, or several in parentheses. What was cut off is "…". Of strings whose
// collation compares something else than their bytes, that is shown in hexadecimal digits.
func Text(key []byte, types []*tipb.FieldType) string {
	parts := make([]string, 0, len(types))
	for _, ft := range types {
		if len(key) == 0 {
			parts = append(parts, "…")
			break
		}
		rest, err := datum.Skip(key)
		if err != nil {
			parts = append(parts, valueText(Value(key, ft), ft)+"…")
			break
		}
		parts, key = append(parts, valueText(Value(key, ft), ft)), rest
	}
	if len(types) == 1 {
		return parts[0]
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

func valueText(d datum.Datum, ft *tipb.FieldType) string {
	switch d.Kind() {
	case datum.Null:
		return "NULL"
	case datum.Bytes:
		return readable(d.Bytes())
	}
	return string(d.AppendText(nil, ft))
}

func readable(s []byte) string {
	text := string(s)
	if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		return fmt.Sprintf("%#x", s)
	}
	return text
}

// cutString is what is left of a string whose key was cut: groups of 8 bytes, each with one more behind it.
func cutString(key []byte) (s []byte) {
	for len(key) > 8 {
		s = append(s, key[:8]...)
		key = key[9:]
	}
	s = append(s, key...)
	for len(s) > 0 && !utf8.Valid(s) && len(s)%8 < 4 { // in the middle of a character
		s = s[:len(s)-1]
	}
	return s
}
