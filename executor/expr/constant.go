package expr

import (
	"cmp"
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

// constantKinds has the evaluation type that each kind of constant is for, and the type of those that may come without one.
var constantKinds = map[tipb.ExprType]struct {
	class etype
	ft    *tipb.FieldType
}{
	tipb.ExprType_Null:          {etAny, &tipb.FieldType{Tp: column.TypeNull}},
	tipb.ExprType_Int64:         {etInt, &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}},
	tipb.ExprType_Uint64:        {etInt, &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20, Flag: column.FlagUnsigned}},
	tipb.ExprType_Float32:       {etReal, &tipb.FieldType{Tp: column.TypeFloat, Flen: -1, Decimal: -1}},
	tipb.ExprType_Float64:       {etReal, &tipb.FieldType{Tp: column.TypeDouble, Flen: -1, Decimal: -1}},
	tipb.ExprType_String:        {etString, &tipb.FieldType{Tp: column.TypeVarString, Flen: -1, Collate: -63}},
	tipb.ExprType_Bytes:         {etString, &tipb.FieldType{Tp: column.TypeVarString, Flen: -1, Collate: -63}},
	tipb.ExprType_MysqlBit:      {etInt, &tipb.FieldType{Tp: column.TypeBit, Flen: 64, Flag: column.FlagUnsigned}},
	tipb.ExprType_MysqlDecimal:  {etDecimal, &tipb.FieldType{Tp: column.TypeDecimal, Flen: -1, Decimal: -1}},
	tipb.ExprType_MysqlDuration: {etDuration, &tipb.FieldType{Tp: column.TypeDuration, Decimal: 6}},
	tipb.ExprType_MysqlTime:     {etTime, &tipb.FieldType{Tp: column.TypeDatetime, Decimal: 6}},
	tipb.ExprType_MysqlJson:     {etJSON, &tipb.FieldType{Tp: column.TypeJSON}},
	tipb.ExprType_MysqlEnum:     {etInt, nil},
	tipb.ExprType_MysqlSet:      {etInt, nil},
	tipb.ExprType_MysqlHex:      {etString, nil},

	tipb.ExprType_TiDBVectorFloat32: {etVector, &tipb.FieldType{Tp: column.TypeVector}},
}

// constant decodes the constant e (protocol notes 7.2). The kind of constant must agree with the field type. A TIMESTAMP
// travels in UTC and is brought to the session's zone.
func (cc *compiler) constant(e *tipb.Expr) (node, error) {
	kind, known := constantKinds[e.Tp]
	ft := cmp.Or(e.FieldType, kind.ft)
	if ft == nil {
		return nil, &UnsupportedError{What: "expression of kind " + e.Tp.String()}
	}
	if e.Tp == tipb.ExprType_Null {
		return newConst(ft), nil
	}
	if !known {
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
	case class != constantKinds[kind].class:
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
