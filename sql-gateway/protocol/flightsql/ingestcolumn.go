package flightsql

import (
	"encoding/json"
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// INSERT rounds, truncates and reinterprets some values without a warning, even in strict mode, and an ingestion cannot return
// warnings. So it sends only values that the column holds exactly, in a form that the server stores without conversion.

// conversion lists the kinds of values that a column type accepts.
type conversion struct {
	from valueKind
	// argument returns the INSERT argument that stores v. ok is false if the column cannot hold v exactly.
	argument func(c *targetColumn, v sourceValue) (_ any, ok bool)
	// size is the number of bits of an integer or float type, or of the byte length of a TEXT or BLOB type.
	size int
}

// conversions is the allow-list of an ingestion, by column type. Everything else is refused.
var conversions = map[string]conversion{
	"tinyint":    {numberKinds, (*targetColumn).toInteger, 8},
	"smallint":   {numberKinds, (*targetColumn).toInteger, 16},
	"mediumint":  {numberKinds, (*targetColumn).toInteger, 24},
	"int":        {numberKinds, (*targetColumn).toInteger, 32},
	"bigint":     {numberKinds, (*targetColumn).toInteger, 64},
	"decimal":    {numberKinds, (*targetColumn).toDecimal, 0},
	"float":      {numberKinds, (*targetColumn).toFloat, 32},
	"double":     {numberKinds, (*targetColumn).toFloat, 64},
	"bit":        {numberKinds, (*targetColumn).toBit, 0},
	"year":       {numberKinds, (*targetColumn).toYear, 0},
	"date":       {dateKind | stringKinds, (*targetColumn).toTemporal, 0},
	"datetime":   {dateKind | stringKinds, (*targetColumn).toTemporal, 0},
	"timestamp":  {dateKind | stringKinds, (*targetColumn).toTemporal, 0},
	"time":       {timeKind | stringKinds, (*targetColumn).toTemporal, 0},
	"char":       {allKinds, (*targetColumn).toText, 0},
	"varchar":    {allKinds, (*targetColumn).toText, 0},
	"tinytext":   {allKinds, (*targetColumn).toText, 8},
	"text":       {allKinds, (*targetColumn).toText, 16},
	"mediumtext": {allKinds, (*targetColumn).toText, 24},
	"longtext":   {allKinds, (*targetColumn).toText, 32},
	"binary":     {allKinds, (*targetColumn).toBytes, 0},
	"varbinary":  {allKinds, (*targetColumn).toBytes, 0},
	"tinyblob":   {allKinds, (*targetColumn).toBytes, 8},
	"blob":       {allKinds, (*targetColumn).toBytes, 16},
	"mediumblob": {allKinds, (*targetColumn).toBytes, 24},
	"longblob":   {allKinds, (*targetColumn).toBytes, 32},
	"enum":       {allKinds, (*targetColumn).toEnum, 0},
	"set":        {allKinds, (*targetColumn).toSet, 0},
	"json":       {numberKinds, (*targetColumn).toJSON, 0},
	"vector":     {listKind | stringKinds, (*targetColumn).toVector, 0},
}

// targetColumn is a column of the table that an ingestion fills.
type targetColumn struct {
	conversion
	// sqlType is as SHOW COLUMNS gives it, and name is its first word.
	sqlType, name string
	// length and scale are the arguments of the type, or -1.
	length, scale int
	unsigned      bool
	// unit and limit are 10 to the power of the scale and of the precision of a DECIMAL.
	unit, limit *big.Rat
	charset     *charset.Charset // nil unless the column holds text
	members     map[string]int   // positions in an ENUM or SET, from 1
}

var memberUnescaper = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\r`, "\r", `\0`, "\x00")

// parseMembers returns the positions of the members of an ENUM or SET type, from 1.
func parseMembers(sqlType string) map[string]int {
	members, pieces, member, position := make(map[string]int), strings.Split(sqlType, "'"), "", 1
	for i := 1; i+1 < len(pieces); i += 2 { // the odd pieces are within quotes
		if member += pieces[i]; pieces[i+1] == "" { // a doubled quote
			member += "'"
			continue
		}
		members[memberUnescaper.Replace(member)] = position
		member, position = "", position+1
	}
	return members
}

// parseTargetColumn parses a type and a collation of SHOW FULL COLUMNS.
func parseTargetColumn(sqlType, collation string) *targetColumn {
	words := strings.FieldsFunc(sqlType, func(r rune) bool { return strings.ContainsRune(" (),", r) })
	words = append(words, "", "", "")
	argument := func(word string) int {
		if n, err := strconv.Atoi(word); err == nil {
			return n
		}
		return -1
	}
	charsetName, _, _ := strings.Cut(collation, "_")
	c := &targetColumn{
		conversion: conversions[words[0]], sqlType: sqlType, name: words[0], length: argument(words[1]), scale: argument(words[2]),
		unsigned: strings.Contains(sqlType, " unsigned"), charset: charset.Find(charsetName),
	}
	switch c.name {
	case "decimal":
		c.unit, c.limit = powerOfTen(c.scale), powerOfTen(c.length)
	case "enum", "set":
		c.members = parseMembers(sqlType)
	}
	return c
}

func powerOfTen(n int) *big.Rat {
	return new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil))
}

// convert returns the INSERT argument that stores v. ok is false if the column cannot hold v exactly.
func (c *targetColumn) convert(v sourceValue) (_ any, ok bool) {
	if c.from&v.kind == 0 {
		return nil, false
	}
	return c.argument(c, v)
}

func (c *targetColumn) toInteger(v sourceValue) (any, bool) {
	if c.unsigned {
		return v.unsigned(c.size)
	}
	n, ok := v.number()
	if !ok || !n.IsInt() || !n.Num().IsInt64() {
		return nil, false
	}
	i := n.Num().Int64()
	sign := i >> (c.size - 1)
	return i, sign == 0 || sign == -1
}

func (c *targetColumn) toDecimal(v sourceValue) (any, bool) {
	n, ok := v.number()
	if f, isFloat := v.value.(float64); ok && isFloat && !new(big.Rat).Mul(n, c.unit).IsInt() {
		n, ok = shortDecimal(f)
	}
	if !ok || c.unsigned && n.Sign() < 0 {
		return nil, false
	}
	if unscaled := new(big.Rat).Mul(n, c.unit); !unscaled.IsInt() || unscaled.Abs(unscaled).Cmp(c.limit) >= 0 {
		return nil, false
	}
	return n.FloatString(c.scale), true
}

func (c *targetColumn) toFloat(v sourceValue) (any, bool) {
	f, ok := v.double()
	stored := f
	if c.scale >= 0 {
		stored = assign.RoundFloat(&tipb.FieldType{Flen: int32(c.length), Decimal: int32(c.scale)}, f)
		ok = ok && math.Abs(stored) < math.Pow10(c.length-c.scale)
	}
	if c.size == 32 {
		stored = float64(float32(stored))
	}
	return f, ok && stored == f && (f >= 0 || !c.unsigned)
}

// toBit reads a binary string as the bits themselves, so it must have the column's number of bytes.
func (c *targetColumn) toBit(v sourceValue) (any, bool) {
	if b, ok := v.value.([]byte); ok {
		n := new(big.Int).SetBytes(b)
		return n.Uint64(), len(b) == (c.length+7)/8 && n.BitLen() <= c.length
	}
	return v.unsigned(c.length)
}

func (*targetColumn) toYear(v sourceValue) (any, bool) {
	const first, last = 1901, 2155
	year, ok := v.unsigned(64)
	return year, ok && (year == 0 || year >= first && year <= last)
}

func (c *targetColumn) toTemporal(v sourceValue) (any, bool) {
	text := v.text()
	return text, c.holdsTime(text)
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

func (c *targetColumn) toText(v sourceValue) (any, bool) {
	text := v.text()
	if c.charset == nil || !utf8.ValidString(text) {
		return nil, false
	}
	encoded, ok := c.charset.AppendEncoded(nil, []byte(text))
	if c.size > 0 {
		return text, ok && int64(len(encoded)) < 1<<c.size
	}
	return text, ok && utf8.RuneCountInString(text) <= c.length && (c.name != "char" || !strings.HasSuffix(text, " "))
}

func (c *targetColumn) toBytes(v sourceValue) (any, bool) {
	text := v.text()
	if c.size > 0 {
		return text, int64(len(text)) < 1<<c.size
	}
	return text, len(text) == c.length || len(text) < c.length && c.name == "varbinary"
}

// toEnum returns the member's position, because the server matches names by the column's collation.
func (c *targetColumn) toEnum(v sourceValue) (any, bool) {
	position := c.members[v.text()]
	return int64(position), position > 0
}

// toSet accepts distinct members in the order of the type, and returns their bitmap.
func (c *targetColumn) toSet(v sourceValue) (any, bool) {
	text, bitmap, last := v.text(), uint64(0), 0
	if text == "" {
		return bitmap, true
	}
	for member := range strings.SplitSeq(text, ",") {
		position := c.members[member]
		if position <= last {
			return nil, false
		}
		bitmap, last = bitmap|1<<(position-1), position
	}
	return bitmap, true
}

// toJSON reads a string as a document. A JSON number is a 64-bit integer or a double.
func (*targetColumn) toJSON(v sourceValue) (any, bool) {
	switch v.kind {
	case boolKind:
		return v.text(), true
	case textKind, bytesKind:
		document := []byte(v.text())
		return v.text(), utf8.Valid(document) && json.Valid(document) && !tabular.JSONColumnChanges(document)
	case exactKind:
		if n, ok := v.number(); ok && n.IsInt() && (n.Num().IsInt64() || n.Num().IsUint64()) {
			return n.Num().String(), true
		}
	}
	return v.double()
}
