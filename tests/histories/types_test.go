package histories

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/spatial"
)

// columnType is a type and the few values that its columns get, so that rows often match and collide.
type columnType struct {
	sql    string
	family string // columns of one family are compared with each other, and assigned to each other
	values []string
	listed bool // it is an ENUM or SET, whose order in comparisons is not that of its sorts
	opaque bool // its values are only written as literals and displayed: never compared, sorted, copied or indexed
}

const (
	integers   = "integer"
	decimals   = "decimal"
	dates      = "date"
	datetimes  = "datetime"
	timestamps = "timestamp"
	documents  = "json"
	instants   = "instant"
	geometries = "geometry"
)

var (
	smallNumbers = strings.Fields("1 2 3 4 5 6 7 8 9 10 11 12")
	words        = quoted("a", "A", "á", "ab", "aB", "abc", "b", "B", "ba", "c", "", "7")
	// Berlin's clocks go forward at 01:00 UTC on 29 March 2026, and back at 01:00 UTC on 25 October. In none of the sessions' zones
	// is one of these times the second occurrence of a repeated time, for which the manual lists differences from MySQL.
	clockTimes = quoted("2026-03-29 00:59:59", "2026-03-29 01:00:00", "2026-03-29 01:59:59", "2026-03-29 03:00:00",
		"2026-03-29 10:00:00", "2026-10-24 23:30:00", "2026-10-25 00:30:00", "2026-10-25 02:00:00", "2026-10-25 02:30:00",
		"2026-10-25 03:00:00", "2026-10-25 09:30:00", "2026-07-01 12:00:00")
	timeZones = quoted("+00:00", "+09:00", "Europe/Berlin", "Europe/Berlin", "America/New_York")

	intType       = &columnType{sql: "INT", family: integers, values: smallNumbers}
	bigintType    = &columnType{sql: "BIGINT", family: integers, values: smallNumbers}
	decimalType   = &columnType{sql: "DECIMAL(8,2)", family: decimals, values: strings.Fields("-1.25 0.00 0.50 1.00 2.75 3.00 10.10")}
	dateType      = &columnType{sql: "DATE", family: dates, values: quoted("2025-12-31", "2026-03-28", "2026-03-29", "2026-10-25")}
	timestampType = &columnType{sql: "TIMESTAMP", family: timestamps, values: clockTimes}
	patternType   = &columnType{values: quoted("a%", "%b", "A_", "b%", "ab", "á%")}
	geometryType  = &columnType{sql: "GEOMETRY SRID 0", family: geometries, opaque: true, values: shapes("POINT(0 0)", "POINT(1 2)",
		"POINT(-3 1e9)", "LINESTRING(0 0,4 4)", "POLYGON((-1 -1,2 -1,2 3,-1 -1))", "MULTIPOINT(3 3,5 4)")}
	binaryText = textType("VARCHAR(8)", "utf8mb4_bin")
)

// columnTypes are the types of columns outside keys.
var columnTypes = []*columnType{
	intType, intType, bigintType, decimalType, dateType, timestampType, timestampType, binaryText, geometryType,
	{sql: "TINYINT", family: integers, values: append(strings.Fields("-3 0 127"), smallNumbers[:6]...)},
	textType("VARCHAR(8)", "utf8mb4_general_ci"),
	textType("VARCHAR(8)", "utf8mb4_0900_ai_ci"),
	textType("VARCHAR(12)", "utf8mb4_0900_as_cs"),
	textType("CHAR(4)", "utf8mb4_unicode_ci"),
	textType("VARCHAR(8)", "latin1_swedish_ci"),
	{sql: "ENUM('new','open','done')", family: "enum", listed: true, values: quoted("new", "open", "done")},
	{sql: "SET('r','w','x')", family: "set", listed: true, values: quoted("r", "w", "r,x", "r,w,x", "")},
	{sql: "DOUBLE", family: "double", values: strings.Fields("-1.5 0 0.25 1 2.75 1024")},
	{sql: "TIME", family: "time", values: quoted("-01:30:00", "00:00:00", "02:30:00", "12:15:00", "100:00:01")},
	{sql: "VARBINARY(6)", family: "bytes", values: quoted("a", "A", "a ", "ab", "")},
	{sql: "DATETIME", family: datetimes, values: clockTimes},
	{sql: "TIMESTAMP(3)", family: timestamps, values: slices.Concat(clockTimes, quoted("2026-03-29 00:59:59.250"))},
	// Written in UTC, the first two are both 02:30 in Berlin.
	{sql: "TIMESTAMP", family: instants, opaque: true,
		values: quoted("2026-10-25 00:30:00", "2026-10-25 01:30:00", "2026-10-25 04:00:00")},
	{sql: "JSON", family: documents, opaque: true,
		values: quoted(`{"k": 1, "s": "a", "t": [1, 2]}`, `{"k": 2, "s": "B", "t": [2, 2, 3]}`, `{"k": 7, "t": [7]}`, `{"s": "ab"}`)},
}

// keyTypes are the types of the second column of a key.
var keyTypes = []*columnType{
	{sql: "INT", family: integers, values: smallNumbers[:2]},
	{sql: "VARCHAR(8) COLLATE utf8mb4_general_ci", family: "text utf8mb4_general_ci", values: quoted("a", "A", "b")},
	{sql: "DATE", family: dates, values: dateType.values[:2]},
	{sql: "TIMESTAMP", family: timestamps, values: clockTimes[1:3]},
}

func textType(base, collation string) *columnType {
	return &columnType{sql: base + " COLLATE " + collation, family: "text " + collation, values: words}
}

func (t *columnType) isText() bool { return strings.HasPrefix(t.family, "text ") }

func quoted(texts ...string) []string {
	literals := make([]string, len(texts))
	for i, text := range texts {
		literals[i] = "'" + text + "'"
	}
	return literals
}

// shapes returns the stored forms of well-known texts as hexadecimal literals.
func shapes(texts ...string) []string {
	literals := make([]string, len(texts))
	for i, text := range texts {
		data, err := spatial.Function("shapes").FromWKT([]byte(text), spatial.Input{})
		if err != nil {
			panic(err)
		}
		literals[i] = "0x" + hex.EncodeToString(data)
	}
	return literals
}

// argument converts a literal to the argument of a prepared statement.
func argument(literal string) any {
	if literal == "NULL" {
		return nil
	}
	if n, err := strconv.ParseInt(literal, 10, 64); err == nil {
		return n
	}
	if data, err := hex.DecodeString(strings.TrimPrefix(literal, "0x")); err == nil && strings.HasPrefix(literal, "0x") {
		return data
	}
	return strings.Trim(literal, "'")
}
