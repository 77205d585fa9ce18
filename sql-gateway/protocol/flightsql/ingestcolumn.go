package flightsql

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/internal/files/tabular"
)

// INSERT rounds, truncates and reinterprets some values without a warning, even in strict mode. An ingestion cannot return
// warnings either, so it refuses these values. The server refuses those that are out of range or malformed.

// targetColumn is a column of the table that an ingestion fills.
type targetColumn struct {
	// sqlType is as SHOW COLUMNS gives it, and name is its first word.
	sqlType, name string
	// length and scale are the arguments of the type, or -1.
	length, scale int
	// unit is 10 to the power of the scale, or 1.
	unit *big.Rat
}

func parseTargetColumn(sqlType string) targetColumn {
	words := strings.FieldsFunc(sqlType, func(r rune) bool { return strings.ContainsRune(" (),", r) })
	words = append(words, "", "", "")
	argument := func(word string) int {
		if n, err := strconv.Atoi(word); err == nil {
			return n
		}
		return -1
	}
	c := targetColumn{sqlType: sqlType, name: words[0], length: argument(words[1]), scale: argument(words[2])}
	c.unit = new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(c.scale, 0))), nil))
	return c
}

// argument returns what INSERT needs to store v, a result of valueOf for the type from. ok is false if the column would change it.
func (c *targetColumn) argument(v any, from arrow.Type) (_ any, ok bool) {
	if v == nil {
		return nil, true
	}
	switch c.name {
	case "tinyint", "smallint", "mediumint", "int", "bigint":
		return v, arrow.IsInteger(from) || c.holdsNumber(textOf(v))
	case "decimal":
		text := textOf(v)
		return text, arrow.IsInteger(from) || c.holdsNumber(text)
	case "float", "double":
		if c.scale < 0 && (from == arrow.FLOAT32 || from == arrow.FLOAT16 || from == arrow.FLOAT64 && c.name == "double") {
			return v, true
		}
		return v, c.holdsFloat(textOf(v))
	case "bit", "year":
		if _, isBytes := v.([]byte); isBytes && c.name == "bit" {
			return v, true
		}
		n, valid := parseNumber(textOf(v))
		if !valid || !n.IsInt() || !n.Num().IsUint64() {
			return nil, false
		}
		return n.Num().Uint64(), c.name == "bit" || n.Sign() == 0 || n.Num().Uint64() > 99
	case "date", "datetime", "timestamp", "time":
		text := textOf(v)
		return text, c.holdsTime(text)
	}
	if _, isFloat := v.(float32); isFloat || c.name == "enum" || c.name == "set" { // the driver would widen it; a number is an index
		v = textOf(v)
	}
	return v, c.holdsText(v)
}

// textOf formats a result of valueOf. A float has its shortest form.
func textOf(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case []byte:
		return string(v)
	case bool:
		if v {
			return "1"
		}
		return "0"
	}
	return fmt.Sprint(v)
}

// parseNumber parses a decimal number. It bounds the length and the exponent, on which the cost depends.
func parseNumber(text string) (*big.Rat, bool) {
	const lengthMax, exponentMax = 400, len("e-308")
	text = strings.TrimSpace(text)
	at := strings.IndexAny(text, "eE")
	if len(text) > lengthMax || at >= 0 && len(text)-at > exponentMax || strings.Trim(text, "0123456789+-.eE") != "" {
		return nil, false
	}
	return new(big.Rat).SetString(text)
}

// holdsNumber reports whether text is a number that needs no rounding to the column's scale.
func (c *targetColumn) holdsNumber(text string) bool {
	n, ok := parseNumber(text)
	return ok && n.Mul(n, c.unit).IsInt()
}

// holdsFloat reports whether text is a number that equals the nearest float of the column, or the shortest form of that float.
func (c *targetColumn) holdsFloat(text string) bool {
	bits := 64
	if c.name == "float" {
		bits = 32
	}
	n, ok := parseNumber(text)
	f, err := strconv.ParseFloat(strings.TrimSpace(text), bits)
	if !ok || err != nil || c.scale >= 0 && !c.holdsNumber(text) {
		return false
	}
	shortest, ok := parseNumber(strconv.FormatFloat(f, 'g', -1, bits))
	if ok && n.Cmp(shortest) == 0 || n.Cmp(new(big.Rat).SetFloat64(f)) == 0 {
		return true
	}
	wide, err := strconv.ParseFloat(strings.TrimSpace(text), 64) // a FLOAT that was widened
	return err == nil && wide == f && text == strconv.FormatFloat(wide, 'g', -1, 64) && bits == 32
}

// holdsTime reports whether text is a date or time in ISO 8601 format whose every part the column keeps.
func (c *targetColumn) holdsTime(text string) bool {
	const digits = "0123456789"
	clock := text
	hasDate := len(text) >= len(dateLayout) && text[4] == '-' && text[7] == '-' && strings.Trim(text[:4], digits) == ""
	if hasDate {
		clock = strings.TrimLeft(text[len(dateLayout):], " T")
	}
	_, fraction, _ := strings.Cut(clock, ".")
	fraction = fraction[:len(fraction)-len(strings.TrimLeft(fraction, digits))]
	switch {
	case hasDate == (c.name == "time"), clock != "" && !strings.Contains(clock, ":"), text == "":
		return false
	case c.name == "date":
		return strings.Trim(clock, "0:.") == ""
	}
	return len(strings.TrimRight(fraction, "0")) <= max(c.length, 0)
}

// holdsText reports whether a column of any other type keeps v.
func (c *targetColumn) holdsText(v any) bool {
	switch c.name {
	case "enum", "set": // digits that are no member are an index
		text := strings.TrimSpace(textOf(v))
		digits := strings.TrimPrefix(text, "+")
		return digits == "" || strings.Trim(digits, "0123456789") != "" || strings.Contains(c.sqlType, "'"+text+"'")
	case "char":
		return !strings.HasSuffix(textOf(v), " ")
	case "varchar": // excess spaces are dropped
		text := textOf(v)
		return len(text) <= c.length || !strings.HasSuffix(text, " ") || utf8.RuneCountInString(text) <= c.length
	case "binary":
		return len(textOf(v)) >= c.length
	case "json":
		return !tabular.JSONColumnChanges([]byte(textOf(v)))
	}
	return true
}
