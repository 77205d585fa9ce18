package filescan

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/spatial"
)

const (
	textType  = "LONGTEXT"
	blobType  = "LONGBLOB"
	microType = "DATETIME(6)"

	binaryCollation, jsonCollation, textCollation = -63, -46, -255
)

// duckTypes has the types that DuckDB names or sizes differently than MySQL.
var duckTypes = map[string]string{
	"VARCHAR": textType, "TEXT": textType, "STRING": textType, "CHAR": textType, "BPCHAR": textType, "UUID": "CHAR(36)",
	"BLOB": blobType, "BYTEA": blobType, "BINARY": blobType, "VARBINARY": blobType, "BOOL": "BOOLEAN", "LOGICAL": "BOOLEAN",
	"INT1": "TINYINT", "INT2": "SMALLINT", "SHORT": "SMALLINT", "INT4": "INT", "INTEGER": "INT", "INT8": "BIGINT", "LONG": "BIGINT",
	"INT16": "SMALLINT", "INT32": "INT", "INT64": "BIGINT", "HUGEINT": "DECIMAL(39,0)", "UHUGEINT": "DECIMAL(39,0)",
	"UTINYINT": "TINYINT UNSIGNED", "USMALLINT": "SMALLINT UNSIGNED", "UINTEGER": "INT UNSIGNED", "UBIGINT": "BIGINT UNSIGNED",
	"REAL": "FLOAT", "FLOAT4": "FLOAT", "FLOAT8": "DOUBLE", "DOUBLE PRECISION": "DOUBLE", "DECIMAL": "DECIMAL(18,3)",
	"TIME": "TIME(6)", "DATETIME": microType, "TIMESTAMP": microType,
	"TIMESTAMPTZ": "TIMESTAMP(6)", "TIMESTAMP WITH TIME ZONE": "TIMESTAMP(6)",
}

// normalizeType returns a type that a user has given as MySQL spells it, and whether files can have it.
func normalizeType(text string) (string, bool) {
	text = strings.Join(strings.Fields(strings.ToUpper(text)), " ")
	text = strings.NewReplacer(" (", "(", ", ", ",", "NUMERIC", "DECIMAL", "INTEGER UNSIGNED", "INT UNSIGNED").Replace(text)
	text = cmp.Or(duckTypes[text], text)
	return text, fieldOf(text) != nil
}

// fixedTypes has the types without arguments.
var fixedTypes = map[string]struct{ tp, length int32 }{
	"BOOLEAN": {column.TypeTiny, 1}, "TINYINT": {column.TypeTiny, 4}, "SMALLINT": {column.TypeShort, 6},
	"MEDIUMINT": {column.TypeInt24, 9}, "INT": {column.TypeLong, 11}, "BIGINT": {column.TypeLongLong, 20},
	"FLOAT": {column.TypeFloat, 12}, "DOUBLE": {column.TypeDouble, 22}, "DATE": {column.TypeDate, 10},
	"TEXT": {column.TypeBlob, 1<<16 - 1}, "MEDIUMTEXT": {column.TypeMedBlob, 1<<24 - 1},
	textType: {column.TypeLongBlob, math.MaxInt32},
	blobType: {column.TypeLongBlob, math.MaxInt32}, "JSON": {column.TypeJSON, math.MaxInt32},
}

// fieldOf returns the field of a type as package tabular or normalizeType spells it, or nil.
func fieldOf(sqlType string) *tipb.FieldType {
	if srid, ok := strings.CutPrefix(sqlType, "GEOMETRY"); ok {
		return geometryField(srid)
	}
	sqlType, unsigned := strings.CutSuffix(sqlType, " UNSIGNED")
	name, arguments, _ := strings.Cut(sqlType, "(")
	first, second, _ := strings.Cut(strings.TrimSuffix(arguments, ")"), ",")
	length, err := strconv.ParseUint(cmp.Or(first, "0"), 10, 16)
	scale, scaleErr := strconv.ParseUint(cmp.Or(second, "0"), 10, 16)
	ft := &tipb.FieldType{Flen: int32(length), Flag: column.FlagBinary, Charset: "binary", Collate: binaryCollation}
	const varcharMax, charMax, fractionMax = 16383, 255, 6
	switch fixed, isFixed := fixedTypes[sqlType]; {
	case err != nil, scaleErr != nil, second != "" && name != "DECIMAL", unsigned && !strings.HasSuffix(sqlType, "INT"),
		strings.Contains(sqlType, "(") && !strings.HasSuffix(sqlType, ")"):
		return nil
	case isFixed:
		ft.Tp, ft.Flen = fixed.tp, fixed.length
	case name == "DECIMAL" && length > 0 && length <= column.MaxPrecision && scale <= min(length, column.MaxScale):
		ft.Tp, ft.Decimal = column.TypeDecimal, int32(scale)
	case name == "VARCHAR" && length > 0 && length <= varcharMax:
		ft.Tp = column.TypeVarchar
	case name == "CHAR" && length > 0 && length <= charMax:
		ft.Tp = column.TypeString
	case timeTypes[name].tp != 0 && length <= fractionMax:
		ft.Tp, ft.Decimal, ft.Flen = timeTypes[name].tp, int32(length), timeTypes[name].length+int32(length+min(length, 1))
	default:
		return nil
	}
	switch {
	case unsigned:
		if ft.Flag |= column.FlagUnsigned; ft.Tp != column.TypeLongLong {
			ft.Flen--
		}
	case column.KindOf(ft) == column.Float64:
		ft.Decimal = column.UnspecifiedLength
	case name == "JSON":
		ft.Flag, ft.Charset, ft.Collate = 0, "utf8mb4", jsonCollation
	case column.KindOf(ft) == column.Bytes && name != blobType:
		ft.Flag, ft.Charset, ft.Collate = 0, "utf8mb4", textCollation
	}
	return ft
}

var timeTypes = map[string]struct{ tp, length int32 }{
	"TIME": {column.TypeDuration, 10}, "DATETIME": {column.TypeDatetime, 19}, "TIMESTAMP": {column.TypeTimestamp, 19},
}

func geometryField(attribute string) *tipb.FieldType {
	kind, _ := spatial.KindNamed("geometry")
	ft := kind.Type()
	if attribute == "" {
		return ft
	}
	srid, err := strconv.ParseUint(strings.TrimPrefix(attribute, " SRID "), 10, 32)
	if err != nil {
		return nil
	}
	spatial.SetSRID(ft, uint32(srid))
	return ft
}

// commonType returns a type for the values of two. Either may be empty.
func commonType(a, b string) string {
	if a == b || a == "" || b == "" {
		return cmp.Or(a, b)
	}
	x, y := fieldOf(a), fieldOf(b)
	both := func(is func(*tipb.FieldType) bool) bool { return is(x) && is(y) }
	exact := func(ft *tipb.FieldType) bool { return integerDigits(ft) >= 0 }
	switch digits, scale := max(integerDigits(x), integerDigits(y)), int(max(x.Decimal, y.Decimal)); {
	case both(func(ft *tipb.FieldType) bool { return column.EvalOf(ft) == column.EvalInt }) && digits < 20:
		return "BIGINT"
	case both(column.IsUnsigned):
		return "BIGINT UNSIGNED"
	case both(exact):
		return fmt.Sprintf("DECIMAL(%d,%d)", min(digits+scale, column.MaxPrecision), scale)
	case both(func(ft *tipb.FieldType) bool { return exact(ft) || column.KindOf(ft) == column.Float64 }):
		return "DOUBLE"
	case both(func(ft *tipb.FieldType) bool { return column.EvalOf(ft) == column.EvalTime }):
		return microType
	case both(column.IsGeometry):
		return "GEOMETRY"
	case a == blobType || b == blobType || column.IsGeometry(x) || column.IsGeometry(y):
		return blobType
	}
	return textType
}

// integerDigits returns the digits before the point of an integer or decimal, and -1 for other types.
func integerDigits(ft *tipb.FieldType) int {
	switch {
	case ft.Tp == column.TypeDecimal:
		return int(ft.Flen - ft.Decimal)
	case column.EvalOf(ft) != column.EvalInt:
		return -1
	case column.IsUnsigned(ft):
		return int(ft.Flen)
	}
	return int(max(ft.Flen-1, 1))
}
