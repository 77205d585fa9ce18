package expr

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// constantTypes are the types of constants that come without one.
var constantTypes = map[tipb.ExprType]*tipb.FieldType{
	tipb.ExprType_Null:          {Tp: column.TypeNull},
	tipb.ExprType_Int64:         {Tp: column.TypeLongLong, Flen: 20},
	tipb.ExprType_Uint64:        {Tp: column.TypeLongLong, Flen: 20, Flag: column.FlagUnsigned},
	tipb.ExprType_Float32:       {Tp: column.TypeFloat, Flen: -1, Decimal: -1},
	tipb.ExprType_Float64:       {Tp: column.TypeDouble, Flen: -1, Decimal: -1},
	tipb.ExprType_String:        {Tp: column.TypeVarString, Flen: -1, Collate: -63},
	tipb.ExprType_Bytes:         {Tp: column.TypeVarString, Flen: -1, Collate: -63},
	tipb.ExprType_MysqlBit:      {Tp: column.TypeBit, Flen: 64, Flag: column.FlagUnsigned},
	tipb.ExprType_MysqlDecimal:  {Tp: column.TypeDecimal, Flen: -1, Decimal: -1},
	tipb.ExprType_MysqlDuration: {Tp: column.TypeDuration, Decimal: 6},
	tipb.ExprType_MysqlTime:     {Tp: column.TypeDatetime, Decimal: 6},
	tipb.ExprType_MysqlJson:     {Tp: column.TypeJSON},

	tipb.ExprType_TiDBVectorFloat32: {Tp: column.TypeVector},
}

// constant decodes the constant e (protocol notes 7.2). The kind of constant must agree with the field type. A TIMESTAMP
// travels in UTC and is brought to the session's zone.
func (cc *compiler) constant(e *tipb.Expr) (node, error) {
	ft := e.FieldType
	if ft == nil {
		ft = constantTypes[e.Tp]
	}
	if ft == nil {
		return nil, &UnsupportedError{What: "expression of kind " + e.Tp.String()}
	}
	if e.Tp == tipb.ExprType_Null {
		return newConst(ft), nil
	}
	if _, ok := constantClasses[e.Tp]; !ok {
		return nil, &UnsupportedError{What: "constant of kind " + e.Tp.String()}
	}
	if ft.Tp == column.TypeDecimal && e.Tp == tipb.ExprType_MysqlDecimal {
		return decimalConstant(e.Val, ft)
	}
	c := newConst(ft)
	if cc.ownConstants && e.Tp == tipb.ExprType_MysqlJson && ft.Tp == column.TypeJSON {
		c.aliasBytes(e.Val)
		return c, nil
	}
	if err := c.decode(e.Tp, e.Val); err != nil {
		return nil, fmt.Errorf("expr: %s constant of type %d: %w", e.Tp, ft.Tp, err)
	}
	if ft.Tp == column.TypeTimestamp {
		t, err := value.Time(c.out.i64[0]).In(time.UTC, cc.ctx.zone())
		if err != nil {
			return nil, fmt.Errorf("expr: TIMESTAMP constant: %w", err)
		}
		c.out.i64[0] = int64(t)
	}
	return c, nil
}

// constantClasses are the evaluation types that the kinds of constants are for.
var constantClasses = map[tipb.ExprType]etype{
	tipb.ExprType_Int64:         etInt,
	tipb.ExprType_Uint64:        etInt,
	tipb.ExprType_MysqlEnum:     etInt,
	tipb.ExprType_MysqlSet:      etInt,
	tipb.ExprType_MysqlBit:      etInt,
	tipb.ExprType_MysqlTime:     etTime,
	tipb.ExprType_MysqlDuration: etDuration,
	tipb.ExprType_Float32:       etReal,
	tipb.ExprType_Float64:       etReal,
	tipb.ExprType_String:        etString,
	tipb.ExprType_Bytes:         etString,
	tipb.ExprType_MysqlHex:      etString,
	tipb.ExprType_MysqlJson:     etJSON,
	tipb.ExprType_MysqlDecimal:  etDecimal,

	tipb.ExprType_TiDBVectorFloat32: etVector,
}

var (
	errMismatch = errors.New("value and type do not agree")
	errShort    = errors.New("value is too short")
)

// decode sets the value of a constant that is not a decimal. Integers are i64cmp (signed) or u64be, for any type held in an
// integer. The bits stay; the sign is that of the type.
func (c *constNode) decode(kind tipb.ExprType, val []byte) error {
	class := evalType(c.ft)
	if isEnum(c.ft) {
		class = etInt
	}
	switch {
	case class != constantClasses[kind]:
		return errMismatch
	case class == etString:
		c.setBytes(val)
	case class == etJSON:
		if err := value.ValidateJSON(val); err != nil {
			return err
		}
		c.setBytes(val)
	case class == etVector:
		return vectorConstant(c, val)
	case kind == tipb.ExprType_MysqlBit:
		if isEnum(c.ft) || len(val) > 8 {
			return errMismatch
		}
		n, _ := assign.BigEndian(val)
		c.notNull().i64[0] = int64(n)
	case len(val) < 8:
		return errShort
	case class == etReal:
		c.notNull().f64[0] = memcmp.FloatFromBits(binary.BigEndian.Uint64(val))
	case kind == tipb.ExprType_Int64 || kind == tipb.ExprType_MysqlDuration:
		c.notNull().i64[0] = decodeInt(val)
	default:
		c.notNull().i64[0] = int64(binary.BigEndian.Uint64(val))
	}
	return nil
}

// CopiedBytesMax is the longest constant that is copied. A longer one shares its bytes with its source, which must not change.
const CopiedBytesMax = 1 << 20

func (c *constNode) setBytes(val []byte) {
	if len(val) <= CopiedBytesMax {
		c.notNull().setStr(0, val)
	} else {
		c.aliasBytes(val)
	}
}

func (c *constNode) aliasBytes(val []byte) {
	out := c.notNull()
	out.data = slices.Clip(val)
	out.end(0)
}

// decimalConstant keeps the value exact: where the field type cannot hold it, the constant's type is widened.
func decimalConstant(val []byte, ft *tipb.FieldType) (node, error) {
	d, _, err := value.DecodeDecimalBinary(val)
	if err != nil {
		return nil, fmt.Errorf("expr: decimal constant: %w", err)
	}
	if ft.Decimal < 0 || int(d.Scale) > column.Scale(ft) || !d.FitsIn(column.Precision(ft), column.Scale(ft)) {
		ft = &tipb.FieldType{Tp: column.TypeDecimal, Flen: int32(min(d.Precision(), column.MaxPrecision)), Decimal: d.Scale}
	}
	c := newConst(ft)
	if !c.notNull().setDec(0, d) {
		return nil, fmt.Errorf("expr: decimal constant %s is too large", d)
	}
	return c, nil
}
