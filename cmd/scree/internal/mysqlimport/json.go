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

// jsonValue is a value of a document.
type jsonValue struct {
	token json.Token // a scalar, or the opening bracket
	// items are the elements of an array, or the members of an object, in the order of the text.
	items   []*jsonValue
	members map[string]*jsonValue
	// isDecimal is set for a number that is known to be a decimal, and isString for a string that is not the text of another type.
	isDecimal, isString bool
}

// readDocument returns the root of a document, and all its values in the order of tablediff.FromDecimals.
func readDocument(text []byte) (root *jsonValue, values []*jsonValue, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	next := func() (token json.Token) {
		if err == nil {
			token, err = d.Token()
		}
		return token
	}
	containers := map[json.Delim][]*jsonValue{} // in the order of their opening brackets
	var read func() *jsonValue
	read = func() *jsonValue {
		v := &jsonValue{token: next()}
		bracket, ok := v.token.(json.Delim)
		if !ok {
			return v
		}
		if containers[bracket] = append(containers[bracket], v); bracket == '{' {
			v.members = map[string]*jsonValue{}
		}
		for err == nil && d.More() {
			if v.members == nil {
				v.items = append(v.items, read())
				continue
			}
			key, _ := next().(string)
			v.members[key] = read()
			v.items = append(v.items, v.members[key])
		}
		next()
		return v
	}
	root = read()
	for _, v := range slices.Concat(containers['{'], []*jsonValue{{items: []*jsonValue{root}}}, containers['[']) {
		values = append(values, v.items...)
	}
	return root, values, err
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
	root, values, err := readDocument(text)
	var positions []int
	if err = cmp.Or(err, appendList(&positions, found[0])); err != nil {
		return "", false, err
	}
	for _, n := range positions {
		if n < 1 || n > len(values) || !values[n-1].isNumber() {
			return "", false, fmt.Errorf("cannot find the decimal that is value %d of a document", n)
		}
		values[n-1].isDecimal = true
	}
	var paths []string
	for _, result := range found[1:] {
		err = cmp.Or(err, appendList(&paths, result))
	}
	for _, path := range paths {
		if !root.markString(strings.TrimPrefix(path, "$")) {
			return "", false, fmt.Errorf("cannot follow the JSON path %s", path)
		}
	}
	if slices.ContainsFunc(values, func(v *jsonValue) bool { return v.typedExpr() != "" }) {
		expr = "CAST(" + root.expr() + " AS JSON)"
	}
	return expr, slices.ContainsFunc(values, (*jsonValue).isBinary), err
}

// appendList appends the elements of a JSON array, or a single value, as JSON_SEARCH returns it. NULL has none.
func appendList[T any](to *[]T, text []byte) error {
	if !bytes.HasPrefix(text, []byte("[")) {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}
	var list []T
	err := json.Unmarshal(text, &list)
	*to = append(*to, list...)
	return err
}

func (v *jsonValue) isNumber() bool {
	_, ok := v.token.(json.Number)
	return ok
}

func (v *jsonValue) isBinary() bool {
	text, _ := v.token.(string)
	return !v.isString && strings.HasPrefix(text, "base64:type")
}

// markString sets isString at path, such as .a."b c"[1]. It reports whether there is a string. v may be nil.
func (v *jsonValue) markString(path string) bool {
	switch {
	case v == nil:
		return false
	case path == "":
		_, v.isString = v.token.(string)
		return v.isString
	case path[0] == '[':
		index, rest, _ := strings.Cut(path[1:], "]")
		i, err := strconv.Atoi(index)
		return err == nil && i >= 0 && i < len(v.items) && v.items[i].markString(rest)
	case strings.HasPrefix(path, `."`):
		var key string
		d := json.NewDecoder(strings.NewReader(path[1:]))
		return d.Decode(&key) == nil && v.members[key].markString(path[1+d.InputOffset():])
	}
	end := 1 + strings.IndexAny(path[1:]+".", ".[")
	return v.members[path[1:end]].markString(path[end:])
}

// typedExpr returns the expression for a scalar whose text would be parsed as another type, and "" for other values.
func (v *jsonValue) typedExpr() string {
	if text, ok := v.token.(string); ok && !v.isString {
		return temporalExpr(text)
	} else if number, ok := v.token.(json.Number); ok {
		return decimalExpr(number.String(), v.isDecimal)
	}
	return ""
}

// expr returns an expression for the value, as an argument of JSON_ARRAY.
func (v *jsonValue) expr() string {
	var args []string
	switch token := v.token.(type) {
	case nil:
		return "NULL"
	case string:
		return cmp.Or(v.typedExpr(), quoteText(token))
	case json.Number, bool:
		return cmp.Or(v.typedExpr(), fmt.Sprintf("CAST('%v' AS JSON)", token))
	}
	if v.members == nil {
		for _, element := range v.items {
			args = append(args, element.expr())
		}
		return "JSON_ARRAY(" + strings.Join(args, ",") + ")"
	}
	for _, key := range slices.Sorted(maps.Keys(v.members)) {
		args = append(args, quoteText(key), v.members[key].expr())
	}
	return "JSON_OBJECT(" + strings.Join(args, ",") + ")"
}

// decimalExpr returns an expression for a number that is marked as a decimal or would print differently after parsing, and "" for
// any other.
func decimalExpr(number string, marked bool) string {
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
