package tabular

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// sqlType is a parsed SQL type.
type sqlType struct {
	name string // in upper case, without length and attributes
	// kinds holds the kinds that convert to the type. It is empty for text and for unknown types.
	kinds kinds
	// scale is the number of fractional digits that the type keeps.
	scale int
	// length is the first argument, or 0.
	length int
}

// typeAliases maps synonyms to the usual names of types.
var typeAliases = map[string]string{
	"INT1": "TINYINT", "INT2": "SMALLINT", "INT3": "MEDIUMINT", "MIDDLEINT": "MEDIUMINT", "INT4": "INT", "INT8": "BIGINT",
	"SERIAL": "BIGINT", "FIXED": "DECIMAL", "FLOAT4": "FLOAT", "FLOAT8": "DOUBLE", "CHARACTER": "CHAR", "NCHAR": "CHAR",
}

func (t sqlType) isBinary() bool {
	return strings.HasSuffix(t.name, "BINARY") || strings.HasSuffix(t.name, "BLOB")
}

func parseType(text string) sqlType {
	words := strings.FieldsFunc(strings.ToUpper(text), func(r rune) bool { return strings.ContainsRune(" (),", r) })
	if len(words) == 0 {
		return sqlType{}
	}
	t := sqlType{name: cmp.Or(typeAliases[words[0]], words[0])}
	argument := func(i int) int {
		if i >= len(words) {
			return 0
		}
		return max(smallNumber(words[i]), 0)
	}
	if t.length = argument(1); t.name == "CHAR" && slices.Contains(words, "VARYING") {
		t.name = "VARCHAR"
	}
	switch t.name {
	case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "INTEGER", "BIGINT", "BOOLEAN", "BOOL", "BIT":
		t.kinds = numberKinds | 1<<boolean
	case "YEAR":
		t.kinds = numberKinds
	case "DECIMAL", "DEC", "NUMERIC":
		t.kinds, t.scale = numberKinds|1<<boolean, argument(2)
	case "FLOAT", "DOUBLE", "REAL":
		if t.kinds, t.scale = numberKinds|1<<boolean, math.MaxInt; strings.Contains(text, ",") {
			t.scale = argument(2)
		}
	case "DATE", "TIME", "DATETIME", "TIMESTAMP":
		t.kinds, t.scale = temporalKinds, argument(1)
	case "JSON":
		t.kinds = 1 << nested
	}
	return t
}

// commonType returns the type of a column that two files declare differently, or "" if the values decide.
func commonType(a, b string) string {
	if min(a, b) == "DOUBLE" && max(a, b) == "FLOAT" {
		return "DOUBLE"
	}
	return ""
}

// sqlType returns the type that holds all values of kind k, in a table with the given number of rows.
func (c *column) sqlType(k kind, rows int) string {
	switch k {
	case pointNumber, commaNumber:
		if c.values == 0 {
			return "DOUBLE"
		}
		r := &c.numbers[k]
		// Data frames write 12 as 12.0 if the column has missing values.
		return r.sqlType(r.scale == 0 || r.scale == 1 && r.needed == 0 && c.values < rows)
	case dayMonth, monthDay:
		return c.temporals[k-dayMonth].sqlType()
	case boolean:
		return "BOOLEAN"
	case nested:
		return "JSON"
	}
	if c.binary {
		return "LONGBLOB"
	}
	return textType(c.longest)
}

// floatBits is the highest p for which FLOAT(p) is not a DOUBLE.
const floatBits = 24

// decimal18 is the highest precision of decimals that fit in 64 bits, which are the fastest.
const decimal18 = 18

func (r *numberRange) sqlType(whole bool) string {
	fits := func(most string) bool { return !lessNumber([]byte(most), r.greatest) }
	switch {
	case r.huge || !r.inexact && !whole && r.digits+r.scale > digitsMax:
		return "DOUBLE"
	case !whole:
		return fmt.Sprintf("DECIMAL(%d,%d)", max(r.digits+r.scale, decimal18), r.scale)
	case fits("2147483647"):
		return "INT"
	case fits("9223372036854775807"):
		return "BIGINT"
	case fits("18446744073709551615") && !r.negative:
		return "BIGINT UNSIGNED"
	}
	return fmt.Sprintf("DECIMAL(%d)", r.digits)
}

func (r *temporalRange) sqlType() string {
	name := "TIME"
	switch {
	case r.zoned > 0 && !r.outside:
		name = "TIMESTAMP"
	case r.date && r.clock:
		name = "DATETIME"
	case r.date:
		return "DATE"
	}
	if r.fraction > 0 {
		name += fmt.Sprintf("(%d)", min(r.fraction, fractionMax))
	}
	return name
}

func textType(longest int) string {
	const short, medium, long = 255, 16000, 4<<20 - 1 // in characters of up to four bytes
	switch {
	case longest <= short:
		return "VARCHAR(255)"
	case longest <= medium:
		return "TEXT"
	case longest <= long:
		return "MEDIUMTEXT"
	}
	return "LONGTEXT"
}
