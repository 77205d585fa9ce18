package schema

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// HasVectorColumn reports whether a column of the table is a VECTOR.
func (t *Table) HasVectorColumn() bool {
	return t.anyColumn(func(c *Column) bool { return column.IsVector(c.Type) })
}

// vectorType is FieldTypeOf for VECTOR and VECTOR(n).
func vectorType(name string, ft *types.FieldType) (*tipb.FieldType, error) {
	n := ft.GetFlen()
	switch collation := ft.GetCollate(); {
	case n == 0:
		return nil, NewError(mysql.ErrWrongFieldSpec, name)
	case n > value.MaxVectorDimensions || n < types.UnspecifiedLength:
		return nil, value.Errorf(value.CodeVectorTooLong, "VECTOR(%d) exceeds VECTOR max (%d dimensions) for column: '%s'",
			uint(n), value.MaxVectorDimensions, name)
	case collation != "" && collation != binaryCharset:
		return nil, NewError(mysql.ErrCollationCharsetMismatch, collation, binaryCharset)
	}
	out := column.VectorType(n)
	out.Flag |= uint32(ft.GetFlag())
	return out, nil
}

// parserVectorType is parserType for a VECTOR. The parser has TiDB's type code, and counts dimensions.
func parserVectorType(ft *tipb.FieldType) *types.FieldType {
	out := types.NewFieldType(mysql.TypeTiDBVectorFloat32)
	out.SetFlag(uint(ft.Flag))
	out.SetCharset(binaryCharset)
	if n := column.Dimensions(ft); n > 0 {
		out.SetFlen(n)
	}
	return out
}

// parseVector is ParseText for a VECTOR.
func parseVector(ft *tipb.FieldType, text string) (datum.Datum, error) {
	v, err := value.ParseVector(nil, []byte(text))
	if err != nil {
		return datum.Datum{}, err
	}
	if want := column.Dimensions(ft); want > 0 && len(v) != 4*want {
		return datum.Datum{}, value.Errorf(value.CodeIncorrectVector, "The vector has %d dimensions, want %d", len(v)/4, want)
	}
	return datum.NewBytes(v), nil
}

// errVectorKey is MySQL's ER_NON_SCALAR_USED_AS_KEY.
func errVectorKey(name string) error {
	const code = 6134
	return value.Errorf(code, "Non-scalar (e.g., vector) column '%s' cannot be used as key.", name)
}
