package flightsql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/sqlquote"
)

// One INSERT of an ingestion ends with the row that reaches either limit.
const (
	insertValuesMax = 8192
	insertBytesMax  = 4 << 20
)

// insertRows inserts the rows of a stream into the columns of the same names, and returns their number.
func insertRows(ctx context.Context, conn *sql.Conn, table string, r flight.MessageReader) (n int64, err error) {
	names := make([]string, r.Schema().NumFields())
	for i, f := range r.Schema().Fields() {
		names[i] = sqlquote.Identifier(f.Name)
	}
	head := "INSERT INTO " + table + " (" + strings.Join(names, ", ") + ") VALUES "
	markers := "(?" + strings.Repeat(",?", len(names)-1) + ")"
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return n, nil
		}
		if err != nil {
			return 0, status.Errorf(codes.InvalidArgument, "read rows: %v", err)
		}
		for from := 0; from < int(record.NumRows()); {
			args, err := insertArguments(record, from)
			if err != nil {
				return 0, err
			}
			rows := len(args) / len(names)
			if _, err := conn.ExecContext(ctx, head+markers+strings.Repeat(","+markers, rows-1), args...); err != nil {
				return 0, err
			}
			from, n = from+rows, n+int64(rows)
		}
	}
}

// insertArguments returns the values of as many rows as fit in one INSERT, beginning with row from.
func insertArguments(record arrow.Record, from int) (args []any, err error) {
	for row, size := from, 0; row < int(record.NumRows()) && len(args) < insertValuesMax && size < insertBytesMax; row++ {
		for i, a := range record.Columns() {
			if hasNanoseconds(a, row) {
				return nil, status.Errorf(codes.InvalidArgument,
					"column %s has nanoseconds, which would be lost: round it to microseconds", record.ColumnName(i))
			}
			v, err := valueOf(a, row)
			if err != nil {
				return nil, err
			}
			switch v := v.(type) {
			case string:
				size += len(v)
			case []byte:
				size += len(v)
			}
			args = append(args, v)
		}
	}
	return args, nil
}

// hasNanoseconds reports whether a value is a time with a fraction of a microsecond.
func hasNanoseconds(a arrow.Array, row int) bool {
	if t, ok := a.DataType().(arrow.TemporalWithUnit); !ok || t.TimeUnit() != arrow.Nanosecond || a.IsNull(row) {
		return false
	}
	switch a := a.(type) {
	case *array.Timestamp:
		return a.Value(row)%1000 != 0
	case *array.Time64:
		return a.Value(row)%1000 != 0
	case *array.Duration:
		return a.Value(row)%1000 != 0
	}
	return false
}

// columnTypes maps the Arrow types without parameters to column types.
var columnTypes = map[arrow.Type]string{
	arrow.BOOL: "BOOLEAN", arrow.INT8: "TINYINT", arrow.INT16: "SMALLINT", arrow.INT32: "INT", arrow.INT64: "BIGINT",
	arrow.UINT8: "TINYINT UNSIGNED", arrow.UINT16: "SMALLINT UNSIGNED", arrow.UINT32: "INT UNSIGNED", arrow.UINT64: "BIGINT UNSIGNED",
	arrow.FLOAT16: "FLOAT", arrow.FLOAT32: "FLOAT", arrow.FLOAT64: "DOUBLE",
	arrow.STRING: "LONGTEXT", arrow.LARGE_STRING: "LONGTEXT", arrow.STRING_VIEW: "LONGTEXT", arrow.NULL: "LONGTEXT",
	arrow.BINARY: "LONGBLOB", arrow.LARGE_BINARY: "LONGBLOB", arrow.BINARY_VIEW: "LONGBLOB", arrow.FIXED_SIZE_BINARY: "LONGBLOB",
	arrow.DATE32: "DATE", arrow.DATE64: "DATE", arrow.TIMESTAMP: "DATETIME(6)",
	arrow.TIME32: "TIME(6)", arrow.TIME64: "TIME(6)", arrow.DURATION: "TIME(6)",
}

// columnDefinitions returns the columns of a CREATE TABLE for rows of the given schema.
func columnDefinitions(schema *arrow.Schema) (string, error) {
	columns := make([]string, schema.NumFields())
	for i, f := range schema.Fields() {
		t := f.Type
		if dictionary, ok := t.(*arrow.DictionaryType); ok {
			t = dictionary.ValueType
		}
		name := columnTypes[t.ID()]
		if d, ok := t.(arrow.DecimalType); ok {
			name = fmt.Sprintf("DECIMAL(%d,%d)", d.GetPrecision()+max(-d.GetScale(), 0), max(d.GetScale(), 0))
		}
		if name == "" {
			return "", status.Errorf(codes.Unimplemented, "column %s: ingestion of type %s is not supported", f.Name, f.Type)
		}
		if columns[i] = sqlquote.Identifier(f.Name) + " " + name; !f.Nullable {
			columns[i] += " NOT NULL"
		}
	}
	return strings.Join(columns, ", "), nil
}
