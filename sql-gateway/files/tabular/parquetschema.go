package tabular

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go/format"

	vector "github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/charge"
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
	julian map[int]bool // see parquetFile
}

// NewParquetSchema interprets the metadata of a file. If binaryIsText is true, so are binary strings without an annotation.
func NewParquetSchema(name string, file *parquet.File, binaryIsText bool) (*ParquetSchema, error) {
	l := &layout{file: File{Name: name}, options: new(Options), unit: "row", geometries: make(map[string]uint32)}
	p := &parquetFile{layout: l, leaves: make(map[int]leaf)}
	if err := p.describe(file); err != nil {
		return nil, err
	}
	s := &ParquetSchema{Names: l.names, Index: p.index, layout: l, file: file, leaves: p.newAssembler(file).leaves, julian: p.julian}
	for i, n := range file.Leaves {
		if binaryIsText && n.Type.V == format.ByteArray && s.leaves[i].declared == "LONGBLOB" {
			s.leaves[i] = leaf{"", appendText}
		}
	}
	for i, n := range file.Fields {
		if !isNested(n) && hasNanoseconds(n) {
			l.report("column %s has nanoseconds, which are truncated to microseconds unless its type is TEXT", shorten(s.Names[i]))
		}
	}
	return s, nil
}

func hasNanoseconds(n *parquet.Node) bool {
	switch t := logicalType(n).(type) {
	case *format.TimestampType:
		return unitOf(t.Unit) == time.Nanosecond
	case *format.TimeType:
		return unitOf(t.Unit) == time.Nanosecond
	}
	return n.Type.V == format.Int96
}

// Node returns the node of a column, or nil for Index. flat is true if parquet.Flat reads it.
func (s *ParquetSchema) Node(column int) (n *parquet.Node, flat bool) {
	if column == len(s.file.Fields) {
		return nil, false
	}
	n = s.file.Fields[column]
	return n, !isNested(n)
}

// Type returns the SQL type of a column, which no value has a part in. It is empty for a column of the type of NULL.
func (s *ParquetSchema) Type(column int) string {
	const exactDigits = 15 // of a number in a JSON column
	n, flat := s.Node(column)
	if n == nil {
		return s.layout.declared[column]
	}
	if !flat {
		for i := n.First; i < n.End; i++ {
			if t := parseType(s.leaves[i].declared); t.name == "DECIMAL" && t.length > exactDigits ||
				t.name == "" && s.file.Leaves[i].IsDecimal() {
				return "LONGTEXT"
			}
		}
		return s.layout.declared[column]
	}
	if srid, isShape := s.layout.geometries[s.Names[column]]; isShape {
		return fmt.Sprintf("GEOMETRY SRID %d", srid)
	}
	declared := s.leaves[n.First].declared
	switch t := logicalType(n).(type) {
	case *format.NullType:
		return ""
	case *format.DecimalType:
		if declared == "" { // it has more digits than SQL, which most values do not use
			return fmt.Sprintf("DECIMAL(%d,%d)", precisionMax, min(t.Scale, scaleMax))
		}
	}
	return cmp.Or(declared, "LONGTEXT")
}

// Warnings says what the values of the file lose or may not mean, as far as its metadata shows that.
func (s *ParquetSchema) Warnings() []string { return s.layout.findings }

// DurationUnit returns the unit of a column of durations, or "".
func (s *ParquetSchema) DurationUnit(column int) string {
	if s.layout.durations[column] == 0 {
		return ""
	}
	return s.layout.units[column]
}

// HasZone reports whether a flat column has instants.
func (s *ParquetSchema) HasZone(column int) bool {
	return strings.HasPrefix(s.Type(column), "TIMESTAMP")
}

// ParquetCells converts the values of a column by way of cells, as an import does. It is not safe for concurrent use.
type ParquetCells struct {
	schema  *ParquetSchema
	column  int
	decoder *Decoder
	rows    assembler
}

// Cells returns the converter of a column other than Index. It charges long rows to account, until Release.
func (s *ParquetSchema) Cells(column int, d *Decoder, account charge.Account) *ParquetCells {
	rows := assembler{fields: s.file.Fields[column : column+1], leaves: s.leaves, held: charge.Held{Account: account}}
	return &ParquetCells{s, column, d, rows}
}

// Release gives back what long rows have been charged.
func (c *ParquetCells) Release() { c.rows.held.Release() }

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
