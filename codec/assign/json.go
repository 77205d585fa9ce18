package assign

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// codeInvalidJSONCast is ER_INVALID_JSON_VALUE_FOR_CAST.
const codeInvalidJSONCast = 3156

// scalarOf returns the text or number in a JSON scalar, for a column that is neither JSON nor a string. Arrays, objects and null
// are reported as invalid.
func (c *Converter) scalarOf(f *Target, d datum.Datum) (datum.Datum, error) {
	kind, err := value.JSONTypeName(d.Bytes())
	if err != nil {
		return d, err
	}
	text, err := value.UnquoteJSON(nil, d.Bytes())
	switch {
	case err != nil:
		return d, err
	case kind == "NULL" || kind == "ARRAY" || kind == "OBJECT":
		err := value.Errorf(codeInvalidJSONCast, "Invalid JSON value for CAST to column %s at row %d", f.name, c.Row)
		return ImplicitDefault(f), c.Report(err)
	case string(text) == "true" && kind == "BOOLEAN":
		return datum.NewInt64(1), nil
	case kind == "BOOLEAN":
		return datum.NewInt64(0), nil
	}
	return datum.NewBytes(text), nil
}

// acceptsJSON reports whether a column stores JSON values directly or as their text.
func (f *Target) acceptsJSON() bool {
	return f.ft.Tp == column.TypeJSON || column.KindOf(f.ft) == column.Bytes || f.ft.Tp == column.TypeEnum || f.ft.Tp == column.TypeSet
}
