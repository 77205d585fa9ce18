package replica

import (
	"fmt"
	"math"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/shopspring/decimal"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Types of the values that a row has. They are never changed.
var (
	nullType     = &tipb.FieldType{Tp: column.TypeNull}
	signedType   = numberType(column.TypeLongLong, column.FlagBinary)
	unsignedType = numberType(column.TypeLongLong, column.FlagBinary|column.FlagUnsigned)
	doubleType   = numberType(column.TypeDouble, column.FlagBinary)
	bytesType    = &tipb.FieldType{Tp: column.TypeVarString, Flen: math.MaxInt32, Decimal: column.UnspecifiedLength, Charset: "binary", Collate: -63, Flag: column.FlagBinary}
	textType     = &tipb.FieldType{Tp: column.TypeVarString, Flen: math.MaxInt32, Decimal: column.UnspecifiedLength, Charset: "utf8mb4", Collate: -46}
)

func numberType(tp int32, flag uint32) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Flen: 20, Flag: flag, Charset: "binary", Collate: -63}
}

// Value is the value of a row's column at i, for a column of a table here.
func (r *Row) Value(i int, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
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
		return datum.NewDecimal(d), &tipb.FieldType{Tp: column.TypeDecimal, Flen: column.MaxPrecision, Decimal: d.Scale, Flag: column.FlagBinary, Charset: "binary", Collate: -63}, nil
	case string:
		return r.text(i, []byte(v), c)
	case []byte:
		return r.text(i, v, c)
	default:
		return datum.Datum{}, nil, fmt.Errorf("column %s: a value of the source of type %T", c.Name, v)
	}
}

// integer is a value that the log has as a signed number of some size, 0 for 64 bits. The logs of MariaDB do not say that a column has no signs.
func (r *Row) integer(i int, v int64, size uint64, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
	bits := c.Type.Tp == column.TypeBit || c.Type.Tp == column.TypeSet
	if v >= 0 || !bits && (r.columns != nil && r.columns.unsigned != nil || c.Type.Flag&column.FlagUnsigned == 0) {
		return datum.NewInt64(v), signedType, nil
	}
	return datum.NewUint64(uint64(v) + size), unsignedType, nil
}

// text is a string, or a value that is logged as one. Text is UTF-8 here, whatever the column's character set.
func (r *Row) text(i int, v []byte, c *schema.Column) (datum.Datum, *tipb.FieldType, error) {
	switch c.Type.Tp {
	case column.TypeVarchar, column.TypeVarString, column.TypeString, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
	default:
		return datum.NewBytes(v), textType, nil
	}
	name := c.Type.Charset
	if r.columns != nil && r.columns.collations[i] != 0 {
		name = value.CharsetOf(int32(r.columns.collations[i]))
	}
	if name == "binary" {
		return datum.NewBytes(v), bytesType, nil
	}
	set := charset.Find(name)
	if set == nil {
		return datum.Datum{}, nil, fmt.Errorf("column %s: unknown character set %s", c.Name, name)
	}
	out, ok := set.AppendDecoded(nil, v)
	if !ok {
		return datum.Datum{}, nil, fmt.Errorf("column %s: %q is no text in the character set %s", c.Name, v, name)
	}
	return datum.NewBytes(out), textType, nil
}
