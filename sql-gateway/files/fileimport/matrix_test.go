package fileimport_test

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// source is a file with one value in the column v. value is its exact text, and binary is true for a floating-point number.
type source struct {
	format, value string
	file          []byte
	binary        bool
}

func parquetSource(t *testing.T, dataType arrow.DataType, value string) source {
	s := source{format: "Parquet " + dataType.String(), value: value, binary: arrow.IsFloating(dataType.ID())}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "v", Type: dataType}}, nil))
	defer b.Release()
	require.NoError(t, b.Field(0).AppendValueFromString(value))
	record := b.NewRecord()
	defer record.Release()
	var out bytes.Buffer
	w, err := pqarrow.NewFileWriter(record.Schema(), &out, nil, pqarrow.DefaultWriterProps())
	require.NoError(t, err)
	require.NoError(t, errors.Join(w.Write(record), w.Close()))
	s.file = out.Bytes()
	return s
}

func workbookSource(t *testing.T, value any) source {
	book := excelize.NewFile()
	require.NoError(t, book.SetSheetCol("Sheet1", "A1", &[]any{"v", value}))
	out, err := book.WriteToBuffer()
	require.NoError(t, errors.Join(err, book.Close()))
	return source{format: "xlsx", value: fmt.Sprint(value), file: out.Bytes()}
}

func matrixSources(t *testing.T) (sources []source) {
	numbers := strings.Fields(`0 7 -1 45 2026 0.1 1.555 16777217 1234570000 1152921504606847000 18446744073709551615 20260102
		20260102101112 1e-400 1.23456789012345678901e5 123456789012345678901234567890 true`)
	for _, v := range numbers {
		sources = append(sources, source{format: "JSON", value: v, file: []byte(`{"v": ` + v + "}")})
	}
	texts := []string{"00", "007", "a", "A", "ab    ", "n/a", "", "[1]", "2026-01-02", "2026-01-02 10:11:12", "10:11:12",
		"2026-12-31 23:59:59.7", "2026-01-02 10:11:12.1234567", "838:59:59", "0000-00-00", "2026-02-30"}
	for _, v := range append(texts, numbers...) {
		sources = append(sources, source{format: "CSV", value: v, file: []byte("v\n\"" + v + "\"\n")})
	}
	for _, v := range texts {
		sources = append(sources, source{format: "JSON string", value: v, file: []byte(`{"v": "` + v + `"}`)})
	}
	for dataType, values := range map[arrow.DataType]string{
		arrow.FixedWidthTypes.Float16: "65504 0.333251953125",
		arrow.PrimitiveTypes.Float32:  "45 123456792 2147483648 1234567.125 0.100000001490116119384765625",
		arrow.PrimitiveTypes.Float64:  "0.1 16777217 1152921504606846976 1125899906842624.25 99999999999999991611392",
		arrow.PrimitiveTypes.Int64:    "0 45 1234570000 1152921504606847000 20260102101112",
		arrow.FixedWidthTypes.Boolean: "true", arrow.FixedWidthTypes.Date32: "2026-01-02",
		arrow.FixedWidthTypes.Time64us: "10:11:12.5", arrow.BinaryTypes.String: "a 007 1.5 10:11:12",
		&arrow.Decimal128Type{Precision: 30, Scale: 2}: "1.25 2026.00",
	} {
		for v := range strings.FieldsSeq(values) {
			sources = append(sources, parquetSource(t, dataType, v))
		}
	}
	for _, v := range []any{45, 1234570000, 1.555, true, "007", ""} {
		sources = append(sources, workbookSource(t, v))
	}
	return sources
}

// matrixTypes maps column types to the expressions that read their values exactly.
var matrixTypes = map[string]string{
	"tinyint(1)": "v", "int": "v", "bigint": "v", "bigint unsigned": "v", "decimal(20,2)": "v", "decimal(65,30)": "v",
	"float": "CAST(v AS DOUBLE)", "double": "v", "bit(64)": "v+0", "year": "v", "date": "v", "time": "v", "time(6)": "v",
	"datetime": "v", "datetime(6)": "v", "timestamp": "v", "char(3)": "v", "varchar(3)": "v", "text": "v", "binary(4)": "v",
	"blob": "v", "enum('a','7')": "v", "set('a','7')": "v", "json": "v",
}

// equals reports whether a stored value is the source's.
func (s source) equals(sqlType, stored string) bool {
	if sqlType == "json" && stored[0] == '"' && json.Unmarshal([]byte(stored), &stored) != nil {
		return false
	}
	if stored == s.value || s.value == "true" && stored == "1" {
		return true
	}
	isText := strings.Contains(sqlType, "char") || strings.Contains(sqlType, "binary") || sqlType == "text" || sqlType == "blob"
	if isText && !s.binary {
		return false
	}
	if strings.Contains(sqlType, "time") { // midnight and zeros of a fraction add nothing
		if strings.Contains(stored, ".") {
			stored = strings.TrimSuffix(strings.TrimRight(stored, "0"), ".")
		}
		return stored == s.value || stored == s.value+" 00:00:00"
	}
	want, isNumber := new(big.Rat).SetString(s.value)
	got, alsoNumber := new(big.Rat).SetString(stored)
	if !isNumber || !alsoNumber {
		return false
	}
	wantDouble, _ := want.Float64()
	gotDouble, _ := got.Float64()
	switch {
	case s.binary && (isText || sqlType == "json" || sqlType == "double" || sqlType == "float" || s.value == "0.1"):
		return gotDouble == wantDouble
	case (sqlType == "float" || sqlType == "double") && want.IsInt():
		got.SetFloat64(gotDouble)
	case sqlType == "float":
		got.SetString(strconv.FormatFloat(gotDouble, 'g', -1, 32))
	}
	return got.Cmp(want) == 0
}

// Every kind of value in a column of every type is reported, is refused, or is stored unchanged.
func TestNoSilentConversion(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	sources, path, compared := matrixSources(t), filepath.Join(t.TempDir(), "v"), 0
	for i, s := range sources {
		require.NoError(t, os.WriteFile(path+strconv.Itoa(i), s.file, 0o600))
	}
	var rows bytes.Buffer
	mysql.RegisterReaderHandler("matrix", func() io.Reader { return &rows })
	defer mysql.DeregisterReaderHandler("matrix")
	surveyed := make([]*tabular.Table, len(sources))
	for sqlType, read := range matrixTypes {
		c.Exec("DROP TABLE IF EXISTS test.m", "CREATE TABLE test.m (id INT PRIMARY KEY, v "+sqlType+" NULL)")
		for i, s := range sources {
			o := tabular.Options{Existing: map[string]string{"v": sqlType}}
			if s.format == "CSV" || s.format == "xlsx" {
				o.Header = tabular.WithHeader
			}
			var table *tabular.Table
			if surveyed[i] != nil && !strings.Contains(sqlType, "'") { // the members of ENUM and SET are checked during a survey
				table, err = surveyed[i].Into(o.Existing, nil)
			} else {
				table, err = tabular.Survey(t.Context(), []tabular.File{tabular.OnDisk(path + strconv.Itoa(i))}, o)
				if err == nil && !strings.Contains(sqlType, "'") {
					surveyed[i] = table
				}
			}
			rows.Reset()
			if err != nil || len(table.Warnings()) > 0 || table.Write(t.Context(), &rows, nil) != nil {
				continue
			}
			_, err = conn.ExecContext(t.Context(),
				fmt.Sprintf("LOAD DATA LOCAL INFILE 'Reader::matrix' INTO TABLE test.m CHARACTER SET utf8mb4 (v) SET id = %d", i))
			if err != nil {
				require.ErrorAs(t, err, new(*mysql.MySQLError), "%s %q in %s", s.format, s.value, sqlType)
			}
			if err != nil || !errors.Is(conn.QueryRowContext(t.Context(), "SHOW WARNINGS").Scan(), sql.ErrNoRows) {
				continue // an import fails on a warning too
			}
			var stored sql.NullString
			query := fmt.Sprintf("SELECT CAST(%s AS BINARY) FROM test.m WHERE id = %d", read, i)
			require.NoError(t, conn.QueryRowContext(t.Context(), query).Scan(&stored), "%s %q in %s", s.format, s.value, sqlType)
			assert.True(t, stored.Valid && s.equals(sqlType, stored.String), "%s %q in %s is %v", s.format, s.value, sqlType, stored)
			compared++
		}
	}
	require.Greater(t, compared, 500)
}
