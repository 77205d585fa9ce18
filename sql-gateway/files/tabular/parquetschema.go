package tabular

import (
	"context"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go/format"

	vector "github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/files/parquet"
)

// ParquetSchema has the columns of a Parquet file that is queried in place. It is safe for concurrent use.
type ParquetSchema struct {
	// Names has the names of the file's fields, and then that of Index.
	Names []string
	// Index, if not nil, is a last column whose values only the metadata has.
	Index *parquet.RangeIndex

	layout *layout
	file   *parquet.File
	leaves []leaf
}

// NewParquetSchema interprets the metadata of a file. If binaryIsText is true, so are binary strings without an annotation.
func NewParquetSchema(name string, file *parquet.File, binaryIsText bool) (*ParquetSchema, error) {
	l := &layout{file: File{Name: name}, options: new(Options), unit: "row", geometries: make(map[string]uint32)}
	p := &parquetFile{layout: l, leaves: make(map[int]leaf)}
	if err := p.describe(file); err != nil {
		return nil, err
	}
	s := &ParquetSchema{Names: l.names, Index: p.index, layout: l, file: file, leaves: p.newAssembler(file).leaves}
	for i, n := range file.Leaves {
		if binaryIsText && n.Type.V == format.ByteArray && s.leaves[i].declared == "LONGBLOB" {
			s.leaves[i] = leaf{"", appendText}
		}
	}
	return s, nil
}

// Node returns the node of a column, or nil for Index. flat is true if parquet.Flat reads it.
func (s *ParquetSchema) Node(column int) (n *parquet.Node, flat bool) {
	if column == len(s.file.Fields) {
		return nil, false
	}
	n = s.file.Fields[column]
	return n, !isNested(n)
}

// Type returns the SQL type of a column. If certain is false, an import decides by the values, and Sample should be asked.
func (s *ParquetSchema) Type(column int) (_ string, certain bool) {
	n, flat := s.Node(column)
	if !flat {
		return s.layout.declared[column], true
	}
	declared := s.leaves[n.First].declared
	_, isShape := s.layout.geometries[s.Names[column]]
	switch t := logicalType(n).(type) {
	case *format.TimestampType:
		return declared, unitOf(t.Unit) > time.Nanosecond
	case *format.TimeType:
		return declared, unitOf(t.Unit) > time.Nanosecond
	}
	if declared == "" {
		return "LONGTEXT", !n.IsDecimal()
	}
	return declared, !isShape && n.Type.V != format.Int96
}

// DurationUnit returns the unit of a column of durations, or "".
func (s *ParquetSchema) DurationUnit(column int) string {
	if s.layout.durations[column] == 0 {
		return ""
	}
	return s.layout.units[column]
}

// HasZone reports whether a flat column has instants.
func (s *ParquetSchema) HasZone(column int) bool {
	declared, _ := s.Type(column)
	return strings.HasPrefix(declared, "TIMESTAMP")
}

// Sample returns the type that an import gives a flat column whose first values are those of a cursor.
func (s *ParquetSchema) Sample(ctx context.Context, column int, values *parquet.Column, rows int) (string, error) {
	n, _ := s.Node(column)
	l := &layout{file: s.layout.file, unit: "row", names: s.Names[column : column+1], geometries: s.layout.geometries}
	l.declared = []string{s.leaves[n.First].declared}
	sample, size := NewSample(new(Options)), 0
	sample.Partial = true
	err := sample.addCells(ctx, l, func() ([]cell, error) {
		if rows--; rows < 0 || values.Done || size > sampleBytesMax {
			return nil, nil
		}
		var c cell
		if values.Definition == n.Definition {
			c.text, c.form = s.leaves[n.First].append(nil, values.Value)
		}
		size += len(c.text)
		return []cell{c}, l.file.wrap(values.Next())
	})
	if err != nil {
		return "", err
	}
	columns, _, err := sample.Columns(ctx)
	if err != nil {
		return "", err
	}
	if out := &sample.s.Columns[0]; out.notation == text && out.sql.shape == nil {
		return out.roomyType(), nil
	}
	return columns[0].Rule.Type, nil
}

// ParquetCells converts the values of a column by way of cells, as an import does. It is not safe for concurrent use.
type ParquetCells struct {
	schema  *ParquetSchema
	column  int
	decoder *Decoder
	rows    assembler
}

// Cells returns the converter of a column other than Index.
func (s *ParquetSchema) Cells(column int, d *Decoder) *ParquetCells {
	return &ParquetCells{s, column, d, assembler{fields: s.file.Fields[column : column+1], leaves: s.leaves}}
}

// AppendValue appends a value of a flat column.
func (c *ParquetCells) AppendValue(b *vector.Builder, value []byte) error {
	a := &c.rows
	var f form
	a.buf, f = a.leaves[a.fields[0].First].append(a.buf[:0], value)
	return c.decoder.append(b, c.schema.layout, c.column, cell{a.buf, f})
}

// ReadRow moves the cursors of a nested column past a row. leaves has them at their indexes in the file.
func (c *ParquetCells) ReadRow(leaves []*parquet.Column) error { return c.rows.readRow(leaves) }

// AppendRow appends the row that was read last.
func (c *ParquetCells) AppendRow(b *vector.Builder) error {
	return c.decoder.append(b, c.schema.layout, c.column, c.rows.record.cells[0])
}
