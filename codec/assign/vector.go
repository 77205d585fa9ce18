package assign

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// ToVector returns the vector that s, a string of type src, is or denotes. src may be nil for text. The result may alias s.
func ToVector(s []byte, src *tipb.FieldType) ([]byte, *value.Error) {
	if column.IsVector(src) {
		return s, value.CheckVector(s)
	}
	return value.ToVector(s, src != nil && (isBinary(src) || src.Flag&column.FlagMayBeBytes != 0))
}

// vector converts bytes, text and JSON arrays. What does not fit is an error in every mode: a cut or padded vector means nothing,
// and one of other dimensions would fail every search.
func (c *Converter) vector(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	if d.Kind() != datum.Bytes && d.Kind() != datum.JSON {
		return datum.Datum{}, value.Errorf(value.CodeIncorrectVector,
			"Value of type '%s' cannot be converted to 'vector' type for column '%s' at row %d", d.Kind(), f.name, c.Row)
	}
	s := d.Bytes()
	if d.Kind() == datum.JSON {
		s, src = d.AppendText(nil, typeOf(d, src)), nil
	}
	v, err := ToVector(s, src)
	if err != nil {
		return datum.Datum{}, value.Errorf(value.CodeIncorrectVector, "%s (column '%s' at row %d)", err.Message, f.name, c.Row)
	}
	switch have, want := len(v)/4, column.Dimensions(f.ft); {
	case want == 0 && have > value.DefaultVectorDimensions:
		return datum.Datum{}, value.Errorf(value.CodeDataTooLong, "Data too long for column '%s' at row %d: more than %d dimensions "+
			"need the type VECTOR(n)", f.name, c.Row, value.DefaultVectorDimensions)
	case want == 0 || have == want:
		return datum.NewBytes(v), nil
	case have > want:
		return datum.Datum{}, value.Errorf(value.CodeDataTooLong,
			"Data too long for column '%s' at row %d: the vector has %d dimensions, want %d", f.name, c.Row, have, want)
	default:
		return datum.Datum{}, value.Errorf(value.CodeIncorrectVector,
			"Data too short for column '%s' at row %d: the vector has %d dimensions, want %d", f.name, c.Row, have, want)
	}
}

// zeroVector is the implicit default of a VECTOR column.
func zeroVector(ft *tipb.FieldType) []byte { return make([]byte, 4*max(column.Dimensions(ft), 1)) }

// takesVectorText reports whether a column stores the text of a vector and not its bytes.
func (f *Target) takesVectorText() bool { return f.ft.Tp == column.TypeJSON || !f.IsBinary() }
