package mysqlimport

import (
	"bytes"
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// A JSON column can hold decimals, dates, times and binary strings. Parsing its text would round the decimals and turn the others
// into strings, so such a document is copied as an expression that builds it. Only binary strings stay text: they print with the
// type of the column that they came from, as in "base64:type15:AP8=", which no expression reproduces.
//
// JSON_TABLE finds the decimals. Without it, they are recognized only by digits that no double prints. The other types print like
// strings, but JSON_SEARCH finds only true strings.

// decimalMark is an exponent that no server prints. It marks the numbers that are known to be decimals.
const decimalMark = "E0"

// markDecimals appends decimalMark to the values of a document that positions, a JSON array of scree_n, lists.
func markDecimals(text, positions []byte) ([]byte, error) {
	if len(positions) == 0 {
		return text, nil
	}
	var list []int
	if err := json.Unmarshal(positions, &list); err != nil {
		return nil, err
	}
	ends, err := numberEnds(text)
	if err != nil {
		return nil, err
	}
	for i, n := range list {
		if n < 1 || n > len(ends) || ends[n-1] < 0 {
			return nil, fmt.Errorf("cannot find the decimal that is value %d of a document", n)
		}
		list[i] = ends[n-1]
	}
	var out []byte
	from := 0
	for _, end := range slices.Sorted(slices.Values(list)) {
		out, from = append(append(out, text[from:end]...), decimalMark...), end
	}
	return append(out, text[from:]...), nil
}

// numberEnds lists the values of a document in the order of tablediff.FromDecimals. It has the offset after a number, and -1 for
// other values.
func numberEnds(text []byte) ([]int, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var objects, arrays [][]int // the values of each, in the order of their opening brackets
	var read func() (int, error)
	read = func() (int, error) {
		token, err := d.Token()
		if _, ok := token.(json.Number); ok {
			return int(d.InputOffset()), nil
		}
		if _, ok := token.(json.Delim); !ok {
			return -1, err
		}
		containers := &arrays
		if token == json.Delim('{') {
			containers = &objects
		}
		at := len(*containers)
		for *containers = append(*containers, nil); d.More(); {
			if containers == &objects {
				if _, err := d.Token(); err != nil { // the key
					return -1, err
				}
			}
			end, err := read()
			if err != nil {
				return -1, err
			}
			(*containers)[at] = append((*containers)[at], end)
		}
		_, err = d.Token()
		return -1, err
	}
	end, err := read()
	return slices.Concat(slices.Concat(objects...), []int{end}, slices.Concat(arrays...)), err
}

// stringPatterns are LIKE patterns that together match the text of all dates, times and binary strings.
var stringPatterns = []string{"____-__-__", "%:%:%"}

// typeSearches returns the expressions that reveal the types in a JSON column. The first lists the positions of the decimals. Each
// of the others lists the paths of the strings that match one of stringPatterns.
func (c column) typeSearches() []string {
	name, out := sqlquote.Identifier(c.Name), []string{"NULL"}
	if c.ListsDecimals {
		out[0] = "(SELECT JSON_ARRAYAGG(scree_n)" + tablediff.FromDecimals(name) + ")"
	}
	for _, pattern := range stringPatterns {
		out = append(out, "JSON_SEARCH("+name+", 'all', '"+pattern+"')")
	}
	return out
}

// typedJSON returns an expression for a document, or "" if its text will do. found holds the results of typeSearches. hasBinary
// reports whether the document has a binary string.
func typedJSON(text []byte, found []sql.RawBytes) (expr string, hasBinary bool, err error) {
	if text, err = markDecimals(text, found[0]); err != nil {
		return "", false, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var document any
	if err := d.Decode(&document); err != nil {
		return "", false, err
	}
	for _, result := range found[1:] {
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
		return cmp.Or(decimalExpr(v.String()), "CAST('"+v.String()+"' AS JSON)")
	case trueString:
		return quoteText(string(v))
	case string:
		return cmp.Or(temporalExpr(v), quoteText(v))
	case bool:
		return "CAST('" + strconv.FormatBool(v) + "' AS JSON)"
	}
	return "NULL"
}

// decimalExpr returns an expression for a number that is marked as a decimal or would print differently after parsing, and "" for
// any other.
func decimalExpr(number string) string {
	number, marked := strings.CutSuffix(number, decimalMark)
	if strings.ContainsAny(number, "eE") { // decimals print without an exponent
		return ""
	}
	whole, fraction, _ := strings.Cut(number, ".")
	switch f, err := strconv.ParseFloat(number, 64); {
	case marked:
	case fraction == "":
		if n, ok := new(big.Int).SetString(whole, 10); len(whole) < 19 || !ok || n.IsInt64() || n.IsUint64() {
			return ""
		}
	case err == nil:
		shortest := strconv.FormatFloat(f, 'f', -1, 64)
		if number == shortest && f != 0 && max(f, -f) >= 1e-15 || number == shortest+".0" && max(f, -f) < 1e15 {
			return "" // outside this range a double prints with an exponent
		}
	}
	digits := max(len(strings.TrimLeft(whole, "-0"))+len(fraction), 1)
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
