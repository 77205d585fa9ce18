package mysqlimport

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A JSON column can hold decimals, dates, times and binary strings. Parsing its text would round the decimals and turn the others
// into strings, so such a document is copied as an expression that builds it. Only binary strings stay text: they print with the
// type of the column that they came from, as in "base64:type15:AP8=", which no expression reproduces.
//
// A decimal is recognized by digits that no double prints. The other types print like strings, but JSON_SEARCH finds only true
// strings.

// stringPatterns are LIKE patterns that together match the text of all dates, times and binary strings.
var stringPatterns = []string{"____-__-__", "%:%:%"}

// stringSearches returns an expression for each of stringPatterns, which lists the paths of the matching strings in a column.
func stringSearches(column string) []string {
	out := make([]string, len(stringPatterns))
	for i, pattern := range stringPatterns {
		out[i] = "JSON_SEARCH(" + column + ", 'all', '" + pattern + "')"
	}
	return out
}

// typedJSON returns an expression for a document, or "" if its text will do. found holds the results of stringSearches. hasBinary
// reports whether the document has a binary string.
func typedJSON(text []byte, found []sql.RawBytes) (expr string, hasBinary bool, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var document any
	if err := d.Decode(&document); err != nil {
		return "", false, err
	}
	for _, result := range found {
		if len(result) == 0 {
			continue
		}
		if result[0] != '[' { // a single path is not wrapped in an array
			result = slices.Concat([]byte("["), result, []byte("]"))
		}
		var paths []string
		if err := json.Unmarshal(result, &paths); err != nil {
			return "", false, err
		}
		for _, path := range paths {
			var ok bool
			if document, ok = markString(document, strings.TrimPrefix(path, "$")); !ok {
				return "", false, fmt.Errorf("cannot follow the JSON path %s", path)
			}
		}
	}
	typed := false
	visitScalars(document, func(v any) {
		switch v := v.(type) {
		case json.Number:
			typed = typed || decimalExpr(v.String()) != ""
		case string:
			typed, hasBinary = typed || temporalExpr(v) != "", hasBinary || strings.HasPrefix(v, "base64:type")
		}
	})
	if typed {
		expr = "CAST(" + jsonExpr(document) + " AS JSON)"
	}
	return expr, hasBinary, nil
}

// trueString is a string of a document that is known not to be the text of another type.
type trueString string

// markString converts the string at path, such as .a."b c"[1], to a trueString. It returns the changed value.
func markString(v any, path string) (_ any, ok bool) {
	switch v := v.(type) {
	case string:
		return trueString(v), path == ""
	case trueString:
		return v, path == ""
	case []any:
		index, rest, _ := strings.Cut(strings.TrimPrefix(path, "["), "]")
		i, err := strconv.Atoi(index)
		if err == nil && i >= 0 && i < len(v) {
			v[i], ok = markString(v[i], rest)
		}
	case map[string]any:
		path = strings.TrimPrefix(path, ".")
		end := strings.IndexAny(path+".", ".[")
		key := path[:end]
		if strings.HasPrefix(path, `"`) {
			d := json.NewDecoder(strings.NewReader(path))
			if d.Decode(&key) != nil {
				return v, false
			}
			end = int(d.InputOffset())
		}
		v[key], ok = markString(v[key], path[end:])
	}
	return v, ok
}

func visitScalars(v any, visit func(any)) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			visitScalars(element, visit)
		}
	case map[string]any:
		for _, member := range v {
			visitScalars(member, visit)
		}
	default:
		visit(v)
	}
}

// jsonExpr returns an expression for a value, as an argument of JSON_ARRAY.
func jsonExpr(v any) string {
	var args []string
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			args = append(args, jsonExpr(element))
		}
		return "JSON_ARRAY(" + strings.Join(args, ",") + ")"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			args = append(args, quoteText(key), jsonExpr(v[key]))
		}
		return "JSON_OBJECT(" + strings.Join(args, ",") + ")"
	case json.Number:
		if expr := decimalExpr(v.String()); expr != "" {
			return expr
		}
		return "CAST('" + v.String() + "' AS JSON)"
	case trueString:
		return quoteText(string(v))
	case string:
		if expr := temporalExpr(v); expr != "" {
			return expr
		}
		return quoteText(v)
	case bool:
		return "CAST('" + strconv.FormatBool(v) + "' AS JSON)"
	}
	return "NULL"
}

// decimalExpr returns an expression for a number that would print differently after parsing, and "" for any other.
func decimalExpr(number string) string {
	if strings.ContainsAny(number, "eE") { // decimals print without an exponent
		return ""
	}
	whole, fraction, _ := strings.Cut(number, ".")
	if fraction == "" {
		if n, ok := new(big.Int).SetString(whole, 10); len(whole) < 19 || !ok || n.IsInt64() || n.IsUint64() {
			return ""
		}
	} else if f, err := strconv.ParseFloat(number, 64); err == nil {
		shortest := strconv.FormatFloat(f, 'f', -1, 64)
		if number == shortest && f != 0 && max(f, -f) >= 1e-15 || number == shortest+".0" && max(f, -f) < 1e15 {
			return "" // outside this range a double prints with an exponent
		}
	}
	digits := len(strings.TrimLeft(whole, "-0")) + len(fraction)
	return fmt.Sprintf("CAST('%s' AS DECIMAL(%d,%d))", number, digits, len(fraction))
}

// temporalExpr returns an expression for the date or time that prints as s, and "" if there is none.
func temporalExpr(s string) string {
	if len(s) < len(time.DateOnly) || len(s) > len(time.DateTime+".000000") {
		return ""
	}
	shape := strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return '0'
		}
		return r
	}, s)
	switch shape {
	case "0000-00-00":
		return "CAST('" + s + "' AS DATE)"
	case "0000-00-00 00:00:00.000000":
		return "CAST('" + s + "' AS DATETIME(6))"
	case "00:00:00.000000", "000:00:00.000000", "-00:00:00.000000", "-000:00:00.000000":
		return "CAST('" + s + "' AS TIME(6))"
	}
	return ""
}
