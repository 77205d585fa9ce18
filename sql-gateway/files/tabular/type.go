package tabular

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
)

// sqlType is a parsed SQL type.
type sqlType struct {
	name string // in upper case, without length and attributes
	// notations holds those that convert to the type. It is empty for text and for unknown types.
	notations notations
	// rounds holds the traits of the numbers that a floating-point type rounds.
	rounds traits
	// members numbers those of an ENUM or SET, from 1.
	members map[string]int
	// scale is the number of fractional digits that the type keeps.
	scale int
	// length is the first argument, or 0.
	length int
	// shape is nil unless the type is one of geometries.
	shape *shapeType
}

// typeAliases maps synonyms to the usual names of types.
var typeAliases = map[string]string{
	"INT1": "TINYINT", "INT2": "SMALLINT", "INT3": "MEDIUMINT", "MIDDLEINT": "MEDIUMINT", "INT4": "INT", "INT8": "BIGINT",
	"SERIAL": "BIGINT", "FIXED": "DECIMAL", "FLOAT4": "FLOAT", "FLOAT8": "DOUBLE", "CHARACTER": "CHAR", "NCHAR": "CHAR",
}

func (t sqlType) isBinary() bool {
	return strings.HasSuffix(t.name, "BINARY") || strings.HasSuffix(t.name, "BLOB")
}

// isDocument reports whether the type takes JSON. A vector is an array of numbers.
func (t sqlType) isDocument() bool { return t.name == "JSON" || t.name == "VECTOR" }

func parseType(text string) sqlType {
	words := strings.FieldsFunc(strings.ToUpper(text), func(r rune) bool { return strings.ContainsRune(" (),", r) })
	if len(words) == 0 {
		return sqlType{}
	}
	t := sqlType{name: cmp.Or(typeAliases[words[0]], words[0]), shape: parseShapeType(words)}
	argument := func(i int) int { return max(smallNumber(entry(words, i)), 0) }
	if t.length = argument(1); t.name == "CHAR" && slices.Contains(words, "VARYING") {
		t.name = "VARCHAR"
	}
	switch t.name {
	case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "INTEGER", "BIGINT", "BOOLEAN", "BOOL", "BIT":
		t.notations = numbers | 1<<boolean
	case "YEAR":
		t.notations = numbers
	case "DECIMAL", "DEC", "NUMERIC":
		t.notations, t.scale = numbers|1<<boolean, argument(2)
	case "FLOAT", "DOUBLE", "REAL":
		if t.notations, t.scale = numbers|1<<boolean, math.MaxInt; strings.Contains(text, ",") {
			t.scale = argument(2)
		}
		const floatBits = 24 // the highest p for which FLOAT(p) is not a DOUBLE
		t.rounds = beyondDouble | inexactInteger
		t.rounds.set(beyondFloat, t.name == "FLOAT" && t.length <= floatBits)
	case "ENUM", "SET":
		t.members = make(map[string]int)
		for i, member := range quotedMember.FindAllStringSubmatch(text, -1) {
			t.members[strings.ReplaceAll(member[1], "''", "'")] = i + 1
		}
	case "DATE", "TIME", "DATETIME", "TIMESTAMP":
		t.notations, t.scale = times, argument(1)
	case "JSON", "VECTOR":
		t.notations = 1 << nested
	}
	return t
}

var quotedMember = regexp.MustCompile(`'((?:[^']|'')*)'`)

// hasMembers reports whether a value is a member of an ENUM, or a list of distinct members of a SET in their order.
func (t *sqlType) hasMembers(value []byte) bool {
	if t.name == "ENUM" {
		return t.members[string(value)] > 0
	}
	last := 0
	for member := range bytes.SplitSeq(value, []byte(",")) {
		if t.members[string(member)] <= last {
			return false
		}
		last = t.members[string(member)]
	}
	return true
}

// sqlType returns the type that holds all values in notation k, in a table with the given number of rows.
func (c *column) sqlType(k notation, rows int) string {
	const short, medium, long = 255, 16000, 4<<20 - 1 // in characters of up to four bytes
	switch p := &c.profiles[k]; {
	case numbers.has(k): // data frames write 12 as 12.0 if the column has missing values
		return p.numberType(p.most.scale == 0 || p.most.scale == 1 && p.most.needed == 0 && c.values().n < rows)
	case times.has(k):
		return p.timeType()
	case k == boolean:
		return "BOOLEAN"
	case k == nested:
		return "JSON"
	case c.cells.has(binaryString):
		return "LONGBLOB"
	case c.longest <= short:
		return "VARCHAR(255)"
	case c.longest <= medium:
		return "TEXT"
	case c.longest <= long:
		return "MEDIUMTEXT"
	}
	return "LONGTEXT"
}

func (p *profile) numberType(whole bool) string {
	const fastest = 18 // the highest precision of decimals that fit in 64 bits
	switch precision := p.most.digits + p.most.scale; {
	case precision == 0 || p.has(huge) || !p.has(beyondDouble) && !whole && precision > digitsMax:
		return "DOUBLE"
	case !whole:
		return fmt.Sprintf("DECIMAL(%d,%d)", max(precision, fastest), p.most.scale)
	case !p.has(beyondInt):
		return "INT"
	case !p.has(beyondBigint):
		return "BIGINT"
	case !p.has(beyondUnsigned | negative):
		return "BIGINT UNSIGNED"
	}
	return fmt.Sprintf("DECIMAL(%d)", p.most.digits)
}

func (p *profile) timeType() string {
	fraction := strings.TrimSuffix(fmt.Sprintf("(%d)", min(p.most.scale, fractionMax)), "(0)")
	switch {
	case !p.has(hasClock):
		return "DATE"
	case !p.has(hasDate):
		return "TIME" + fraction
	case p.has(zoned) && !p.has(beyondEpoch):
		return "TIMESTAMP" + fraction
	}
	return "DATETIME" + fraction
}
