package statistics

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Value decodes the first value of a key. If the key was truncated within that value, it returns the remaining string prefix.
func Value(key []byte, ft *tipb.FieldType) datum.Datum {
	d, _, err := datum.Decode(key)
	if err != nil {
		if datum.IsDescending(key) {
			key = slices.Clone(key)
			datum.Invert(key)
		}
		return datum.NewBytes(decodeTruncatedString(key[1:]))
	}
	return d.Of(ft)
}

// Text formats a key with the given column types as one value, or as several in parentheses. A truncated part is shown as "…". A
// string is shown as its collation sort key, in hexadecimal if that is not printable.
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

// decodeTruncatedString decodes a truncated string in memcomparable encoding: groups of 8 bytes, each followed by a marker byte.
func decodeTruncatedString(key []byte) (s []byte) {
	for len(key) > 8 {
		s = append(s, key[:8]...)
		key = key[9:]
	}
	s = append(s, key...)
	for len(s) > 0 && !utf8.Valid(s) && len(s)%8 < 4 { // truncated within a character
		s = s[:len(s)-1]
	}
	return s
}
