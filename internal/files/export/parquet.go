package export

import (
	"bufio"
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// A row group is buffered in memory and written when it reaches either limit.
const (
	groupRowsMax  = 1 << 17
	groupBytesMax = 64 << 20
)

// parquetWriter writes a Parquet file whose column types match those of the result.
type parquetWriter struct {
	out        *bufio.Writer
	decimal128 bool
	columns    []Column
	values     []parquetColumn
	file       *file.Writer
	rows       int
	bytes      int
}

// NewParquet returns a Writer of a Parquet file. Write errors are left in out. With decimal128, wide decimals are declared with
// Decimal128Digits, and a value that needs more is an error.
func NewParquet(out *bufio.Writer, decimal128 bool) Writer {
	return &parquetWriter{out: out, decimal128: decimal128}
}

// Decimal128Digits is the highest precision that Polars, DuckDB and Spark read as a decimal.
const Decimal128Digits = 38

// WideDecimal reports whether the column is a decimal of more than Decimal128Digits.
func (c Column) WideDecimal() bool { return c.Kind == "DECIMAL" && c.Precision > Decimal128Digits }

// Head implements Writer.
func (p *parquetWriter) Head(columns []Column) (err error) {
	p.columns = columns
	fields := make(schema.FieldList, len(columns))
	for i, name := range uniqueNames(columns) {
		if !utf8.ValidString(name) {
			return fmt.Errorf("column name %q: %w", name, errNotUTF8)
		}
		c := columns[i]
		if p.decimal128 && c.WideDecimal() {
			c.Precision = Decimal128Digits
		}
		var values parquetColumn
		if values, fields[i], err = parquetField(name, c); err != nil {
			return err
		}
		p.values = append(p.values, values)
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)
	if err != nil {
		return err
	}
	props := parquet.NewWriterProperties(parquet.WithCompression(compress.Codecs.Zstd))
	p.file = file.NewParquetWriter(deferredErrorWriter{p.out}, root, file.WithWriterProps(props))
	return nil
}

func parquetField(name string, c Column) (parquetColumn, schema.Node, error) {
	if c.Vector() {
		node, err := vectorNode(name)
		return new(vectorColumn), node, err
	}
	values, t := parquetType(c)
	node, err := schema.NewPrimitiveNodeLogical(name, parquet.Repetitions.Optional, t.logical, t.physical, t.length, -1)
	return values, node, err
}

// deferredErrorWriter hides write errors from the Parquet library, which panics on them. The underlying bufio.Writer keeps the
// first error and returns it to its next caller.
type deferredErrorWriter struct{ *bufio.Writer }

// Write implements io.Writer.
func (u deferredErrorWriter) Write(b []byte) (int, error) {
	_, _ = u.Writer.Write(b)
	return len(b), nil
}

// Row implements Writer.
func (p *parquetWriter) Row(cells []sql.RawBytes) error {
	for i, cell := range cells {
		if err := p.values[i].add(cell); errors.Is(err, errNotUTF8) {
			return fmt.Errorf("column %s: %w", p.columns[i].Name, err)
		} else if err != nil {
			return fmt.Errorf("column %s: Parquet cannot represent %s: %w", p.columns[i].Name, cell, err)
		}
		p.bytes += len(cell)
	}
	if p.rows++; p.rows >= groupRowsMax || p.bytes >= groupBytesMax {
		return p.flush()
	}
	return nil
}

func (p *parquetWriter) flush() error {
	p.rows, p.bytes = 0, 0
	group := p.file.AppendRowGroup()
	for _, values := range p.values {
		column, err := group.NextColumn()
		if err != nil {
			return err
		}
		if err := omitDistinctCount(column); err != nil {
			return err
		}
		if err := errors.Join(values.write(column), column.Close()); err != nil {
			return err
		}
	}
	return group.Close()
}

// omitDistinctCount keeps a new column writer from stating that its first page and its chunk have 0 distinct values. The library
// never counts them, but new statistics claim a count until they are reset. Those of the chunk are in an unexported field.
func omitDistinctCount(w file.ColumnChunkWriter) error {
	field := reflect.ValueOf(w).Elem().FieldByName("chunkStatistics")
	if !field.IsValid() || field.Type() != reflect.TypeFor[metadata.TypedStatistics]() {
		return errors.New("the Parquet library does not have the statistics of a column chunk")
	}
	chunk := *(*metadata.TypedStatistics)(field.Addr().UnsafePointer())
	for _, statistics := range []metadata.TypedStatistics{w.PageStatistics(), chunk} {
		if statistics != nil {
			statistics.Reset()
			statistics.IncNulls(0) // Reset also drops the count of NULLs
		}
	}
	return nil
}

// End implements Writer.
func (p *parquetWriter) End() error {
	if p.rows > 0 {
		if err := p.flush(); err != nil {
			return err
		}
	}
	return p.file.Close()
}

// unscaled parses a decimal number and returns it multiplied by 10^scale.
func unscaled(text []byte, scale int64, precision int32) (*big.Int, error) {
	whole, fraction, _ := bytes.Cut(text, []byte{'.'})
	if int64(len(fraction)) > scale {
		return nil, fmt.Errorf("more than %d digits after the decimal point", scale)
	}
	digits := append(bytes.Clone(whole), fraction...)
	digits = append(digits, bytes.Repeat([]byte{'0'}, int(scale)-len(fraction))...)
	n, ok := new(big.Int).SetString(string(digits), 10)
	if !ok {
		return nil, errors.New("not a number")
	}
	if len(new(big.Int).Abs(n).String()) > int(precision) {
		return nil, fmt.Errorf("more than %d digits: select it with CAST AS DECIMAL(p,s) or AS CHAR", precision)
	}
	return n, nil
}

// timeOfDay parses a TIME as microseconds since midnight. Parquet supports only times of day, whereas MySQL allows intervals of up
// to 838 hours.
func timeOfDay(text string) (int64, error) {
	t, err := time.Parse(time.TimeOnly, text)
	if err != nil {
		return 0, errors.New("not a time of day: select TIME_TO_SEC, or CAST it AS CHAR")
	}
	return t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)).Microseconds(), nil
}
