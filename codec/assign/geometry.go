package assign

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
)

const codeWrongSRID = 3643

// geometry checks the form, kind and SRID of a value, whatever type it comes from. What does not fit is an error in every mode.
func geometry(f *Target, d datum.Datum) (datum.Datum, error) {
	if d.Kind() != datum.Bytes {
		return datum.Datum{}, spatial.ErrNoGeometry()
	}
	v, ok := spatial.Parse(d.Bytes())
	if !ok || !spatial.KindOf(f.ft).Includes(v.Kind()) {
		return datum.Datum{}, spatial.ErrNoGeometry()
	}
	if want, isFixed := spatial.SRIDOf(f.ft); isFixed && v.SRID() != want {
		return datum.Datum{}, value.Errorf(codeWrongSRID, "The SRID of the geometry does not match the SRID of the column '%s'. "+
			"The SRID of the geometry is %d, but the SRID of the column is %d. "+
			"Consider changing the SRID of the geometry or the SRID property of the column.", f.name, v.SRID(), want)
	}
	return d, nil
}

// HasImplicitDefault reports whether the type has a zero that a column may store. Geometry types have none.
func (f *Target) HasImplicitDefault() bool { return !column.IsGeometry(f.ft) }
