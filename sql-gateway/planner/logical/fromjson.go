package logical

import (
	"fmt"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// MySQL's error codes for values that do not fit a JSON_TABLE column.
const (
	errInvalidJSONForCast = 3156
	errJSONTableScalar    = 3666
	errJSONTableRange     = 3669
)

// FromJSON converts a JSON value to ft, the type of a JSON_TABLE column. name and row, which counts from 1, appear in errors.
func FromJSON(doc []byte, ft *tipb.FieldType, name string, row int) (datum.Datum, error) {
	switch {
	case doc[0] == value.JSONLiteral && string(doc) == string(value.JSONNull()):
		return datum.Datum{}, nil
	case ft.Tp == column.TypeJSON:
		return datum.NewJSON(doc), nil
	case doc[0] == value.JSONObject || doc[0] == value.JSONArray && !column.IsVector(ft):
		message := fmt.Sprintf("Can't store an array or an object in the scalar JSON_TABLE column '%s'", name)
		return datum.Datum{}, &sqlerr.Error{Code: errJSONTableScalar, Message: message}
	}
	text, err := value.UnquoteJSON(nil, doc)
	if err != nil {
		return datum.Datum{}, err
	}
	isText := column.KindOf(ft) == column.Bytes
	if doc[0] == value.JSONLiteral && !isText {
		text = []byte{'0'}
		if string(doc) == string(value.JSONFromBool(true)) {
			text[0] = '1'
		}
	}
	d, err := schema.ParseText(ft, string(text))
	switch {
	case err == nil:
		return d, nil
	case isText:
		return d, &sqlerr.Error{Code: errJSONTableRange, Message: fmt.Sprintf("Value is out of range for JSON_TABLE's column '%s'", name)}
	}
	message := fmt.Sprintf("Invalid JSON value for CAST to %s from column %s at row %d", strings.ToUpper(kindName(ft)), name, row)
	return d, &sqlerr.Error{Code: errInvalidJSONForCast, Message: message}
}

// kindName returns the name of a type in error messages.
func kindName(ft *tipb.FieldType) string {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong, column.TypeBit, column.TypeYear:
		return "integer"
	case column.TypeFloat, column.TypeDouble:
		return "double"
	case column.TypeDuration:
		return "time"
	}
	name, _, _ := strings.Cut(schema.TypeString(ft), "(")
	return name
}
