package replica

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"uuid"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/shopspring/decimal"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Field types of row values. They are shared and must not be modified.
var (
	nullType     = &tipb.FieldType{Tp: column.TypeNull}
	signedType   = numberType(column.TypeLongLong, column.FlagBinary)
	unsignedType = numberType(column.TypeLongLong, column.FlagBinary|column.FlagUnsigned)
	doubleType   = numberType(column.TypeDouble, column.FlagBinary)
	jsonType     = &tipb.FieldType{Tp: column.TypeJSON, Flen: math.MaxInt32, Charset: "binary", Collate: -63, Flag: column.FlagBinary}
	bytesType    = &tipb.FieldType{
		Tp: column.TypeVarString, Flen: math.MaxInt32, Decimal: column.UnspecifiedLength,
		Charset: "binary", Collate: -63, Flag: column.FlagBinary,
	}
	textType = &tipb.FieldType{
		Tp: column.TypeVarString, Flen: math.MaxInt32, Decimal: column.UnspecifiedLength, Charset: "utf8mb4", Collate: -46,
	}
)

func numberType(tp int32, flag uint32) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Flen: 20, Flag: flag, Charset: "binary", Collate: -63}
}

// oldTemporalTypes are the types in the log that have no fractional seconds in MySQL. MariaDB also uses them for its old formats.
var oldTemporalTypes = []byte{column.TypeTimestamp, column.TypeDuration, column.TypeDatetime}

// Value returns the value of column i and its type, interpreted for the local column c.
func (r *Row) Value(i int, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
	if r.Values[i] != nil && c.Type.Decimal > 0 && r.columns != nil &&
		slices.Contains(oldTemporalTypes, r.columns.event.ColumnType[i]) {
		return datum.Datum{}, nil, sqlerr.NotSupported("column %s in the temporal format of MariaDB 5.3, whose size the log lacks: "+
			"convert the table at the source with ALTER TABLE ... FORCE, and copy it again", c.Name)
	}
	switch v := r.Values[i].(type) {
	case nil:
		return datum.Datum{}, nullType, nil
	case int8:
		return r.integer(i, int64(v), 1<<8, c)
	case int16:
		return r.integer(i, int64(v), 1<<16, c)
	case int32:
		size := uint64(1) << 32
		if c.Type.Tp == column.TypeInt24 {
			size = 1 << 24
		}
		return r.integer(i, int64(v), size, c)
	case int64:
		return r.integer(i, v, 0, c)
	case int:
		return datum.NewInt64(int64(v)), signedType, nil
	case uint8:
		return datum.NewUint64(uint64(v)), unsignedType, nil
	case uint16:
		return datum.NewUint64(uint64(v)), unsignedType, nil
	case uint32:
		return datum.NewUint64(uint64(v)), unsignedType, nil
	case uint64:
		return datum.NewUint64(v), unsignedType, nil
	case float32:
		return datum.NewFloat64(float64(v)), doubleType, nil
	case float64:
		return datum.NewFloat64(v), doubleType, nil
	case decimal.Decimal:
		d, whole, err := value.ParseDecimal([]byte(v.String()))
		if err != nil || !whole {
			return datum.Datum{}, nil, fmt.Errorf("column %s: decimal %s: %w", c.Name, v, err)
		}
		return datum.NewDecimal(d), &tipb.FieldType{
			Tp: column.TypeDecimal, Flen: column.MaxPrecision, Decimal: d.Scale, Flag: column.FlagBinary, Charset: "binary", Collate: -63,
		}, nil
	case string:
		return r.text(i, []byte(v), c)
	case []byte:
		if r.columns == nil || r.columns.event.ColumnType[i] != column.TypeJSON {
			return r.text(i, v, c)
		}
		doc, err := convertJSON(v)
		if err != nil {
			return datum.Datum{}, nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		return datum.NewJSON(doc), jsonType, nil
	default:
		return datum.Datum{}, nil, fmt.Errorf("column %s: unsupported source value type %T", c.Name, v)
	}
}

// integer converts a value that was decoded as signed. size is 2 to the power of its bit width, or 0 for 64 bits. MariaDB's logs
// have no signedness metadata, so the local column then decides whether the value is unsigned.
func (r *Row) integer(i int, v int64, size uint64, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
	bits := c.Type.Tp == column.TypeBit || c.Type.Tp == column.TypeSet
	if v >= 0 || !bits && (r.columns != nil && r.columns.unsigned != nil || c.Type.Flag&column.FlagUnsigned == 0) {
		return datum.NewInt64(v), signedType, nil
	}
	return datum.NewUint64(uint64(v) + size), unsignedType, nil
}

// text converts a value that is logged as a string. It converts text to UTF-8, the internal encoding for every character set.
func (r *Row) text(i int, v []byte, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
	switch {
	case column.IsVector(c.Type):
		if len(v) == 0 { // MySQL's implicit default, for which the local one stands
			v = make([]byte, 4*max(column.Dimensions(c.Type), 1))
		}
		return datum.NewBytes(v), c.Type, nil // as a string, it might be read as text
	case column.IsGeometry(c.Type):
		return datum.NewBytes(v), bytesType, nil
	case r.isUUID(i, c):
		var id uuid.UUID
		copy(id[:], v) // the log omits trailing zero bytes
		return datum.NewString(id.String()), textType, nil
	case !c.IsString() || len(c.Type.Elems) > 0:
		return datum.NewBytes(v), textType, nil
	}
	name := r.charset(i, c)
	if name == "binary" {
		if missing := int(c.Type.Flen) - len(v); c.Type.Tp == column.TypeString && c.Type.Charset == "binary" && missing > 0 {
			v = append(slices.Clip(v), make([]byte, missing)...) // the log omits the trailing zero bytes of BINARY(n)
		}
		return datum.NewBytes(v), bytesType, nil
	}
	set := charset.Find(name)
	if set == nil {
		return datum.Datum{}, nil, fmt.Errorf("column %s: unknown character set %s", c.Name, name)
	}
	out, ok := set.AppendDecoded(nil, v)
	if !ok {
		return datum.Datum{}, nil, fmt.Errorf("column %s: %q is not valid in character set %s", c.Name, v, name)
	}
	return datum.NewBytes(out), textType, nil
}

// isUUID reports whether column i is one of MariaDB's type UUID. That is logged as BINARY(16), and is CHAR(36) here.
func (r *Row) isUUID(i int, c *schema.Column) bool {
	const binary16, textLen = column.TypeString<<8 | 16, 36
	return c.Type.Tp == column.TypeString && c.Type.Flen == textLen && c.Type.Charset == "ascii" && r.columns != nil &&
		r.columns.event.ColumnType[i] == column.TypeString && r.columns.event.ColumnMeta[i] == binary16
}

// charset returns the name of the character set in which column i is logged.
func (r *Row) charset(i int, c *schema.Column) string {
	if r.columns != nil && r.columns.collations[i] != 0 {
		return value.CharsetOf(int32(r.columns.collations[i]))
	}
	return c.Type.Charset
}

// CheckEncoding returns an error if d, the Value of column i, would have other bytes in the local column c than at the source. Some
// character sets have two codes for one character, and Scree stores characters.
func (r *Row) CheckEncoding(i int, c *schema.Column, d datum.Datum) error {
	if d.Kind() != datum.Bytes || c.Type.Charset == "utf8mb4" || !schema.HasCollation(c.Type) || r.isUUID(i, c) {
		return nil
	}
	set := charset.Find(c.Type.Charset)
	if set == nil || set.Native() || r.charset(i, c) != c.Type.Charset {
		return nil
	}
	logged, ok := r.Values[i].([]byte)
	if text, isString := r.Values[i].(string); isString {
		logged, ok = []byte(text), true
	}
	if stored, _ := set.AppendEncoded(nil, d.Bytes()); ok && !bytes.Equal(stored, logged) {
		return sqlerr.NotSupported("the second code of a character in %s, in column %s: 0x%.32X would become 0x%.32X",
			c.Type.Charset, c.Name, logged, stored)
	}
	return nil
}
