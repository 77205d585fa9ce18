package assign

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// Assign is Convert for a value that a statement assigns. It adds the rules of MySQL that generated columns must not follow,
// because queries compute those columns with casts and have to find the same values in indexes.
func (c *Converter) Assign(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	switch d.Kind() {
	case datum.Float64:
		if column.EvalOf(f.ft) == column.EvalString && !isEnumSet(f.ft) && !column.IsVector(f.ft) && !column.IsGeometry(f.ft) {
			return c.floatAsString(f, d.Float64(), typeOf(d, src))
		}
	case datum.Uint64:
		if src != nil && isEnumSet(src) && isTemporal(f.ft) {
			d, src = datum.NewBytes(d.AppendText(nil, src)), nil
		}
	case datum.JSON:
		switch _, isDecimal := value.DecimalOfJSON(d.Bytes()); {
		case f.ft.Tp == column.TypeBit:
			d, src = datum.NewBytes(d.AppendText(nil, typeOf(d, src))), nil
		case column.EvalOf(f.ft) == column.EvalInt && d.Bytes()[0] == value.JSONDouble && !isDecimal:
			x, _, _ := value.ParseFloat(c.text(d, src))
			d, src = roundedFloat(x), nil
		}
	}
	return c.Convert(f, d, src)
}

// floatAsString stores a floating-point number in a string column. CHAR and VARCHAR take as many digits of the DOUBLE as fit.
func (c *Converter) floatAsString(f *Target, x float64, src *tipb.FieldType) (datum.Datum, error) {
	if !hasCharLength(f.ft) {
		return c.str(f, datum.NewBytes(datum.AppendFloatString(nil, x, src)), nil)
	}
	text, fits := value.AppendFloat(nil, x, 64, min(int(f.ft.Flen), value.UnlimitedFloatWidth))
	if !fits {
		text, _ = value.AppendFloat(text[:0], x, 64, value.UnlimitedFloatWidth) // too long for the column, and reported as such
	}
	return c.str(f, datum.NewBytes(text), nil)
}

func roundedFloat(x float64) datum.Datum { return datum.NewFloat64(math.RoundToEven(x)) }

// hasCharLength reports whether a type is CHAR, VARCHAR, BINARY or VARBINARY.
func hasCharLength(ft *tipb.FieldType) bool {
	return ft.Tp == column.TypeString || ft.Tp == column.TypeVarchar || ft.Tp == column.TypeVarString
}

func isEnumSet(ft *tipb.FieldType) bool { return ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet }

func isTemporal(ft *tipb.FieldType) bool {
	class := column.EvalOf(ft)
	return class == column.EvalTime || class == column.EvalDuration
}
