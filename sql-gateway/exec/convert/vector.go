package convert

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// assignVector is Assign for a VECTOR. Dump programs write its bytes as plain strings, and load them outside strict mode. There, a
// string that is no text of a vector, but has exactly the column's size, counts as bytes even if all of them are printable.
func (c *Converter) assignVector(f *Field, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	v, err := c.Converter.Assign(&f.Target, d, src)
	if err == nil || c.Strict || d.Kind() != datum.Bytes || len(d.Bytes()) != int(f.Type.Flen) {
		return v, err
	}
	asBytes := &tipb.FieldType{Tp: column.TypeVarString, Flag: column.FlagMayBeBytes}
	if v, err = c.Converter.Assign(&f.Target, d, asBytes); err != nil {
		return v, err
	}
	return v, c.Report(value.Errorf(value.CodeIncorrectVector, "The string '%.64s' was read as the bytes of a vector at row %d",
		d.Bytes(), c.Row))
}
