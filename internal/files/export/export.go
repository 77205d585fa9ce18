// Package export writes the results of a MySQL connection as CSV, TSV, JSON, Markdown or Parquet, row by row and in bounded memory.
// An Encoder writes the column batches of the executor as CSV or Parquet, with the same types and notations.
package export

import (
	"database/sql"
	"errors"
	"reflect"
	"strings"
)

// Writer writes one result set. The cells of a row are valid until the next call, and a nil cell is NULL. A Writer need not
// return errors of the underlying writer before the end.
type Writer interface {
	Head(columns []Column) error
	Row(cells []sql.RawBytes) error
	End() error
}

// Column describes a column of a result.
type Column struct {
	Name string
	Kind string // the driver's type name without UNSIGNED, such as BIGINT or VARBINARY
	// Unsigned is valid only for integer types.
	Unsigned         bool
	Precision, Scale int64 // for DECIMAL; time and floating-point types also have a scale
	// Computed is set for a DECIMAL that is not a column of a table.
	Computed bool
}

// ColumnsOf describes the columns of the current result set.
func ColumnsOf(rows *sql.Rows) ([]Column, error) {
	types, err := rows.ColumnTypes()
	if err != nil {
		return nil, err
	}
	out := make([]Column, len(types))
	for i, t := range types {
		out[i].Name = t.Name()
		out[i].Kind, out[i].Unsigned = strings.CutPrefix(t.DatabaseTypeName(), "UNSIGNED ")
		out[i].Precision, out[i].Scale, _ = t.DecimalSize()
		if out[i].Kind != "DECIMAL" {
			continue
		}
		flags := flagsOf(rows, i)
		if out[i].Computed = flags&binaryFlag != 0; flags&unsignedFlag != 0 {
			out[i].Precision++ // the driver has subtracted a sign from the column's length
		}
	}
	return out, nil
}

// Flags of a column's definition in the protocol. A number has binaryFlag if it is not a column of a table.
const (
	unsignedFlag = 32
	binaryFlag   = 128
)

// flagsOf returns the flags of column i. The driver's API lacks them, so this reads its unexported fields. It returns 0 if they are
// not as expected.
func flagsOf(rows *sql.Rows, i int) uint64 {
	field := func(v reflect.Value, name string) reflect.Value {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		return v.FieldByName(name)
	}
	columns := field(field(field(reflect.ValueOf(rows), "rowsi"), "rs"), "columns")
	if columns.Kind() != reflect.Slice || i >= columns.Len() {
		return 0
	}
	if flags := field(columns.Index(i), "flags"); flags.CanUint() {
		return flags.Uint()
	}
	return 0
}

// Numeric reports whether the column holds numbers, which are right-aligned.
func (c Column) Numeric() bool {
	switch c.Kind {
	case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "DECIMAL", "FLOAT", "DOUBLE", "YEAR":
		return true
	}
	return false
}

// ExactFloats is the connection attribute that asks a gateway not to round floats to the display decimals of their type. Other
// servers ignore it.
const ExactFloats = "scree_exact_floats:1"

// Rounded reports whether the server rounds the floats of a column from ColumnsOf to Scale decimals.
func (c Column) Rounded() bool {
	const notFixedDecimals = 31
	return (c.Kind == "FLOAT" || c.Kind == "DOUBLE") && c.Scale < notFixedDecimals
}

// Binary reports whether the column holds binary data rather than text.
func (c Column) Binary() bool {
	switch c.Kind {
	case "BINARY", "VARBINARY", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB", "GEOMETRY", "VECTOR":
		return true
	}
	return false
}

// errNotUTF8 is the error of formats that are defined for UTF-8 only.
var errNotUTF8 = errors.New("the text is not UTF-8, which the format requires: use SET NAMES utf8mb4, or CAST it AS BINARY")

// Strings converts cells to strings. A nil cell becomes "NULL".
func Strings(cells []sql.RawBytes) []string {
	out := make([]string, len(cells))
	for i, b := range cells {
		if b == nil {
			out[i] = "NULL"
		} else {
			out[i] = string(b)
		}
	}
	return out
}
