package flightsql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/internal/sqlquote"
)

// One INSERT of an ingestion ends with the row that reaches either limit.
const (
	insertValuesMax = 8192
	insertBytesMax  = 4 << 20
)

// target is the table that an ingestion fills.
type target struct {
	table string // quoted
	// columns has an entry for each field of the stream.
	columns []*targetColumn
	// sqlMode is that of the session, with the modes that keep values from being adjusted or replaced.
	sqlMode string
}

// describe reads the column types of a table.
func (in *ingestion) describe(ctx context.Context, table string) (*target, error) {
	t := &target{table: table, columns: make([]*targetColumn, in.schema.NumFields())}
	columns := make(map[string]*targetColumn)
	err := in.c.queryRowsIn(ctx, in.txn, func(row []string) error {
		columns[strings.Clone(strings.ToLower(row[0]))] = parseTargetColumn(strings.Clone(row[1]), row[2])
		return nil
	}, "SHOW FULL COLUMNS FROM "+table)
	if err != nil {
		return nil, err
	}
	for i, f := range in.schema.Fields() {
		t.columns[i] = columns[strings.ToLower(f.Name)]
		if t.columns[i] == nil {
			return nil, status.Errorf(codes.InvalidArgument, "table %s has no column %s", table, f.Name)
		}
	}
	return t, in.c.queryRowsIn(ctx, in.txn, func(row []string) error {
		t.sqlMode = strings.TrimPrefix(row[0]+",NO_AUTO_VALUE_ON_ZERO,STRICT_ALL_TABLES", ",")
		return nil
	}, "SELECT @@sql_mode LIMIT 1")
}

// checkMetadata refuses a schema whose metadata holds a column or changes the meaning of numbers.
func checkMetadata(schema *arrow.Schema) error {
	if metadata, ok := schema.Metadata().GetValue(parquet.PandasKey); ok {
		index, err := parquet.PandasRangeIndex(metadata)
		if err != nil {
			return status.Errorf(codes.InvalidArgument, "invalid pandas metadata: %v", err)
		}
		if index != nil && index.Name != "" && !schema.HasField(index.Name) {
			return status.Errorf(codes.InvalidArgument,
				"the pandas index %s is only in the metadata and would be lost: call reset_index() first", index.Name)
		}
	}
	for _, f := range schema.Fields() {
		if name, _ := f.Metadata.GetValue("ARROW:extension:name"); name == "pandas.period" {
			return status.Errorf(codes.Unimplemented,
				"column %s: ingestion of pandas periods is not supported: convert them to timestamps or strings", f.Name)
		}
	}
	return nil
}

// insertRows inserts the rows of a stream into the columns of the same names, and returns their number. If ctx is cancelled, it
// stops before the next INSERT.
func (t *target) insertRows(ctx context.Context, conn *sql.Conn, r flight.MessageReader) (n int64, err error) {
	names := make([]string, r.Schema().NumFields())
	for i, f := range r.Schema().Fields() {
		names[i] = sqlquote.Identifier(f.Name)
	}
	head := "INSERT /*+ SET_VAR(sql_mode = '" + t.sqlMode + "') */ INTO " + t.table + " (" + strings.Join(names, ", ") + ") VALUES "
	markers := "(?" + strings.Repeat(",?", len(names)-1) + ")"
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return n, nil
		}
		if err != nil {
			return 0, readError("rows", err)
		}
		for from := 0; from < int(record.NumRows()); {
			if err := ctx.Err(); err != nil {
				return 0, err
			}
			args, err := t.insertArguments(record, from)
			if err != nil {
				return 0, err
			}
			rows := len(args) / len(names)
			text := head + markers + strings.Repeat(","+markers, rows-1)
			if _, err := conn.ExecContext(context.WithoutCancel(ctx), text, args...); err != nil { // or the driver would disconnect
				return 0, err
			}
			from, n = from+rows, n+int64(rows)
		}
	}
}

// insertArguments returns the values of as many rows as fit in one INSERT, beginning with row from.
func (t *target) insertArguments(record arrow.Record, from int) (args []any, err error) {
	for row, size := from, 0; row < int(record.NumRows()) && len(args) < insertValuesMax && size < insertBytesMax; row++ {
		for i, a := range record.Columns() {
			v, err := t.value(i, record.ColumnName(i), a, row)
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

// value returns the argument for a value of column i.
func (t *target) value(i int, name string, a arrow.Array, row int) (any, error) {
	a, row = leafOf(a, row)
	if hasNanoseconds(a, row) {
		return nil, status.Errorf(codes.InvalidArgument, "column %s has nanoseconds, which would be lost: round it to microseconds", name)
	}
	v, err := valueOf(a, row)
	if err != nil || v == nil {
		return nil, err
	}
	const millisecondsPerDay = 86_400_000
	if d, ok := a.(*array.Date64); ok && d.Value(row)%millisecondsPerDay != 0 {
		v = time.UnixMilli(int64(d.Value(row))).UTC().Format(datetimeLayout) // valueOf drops the time of day
	}
	source := newSourceValue(v, a.DataType().ID())
	argument, ok := t.columns[i].convert(source)
	if !ok {
		return nil, status.Errorf(codes.InvalidArgument, "column %s: %s cannot hold the %s value %.80q exactly: cast it first",
			name, t.columns[i].sqlType, a.DataType(), source.text())
	}
	return argument, nil
}

// leafOf follows dictionaries and unions to the array that holds a value.
func leafOf(a arrow.Array, row int) (arrow.Array, int) {
	switch a := a.(type) {
	case *array.Dictionary:
		if a.IsValid(row) {
			return leafOf(a.Dictionary(), a.GetValueIndex(row))
		}
	case array.Union:
		return leafOf(a.Field(a.ChildID(row)), unionRow(a, row))
	}
	return a, row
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
		name := cmp.Or(columnTypes[t.ID()], vectorColumnType(t))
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
