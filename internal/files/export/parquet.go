package export

import (
	"bufio"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/scree-db/scree/codec/arrowtype"
)

// A row group is buffered in memory and written when it reaches either limit.
const (
	groupRowsMax  = 1 << 17
	groupBytesMax = 64 << 20
)

// parquetWriter writes a Parquet file whose column types match those of the result.
type parquetWriter struct {
	out     *bufio.Writer
	options ParquetOptions
	names   []string
	values  []parquetColumn
	fields  schema.FieldList // those of decimals are nil until the file begins
	file    *file.Writer     // nil until the first row group is complete
	rows    int
	bytes   int
}

// ParquetOptions are the settings of NewParquet.
type ParquetOptions struct {
	// Decimals selects the wide decimals that are declared with 38 digits; see decimalColumn.declare.
	Decimals arrowtype.Narrowing
	// Warn receives a message for each column that some programs cannot read exactly.
	Warn func(message string)
}

// NewParquet returns a Writer of a Parquet file. Write errors are left in out.
func NewParquet(out *bufio.Writer, o ParquetOptions) Writer {
	return &parquetWriter{out: out, options: o}
}

// Head implements Writer.
func (p *parquetWriter) Head(columns []Column) (err error) {
	p.names, p.values, p.fields = uniqueNames(columns), make([]parquetColumn, len(columns)), make(schema.FieldList, len(columns))
	for i, c := range columns {
		switch name := p.names[i]; {
		case !utf8.ValidString(name):
			err = fmt.Errorf("column name %q: %w", name, errNotUTF8)
		case c.Kind == "DECIMAL":
			p.values[i] = newDecimalColumn(c, p.options.Decimals)
		case c.Vector():
			p.values[i] = new(vectorColumn)
			p.fields[i], err = vectorNode(name)
		default:
			var t storageType
			p.values[i], t = parquetType(c)
			p.fields[i], err = t.node(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// begin starts the file, unless that has happened. complete means that no rows follow the buffered ones.
func (p *parquetWriter) begin(complete bool) (err error) {
	if p.file != nil {
		return nil
	}
	for i, values := range p.values {
		d, ok := values.(*decimalColumn)
		if !ok {
			continue
		}
		if p.fields[i], err = d.declare(complete).node(p.names[i]); err != nil {
			return err
		}
		if d.precision > narrowDigits && p.options.Decimals != arrowtype.NarrowNone {
			p.options.Warn(fmt.Sprintf("column %s is DECIMAL(%d,%d): DuckDB reads more than %d digits as DOUBLE, and Polars and Spark "+
				"refuse them. Use the option decimal128, or CAST it AS CHAR", p.names[i], d.precision, d.scale, narrowDigits))
		}
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, p.fields, -1)
	if err != nil {
		return err
	}
	props := parquet.NewWriterProperties(parquet.WithCompression(compress.Codecs.Zstd))
	p.file = file.NewParquetWriter(deferredErrorWriter{p.out}, root, file.WithWriterProps(props))
	return nil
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
			return fmt.Errorf("column %s: %w", p.names[i], err)
		} else if err != nil {
			return fmt.Errorf("column %s: Parquet cannot represent %s: %w", p.names[i], cell, err)
		}
		p.bytes += len(cell)
	}
	if p.rows++; p.rows >= groupRowsMax || p.bytes >= groupBytesMax {
		return p.flush()
	}
	return nil
}

func (p *parquetWriter) flush() error {
	if err := p.begin(false); err != nil {
		return err
	}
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
	if err := p.begin(true); err != nil {
		return err
	}
	if p.rows > 0 {
		if err := p.flush(); err != nil {
			return err
		}
	}
	return p.file.Close()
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
